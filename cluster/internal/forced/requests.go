package forced

import (
	"errors"
	"math/rand/v2"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/kvclient"
	"simulacrum/db/rpc"
	"simulacrum/sim/env"
)

var errLost = errors.New("lost by a fault")

// lostOutcomeOneIn is how seldom late-copy also loses the response to an EndTxn. The coordinator
// must then find out the outcome while copies of its request are on their way.
const lostOutcomeOneIn = 3

// sender forces the paths late-request, late-copy and lose-answer on one incarnation of a node.
type sender struct {
	network *Network
	p       env.Process
	random  *rand.Rand
	send    kvclient.AttemptFunc // nil until the node has a router
}

// intercept is a kvclient.Interceptor.
func (s *sender) intercept(p env.Process, random *rand.Rand, send kvclient.AttemptFunc) kvclient.AttemptFunc {
	s.p, s.random, s.send = p, random, send
	return s.attempt
}

// attempt sends a batch to a node. Faults may end the attempt as a broken connection does: without a
// response, either before the request arrives or after it was served.
func (s *sender) attempt(t env.Task, to kv.NodeID, ba *kv.BatchRequest, timeout time.Duration) (*kv.BatchResponse, error) {
	if env.Buggify(s.p, kvclient.BuggifyLateRequest) {
		// The shift spreads the delays over three orders of magnitude.
		limit := int64(maxLateness) >> s.random.IntN(10)
		s.delay(to, ba, timeout, time.Duration(s.random.Int64N(limit)))
		return nil, brokenConnection()
	}
	br, err := s.send(t, to, ba, timeout)
	if err != nil {
		return nil, err
	}
	isLost := false
	if br.Err == nil || !br.Err.Refused() {
		s.deliverAfter(t, ba, br)
		if mayBeCopied(ba) && env.Buggify(s.p, kvclient.BuggifyLateCopy) {
			s.delay(to, ba, timeout, maxLateness)
			isLost = !hidesEarlierAttempt(ba, br) || ba.EndTxn() != nil && s.random.IntN(lostOutcomeOneIn) == 0
		}
	}
	if isLost || env.Buggify(s.p, kvclient.BuggifyLoseAnswer) {
		return nil, brokenConnection()
	}
	return br, nil
}

func brokenConnection() error { return &rpc.Error{Peer: "a replica", Sent: true, Cause: errLost} }

// mayBeCopied reports whether a batch concerns a transaction. Routers resend all such batches after
// a broken connection, so that any number of copies can be on their way.
func mayBeCopied(ba *kv.BatchRequest) bool {
	return ba.Txn != nil || SubjectOf(ba) != kv.TxnID{} && ba.Repeatable()
}

// hidesEarlierAttempt reports whether a router would return the same response had an earlier attempt
// gone unanswered. The copy can then stand for that attempt, which saves the router's back-off.
// Otherwise the router must see the connection break: a copy may still complete a commit that has
// failed, and real networks do not duplicate a call unnoticed.
func hidesEarlierAttempt(ba *kv.BatchRequest, br *kv.BatchResponse) bool {
	if ba.Txn == nil {
		return true
	}
	return br.Err == nil && (br.Txn == nil || br.Txn.WriteTS.LessEq(ba.Txn.WriteTS))
}
