package scenarios

import (
	"time"

	"simulacrum/internal/verdict/availability"
	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/simtest/spec"
)

// failoverTimers are the steps of a failover, with the knobs of one run.
type failoverTimers struct {
	roundTrip time.Duration // the longest between two nodes
	request   time.Duration // finds the leaseholder and gets its answer, without any time-out
	election  time.Duration // the longest election time-out
	lease     time.Duration // until another replica may take over
	detection time.Duration // until a silent peer counts as lost
	redial    time.Duration // until a healed link is used again
}

func (r *Resolved) failoverTimers(knobs []*env.Knob) failoverTimers {
	knob := func(name string) time.Duration { return time.Duration(r.inForce(knobs, name, 0)) }
	t := failoverTimers{
		roundTrip: r.longestRoundTrip(),
		election:  2 * r.Election, // Raft draws each time-out from one to two times the configured one
		lease:     r.Lease,
		detection: knob("rpc.ping_interval") + knob("rpc.ping_timeout"),
		redial:    knob("rpc.backoff_max") * 3 / 2,
	}
	// A request may have to connect, look up the range, wake it, elect a leader and acquire a lease.
	const roundTrips = 16
	pause := max(knob("kvclient.backoff_min"), knob("kvclient.backoff_max")) * 3 / 2
	t.request = roundTrips*t.roundTrip + pause + knob("raft.tick") + r.MaxOffset + knob("closed.lead")
	if knob("lease.epoch") != 0 {
		t.lease = max(t.lease, knob("liveness.expiry"))
	}
	return t
}

// longestRoundTrip returns the longest round trip between two nodes without faults.
func (r *Resolved) longestRoundTrip() time.Duration {
	n := r.Scenario.Network
	longest := time.Duration(max(spec.Duration(2*time.Millisecond), n.Zones, n.Racks, n.Local))
	for _, trip := range r.RoundTrips() {
		longest = max(longest, trip.Max)
	}
	return longest
}

// failover returns how long requests may wait after the start of a fault.
func (t failoverTimers) failover(impact nemesis.Impact) time.Duration {
	switch impact {
	case nemesis.Announced:
		return t.request
	case nemesis.Deposing:
		return t.request + 2*t.election // the first vote may be split
	case nemesis.Exiting:
		return t.request + max(t.lease, t.election) + t.election
	}
	return t.detection + t.failover(nemesis.Exiting)
}

// resume returns how long requests may wait after a range has regained its majority.
func (t failoverTimers) resume() time.Duration { return t.redial + t.failover(nemesis.Silent) }

// bound returns a fault with its bounds.
func (t failoverTimers) bound(d nemesis.Disruption) availability.Fault {
	f := availability.Fault{Disruption: d, Failover: t.failover(d.Impact)}
	f.FirstUse, f.Rejoin = f.Failover, min(f.Failover, t.failover(nemesis.Deposing))
	switch d.Impact {
	case nemesis.Exiting:
		f.FirstUse = t.request // by then all nodes know of the exit, and its leases have expired
	case nemesis.Silent:
		f.Rejoin += t.redial
	case nemesis.Unbounded:
		f.FirstUse = availability.Forever
	}
	return f
}

// Recovery is how long requests for a range may wait after a drain, and after the silent loss of a
// node or a region.
type Recovery struct{ Drained, Node, Region time.Duration }

func (t failoverTimers) recovery() Recovery {
	return Recovery{Drained: t.failover(nemesis.Announced), Node: t.failover(nemesis.Silent), Region: t.failover(nemesis.Silent)}
}
