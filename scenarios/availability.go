package scenarios

import (
	"cmp"
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/cluster"
	"simulacrum/db/server"
	"simulacrum/internal/verdict/availability"
	"simulacrum/nemesis"
	"simulacrum/sim"
)

// availabilityVerdicts judges the outages while faults lasted: those of each range at each gateway,
// and those of each key as the clients saw them.
func (x *run) availabilityVerdicts(r *Result) []checker.Verdict {
	model, units := x.availabilityModel(r)
	unjudged := x.whyRangesAreUnjudged()
	if unjudged != "" {
		units = nil
	}
	x.outages = model.Judge(units)
	x.outages.CountJudged(x.sim.Spaces())
	recovery := x.outages.Recovery()
	if unjudged != "" {
		recovery.Summary = unjudged
	}
	r.Recoveries = x.recoveries()
	excuses := x.clientExcuses(r, model)
	bound := x.keyBound(model)
	x.excuseHolds(&excuses, bound)
	excuses.Holds = model.DelayedHolders(r.History.Ops, bound)
	unserved := checker.Unserved(checker.DemandOf(x.waits(r.History), excuses.Away), excuses, int64(bound))
	return []checker.Verdict{x.outages.AddLate(unserved), recovery}
}

// keyBound returns how long the clients may wait for a key: the liveness bound, unless a fault of the
// run lasted longer and its failover may too. Locks that the fault has orphaned must then expire.
func (x *run) keyBound(model *availability.Model) time.Duration {
	var orphaned time.Duration
	if name := x.Scenario.Workload.Name; Workloads().Transactional(name) || Workloads().SpeaksSQL(name) {
		orphaned = time.Duration(x.inForce(server.Knobs(), "txn.expiration", 0))
	}
	bound := x.Liveness
	for _, f := range model.Faults {
		if f.Impact != nemesis.Unbounded {
			bound = max(bound, min(f.To-f.From, f.Failover)+orphaned)
		}
	}
	return bound
}

// livenessOfRanges returns the violation of a run without operations, if a range was late after healing.
func (x *run) livenessOfRanges() []checker.Verdict {
	if v := x.outages.AddLate(checker.Verdict{Check: availability.Liveness, Valid: checker.OK}); v.Valid != checker.OK {
		return []checker.Verdict{v}
	}
	return nil
}

// whyRangesAreUnjudged returns why the waits of gateways for ranges cannot be judged, or "".
func (x *run) whyRangesAreUnjudged() string {
	switch name := x.Scenario.Workload.Name; {
	case x.requests == nil:
		return "single ranges are observed only on simulated nodes, with invariants = true in [checks]"
	case name == "adversary" || name == "waits":
		return "the workload injects faults that are in no plan"
	}
	return ""
}

// availabilityModel returns the model of what the run had to serve, and the requests of its gateways.
func (x *run) availabilityModel(r *Result) (*availability.Model, []*availability.Unit) {
	happened, m, timers := nemesis.Happened(r.Faults), x.Model(), x.failoverTimers(server.Knobs())
	m.End = x.Healed
	model := &availability.Model{
		Topology: x.Topology, Healed: x.Healed, Limit: x.Liveness, Resume: timers.resume(), Brief: timers.request, RoundTrip: timers.roundTrip,
		Suspect:      time.Duration(x.inForce(server.Knobs(), "store.suspect.for", 0)),
		SystemPlaced: slices.ContainsFunc(x.Scenario.Topology.Placements, func(p Placement) bool { return p.Ranges[0] == 1 }),
	}
	disruptions := nemesis.Disruptions(r.Faults, m)
	var units []*availability.Unit
	var exits []nemesis.Disruption
	if x.requests == nil {
		for _, g := range m.Groups { // a range may have been on any of them
			voters := availability.Voters{Nodes: g, Period: availability.Period{To: availability.Forever}}
			model.Ranges = append(model.Ranges, &availability.Range{Voters: []availability.Voters{voters}})
		}
	} else {
		model.Ranges, units = x.requests.Demand(func(node string, at time.Duration) bool { return !x.exitedByItself(node, at, happened) })
		exits = x.provokedExits(happened)
		// The survey has seen whether a damaged disk still served.
		happened.Faults = slices.DeleteFunc(happened.Faults, func(f nemesis.Fault) bool { return f.Kind.Corrupts() })
	}
	model.Health = happened.Health(m)
	for _, exit := range exits {
		// A node with a failing disk may exit again and again, which must not start the bound again.
		i := slices.IndexFunc(model.Health, func(h nemesis.Health) bool { return exit.From < h.To })
		if !slices.Contains(model.Health[i].Unhealthy, exit.Nodes[0]) {
			disruptions = append(disruptions, exit)
		}
	}
	slices.SortStableFunc(disruptions, func(a, b nemesis.Disruption) int { return cmp.Compare(a.From, b.From) })
	for _, d := range disruptions {
		model.Faults = append(model.Faults, timers.bound(d))
	}
	return model, units
}

// exitedByItself reports whether a node's last exit before a time had no fault as its cause.
func (x *run) exitedByItself(node string, at time.Duration, happened *nemesis.Plan) bool {
	i := slices.IndexFunc(x.cluster.Nodes(), func(n *cluster.Node) bool { return n.Name() == node })
	if i < 0 {
		return false
	}
	n := x.cluster.Nodes()[i]
	exits, _ := slices.BinarySearch(n.DeathTimes(), sim.Time(at)+1)
	return exits > 0 && isOwnExit(n.Deaths()[exits-1]) && !x.provoked(node, n.Deaths()[exits-1], happened)
}

// provokedExits returns the exits that faults have caused, which may be long after their start.
func (x *run) provokedExits(happened *nemesis.Plan) (all []nemesis.Disruption) {
	for _, n := range x.cluster.Nodes() {
		for i, why := range n.Deaths() {
			if at := time.Duration(n.DeathTimes()[i]); isOwnExit(why) && x.provoked(n.Name(), why, happened) {
				all = append(all, nemesis.Disruption{Kind: nemesis.Crash, Name: "the exit of " + n.Name(), Nodes: []string{n.Name()}, From: at, To: at, Impact: nemesis.Silent})
			}
		}
	}
	return all
}

// clientExcuses returns the periods in which the operations of clients need not succeed.
func (x *run) clientExcuses(r *Result, model *availability.Model) checker.Excuses {
	e := model.ClientExcuses(x.Duration)
	if x.survey != nil {
		for _, s := range nemesis.AbortedFailovers(r.Faults, x.survey.Failovers(), x.Model()) {
			e.Excuse(checker.Window{From: int64(s.From), To: int64(s.To)})
			e.Why = cmp.Or(e.Why, s.Why)
		}
	}
	for i := range r.History.Ops {
		if op := &r.History.Ops[i]; model.IsStranded(op) {
			e.Away[op.Client] = append(e.Away[op.Client], checker.Window{From: op.Call, To: op.Return})
		}
	}
	reset := x.resetTransactions(r)
	for _, c := range x.Topology.Clients {
		if periods := reset[c.Name]; len(periods) > 0 {
			e.Away[c.Name] = append(e.Away[c.Name], periods...)
		}
	}
	return e
}

// recoveries returns the faults that disabled nodes or links, for the report.
func (x *run) recoveries() (all []checker.Recovered) {
	for _, f := range x.outages.Failovers {
		if !f.Effective || !f.Disables() {
			continue
		}
		r := checker.Recovered{Loss: checker.Loss{Name: f.Name, What: f.Extent, At: int64(f.From), Bound: int64(f.Failover)}, Served: int64(f.Longest.Length())}
		if f.Impact == nemesis.Announced {
			r.What, r.Lasts = "drained node", int64(server.DrainLimit)
		}
		if x.survey != nil {
			r.Restored = x.survey.Restored(f.Nodes, sim.Time(f.From))
		}
		if f.Longest.Unit != nil {
			r.Key = f.Longest.Unit.String()
		}
		r.Late = slices.ContainsFunc(x.outages.Late, func(o availability.Outage) bool { return o.Fault == f.Fault })
		if f.Judged {
			r.Judged = checker.Wait{Key: r.Key, Took: r.Served, Allowed: r.Bound}
		} else {
			r.Unjudged = "it did not outlast its bound while requests had to be served"
			r.Excused = r.Unjudged
		}
		all = append(all, r)
	}
	return all
}

// resetTransactions returns, by client name, the periods of the interactive transactions that a reset of
// their connection ended within a quarter of the liveness bound. Their failure is no evidence of an
// outage: a transaction ends with its connection, and may need longer than the time between two resets.
func (x *run) resetTransactions(r *Result) map[string][]checker.Window {
	resets := nemesis.Happened(r.Faults).Resets(x.Model())
	periods := map[string][]checker.Window{}
	for i := range r.History.Ops {
		op := &r.History.Ops[i]
		wasReset := op.Outcome != history.OK && slices.Contains(resets[op.Client], time.Duration(op.Return))
		if op.Interactive && wasReset && op.Return-op.Call < int64(x.Liveness)/4 {
			periods[op.Client] = append(periods[op.Client], checker.Window{From: op.Call, To: op.Return})
		}
	}
	return periods
}
