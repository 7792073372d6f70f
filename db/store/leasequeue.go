package store

import (
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/placement"
	"simulacrum/db/rules"
	"simulacrum/sim/env"
)

// leaseWork transfers leases: off a slow store or a draining node, to preferred stores, towards the
// requests, and to balance leases and load. Except on a slow store, the replicate queue repairs a
// range first.
type leaseWork struct{ *allocator }

// leasePatience is how long one range may keep the others waiting.
const leasePatience = 10 * time.Second

// shedUrgency is the need of a lease on a slow store. Such leases move concurrently, because each
// transfer is slow too.
const shedUrgency = 4

// need implements queueWork.
func (w *leaseWork) need(id kv.RangeID) int {
	r, c := w.look(id)
	if c == nil {
		return 0
	}
	if c.ShedIfSlow(&r).Action == placement.TransferLease {
		return shedUrgency
	}
	switch d := w.decideIn(c, &r, nil); {
	case d.Action != placement.TransferLease:
		return 0
	case d.Reason.Cause == placement.Drains:
		return 3
	case d.Reason.Cause == placement.Preferred:
		return 2
	}
	return 1
}

// process implements queueWork.
func (w *leaseWork) process(t env.Task, id kv.RangeID) (verdict, error) {
	r, c := w.look(id)
	if c == nil {
		return settled, nil
	}
	// Shedding does not reserve the range: the replicate queue may hold it for as long as the store is slow.
	if d := c.ShedIfSlow(&r); d.Action == placement.TransferLease {
		return w.transfer(t, &r, d)
	}
	if !w.take(id) {
		return failed, nil
	}
	defer w.giveBack(id)
	d := w.decideIn(c, &r, w.rand)
	if d.Action != placement.TransferLease || w.hesitates(d) {
		return settled, nil
	}
	return w.transfer(t, &r, d)
}

// transfer moves the lease as decided.
func (w *leaseWork) transfer(t env.Task, r *placement.Range, d placement.Decision) (verdict, error) {
	if err := w.carryOut(t, r, d, &kv.TransferLeaseRequest{Key: r.Desc.StartKey, Target: d.LeaseTo}); err != nil {
		return failed, err
	}
	w.p.Probe(probeLeaseMoved)
	if d.Reason.Cause == placement.SlowStore {
		w.p.Probe(rules.SlowStoreShedLease)
	}
	return settled, nil
}
