package placement

import (
	"math/rand/v2"
	"slices"
)

// Spread returns the next move that takes a new range off the stores of the range from which it
// was split. The range must be in place otherwise.
//
// Rebalance and Lease tolerate a band around the mean, within which all tables of a small cluster
// fit on one node. Spread tolerates no difference of two or more replicas or leases. It moves the
// lease last, because the caller stops when it has lost the lease.
func (c *Cluster) Spread(r *Range, rng *rand.Rand) Decision {
	exact := c.withoutCountBands()
	v := exact.view(r)
	holder := v.leaseholder()
	if holder == nil || holder.status != Live {
		return v.nothing(InPlace)
	}
	d := exact.rebalance(r, rng, holder.id)
	if d.Action == NoAction {
		d = exact.Rebalance(r, rng)
	}
	switch {
	case d.Reason.Cause == ReplicaSilent:
		return d
	case d.Action == NoAction:
		d = exact.Lease(r, rng)
	case d.LeaseTo != 0:
		v.chooseEmptiestHolder(&d)
	}
	if d.Reason.Cause == Uneven {
		d.Reason.Cause = NewRange
	}
	return d
}

// withoutCountBands returns a copy of the state that wants the mean number of replicas and leases on
// every store. It must not be passed to Apply.
func (c *Cluster) withoutCountBands() *Cluster {
	exact := *c
	exact.Settings.Ranges, exact.Settings.Leases = Band{}, Band{}
	exact.balance.penalties = slices.Clone(c.balance.penalties)
	exact.balance.measure(&exact.Settings)
	return &exact
}

// chooseEmptiestHolder redirects the lease of a decision that moves the leaseholder's replica, if
// a remaining voter has fewer leases than the replica's target and is placed no worse.
func (v *view) chooseEmptiestHolder(d *Decision) {
	held, current := v.c.balance.held, v.standing(v.replicas, v.r.Leaseholder)
	best := v.c.find(d.LeaseTo)
	for i := range v.replicas {
		r := &v.replicas[i]
		if r.id == v.r.Leaseholder || !v.mayReceiveLease(r) || v.standing(v.replicas, r.id).compare(current) > 0 {
			continue
		}
		if held[r.store][Leases] < held[best][Leases] {
			best, d.LeaseTo = r.store, r.id
		}
	}
}
