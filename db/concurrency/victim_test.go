package concurrency

import (
	"testing"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
)

func TestDeadlockVictim(t *testing.T) {
	wait := func(id byte, since int64, timeout time.Duration, reads bool) kv.LockWaiter {
		return kv.LockWaiter{Waiter: kv.TxnMeta{ID: kv.TxnID{id}}, Since: hlc.Timestamp{Wall: since}, DeadlockTimeout: timeout, Reads: reads}
	}
	for name, cycle := range map[string][]kv.LockWaiter{
		"the first timeout to expire":              {wait(1, 5, 10, false), wait(2, 1, 10, false)},
		"no timeout that expired before the cycle": {wait(1, 1, 10, false), wait(2, 50, 10, false)},
		"a reader":                    {wait(1, 1, 10, false), wait(2, 5, 10, true)},
		"no waiter without a timeout": {wait(1, 50, 0, false), wait(2, 1, 10, false)},
	} {
		if got := victimOf(cycle); got != (kv.TxnID{2}) {
			t.Errorf("%s: the victim is %d, want 2", name, got[0])
		}
	}
}

// Only locking reads skip locks. A write in the same batch waits, and can be part of a deadlock.
func TestWriteWithSkipPolicyIsListedAsWaiter(t *testing.T) {
	w := newWorld(1, nil)
	defer w.s.Close()
	span := keys.Span{Key: keys.Key("a")}
	for n := 1; n <= 2; n++ {
		txn := kv.NewTxn(txnID(n), "", 5, w.clock.Now(), w.clock.Now())
		w.start(&op{name: "write", txn: txn, span: span, strength: kv.LockIntent, policy: kv.WaitSkip}, func() {})
		w.s.RunUntil(w.s.Now().Add(time.Millisecond))
	}
	if got := w.ranges[0].seq.Waiters(span); len(got) != 1 {
		t.Errorf("the waiters are %v, want the second write\n%s", got, w.ranges[0].seq)
	}
}

func TestDelayIsShortOnlyWhileDeadlocksAreCommon(t *testing.T) {
	w := newWorld(1, nil)
	defer w.s.Close()
	seq := w.ranges[0].seq
	isShortAfter := func(deadlocks int, apart time.Duration) bool {
		for range deadlocks {
			seq.noteDeadlock()
			w.s.RunUntil(w.s.Now().Add(apart))
		}
		return seq.deadlockDelay(time.Second) < time.Second
	}
	if rare, common, over := isShortAfter(9, 3*time.Second), isShortAfter(4, time.Second), isShortAfter(1, 3*time.Second); rare || !common || over {
		t.Errorf("the delay is short for rare deadlocks: %t, for common ones: %t, and afterwards: %t", rare, common, over)
	}
}
