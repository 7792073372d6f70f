package store

import (
	"slices"

	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// moveWithinNodes carries out the moves of a request that go from one store of a node to another.
// Two replicas of a range never share a node, not even as a learner, so each such move removes the
// old replica before it adds the new one. They run one at a time, so that the range lacks only one.
func (c *change) moveWithinNodes(t env.Task) error {
	var steps []kv.ReplicaChange
	for _, add := range c.q.Changes {
		old, ok := c.desc.ReplicaOnNode(add.NodeID)
		if to, named := c.wants(old.StoreID); !ok || add.To == kv.RoleNone || !named || to != kv.RoleNone {
			continue
		}
		at := 0
		if old.StoreID == c.s.cfg.StoreID {
			at = len(steps) // last, because the rest of the change goes with the lease
		}
		steps = slices.Insert(steps, at, kv.ReplicaChange{NodeID: old.NodeID, StoreID: old.StoreID}, add)
	}
	for _, step := range steps {
		if old, ok := c.desc.Replica(step.StoreID); ok && !c.s.canSpare(c.desc, old) {
			return kv.Errorf(kv.NodeUnavailable, "%s cannot move within its node: r%d needs two other voters, and all of them live", old, c.desc.RangeID)
		}
		part := &change{s: c.s, r: c.r, desc: c.desc, steps: c.steps,
			q: &kv.AdminChangeReplicasRequest{Key: c.q.Key, Changes: []kv.ReplicaChange{step}}}
		err := part.run(t)
		if c.desc, c.steps = part.desc, part.steps; err != nil {
			return err
		}
		if part.done {
			return c.handOver(t)
		}
	}
	return nil
}

// canSpare reports whether a range can lose a replica before it gets the replacement.
func (s *Store) canSpare(d *kv.RangeDescriptor, leaving kv.ReplicaDescriptor) bool {
	if !leaving.Type.Votes() {
		return true
	}
	others := 0
	for _, r := range d.Replicas {
		if r == leaving || !r.Type.Votes() {
			continue
		}
		if !s.Live(r.NodeID) {
			return false
		}
		others++
	}
	return others >= 2
}
