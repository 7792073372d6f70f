package store

import (
	"bytes"
	"fmt"
	"slices"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// step commits next as the range's descriptor and as its meta record, in one transaction.
func (c *change) step(t env.Task, next *kv.RangeDescriptor) error {
	if o, ok := c.s.cfg.Observer.(StepObserver); ok {
		o.StepStarted(c.r, next)
	}
	c.last = next
	applied, quorate := c.r.State().AppliedIndex, false
	err := c.s.cfg.DB.TxnWith(t, kv.TxnOptions{Name: "change"}, func(tx *kv.TxnHandle) error {
		if err := c.admits(t, tx, next); err != nil {
			return err
		}
		// The first write is the anchor: the record is in the range that the trigger changes.
		if err := tx.CPut(t, keys.RangeDescriptorKey(next.StartKey), next.Encode(nil), c.desc.Encode(nil)); err != nil {
			return err
		}
		if c.steps == 0 {
			if err := clearIndex(t, tx, next); err != nil {
				return err
			}
		}
		if err := enter(t, tx, next); err != nil {
			return err
		}
		if !quorate { // only once: at a retry, another replica may be the leader and know the followers
			if err := c.awaitQuorum(t, next, applied); err != nil {
				return err
			}
			quorate = true
		}
		return tx.CommitTrigger(t, &kv.CommitTrigger{Change: &kv.ChangeTrigger{Desc: *next}})
	})
	if err != nil && !(kv.AsError(err).Ambiguous() && c.made(t, next)) {
		if kv.AsError(err).Kind == kv.ConditionFailed {
			c.s.cfg.Env.Probe(probeChangeLost)
		}
		return err
	}
	c.desc = next
	c.steps++
	return nil
}

// made reports that a step of which nobody knows the outcome was made after all. What comes
// after it must be done then: nobody else would leave a joint configuration for it.
func (c *change) made(t env.Task, next *kv.RangeDescriptor) bool {
	v, err := c.s.cfg.DB.Get(t, keys.RangeDescriptorKey(next.StartKey))
	if err != nil || !bytes.Equal(v.Bytes, next.Encode(nil)) {
		return false
	}
	c.s.cfg.Env.Probe(probeChangeMade)
	return true
}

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
