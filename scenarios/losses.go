package scenarios

import (
	"cmp"
	"math"
	"time"

	"simulacrum/nemesis"
	"simulacrum/sim/env"
)

// detection returns how long the loss of a node can stay unnoticed: a ping has to time out, and clocks differ.
func (r *Resolved) detection(knobs []*env.Knob) time.Duration {
	return r.MaxOffset + time.Duration(r.inForce(knobs, "rpc.ping_timeout", int64(2*time.Second)))
}

// allowForEpochs extends the bounds if no correct failover could meet them. The epoch-based leases of a
// node that does not return last until its liveness record expires, which a knob can put beyond the
// bound. A node that returns frees its leases itself, so a plan without a long absence keeps its bounds.
func (r *Resolved) allowForEpochs(knobs []*env.Knob) {
	if r.inForce(knobs, "lease.epoch", 0) == 0 {
		return
	}
	expiry := time.Duration(r.inForce(knobs, "liveness.expiry", int64(defaultExpiry)))
	failover := min(expiry, r.longestAbsence()) + r.detection(knobs) + 2*r.Election
	if more := min(expiry-defaultExpiry, failover-r.Liveness); more > 0 {
		r.extendBounds(more)
	}
}

// defaultExpiry is the default of the knob liveness.expiry.
const defaultExpiry = 6 * time.Second

// longestAbsence returns the longest time for which one fault of the plan removes or pauses a node.
func (r *Resolved) longestAbsence() (longest time.Duration) {
	m := r.Model()
	for _, f := range r.Plan.Faults {
		if f.Kind.LosesData() {
			return math.MaxInt64 // a replacement has another node ID
		}
		if f.Kind == nemesis.Pause {
			f.Kind = nemesis.Crash // Losses omits pauses, but a paused node cannot free its leases either
		}
		alone := nemesis.Plan{Faults: []nemesis.Fault{f}}
		if losses, _ := alone.Losses(m); len(losses) > 0 {
			longest = max(longest, cmp.Or(f.For, r.Healed-f.At.T))
		}
	}
	return longest
}
