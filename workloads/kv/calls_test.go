package kv

import (
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"simulacrum/checker/history"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// lockedEndpoint begins transactions in which only a deletion succeeds. Other calls meet a lock.
type lockedEndpoint struct {
	driver.KV
	handle *lockedHandle
}

func (lockedEndpoint) Name() string                               { return "c1" }
func (lockedEndpoint) Gateway() string                            { return "n1" }
func (e lockedEndpoint) BeginTxn(env.Task) (driver.Handle, error) { return e.handle, nil }

type lockedHandle struct {
	driver.Handle
	failedPuts int
	commits    [][]driver.Op
}

var errLocked = errors.New("locked")

func isPut(op driver.Op) bool { return op.Kind == driver.Put }

func (*lockedHandle) Closed() bool                    { return false }
func (*lockedHandle) Rollback(env.Task)               {}
func (*lockedHandle) Classify(error) driver.ErrorKind { return driver.ErrorLockConflict }

func (h *lockedHandle) Do(_ env.Task, ops ...driver.Op) ([]driver.OpResult, error) {
	if ops[0].Kind == driver.Delete {
		return make([]driver.OpResult, 1), nil
	}
	if isPut(ops[0]) {
		h.failedPuts++
	}
	return nil, errLocked
}

func (h *lockedHandle) Commit(_ env.Task, ops ...driver.Op) ([]driver.OpResult, error) {
	h.commits = append(h.commits, ops)
	return nil, errLocked
}

func TestDeletionCommitsOnlyWithAValue(t *testing.T) {
	w := &calls{ledger: newRegisterTxns(driver.NewBase("calls", driver.Params{Keys: 6, Counters: 1, Txn: driver.Defaults().Txn}))}
	h := &lockedHandle{}
	c := &driver.Client{KV: lockedEndpoint{handle: h}, Recorder: history.NewRecorder(), Rand: rand.New(rand.NewPCG(1, 2)), Now: func() int64 { return 0 }}
	for range 200 {
		w.Converse(nil, c, func(v *driver.Conversation) bool {
			v.Send(nil, false, driver.DeleteStep(w.keys[0]))
			(&caller{calls: w, Conversation: v, c: c}).commit()
			return false
		})
	}
	if h.failedPuts == 0 || len(h.commits) == 0 {
		t.Fatalf("%d values were written apart from the commit, and there were %d commits", h.failedPuts, len(h.commits))
	}
	for _, ops := range h.commits {
		if !slices.ContainsFunc(ops, isPut) {
			t.Fatalf("a deletion commits with %v, which writes no value", ops)
		}
	}
}

// The checks of liveness would otherwise take a long conversation for one wait.
func TestEachAnsweredCallEndsAWait(t *testing.T) {
	w := &calls{ledger: newRegisterTxns(driver.NewBase("calls", driver.Params{Keys: 6, Counters: 1, Txn: driver.Defaults().Txn}))}
	now := int64(0)
	c := &driver.Client{KV: lockedEndpoint{handle: &lockedHandle{}}, Recorder: history.NewRecorder(), Now: func() int64 { return now }}
	out := w.Converse(nil, c, func(v *driver.Conversation) bool {
		now = 1
		v.Send(nil, false, driver.DeleteStep(w.keys[0]))
		now = 2
		v.Send(nil, false, driver.GetStep(w.keys[0])) // it meets a lock
		return false
	})
	if want := []history.Break{{From: 1, To: 1}}; !slices.Equal(out.Op.Breaks, want) {
		t.Errorf("got the breaks %v, want %v", out.Op.Breaks, want)
	}
}
