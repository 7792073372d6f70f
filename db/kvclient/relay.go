package kvclient

import (
	"slices"

	"simulacrum/db/kv"
	"simulacrum/db/rules"
)

// A router that reaches a majority of a range's voters reaches a member of any quorum, so one of the
// replicas can be its proxy. Otherwise it needs a relay: a proxy that has no replica of the range.
//
// That matters even if no client uses the router's node. A leaseholder pushes the transactions whose
// locks it holds, and their records can be in any range.

// sendThroughRelay sends the batch through one relay, after the replicas have refused it. again
// reports that it was not served.
func (o *op) sendThroughRelay(e *entry) (br *kv.BatchResponse, again bool) {
	r := o.r
	relay, ok := o.chooseRelay(e.desc)
	if !ok || o.expired() != nil {
		return nil, true
	}
	o.triedRelay = true
	target := kv.ReplicaDescriptor{NodeID: relay}
	br, err := o.attempt(e, target)
	switch {
	case err != nil:
		return o.unanswered(relay, err)
	case br.Err != nil && br.Err.Refused():
		// o.last keeps the refusal of a replica, which tells the user more.
		for _, d := range br.Err.Descs {
			r.insert(d)
		}
		return nil, true
	}
	r.p.Probe(rules.BatchRelayed)
	r.lastRelay = relay
	if br.Err == nil {
		o.learn(e, target, br)
	}
	return br, false
}

// chooseRelay returns a relay if the range needs one. A batch begins with the relay that served last.
// Then it draws one, so that batches with short deadlines do not all try the same few.
func (o *op) chooseRelay(desc *kv.RangeDescriptor) (relay kv.NodeID, ok bool) {
	r := o.r
	if r.cfg.Nodes == nil || r.reachesMajority(desc) {
		return 0, false
	}
	var candidates []kv.NodeID
	for _, n := range r.cfg.Nodes() {
		isVoter := slices.ContainsFunc(desc.Replicas, func(d kv.ReplicaDescriptor) bool { return d.NodeID == n && d.Type.Votes() })
		if n != r.cfg.Self && !isVoter && r.tr.Distance(n) < distanceUnknown {
			candidates = append(candidates, n)
		}
	}
	switch {
	case len(candidates) == 0:
		return 0, false
	case !o.triedRelay && slices.Contains(candidates, r.lastRelay):
		return r.lastRelay, true
	}
	return candidates[r.rand.IntN(len(candidates))], true
}

// reachesMajority reports whether more than half of a range's voters seem to be reachable.
func (r *Router) reachesMajority(desc *kv.RangeDescriptor) bool {
	voters, reached := 0, 0
	for _, d := range desc.Replicas {
		if !d.Type.Votes() {
			continue
		}
		voters++
		if reaches(r.tr, d.NodeID) {
			reached++
		}
	}
	return 2*reached > voters
}
