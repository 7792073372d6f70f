package driver

import (
	"fmt"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

func TestKeptReadsBackTheKeysThatAreWrittenOnce(t *testing.T) {
	key, ts := onceKey(0, 7), history.Timestamp{Wall: 5}
	h := &history.History{Ops: []history.Op{{Call: 1, Return: 2, Outcome: history.OK, TS: ts, Actions: []history.Action{PutStep(key, 7).Action}}}}
	committed := []checker.Version{{Key: key, TS: ts, Value: history.Int(7)}}
	row := func(n int64) []Row { return []Row{{Key: []byte(key), Value: EncodeInt(n)}} }
	for _, c := range []struct {
		versions []checker.Version
		rows     []Row
		want     string
	}{
		{committed, row(7), "ok [] [{2 90}]"},
		{committed, nil, "violation [{lost-write 90 }]"},
		{[]checker.Version{}, nil, "violation [{lost-write 90 }]"},
		{committed, row(8), "violation [{garbage-read 90 }]"},
	} {
		w := &Transactional{found: []whole{{began: 90, at: history.Timestamp{Wall: 100}, rows: c.rows}}}
		v := w.kept(h, Context{Versions: c.versions})
		got := fmt.Sprint(v.Valid, " ", v.Anomalies)
		if v.Valid == checker.OK {
			got += fmt.Sprint(" ", v.Survivals)
		}
		if got != c.want {
			t.Errorf("%v and %v: got %s, want %s", c.versions, c.rows, got, c.want)
		}
	}
}
