package store

import (
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/placement"
	"simulacrum/sim/env"
)

// leaseWork transfers leases: to preferred stores, towards the requests, and to balance leases and load.
// The replicate queue repairs a range first.
type leaseWork struct{ *allocator }

// leasePatience is how long one range may keep the others waiting.
const leasePatience = 10 * time.Second

// need implements queueWork.
func (w *leaseWork) need(id kv.RangeID) int {
	r, c := w.look(id)
	if c == nil {
		return 0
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
	return settled, nil
}
