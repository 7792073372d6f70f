package kvclient

import (
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// Observer lets a check follow all transactions of a gateway, including those of SQL sessions.
type Observer interface {
	// ObserveTxn returns the observer of a new transaction. maxOffset is that of the gateway's clock.
	ObserveTxn(gateway kv.NodeID, maxOffset time.Duration) AttemptObserver
}

// AttemptObserver follows the attempts of one transaction. It must not change its arguments.
type AttemptObserver interface {
	// Began is called at the start of each attempt, with the gateway's physical time.
	Began(wall int64)
	// Answered receives each batch, with the sequence numbers of its requests, and its response.
	Answered(ba *kv.BatchRequest, br *kv.BatchResponse)
	// Conflicted is called when an attempt fails without an abort. It would have had to read at needed.
	Conflicted(txn *kv.Txn, needed hlc.Timestamp, cause *kv.Error)
}

// Observe reports the transactions that begin from now on to o.
func (s *Txns) Observe(o Observer) { s.observer = o }

// observedSender is the link behind the sequencer that reports to an AttemptObserver.
type observedSender struct {
	observer AttemptObserver
	next     kv.Sender
}

// Send implements kv.Sender.
func (l *observedSender) Send(t env.Task, ba *kv.BatchRequest) *kv.BatchResponse {
	asked := *ba // the pipeliner replaces the list of requests
	br := l.next.Send(t, ba)
	l.observer.Answered(&asked, br)
	return br
}

// attachObserver connects a new coordinator to the gateway's Observer, if there is one.
func (c *coordinator) attachObserver() {
	if c.s.observer == nil {
		return
	}
	c.attempts = c.s.observer.ObserveTxn(c.s.gateway, c.s.clock.MaxOffset())
	c.attempts.Began(c.s.clock.PhysicalNow())
	c.seq.next = &observedSender{observer: c.attempts, next: c.seq.next}
}
