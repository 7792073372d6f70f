package scenarios

import (
	"cmp"
	"math"
	"time"

	"simulacrum/checker"
	"simulacrum/db/server"
	"simulacrum/db/sql/lease"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/workloads"
)

// losses are the moments at which nodes were taken away, with what requests may wait for it,
// and the times at which something else went wrong.
func (x *run) losses(r *Result) (losses []checker.Loss, others []checker.Window) {
	taken, rest := nemesis.Happened(r.Faults).Losses(x.Model())
	for _, l := range taken {
		loss := checker.Loss{Name: l.Kind.String() + " " + l.Who, What: l.What, At: int64(l.At)}
		if l.InOrder() {
			loss.What, loss.Lasts = "drained node", int64(server.DrainLimit)
		}
		loss.Bound = int64(x.Recovery.of(loss.What))
		if x.survey != nil {
			loss.Restored = x.survey.Restored(l.Nodes, sim.Time(l.At))
		}
		losses = append(losses, loss)
	}
	for _, s := range rest {
		w := window(s)
		w.To += int64(x.Recovery.Node) // what it leaves behind takes as long to be over
		others = append(others, w)
	}
	return losses, others
}

// Recovery is how long requests for a part of the key space may wait after a loss, by what was
// lost. It is made of what must pass before others serve: see Resolved.recovery.
type Recovery struct{ Drained, Node, Region time.Duration }

func (b Recovery) of(what string) time.Duration {
	switch what {
	case "drained node":
		return b.Drained
	case "region":
		return b.Region
	}
	return b.Node // as far as is known, several nodes, a rack or a zone are no worse
}

// detection returns how long the loss of a node can stay unnoticed: a ping has to time out, and clocks differ.
func (r *Resolved) detection(knobs []*env.Knob) time.Duration {
	return r.MaxOffset + time.Duration(r.inForce(knobs, "rpc.ping_timeout", int64(2*time.Second)))
}

// recovery computes the bounds from the knobs. A drained node has handed over its ranges, so its loss only
// has to be detected. Otherwise its leases must also expire and its ranges must elect leaders, which takes up
// to two election timeouts. With a region the meta range may lose its leader too, which lookups wait for.
func (r *Resolved) recovery(knobs []*env.Knob) Recovery {
	b := Recovery{Drained: r.detection(knobs)}
	b.Node = b.Drained + r.Lease + 2*r.Election
	if r.inForce(knobs, "lease.epoch", 0) != 0 {
		// To end the epoch takes the range of the liveness records, whose own lease may have
		// been with the same node.
		b.Node += time.Duration(r.inForce(knobs, "liveness.expiry", int64(defaultExpiry)))
	}
	b.Node += r.descriptorLeaseWait(knobs)
	b.Region = b.Node + r.Election
	for _, d := range []*time.Duration{&b.Drained, &b.Node, &b.Region} {
		*d = min(*d+r.locked(knobs), r.Liveness)
	}
	return b
}

// descriptorLeaseWait returns how long the descriptor lease of a crashed node can delay all requests. It
// does so only in the workload whose one client keeps changing the schema.
func (r *Resolved) descriptorLeaseWait(knobs []*env.Knob) time.Duration {
	if r.Scenario.Workload.Name != "frontend" || r.inForce(knobs, "sql.online", 1) == 0 {
		return 0
	}
	expiry := time.Duration(r.inForce(knobs, "liveness.expiry", int64(defaultExpiry)))
	return min(time.Duration(r.inForce(knobs, "sql.lease", int64(30*time.Second))), expiry+lease.LivenessSlack)
}

// locked returns how long all clients may wait for what a lost client or gateway holds. Its transaction
// must expire, and the session of a client that stops talking must reach its idle limit.
func (r *Resolved) locked(knobs []*env.Knob) time.Duration {
	if !workloads.Transactional(r.Scenario.Workload.Name) {
		return 0
	}
	d := time.Duration(r.inForce(knobs, "txn.expiration", int64(5*time.Second)))
	if r.Params.Txn.Vanish > 0 {
		d = max(d, time.Duration(r.inForce(knobs, "session.idle", int64(15*time.Second))))
	}
	return d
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
		r.extendBounds(knobs, more)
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
