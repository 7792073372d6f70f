package waits

import (
	"testing"
	"time"

	"simulacrum/db/kv"
)

// In each case, an attempt fails after 4 s of a wait. The deadline of a batch is 12 s.
func TestResentRequestRestartsLockTimeout(t *testing.T) {
	for _, c := range []struct {
		name                           string
		err                            kv.Error
		sent                           int
		sessionTimeout, requestTimeout time.Duration
		deadline                       int
	}{
		{"lease transfer", kv.Error{Kind: kv.NotLeaseholder}, 0, 5 * time.Second, 5 * time.Second, 10},
		{"split during the remainder", kv.Error{Kind: kv.RangeKeyMismatch}, 0, 7 * time.Second, 5 * time.Second, 12},
		{"stale cache", kv.Error{Kind: kv.NotLeaseholder}, 4, 5 * time.Second, 5 * time.Second, 6},
		{"deadline with a short time-out", kv.Error{Kind: kv.Timeout}, 0, 5 * time.Second, 5 * time.Second, 10},
		{"deadline with a long time-out", kv.Error{Kind: kv.Timeout}, 0, 7 * time.Second, 7 * time.Second, 8},
		{"deadline during the remainder", kv.Error{Kind: kv.Timeout}, 0, 6 * time.Second, 5 * time.Second, 7},
	} {
		m := newModel()
		m.request = 2 * time.Second
		addHolder(m, 0, 30)
		waiter := addWaiter(m, 0)
		waiter.lockTimeout = c.sessionTimeout
		m.noteInterruptedWait(waiter, period{seconds(c.sent), seconds(4)}, c.requestTimeout, &c.err)
		if got, _ := m.deadline(waiter); got != seconds(c.deadline) {
			t.Errorf("%s: got the deadline %s, want %d s", c.name, got, c.deadline)
		}
	}
}

// In each case, a read is answered 4 s after the start of a call whose lock_timeout is 5 s.
func TestLockAfterBlockedReadHasItsOwnTimeout(t *testing.T) {
	row := claim{"key 0", exclusive}
	locking, plain := statement("UPDATE", claim{"t0", rowExclusive}, row), statement("SELECT", claim{"t0", accessShare}, row)
	for _, c := range []struct {
		name            string
		level           string
		op              operation
		sent, weakReads int
		deadline        int
	}{
		{"a weak reader has ended the wait", serializable, locking, 1, 4, 10},
		{"the read has not waited", serializable, locking, 4, 4, 6},
		{"no weak reader during the wait", serializable, locking, 1, 0, 6},
		{"no lock follows", serializable, plain, 1, 4, 6},
		{"a weak statement", readCommitted, locking, 1, 4, 6},
	} {
		m := newModel()
		addHolder(m, 0, 30)
		reader := &sessionState{level: c.level, lockTimeout: 5 * time.Second}
		bystander := &sessionState{level: serializable, lockTimeout: 6 * time.Second}
		m.states = append(m.states, reader, bystander, &sessionState{level: readCommitted, lastReturn: seconds(c.weakReads)})
		m.beginCall(reader, c.op, 0)
		m.beginCall(bystander, locking, 0)

		m.noteAnsweredRead(m.senderOf(batchOf(1, reader.lockTimeout)), period{seconds(c.sent), seconds(4)})
		if got, _ := m.deadline(reader); got != seconds(c.deadline).Add(queuePoll) {
			t.Errorf("%s: got the deadline %s, want %d s and one poll", c.name, got, c.deadline)
		}
		if bystander.pending.timerRestartedAt != 0 {
			t.Errorf("%s: the timer of another session has restarted", c.name)
		}
	}
}

// batchOf returns a batch of the transaction with a number.
func batchOf(txn byte, lockTimeout time.Duration) *kv.BatchRequest {
	return &kv.BatchRequest{Header: kv.Header{Txn: &kv.Txn{TxnMeta: kv.TxnMeta{ID: kv.TxnID{txn}}}, LockTimeout: lockTimeout}}
}

func TestResentRequestKeepsItsSender(t *testing.T) {
	x := &Test{}
	for range 2 {
		s := &session{}
		x.sessions = append(x.sessions, s)
		x.states = append(x.states, &s.sessionState)
		x.setLockTimeout(s, time.Second)
		x.beginCall(&s.sessionState, put(0), 0)
	}
	first, second := x.states[0], x.states[1]
	if x.senderOf(batchOf(2, second.lockTimeout)) != second {
		t.Error("a request of the second session was not attributed to it")
	}
	if x.senderOf(batchOf(2, first.lockTimeout)) != second {
		t.Error("the remainder of a time-out was taken for the time-out of another session")
	}
	if x.senderOf(batchOf(3, time.Minute)) != nil {
		t.Error("a request of no session has a sender")
	}
}
