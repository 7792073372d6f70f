package scenarios

import (
	"cmp"
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/cluster"
	"simulacrum/db/kv"
	"simulacrum/db/server"
	"simulacrum/internal/verdict/availability"
	"simulacrum/internal/verdict/report"
	"simulacrum/nemesis"
	"simulacrum/sim"
)

// availabilityVerdicts judges the service that the clients got.
func (x *run) availabilityVerdicts(r *Result) []checker.Verdict {
	r.availability = func() *availability.Model { return x.availabilityModel(r) }
	x.outages = r.availability().Judge(withRefusalsAnswered(r.History))
	x.outages.CountJudged(x.sim.Spaces())
	r.Recoveries = x.recoveries()
	return []checker.Verdict{x.outages.Unserved(), x.outages.Recovery()}
}

// withRefusalsAnswered returns the history with each refusal for lack of space as a success. It is the right
// answer on a full disk, and the check of excuses finds it on any other.
func withRefusalsAnswered(h *history.History) *history.History {
	isRefusal := func(op history.Op) bool { return kv.MentionsDiskFull(op.Err) }
	if !slices.ContainsFunc(h.Ops, isRefusal) {
		return h
	}
	answered := &history.History{Ops: slices.Clone(h.Ops)}
	for i, op := range answered.Ops {
		if isRefusal(op) {
			answered.Ops[i].Outcome = history.OK
		}
	}
	return answered
}

// availabilityModel returns the model of what the run had to serve.
func (x *run) availabilityModel(r *Result) *availability.Model {
	m, name := x.Model(), x.Scenario.Workload.Name
	m.End = x.Healed
	timers := x.timers(server.Knobs())
	started := max(time.Duration(x.setupEnd), min(timers.Restart, time.Duration(checker.FirstAnswer(r.History, nil))))
	model := &availability.Model{
		Timers: timers, Topology: x.Topology, Healed: x.Healed, End: time.Duration(r.End),
		Faults: slices.Concat(nemesis.Disruptions(r.Faults, m), x.provokedExits(nemesis.Happened(r.Faults), x.Lease)),
		// These two workloads inject faults of their own, and a real machine has delays of its own.
		OnlyStarvation: name == "adversary" || name == "waits" || x.real != nil,
		Pauses:         x.pauses,
		Excused:        append(slices.Clip(x.held), availability.Period{To: started + timers.Failover}),
	}
	slices.SortStableFunc(model.Faults, func(a, b nemesis.Disruption) int { return cmp.Compare(a.From, b.From) })
	if x.Scenario.races().Search { // it holds connections with their locks
		model.Excused = append(model.Excused, availability.Period{To: availability.Forever})
	}
	if x.survey == nil {
		for _, g := range m.Groups { // a range may have been on any of them
			model.Voters = append(model.Voters, availability.Voters{Nodes: g, Period: availability.Period{To: availability.Forever}})
		}
		return model
	}
	model.Voters = x.survey.Voters()
	if timers.LostGateway == 0 {
		model.KeyOf = cluster.StoredKey
	}
	return model
}

// restartDelay is the longest that the nemesis takes to start a process that has exited.
const restartDelay = 1250 * time.Millisecond

// provokedExits returns the exits that faults have caused, which may be long after their start. A process that
// exits again before it can have rejoined was down all along, so that a crash loop excuses only one failover.
func (x *run) provokedExits(happened *nemesis.Plan, rejoin time.Duration) (all []nemesis.Disruption) {
	for _, n := range x.cluster.Nodes() {
		first := len(all)
		for i, why := range n.Deaths() {
			switch at := time.Duration(n.DeathTimes()[i]); {
			case !isOwnExit(why) || !x.provoked(n.Name(), why, happened):
			case len(all) > first && at < all[len(all)-1].To+rejoin:
				all[len(all)-1].To = at + restartDelay
			default:
				all = append(all, nemesis.Disruption{Kind: nemesis.Crash, Name: "the exit of " + n.Name(), Extent: "node", Endpoints: []string{n.Name()},
					From: at, To: at + restartDelay, Impact: nemesis.Exiting})
			}
		}
	}
	return all
}

// recoveries returns the faults that disabled nodes or links, for the report.
func (x *run) recoveries() (all []report.Recovery) {
	for _, f := range x.outages.Failovers {
		if !f.Disables() || !slices.ContainsFunc(x.Topology.All(), func(p nemesis.Place) bool { return f.Involves(p.Name) }) {
			continue
		}
		r := report.Recovery{Name: f.Name, What: f.Extent, At: int64(f.From)}
		if x.survey != nil {
			r.Restored = x.survey.Restored(f.Endpoints, sim.Time(f.From))
		}
		all = append(all, r)
	}
	return all
}
