package adversary

import (
	"slices"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/db/rpc"
	"simulacrum/db/server"
	"simulacrum/sim/env"
)

// A late copy does harm only if it arrives at a certain step of its transaction, and if another client
// looks before the next step. Under contention most transactions abort earlier, and independent faults
// seldom line up. So a solo round runs one transaction at a time, keeps copies of its requests, and
// suspends it at one drawn message. There the copies arrive, between moves of other clients.

const (
	// soloTransactions is the length of a solo round. It pays for arranging the ranges.
	soloTransactions = 16
	// settleTime is enough for a request on one node, unless it waits for a lock.
	settleTime = 5 * time.Millisecond
)

// phase is a part of a transaction's life, as its client sees it.
type phase uint8

const (
	beforeCommit phase = iota
	duringCommit
	afterOutcome // the coordinator makes its commit explicit, or cleans up
)

// soloTxn is the running transaction of a solo round.
type soloTxn struct {
	*client
	finished bool
	copies   []lateCopy
	// The transaction is suspended in suspendIn, after skip further batches of that phase.
	suspendIn phase
	skip      int
	suspended bool
}

// lateCopy is an attempt that is still on its way.
type lateCopy struct {
	target
	via     *transport
	timeout time.Duration
}

// shapeSoloRound adds the calls that leave writes in flight or undone, since late copies matter most to those.
func (x *Test) shapeSoloRound() {
	x.isSolo, x.commitsInParallel = true, x.chance(75)
	added := []call{(*client).sendWrite, (*client).sendWrite, (*client).sendBlockedBatch, (*client).sendUnmetCondition}
	x.calls = append(x.calls, slices.Repeat(added, 1+len(x.calls)/2)...)
}

// runSoloRound is the only client of a solo round.
func (x *Test) runSoloRound(t env.Task, s *server.Server) {
	x.arrangeRanges(t, s)
	for i := 0; i < soloTransactions && x.sim.Now() < x.startedAt.Add(maxHold); i++ {
		solo := &soloTxn{client: x.begin(t, s, oneOf(x, x.levels...))}
		solo.suspendIn = oneOf(x, beforeCommit, duringCommit, duringCommit, afterOutcome, afterOutcome)
		if solo.suspendIn != afterOutcome {
			solo.skip = x.rng.IntN(3)
		}
		x.solo = solo
		solo.runAttempts()
		solo.finished = true
		_ = t.Sleep(settleTime) // for the coordinator's asynchronous work
		x.await(t, maxHold, func() bool { return !solo.suspended })
		x.solo = nil
	}
}

// arrangeRanges divides the round's keys between two ranges. Splits accumulate, so that otherwise few
// transactions would have both keys that share a range and keys that do not.
func (x *Test) arrangeRanges(t env.Task, s *server.Server) {
	sorted := slices.SortedFunc(slices.Values(x.keys), keys.Key.Compare)
	boundary := oneOf(x, sorted[1:]...)
	x.splitAt(t, boundary)
	for i, k := range x.model.keys[1:] {
		startsRange := false
		s.VisitReplicas(func(r *replica.Replica) bool {
			startsRange = startsRange || r.Desc().StartKey.Equal(k)
			return true
		})
		isInside := sorted[0].Less(k) && !sorted[len(sorted)-1].Less(k)
		if startsRange && isInside && !k.Equal(boundary) {
			_, _ = s.DB().Batch(t, kv.Header{Deadline: requestLimit}, &kv.AdminMergeRequest{Key: x.model.keys[i]}) // any outcome is allowed
		}
	}
}

// owns reports whether a batch belongs to the transaction. s may be nil.
func (s *soloTxn) owns(ba *kv.BatchRequest) bool {
	return s != nil && ba.Txn != nil && ba.Txn.ID == s.attempt.txn.ID
}

func (s *soloTxn) phase() phase {
	switch {
	case s.finished || s.attempt.outcome == committed:
		return afterOutcome
	case s.attempt.outcome == unknown:
		return duringCommit
	}
	return beforeCommit
}

// intercept sends an attempt of one of the transaction's batches.
func (s *soloTxn) intercept(t env.Task, c lateCopy) (*kv.BatchResponse, error) {
	now := s.phase()
	// A router remembers an unanswered attempt only if it is part of a commit, so only then must it
	// see the connection break. Otherwise the copy stands for an earlier attempt.
	isHidden := now == beforeCommit && c.batch.Repeatable()
	if !isHidden && s.chance(10) {
		s.log("%s is delayed, and its connection breaks", c.batch)
		s.copies = append(s.copies, c)
		return nil, &rpc.Error{Peer: "a replica", Sent: true, Cause: errLost}
	}
	if isHidden && c.batch.Locks() {
		s.copies = append(s.copies, c)
	}
	isChosen := now == s.suspendIn && s.skip == 0
	if now == s.suspendIn {
		s.skip--
	}
	holdsRequest := isChosen && s.chance(75)
	if holdsRequest {
		s.suspend(t, "before", c.target)
	}
	br, err := c.send(t)
	if isChosen && !holdsRequest {
		s.suspend(t, "after", c.target)
	}
	return br, err
}

func (c lateCopy) send(t env.Task) (*kv.BatchResponse, error) {
	return c.via.Transport.Send(t, c.node, c.batch, c.timeout)
}

// suspend holds a message while the copies arrive. The other parts of its batch continue.
func (s *soloTxn) suspend(t env.Task, when string, at target) {
	s.log("%s is suspended %s %s", s.attempt, when, at.batch)
	s.suspended = true
	_ = t.Sleep(oneOf(s.Test, 0, settleTime, settleTime))
	if s.chance(50) {
		oneOf(s.Test, s.forcePush, s.forcePush, s.conflict, s.renewLease)(t, at)
	}
	copies := s.copies
	s.copies = nil
	for _, i := range s.rng.Perm(len(copies)) {
		if s.chance(75) {
			s.deliver(t, copies[i])
		}
	}
	if s.chance(75) {
		oneOf(s.Test, s.forcePush, s.conflict)(t, at)
	}
	s.suspended = false
}

// deliver sends a copy. Reads mostly precede it, so that it writes at another timestamp than the original.
func (s *soloTxn) deliver(t env.Task, c lateCopy) {
	s.await(t, 2*settleTime, s.spawnOn(c.node, func(t env.Task, gateway *server.Server) {
		for _, q := range c.batch.Requests {
			if q.Method().Intents() && s.chance(75) {
				s.sendPlain(t, gateway, kv.Header{WaitPolicy: kv.WaitError}, &kv.GetRequest{Key: q.Span().Key})
			}
		}
		s.log("%s arrives late", c.batch)
		_, _ = c.send(t) // the sender has given up
	}))
}
