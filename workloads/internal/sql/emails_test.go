package sql

import (
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/workloads/driver"
)

// A DELETE in one region and an INSERT of the same address in another write different index keys,
// so they may commit at one timestamp. The INSERT may even have been called first.
func TestEmailReinsertedAtTimestampOfDelete(t *testing.T) {
	w := newEmails(driver.NewBase("emails", driver.Params{Keys: 1}))
	rec := history.NewRecorder()
	commit := func(op *history.Op, at, ts int64) {
		rec.Complete(op, at, history.OK, "", history.Timestamp{Wall: ts})
	}
	commit(rec.Invoke("c1", "n1", 0, w.taking(0, 1)), 10, 5)
	insert := rec.Invoke("c2", "n2", 20, w.taking(0, 2))
	remove := rec.Invoke("c1", "n1", 21, history.Action{F: history.Delete, Key: w.addresses[0]})
	commit(insert, 30, 25)
	commit(remove, 31, 25)
	commit(rec.Invoke("c1", "n1", 40, history.Action{F: history.Read, Key: w.addresses[0], Result: history.Int(2)}), 50, 45)
	verdicts := w.Check(rec.History(), driver.Context{})
	if len(verdicts) == 0 || verdicts[0].Unjudged {
		t.Fatalf("the history was not checked: %v", verdicts)
	}
	for _, v := range verdicts {
		if v.Valid != checker.OK {
			t.Error(v)
		}
	}
}
