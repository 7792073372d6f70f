package concurrency

import (
	"testing"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

// blockedPushes is a Transactions whose pushees never yield.
type blockedPushes struct {
	Transactions
	started, canceled int
}

func (b *blockedPushes) PushTxn(t env.Task, _ *kv.PushTxnRequest, policy kv.WaitPolicy) (*kv.Txn, *kv.Error) {
	if policy == kv.WaitError {
		return nil, kv.Errorf(kv.TransactionPush, "")
	}
	b.started++
	if err := t.Sleep(time.Hour); err == env.ErrCanceled {
		b.canceled++
	}
	return nil, kv.Errorf(kv.Timeout, "push ended")
}

// A request that stops waiting for a lock cancels its push. The push must not wake the request's
// task afterwards, because that task has moved on to other work.
func TestPushEndsWithLockWait(t *testing.T) {
	const wait = time.Second // longer than the delay before a push
	holder := waitTxn(1, 5)
	for _, c := range []struct {
		name                  string
		release               bool
		lockTimeout, deadline time.Duration
		want                  *kv.Error
	}{
		{name: "lock released", release: true},
		{name: "lock timeout", lockTimeout: wait, want: &kv.Error{Kind: kv.LockConflict}},
		{name: "deadline", deadline: wait, want: &kv.Error{Kind: kv.Timeout}},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newWorld(1, nil)
			defer w.s.Close()
			span, pushes := keys.Span{Key: holder.Key}, &blockedPushes{Transactions: w}
			seq := w.of(span.Key).seq
			seq.cfg.Transactions = pushes
			seq.OnLockAcquired(span.Key, holder.TxnMeta, kv.LockExclusive, kv.Unreplicated)

			var err *kv.Error
			var parked error
			w.s.Go("request", func(task env.Task) {
				if c.deadline > 0 {
					task.SetDeadline(seq.cfg.Env.Mono() + c.deadline)
				}
				err = w.serve(task, &op{span: span, strength: kv.LockIntent, timeout: c.lockTimeout})
				task.SetDeadline(0)
				parked = task.Park("other work", wait)
			})
			w.s.RunUntil(w.s.Now() + sim.Time(wait))
			if c.release {
				seq.OnLockUpdated(&kv.LockUpdate{Span: span, Txn: holder.TxnMeta, Status: kv.Committed})
			}
			w.s.RunUntil(w.s.Now() + sim.Time(3*wait))

			if (err == nil) != (c.want == nil) || err != nil && err.Kind != c.want.Kind {
				t.Errorf("got %v, want %v", err, c.want)
			}
			if pushes.started != 1 || pushes.canceled != 1 {
				t.Errorf("%d pushes started and %d canceled, want 1 and 1", pushes.started, pushes.canceled)
			}
			if parked != env.ErrTimeout {
				t.Errorf("the task was woken after its request ended: Park returned %v", parked)
			}
		})
	}
}

// A key share lock tolerates an intent, but its read waits for it, also without MixedLevels.
func TestKeyShareReadIsWokenWhenIntentIsResolved(t *testing.T) {
	var lt LockTable
	holder, span := kv.TxnMeta{ID: txnID(1)}, keys.Span{Key: letter(0)}
	g := &LockGuard{req: &Request{Txn: &kv.Txn{TxnMeta: kv.TxnMeta{ID: txnID(2)}}, Locks: []LockSpan{{span, kv.LockKeyShare}, {span, kv.LockNone}}}}
	lt.AddDiscovered(g, []kv.Lock{{Key: span.Key, Txn: holder, Strength: kv.LockIntent, Durability: kv.Replicated}})
	if !lt.Scan(g) {
		t.Fatal("the read does not wait")
	}
	if lt.UpdateLocks(&kv.LockUpdate{Span: span, Txn: holder, Status: kv.Committed}); g.Waiting().Kind != WaitNone {
		t.Errorf("the read still waits for %s", g.Waiting())
	}
}

// A request that strengthens its lock overtakes others, so two requests can wait for each other's
// reservations. If both transactions are aborted, no push waits, and deadlock detection never runs.
func TestReservationOfAbortedTransactionIsPassed(t *testing.T) {
	w := newWorld(1, nil)
	defer w.s.Close()
	r, span := w.ranges[0], keys.Span{Key: keys.Key("a")}
	aborted := kv.NewTxn(txnID(1), "", 5, w.clock.Now(), w.clock.Now())
	aborted.Key, aborted.Status = span.Key, kv.Aborted
	r.records[aborted.ID] = aborted
	r.seq.locks.make(span.Key).enter(&LockGuard{req: &Request{Txn: aborted}}, kv.LockIntent)

	write := &op{name: "write", txn: kv.NewTxn(txnID(2), "", 5, w.clock.Now(), w.clock.Now()), span: span, strength: kv.LockIntent}
	w.start(write, func() {})
	if w.s.RunUntil(w.s.Now().Add(time.Second)); !write.done || write.err != nil || w.pushes != 1 {
		t.Errorf("done: %t, error: %v, after %d pushes; want success after one\n%s", write.done, write.err, w.pushes, r.seq)
	}
}

// A scan stops delaying its pushes once they keep finding finished transactions.
func TestScanOverLeftoverIntents(t *testing.T) {
	const leftovers = 200
	for _, delay := range []time.Duration{50 * time.Millisecond, time.Second} {
		w := newWorld(1, map[string]int64{knobLiveness.Name: int64(delay), knobDeadlock.Name: int64(delay)})
		defer w.s.Close()
		r := w.ranges[0]
		for i := range leftovers {
			txn := kv.NewTxn(txnID(i+2), "", 5, w.clock.Now(), w.clock.Now())
			txn.Key = keys.Key{'a', byte(i)}
			txn.Status = kv.Committed
			r.records[txn.ID] = txn
			r.intents[string(txn.Key)] = txn.TxnMeta
		}
		reader := kv.NewTxn(txnID(1), "", 5, w.clock.Now(), w.clock.Now())
		scan := &op{name: "scan", txn: reader, span: keys.Span{Key: keys.Key("a"), EndKey: keys.Key("b")}}
		w.start(scan, func() {})

		w.s.RunUntil(w.s.Now().Add(delay / 2))
		if w.pushes != 0 {
			t.Errorf("delay %s: %d pushes before the first delay ended", delay, w.pushes)
		}
		messages := 2 * leftovers * w.slow // a push and a resolution for each intent
		w.s.RunUntil(w.s.Now().Add(maxLeftoverDelay + delay + messages))
		if !scan.done || scan.err != nil {
			t.Errorf("delay %s: done: %t, error: %v, with %d intents left", delay, scan.done, scan.err, len(r.intents))
		}
	}
}
