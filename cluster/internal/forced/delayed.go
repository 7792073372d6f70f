package forced

import (
	"slices"
	"time"

	"simulacrum/db/codec"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

const (
	// maxLateness is the time after which a request arrives if none of its moments has come.
	maxLateness = 2 * time.Second
	// maxAge is how long a request waits for further moments. It exceeds the default duration of a lease.
	maxAge = 8 * time.Second
	// maxDelayed bounds the list that is searched after each response.
	maxDelayed = 128
	// maxResponseDelay bounds how long a response waits for the copies that it has released. They may be
	// waiting for a lock of the response's receiver.
	maxResponseDelay = 50 * time.Millisecond
)

// delayedRequest is an attempt whose response the sender ignores. It arrives once at each
// of its moments.
type delayedRequest struct {
	// encoded is the batch. The node that sees a moment sends it, and must share no memory with others.
	encoded []byte
	to      kv.NodeID
	rangeID kv.RangeID
	timeout time.Duration

	subject kv.TxnID
	sentIn  progress // zero unless the subject has sent the batch
	moments moments  // that it still waits for
	expires int64    // by the wall clock, since the nodes have no other in common
	arrived bool
}

// delay makes a batch arrive later: at drawn moments of its transaction, or else after fallback. A
// batch that routers do not resend arrives at most once.
func (s *sender) delay(to kv.NodeID, ba *kv.BatchRequest, timeout, fallback time.Duration) {
	d := &delayedRequest{encoded: ba.Encode(nil), to: to, rangeID: ba.RangeID, timeout: timeout}
	s.p.After(fallback, "late request", func() {
		if !d.arrived {
			s.deliver(d)
		}
	})
	if !mayBeCopied(ba) {
		return
	}
	d.subject, d.sentIn = SubjectOf(ba), progressOf(ba.Txn)
	d.moments = drawMoments(s.random)
	d.expires = s.p.Wall() + int64(maxAge)
	n := s.network
	if len(n.delayed) == maxDelayed {
		n.delayed = slices.Delete(n.delayed, 0, 1)
	}
	n.delayed = append(n.delayed, d)
}

// take returns the requests that wait for one of the moments that passed returns for them. It
// removes those moments from them.
func (n *Network) take(wall int64, passed func(*delayedRequest) moments) (due []*delayedRequest) {
	n.delayed = slices.DeleteFunc(n.delayed, func(d *delayedRequest) bool { return d.moments == 0 || d.expires < wall })
	for _, d := range n.delayed {
		if now := passed(d) & d.moments; now != 0 {
			d.moments &^= now
			due = append(due, d)
		}
	}
	return due
}

// deliverAfter sends the requests that wait for what a response shows. Half of them arrive before
// the response's receiver takes its next step, and the others race with that step.
func (s *sender) deliverAfter(t env.Task, ba *kv.BatchRequest, br *kv.BatchResponse) {
	if len(s.network.delayed) == 0 {
		return
	}
	subject, shown := SubjectOf(ba), momentsOf(ba, br)
	due := s.network.take(s.p.Wall(), func(d *delayedRequest) moments {
		if d.subject != subject {
			return 0
		}
		return shown | progressOf(ba.Txn).since(d.sentIn)
	})
	s.random.Shuffle(len(due), func(i, j int) { due[i], due[j] = due[j], due[i] })
	deadline := s.p.Mono() + maxResponseDelay
	for _, d := range due {
		served := s.deliver(d)
		if left := deadline - s.p.Mono(); left > 0 && s.random.IntN(2) == 0 {
			_, _ = served.Wait(t, "late request", left) // the copy continues after a time-out
		}
	}
}

// leaseAcquired directs the delayed requests of a range to its new leaseholder, which is this node,
// and sends those that wait for a new lease. Routers try all replicas, so a copy can reach any.
func (s *sender) leaseAcquired(id kv.RangeID, self kv.NodeID) {
	if s.send == nil || len(s.network.delayed) == 0 {
		return
	}
	for _, d := range s.network.delayed {
		if d.rangeID == id {
			d.to = self
		}
	}
	due := s.network.take(s.p.Wall(), func(d *delayedRequest) moments {
		if d.rangeID != id {
			return 0
		}
		return afterLeaseChange
	})
	for _, d := range due {
		s.deliver(d)
	}
}

// deliver starts a task that sends a request, and returns the promise of its end.
func (s *sender) deliver(d *delayedRequest) *env.Promise[struct{}] {
	d.arrived = true
	ba := kv.DecodeBatchRequest(codec.NewReader(slices.Clone(d.encoded)))
	served := new(env.Promise[struct{}])
	s.p.Go("late request", func(t env.Task) {
		env.SetRange(s.p, int64(d.rangeID))
		send := func() { _, _ = s.send(t, d.to, ba, d.timeout) } // the sender has given up on the response
		if surround := s.network.Surround; surround != nil {
			surround(t, ba, send)
		} else {
			send()
		}
		served.Resolve(struct{}{}, nil)
	})
	return served
}
