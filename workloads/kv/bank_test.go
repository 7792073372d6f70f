package kv

import (
	"testing"

	"simulacrum/checker/history"
)

func TestBankMayBeEmptyOnlyBeforeItOpens(t *testing.T) {
	w := &bank{first: map[int]bool{0: true}}
	for _, c := range []struct {
		at            int64
		stale, judged bool
		result        history.Value
	}{
		{at: 9, stale: true, result: history.NoKey()},
		{at: 9, stale: true, result: history.Int(1), judged: true},
		{at: 9, result: history.NoKey(), judged: true},
		{at: 10, stale: true, result: history.NoKey(), judged: true},
	} {
		h := &history.History{Ops: []history.Op{
			{Outcome: history.OK, TS: history.Timestamp{Wall: 10}},
			{ID: 1, Outcome: history.OK, TS: history.Timestamp{Wall: c.at}, Stale: c.stale, Actions: []history.Action{{F: history.Read, Result: c.result}}},
		}}
		if judged := len(w.balances(h).Ops) == 1; judged != c.judged {
			t.Errorf("%+v: judged is %v", c, judged)
		}
	}
}
