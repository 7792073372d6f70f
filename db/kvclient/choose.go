package kvclient

import (
	"slices"
	"time"

	"simulacrum/db/kv"
)

// choose returns the index of the replica to ask next, or -1. The leaseholder comes first unless the
// router avoids it, and then the other voters by distance. A follower read begins with the nearest replica
// that is no learner.
func (o *op) choose(e *entry, asked []uint8) int {
	r := o.r
	if o.near && !slices.ContainsFunc(asked, func(n uint8) bool { return n > 0 }) {
		return r.nearest(e, func(i int) bool { return e.desc.Replicas[i].Type != kv.Learner })
	}
	for i := range e.desc.Replicas {
		d := &e.desc.Replicas[i]
		isHolder := d.ReplicaID == e.holder && d.Type.Votes()
		if isHolder && asked[i] < enough && !r.avoids(e.desc, d.NodeID) {
			return i
		}
	}
	// A second time only if it is said to hold the lease.
	return r.nearest(e, func(i int) bool { return e.desc.Replicas[i].Type.Votes() && asked[i] == 0 })
}

// nearest returns the index of the nearest replica that satisfies a condition, or -1.
func (r *Router) nearest(e *entry, is func(i int) bool) int {
	best, bestDistance := -1, time.Duration(0)
	for i := range e.desc.Replicas {
		d := &e.desc.Replicas[i]
		if !is(i) {
			continue
		}
		if distance := r.tr.Distance(d.NodeID); best < 0 || distance < bestDistance {
			best, bestDistance = i, distance
		}
	}
	return best
}
