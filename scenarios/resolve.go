package scenarios

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"simulacrum/cluster"
	"simulacrum/db/placement"
	"simulacrum/db/server"
	"simulacrum/db/sql/client"
	"simulacrum/db/sql/conn"
	"simulacrum/db/store"
	"simulacrum/db/version"
	"simulacrum/internal/verdict/availability"
	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
	"simulacrum/simtest/spec"
	"simulacrum/workloads/driver"
)

// Resolved is a run with every draw made.
type Resolved struct {
	Scenario *Scenario
	Seed     uint64

	Topology nemesis.Topology
	Ranges   int
	Params   driver.Params // of the workload Scenario.Workload.Name

	MaxOffset time.Duration
	Offsets   []time.Duration // of the nodes' clocks, in the topology's order
	// Knobs are the values that differ from the defaults, sorted by name.
	Knobs []spec.KnobValue
	// Decode says that messages are delivered as decoded copies.
	Decode bool

	Plan   *nemesis.Plan
	Budget nemesis.Budget

	choices []spec.Choice
	shape   nemesis.PlanShape

	Duration time.Duration // clients work so long; faults heal at Healed
	Healed   time.Duration
	Settle   time.Duration // the final reads may take so long
	// Liveness is the scenario's bound, widened by what drawn knobs slow down.
	Liveness time.Duration
	// Placement is the scenario's bound for copies to be where they belong, widened
	// likewise. 0: copies stay where they are.
	Placement time.Duration
	// Failover bounds how long a range may take to serve again after the loss of nodes.
	Failover time.Duration
	// DeadlockBound is for how long transactions may wait for each other.
	DeadlockBound time.Duration
	// Lease is how long a store's support lasts, and Election the shortest election time-out.
	Lease, Election time.Duration
}

// namespace is the prefix of the database's random streams.
const namespace = "scenario"

// common returns the part of the run that all systems have.
func (r *Resolved) common() *spec.Resolved {
	return &spec.Resolved{
		Scenario: r.Scenario.Spec(), Seed: r.Seed, Namespace: namespace, Topology: r.Topology,
		MaxOffset: r.MaxOffset, Offsets: r.Offsets, Knobs: r.Knobs, Decode: r.Decode, Plan: r.Plan, Shape: r.shape, Choices: r.choices,
		Duration: r.Duration, Healed: r.Healed, Settle: r.Settle, Liveness: r.Liveness,
	}
}

func (s *Scenario) places() nemesis.Topology { return s.Spec().Places() }

// graceAfterQuorum is what a system is given to recover when a quorum returns: two
// lease durations, for a lease and the election before it.
const graceAfterQuorum = 12 * time.Second

// model is what budgets are reckoned against before anything is drawn. Any range
// may lie anywhere that spreads its copies best.
func (s *Scenario) model() nemesis.Model {
	m := s.Spec().Model(network.Config{})
	m.Grace = graceAfterQuorum
	wanted, parts := s.wanted()
	configs := []placement.Config{wanted}
	for _, p := range parts {
		configs = append(configs, p.config)
	}
	for _, c := range configs {
		copies := nemesis.Copies{N: c.NumVoters(), Against: s.against(&c)}
		m.Groups = append(m.Groups, nemesis.Spread(m.Topology, copies.N, copies.Against)...)
		if s.Checks.Placement > 0 {
			m.Copies, m.Repair = append(m.Copies, copies), time.Duration(s.Checks.Placement)
		}
	}
	return m
}

// Resolve makes every draw of a run. knobs and probes are all that the database has.
//
// The scenario is validated like a file. Unless the caller has changed Faults.To, the fault window
// follows a shorter duration and grows to cover new faults, as with -duration and -plan. Resolve does
// not change s: the result has the scenario as it runs, with its warnings. For an unknown knob or
// probe, or a knob's value out of bounds, the error is a *NameError.
func (s *Scenario) Resolve(seed uint64, knobs []*env.Knob, probes []env.Probe) (*Resolved, error) {
	s = s.completeEdits()
	if err := s.validate(); err != nil {
		return nil, err
	}
	common := s.Spec()
	common.WarnOfUnusedFields()
	s.Warnings = common.Warnings
	return s.resolve(seed, knobs, probes)
}

// resolve is Resolve for a complete and valid scenario.
func (s *Scenario) resolve(seed uint64, knobs []*env.Knob, probes []env.Probe) (*Resolved, error) {
	written := s
	s = new(*s)
	s.Isolation = cmp.Or(s.Level(), s.Isolation) // the stored run must state it
	c := s.Spec().Resolve(seed, namespace)
	dropRetiredKnobs(c.Scenario)
	s = FromSpec(c.Scenario)
	if s.SLO != nil { // objectives are shares of the whole duration
		s.Pace.StopEarly, s.Pace.ShortTail = false, false
		if written.Pace.StopEarly {
			c.Scenario.Warn("pace.stop-early has no effect with [slo], whose objectives cover the whole duration")
		}
		if written.Pace.ShortTail {
			c.Scenario.Warn("pace.short-tail has no effect with [slo], whose objectives cover the whole duration")
		}
	}
	if err := c.DrawKnobs(knobs, s.drawKnob); err != nil {
		return nil, err
	}
	s.requireDamageDetection(c, knobs)
	awaitable := s.awaitableProbes(probes, c.Plan)
	if c.Plan.HasRaces() { // their wildcards also choose the probes of rules
		awaitable = slices.Concat(awaitable, server.CoverageProbes())
	}
	if err := c.CheckProbes(slices.Concat(awaitable, retiredProbes[:])); err != nil {
		return nil, err
	}
	r := &Resolved{
		Scenario: s, Seed: seed, Topology: c.Topology, Ranges: s.Topology.Ranges, Params: s.Params(), choices: c.Choices,
		MaxOffset: c.MaxOffset, Knobs: c.Knobs, Decode: c.Decode || c.Stream("decode").IntN(4) == 0,
		Duration: c.Duration, Healed: c.Healed, Settle: c.Settle, Liveness: c.Liveness, Placement: time.Duration(s.Checks.Placement),
	}
	r.slowness(knobs)
	r.drawStart(c, written.Vary)
	r.Failover = r.timers(knobs).Bound()
	limit := r.offsetLimit(knobs)
	warnOfLimitedSpread(c.Scenario, limit)
	c.DrawOffsets(limit)
	r.Offsets = c.Offsets
	r.drawPlan(c, probes, r.timers(knobs))
	if written.Pace.BurstSize == 0 && len(s.Pace.Lull) > 0 { // a long window has many bursts
		s.Pace.BurstSize = min(s.Pace.BurstSize, minDrawnBurstSize)
	}
	if s.Pace.BurstSize > 0 && len(s.Pace.Bursts) == 0 {
		s.Pace.Bursts = r.drawBursts(c.Stream("bursts"))
	}
	return r, nil
}

// drawPlan draws the faults, whose shape may lengthen the run. A single fault is judged only if it also
// outlasts the locks of the gateway that it hits.
func (r *Resolved) drawPlan(c *spec.Resolved, probes []env.Probe, timers availability.Timers) {
	b := r.bounds(r.Model(), probes)
	b.Failover = max(r.Failover, timers.LostGateway+timers.Request)
	c.DrawPlan(b)
	s, drawn := r.Scenario, FromSpec(c.Scenario)
	s.Faults.To, s.Duration, s.Pace.Lull, s.Warnings = drawn.Faults.To, drawn.Duration, drawn.Pace.Lull, drawn.Warnings
	r.Duration += c.Healed - r.Healed
	r.Healed, r.Plan, r.shape = c.Healed, c.Plan, c.Shape
	r.Budget = c.Plan.Budget(r.Model())
}

// offsetLimit returns how far apart clocks may start. If nodes exit when their clock is too far
// from their peers', the offsets stay below that distance, or some node could never run.
func (r *Resolved) offsetLimit(knobs []*env.Knob) spec.Percent {
	if r.inForce(knobs, "rpc.offset_check", 0) == 0 {
		return r.Scenario.Clocks.Spread
	}
	return spec.Percent(r.inForce(knobs, "rpc.offset_percent", 80) * 9_500)
}

// drawRound draws a time in which a queue looks once at all ranges. By default that takes longer
// than a run; in two of five runs it is seconds, so that the queue works beside all else.
func drawRound(rng *rand.Rand, k *env.Knob) int64 {
	if rng.IntN(5) < 3 {
		return k.Default
	}
	round := int64(time.Second) << rng.IntN(5)
	if k.Name == "consistency.interval" { // it reads all that there is
		round = max(round, int64(8*time.Second))
	}
	return round
}

// minDrawnBackoffLimit is the lowest limit of an exponential backoff that a seed draws.
const minDrawnBackoffLimit = 100 * time.Millisecond

const maxDrawnLease = 4 * time.Second

// minGlobalStepTimeout covers the longest commit wait of a range with global reads.
const minGlobalStepTimeout = 4 * time.Second

// drawKnob draws the value of a knob that the scenario does not set.
func (s *Scenario) drawKnob(rng *rand.Rand, k *env.Knob) int64 {
	switch k.Name {
	case version.KnobName:
		if s.Upgrade != nil || s.Workload.Fixture { // these determine the version
			return k.Default
		}
	case client.ProtocolKnob:
		if !s.SpeaksSQL() {
			return k.Default
		}
		return int64([]client.Protocol{client.Native, client.Native, client.PostgresSimple, client.PostgresExtended}[rng.IntN(4)])
	case "range.max.bytes", "range.min.bytes":
		// With tiny ranges a full scan visits hundreds of them in turn, and clients time out.
		// Scenarios about small ranges set these knobs, and client time-outs to match.
		return k.Default
	case "kvclient.backoff_max", "rpc.backoff_max":
		// The first retries may be quick, but polling through a whole outage would take most of a
		// run's processor time and reach nothing new.
		return max(spec.DrawKnob(rng, k), int64(minDrawnBackoffLimit))
	case "lease.duration":
		// Few faults would outlast a longer lease, so its failover would seldom be tested.
		return min(spec.DrawKnob(rng, k), int64(maxDrawnLease))
	case "session.timeout":
		// A write to a range with global reads waits for closed.lead and up to two clock offsets. A
		// client that gives up sooner can never commit.
		if _, parts := s.wanted(); slices.ContainsFunc(parts, func(p part) bool { return p.config.GlobalReads }) {
			return max(spec.DrawKnob(rng, k), int64(minGlobalStepTimeout))
		}
	case "txn.resolve.batch", "txn.recovery.batch":
		// Key-value workloads have a few locks per transaction, so only tiny batches fan out.
		if !s.SpeaksSQL() && rng.IntN(3) == 0 {
			return 1 + rng.Int64N(2)
		}
	case "allocator.interval", "consistency.interval", "replicagc.interval":
		return drawRound(rng, k)
	}
	if v, ok := drawStorageKnob(rng, k); ok {
		return v
	}
	return drawByCost(rng, k)
}

// Knob is the value in force, or def if it was neither set nor drawn.
func (r *Resolved) Knob(name string, def int64) int64 {
	for _, k := range r.Knobs {
		if k.Name == name {
			return k.Value.N
		}
	}
	return def
}

// inForce is the value of a knob in this run: usual if no room has it.
func (r *Resolved) inForce(knobs []*env.Knob, name string, usual int64) int64 {
	if i := slices.IndexFunc(knobs, func(k *env.Knob) bool { return k.Name == name }); i >= 0 {
		usual = knobs[i].Default
	}
	return r.Knob(name, usual)
}

// slowness reads the durations of leases, elections and abandoned locks from the knobs, and extends
// the bounds of liveness by their excess over the defaults. A missing knob has its default.
func (r *Resolved) slowness(knobs []*env.Knob) {
	const lease, election, expiration, grace, idle = 2 * time.Second, 2 * time.Second, 5 * time.Second, 2 * time.Second, 15 * time.Second
	duration := time.Duration(r.inForce(knobs, "lease.duration", int64(lease)))
	_, r.Lease = store.SupportTimes(duration, time.Duration(r.inForce(knobs, "closed.lead", 0)), r.MaxOffset)
	r.Election = time.Duration(r.inForce(knobs, "raft.tick", int64(500*time.Millisecond)) * r.inForce(knobs, "raft.election.ticks", 4))
	more := 2*max(0, duration-lease) + 4*max(0, r.Election-election)
	abandoned := time.Duration(r.inForce(knobs, "txn.expiration", int64(expiration)))
	if Workloads().Transactional(r.Scenario.Workload.Name) {
		// A transaction whose gateway died is anybody's to abort after the one, and one
		// whose client died is rolled back by its gateway after the other.
		more += max(0, abandoned-expiration)
		more += max(0, time.Duration(r.inForce(knobs, "session.grace", int64(grace)))-grace)
		// One whose client lives and says nothing is rolled back only for that.
		more += max(0, time.Duration(r.inForce(knobs, "session.idle", int64(idle)))-idle)
		// And whoever comes to a lock that was left behind pushes after a delay; a transaction
		// may meet some such locks.
		more += 4 * time.Duration(r.inForce(knobs, "lock.push.deadlock", 0)+r.inForce(knobs, "lock.push.liveness", 0))
	} else if Workloads().SpeaksSQL(r.Scenario.Workload.Name) {
		// Each statement is a transaction. The bound grows only if the locks of a dead gateway would outlast it.
		more += max(0, min(abandoned-expiration, abandoned+2*r.Election-r.Liveness-more))
	}
	// A push is sent after a delay, a query may be answered late, and each may have to be
	// sent again: a few rounds of both, and the time to find the lease.
	r.DeadlockBound = r.Lease + r.Election +
		4*time.Duration(r.inForce(knobs, "lock.push.deadlock", int64(100*time.Millisecond))+r.inForce(knobs, "txnwait.query", int64(time.Second)))
	r.extendBounds(more)
}

// extendBounds adds to the bounds after healing, and lengthens the run accordingly.
func (r *Resolved) extendBounds(more time.Duration) {
	r.Liveness += more
	r.Settle += more
	if r.Placement > 0 {
		r.Placement += more
	}
	// Clients continue until liveness and placement have been judged.
	r.Duration = max(r.Duration, r.Healed+r.Liveness, r.Healed+r.Placement)
}

// bounds returns the database's part of the bounds within which faults are drawn.
func (r *Resolved) bounds(m nemesis.Model, probes []env.Probe) nemesis.Bounds {
	// The full grace period would leave room for hardly one fault that takes a quorum. For drawing,
	// half a lease between two such faults is enough.
	m.Grace = r.Election + r.Lease/2
	if !r.Scenario.SpeaksSQL() && r.Scenario.Application == nil { // then these are never reached
		probes = slices.DeleteFunc(slices.Clone(probes), func(p env.Probe) bool { return slices.Contains(conn.Probes(), p) })
	}
	finalization := slices.DeleteFunc(server.UpgradeProbes(), func(p env.Probe) bool { return !slices.Contains(probes, p) })
	probes = slices.DeleteFunc(r.withoutUnreachableDiskProbes(probes), func(p env.Probe) bool { return slices.Contains(finalization, p) })
	return nemesis.Bounds{Lease: r.Lease, Election: r.Election, Model: m, Probes: probes, Hooks: true, ApplicationProbes: r.Scenario.applicationProbes(), Committed: conn.ProbeCommitted,
		FinalizationProbes: finalization, VersionReceived: server.ProbeVersionReceived, RaceEvents: r.raceEvents(), FrequentPaths: cluster.FrequentPaths()}
}

// raceEvents returns the events that races can cause, or nil if an application runs beside the database.
func (r *Resolved) raceEvents() []nemesis.RaceEvent {
	if r.Scenario.Application != nil {
		return nil
	}
	return cluster.RaceEvents(r.Lease, r.Election)
}

// Model returns the description of the cluster from which the effects of faults are computed.
func (r *Resolved) Model() nemesis.Model {
	m := r.Scenario.model()
	m.Offsets, m.Grace, m.Election = r.Offsets, max(m.Grace, 2*r.Lease), r.Election
	m.PingTimeout = time.Duration(r.inForce(server.Knobs(), "rpc.ping_timeout", 0))
	return m
}

// Pin returns a scenario that gives this run without drawing anything: see spec.Resolved.Pin.
func (r *Resolved) Pin() *Scenario { return FromSpec(r.common().Pin(network.Config{})) }

// RoundTrips returns the round trips between regions and zones: see spec.Scenario.RoundTrips.
func (r *Resolved) RoundTrips() []spec.RoundTrip {
	return r.Scenario.Spec().RoundTrips(network.Config{})
}
