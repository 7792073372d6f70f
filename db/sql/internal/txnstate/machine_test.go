package txnstate

import (
	"errors"
	"testing"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/sim/env"
)

type recorder struct {
	commitErr                error
	commits, rollbacks, ends int
	committed                bool
}

func (r *recorder) Commit(env.Task) error { r.commits++; return r.commitErr }
func (r *recorder) Rollback(env.Task)     { r.rollbacks++ }
func (r *recorder) Warn(*sqlstate.Error)  {}

func (r *recorder) End(_ env.Task, committed bool) error {
	r.ends, r.committed = r.ends+1, committed
	return nil
}

// Every way out of a transaction commits or rolls it back, and calls the hook exactly once.
func TestEveryEndCallsTheHook(t *testing.T) {
	for state := range numStates {
		for event := range numEvents {
			r := &recorder{}
			m := Machine{state: state, handler: r}
			err := m.Apply(nil, event, "")
			ended := state != None && m.State() == None
			switch {
			case err != nil && m.State() != state:
				t.Errorf("%s in %s is refused, but leads to %s", event, state, m.State())
			case ended != (r.ends == 1):
				t.Errorf("%s in %s leads to %s and calls the hook %d times", event, state, m.State(), r.ends)
			case ended && state != CommitWait && (r.commits+r.rollbacks != 1 || r.committed != (r.commits == 1)):
				t.Errorf("%s in %s ends the transaction with %+v", event, state, *r)
			case r.commits > 0 && (state == Aborted || event == Rollback || event == Error || event == Disconnect):
				t.Errorf("%s in %s commits", event, state)
			}
		}
	}
}

// A failed COMMIT leaves no transaction. A failed early commit leaves one that the client can retry.
func TestFailedCommit(t *testing.T) {
	for event, want := range map[Event]State{Commit: None, EarlyCommit: Aborted} {
		m := Machine{state: Explicit, handler: &recorder{commitErr: errors.New("conflict")}}
		if m.Apply(nil, event, "") == nil {
			t.Errorf("%s succeeds", event)
		}
		if err := m.Apply(nil, Error, ""); err != nil || m.State() != want {
			t.Errorf("a failed %s leads to %s (%v), want %s", event, m.State(), err, want)
		}
	}
}
