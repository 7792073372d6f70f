package kvclient

import (
	"slices"

	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// sequencer is the interceptor that numbers the writes of an attempt. A read has the
// number of the last write that it sees: the last before it, or, once the client has asked
// for steps, the last before the latest Step. Numbers are never given twice
// in one epoch, not even after a rollback to a savepoint: those rolled back are
// ignored by their numbers.
type sequencer struct {
	next kv.Sender
	last int32

	stepping bool
	seen     int32 // by reads, if stepping
	// pins are the numbers to which a read or a rollback may return, in order. Each savepoint, cursor
	// or enclosing statement has its own entry.
	pins []int32
}

// pin keeps the values that a number sees until unpin or the end of the attempt, and returns it.
func (l *sequencer) pin(seq int32) int32 {
	i, _ := slices.BinarySearch(l.pins, seq+1)
	l.pins = slices.Insert(l.pins, i, seq)
	return seq
}

// unpin undoes one call of pin.
func (l *sequencer) unpin(seq int32) {
	if i, _ := slices.BinarySearch(l.pins, seq+1); i > 0 && l.pins[i-1] == seq {
		l.pins = slices.Delete(l.pins, i-1, i)
	}
}

func (l *sequencer) isPinned(seq int32) bool {
	_, found := slices.BinarySearch(l.pins, seq)
	return found
}

// settled returns the promise of the next batch. If the pins do not fit into its exceptions, it ends at
// the first one that is left over.
func (l *sequencer) settled() kv.Settled {
	s := kv.Settled{Below: l.seen}
	for n, previous := 0, int32(0); ; n++ { // no value has the number 0
		i, _ := slices.BinarySearch(l.pins, previous+1)
		if i == len(l.pins) || l.pins[i] >= s.Below {
			return s
		}
		if n == len(s.Except) {
			s.Below = l.pins[i]
			return s
		}
		s.Except[n], previous = l.pins[i], l.pins[i]
	}
}

// step has reads see the writes up to now alone.
func (l *sequencer) step() { l.stepping, l.seen = true, l.last }

// snapshot is a step, and returns the number by which reads can go back to it.
func (l *sequencer) snapshot() int32 {
	l.last = max(l.last, 1) // 0 is that of reads without a number
	l.step()
	return l.pin(l.seen)
}

// Send implements kv.Sender.
func (l *sequencer) Send(t env.Task, ba *kv.BatchRequest) *kv.BatchResponse {
	if ba.Txn.MixedLevels && slices.ContainsFunc(ba.Requests, isLockingRead) {
		l.last++ // so that the locks can be rolled back
	}
	numbered := make([]kv.Request, len(ba.Requests))
	for i, r := range ba.Requests {
		seq := l.last
		switch {
		case r.Method().Intents() || r.Method() == kv.EndTxn:
			l.last++
			seq, ba.Settled = l.last, l.settled()
		case r.Seq() > 0:
			seq = r.Seq() // of a snapshot
		case l.stepping:
			seq = l.seen
		}
		numbered[i] = kv.WithSequence(r, seq)
	}
	ba.Requests, ba.Txn.Sequence = numbered, l.last
	return l.next.Send(t, ba)
}

func (l *sequencer) rollbackTo(int32) {}

// restarted begins anew with the epoch.
func (l *sequencer) restarted(bool) { l.last, l.seen, l.pins = 0, 0, nil }

// with is a batch like ba of other requests, and with a copy of its transaction.
func with(ba *kv.BatchRequest, requests []kv.Request) *kv.BatchRequest {
	txn := *ba.Txn
	c := *ba
	c.Txn, c.Requests = &txn, requests
	return &c
}

func isLockingRead(r kv.Request) bool {
	return r.Method().ReadsOnly() && kv.LockOf(r).Lock != kv.LockNone
}
