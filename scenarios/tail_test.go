package scenarios

import (
	"testing"
	"time"

	"simulacrum/checker/history"
)

func TestRecovered(t *testing.T) {
	const healed, now = int64(10 * time.Second), int64(20 * time.Second)
	op := func(client, key string, call time.Duration, outcome history.Outcome) history.Op {
		return history.Op{Client: client, Call: int64(call), Return: int64(call) + 1, Outcome: outcome, Actions: []history.Action{{F: history.Read, Key: key}}}
	}
	open := func(call time.Duration) history.Op {
		o := op("c3", "s00/a", call, history.Info)
		o.Return = history.Never
		return o
	}
	first, second := op("c1", "s00/a", 11*time.Second, history.OK), op("c2", "s01/a", 12*time.Second, history.OK)
	failed := op("c1", "s00/b", 13*time.Second, history.Fail)
	for _, c := range []struct {
		name string
		ops  []history.Op
		want bool
	}{
		{"all parts are served", []history.Op{first, second}, true},
		{"a part was not requested", []history.Op{first}, false},
		{"a part was served only before healing", []history.Op{op("c2", "s01/a", 9*time.Second, history.OK), first}, false},
		{"a key fails", []history.Op{first, second, failed}, false},
		{"a key failed and was then served", []history.Op{first, second, failed, op("c2", "s00/b", 14*time.Second, history.OK)}, true},
		{"an operation is stuck", []history.Op{open(5 * time.Second), first, second}, false},
		{"an operation is in flight", []history.Op{first, second, open(19500 * time.Millisecond)}, true},
		{"a client crashed during an operation", []history.Op{open(5 * time.Second), first, op("c3", "s01/a", 12*time.Second, history.OK)}, true},
	} {
		if got := recovered(&history.History{Ops: c.ops}, []string{"s00/touch", "s01/touch"}, healed, now); got != c.want {
			t.Errorf("%s: recovered = %t", c.name, got)
		}
	}
}
