package store

import (
	"fmt"
	"slices"

	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// awaitQuorum waits until a majority of the voters of next has the log up to applied, the index at
// which the step began. The present voters alone commit the step, so it could otherwise leave the
// range without a quorum for ever. Node liveness notices a lost node only after seconds.
func (c *change) awaitQuorum(t env.Task, next *kv.RangeDescriptor, applied uint64) error {
	voters := next.Voters(1)
	if slices.EqualFunc(voters, c.desc.Voters(1), func(a, b kv.ReplicaDescriptor) bool { return a.ReplicaID == b.ReplicaID }) {
		return nil
	}
	if len(voters) == 2 {
		// One loss is then fatal, and the acknowledgements of an idle range may be old. The next entry
		// is the step's own write of the descriptor.
		applied++
	}
	for limit := c.s.cfg.Env.Mono() + changeGrace; ; {
		following := 0
		for _, d := range voters {
			if d.ReplicaID == c.r.Self().ReplicaID || c.r.Follows(d.ReplicaID, applied) {
				following++
			}
		}
		if following > len(voters)/2 {
			return nil
		}
		if c.s.cfg.Env.Mono() > limit {
			return kv.Errorf(kv.NodeUnavailable, "only %d of the %d future voters of r%d follow its log", following, len(voters), c.desc.RangeID)
		}
		if err := c.pause(t); err != nil {
			return fmt.Errorf("waiting for a majority of the future voters: %w", err)
		}
	}
}
