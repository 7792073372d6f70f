package store

import (
	"simulacrum/db/kv"
	"simulacrum/db/placement"
	"simulacrum/sim/env"
)

// loadSplitQueue divides the ranges of which the store has the lease and that are asked for
// more than they should be, at a key that has half of the requests on each side. As long
// as a range is that busy its requests are sampled; if no key divides them, since all go to
// one, the range stays as it is.
type loadSplitQueue struct {
	queue
	s        *Store
	requests int64 // a second
}

func (q *loadSplitQueue) init(s *Store) {
	p := s.cfg.Env
	q.s, q.requests = s, s.allocator.set.SplitRequests
	interval := env.Duration(p, &knobSplitInterval)
	if s.cfg.DB == nil {
		interval = 0
	}
	q.queue.init(p, (*heldRanges)(s), "store: load splits", interval, splitPatience, q)
}

// need implements queueWork.
func (q *loadSplitQueue) need(id kv.RangeID) int {
	r := q.s.Replica(id)
	if r == nil {
		return 0
	}
	n := r.Load().Requests
	if r.SampleKeys(n > q.requests && r.HoldsLease()) == nil {
		return 0
	}
	return int(n / q.requests)
}

// process implements queueWork.
func (q *loadSplitQueue) process(t env.Task, id kv.RangeID) (verdict, error) {
	r := q.s.Replica(id)
	k := r.SampleKeys(true)
	if k == nil {
		return settled, nil
	}
	why := &placement.Reason{Cause: placement.TooBusy, Amount: r.Load().Requests, Limit: q.requests}
	if _, err := q.s.divide(t, r, k, q.s.reshape(r, placement.Split, why)); err != nil {
		return failed, err
	}
	r.SampleKeys(false) // what was seen was of the whole
	// The split relieves the store only if one side moves away.
	q.s.allocator.events.watchFor(id, balanceWindow)
	if right := q.s.beginningAt(k); right != nil {
		q.s.allocator.events.watchFor(right.RangeID(), balanceWindow)
	}
	q.s.cfg.Env.Probe(ProbeSplitByLoad)
	return settled, nil
}

// view implements queueWork.
func (q *loadSplitQueue) view() uint64 { return 0 }
