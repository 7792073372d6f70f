package scenarios

import (
	"time"

	"simulacrum/db/store"
	"simulacrum/internal/verdict/availability"
	"simulacrum/sim/env"
	"simulacrum/simtest/spec"
)

// retransmission is the longest that the network waits before it sends a lost message again.
const retransmission = 3 * time.Second

// schemaChangeDelay is how long docs/sql.md lets a schema change or a table lock wait beyond the
// liveness record of a lost node.
const schemaChangeDelay = 5 * time.Second

// timers returns the times that the database needs, with the knobs of the run.
func (r *Resolved) timers(knobs []*env.Knob) availability.Timers {
	knob := func(name string) time.Duration { return time.Duration(r.inForce(knobs, name, 0)) }
	t := availability.Timers{RoundTrip: r.longestRoundTrip(), Starvation: r.Liveness, ClientTimeout: time.Duration(r.Scenario.Workload.Timeout)}
	// A request may have to connect, look up the range, wake it, elect a leader and acquire a lease.
	const roundTrips = 16
	// It may also meet the longest pause before a retry.
	pause := max(knob("kvclient.backoff_min"), knob("kvclient.backoff_max"), knob("rpc.backoff_min")) * 3 / 2
	name := r.Scenario.Workload.Name
	hasLocks := Workloads().Transactional(name) || Workloads().SpeaksSQL(name)
	if hasLocks {
		pause = max(pause, knob("txn.pause"), 2*knob("session.pause")) // a client repeats a step twice
	}
	t.Request = roundTrips*t.RoundTrip + pause + knob("raft.tick") + r.MaxOffset + knob("closed.lead")
	// Support ends, or a gateway gives up on a silent node, and a new promise takes one round.
	round, _ := store.SupportTimes(knob("lease.duration"), 0, 0)
	detection := knob("rpc.ping_interval") + knob("rpc.ping_timeout")
	t.Failover = max(r.Lease, detection) + round
	t.Election = 2 * r.Election // Raft draws each time-out from one to two times the configured one
	t.Redial = max(knob("rpc.backoff_max")*3/2, retransmission)
	t.Restart = max(knob("clock.bound")+2*r.MaxOffset+knob("closed.lead"), r.Lease) + t.Election + knob("rpc.backoff_max")*3/2
	if hasLocks {
		// The transactions that have queued behind the lost one all get locks at once, and may deadlock.
		t.LostGateway = knob("txn.expiration") + knob("txn.heartbeat") + knob("lock.push.deadlock")
		// A server does not ping. It waits for one more of the client's pings than a gateway does.
		t.LostClient = knob("rpc.ping_interval") + detection + knob("session.grace")
	}
	if Workloads().SpeaksSQL(name) { // its table locks last as long as its liveness record
		record := knob("liveness.expiry")
		if Workloads().ChangesSchema(name) {
			record += schemaChangeDelay
		}
		t.LostGateway = max(t.LostGateway, record) + t.Failover
	}
	if bound := time.Duration(r.Scenario.Checks.Failover); bound > 0 {
		t.Request, t.Failover = min(t.Request, bound/2), bound-min(t.Request, bound/2)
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
