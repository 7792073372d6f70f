package sql

import (
	"fmt"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/sim/env"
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

// failingEndpoint answers every implicit transaction with one error.
type failingEndpoint struct {
	driver.SQL
	err error
}

func (failingEndpoint) Name() string    { return "c2" }
func (failingEndpoint) Gateway() string { return "n1" }

func (e failingEndpoint) Exec(env.Task, string, ...any) (driver.SQLResult, error) {
	return driver.SQLResult{}, e.err
}

// A unique violation is an answer for the liveness checks, and an observation for the safety checks.
func TestRefusedInsertHasFoundARow(t *testing.T) {
	for _, test := range []struct {
		code            string
		cause           error
		taken, answered bool
		want            checker.Valid
	}{
		{"23505", driver.ErrFailed, true, true, checker.OK},
		{"23505", driver.ErrFailed, false, true, checker.Violation},
		{"23505", driver.ErrAmbiguous, false, false, checker.Vacuous},
		{"40001", driver.ErrFailed, false, false, checker.Vacuous},
	} {
		t.Run(fmt.Sprintf("%s, %v, taken=%t", test.code, test.cause, test.taken), func(t *testing.T) {
			w := newEmails(driver.NewBase("emails", driver.Params{Keys: 1, Slots: 1}))
			rec := history.NewRecorder()
			first := history.Action{F: history.Read, Key: w.addresses[0], Result: history.NoKey()}
			if test.taken {
				first = w.taking(0, 1)
			}
			rec.Complete(rec.Invoke("c1", "n1", 0, first), 10, history.OK, "", history.Timestamp{Wall: 5})
			endpoint := failingEndpoint{err: &driver.SQLError{Code: test.code, Err: test.cause}}
			o := w.alone(nil, &driver.Client{KV: endpoint, Recorder: rec, Now: func() int64 { return 20 }}, 0)
			if got := checker.Answered(o.Op); got != test.answered {
				t.Errorf("answered is %t for %v", got, o.Op)
			}
			if v := w.Check(rec.History(), driver.Context{})[0]; v.Valid != test.want {
				t.Errorf("got %v, want %v", v, test.want)
			}
		})
	}
}
