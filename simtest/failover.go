package simtest

import (
	"cmp"
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/availability"
	"simulacrum/nemesis"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/spec"
)

// defaultFailover is the bound of a system that states none. It is long, since the system's timers are unknown.
const defaultFailover = 15 * time.Second

// checkAvailability judges the outages during and after the faults, with the members as one range.
func (d *deployment) checkAvailability(o *harness.Outcome) []checker.Verdict {
	liveness, own := d.checkLiveness(o), spec.SectionOf[*section](o.Scenario)
	if own == nil {
		return []checker.Verdict{liveness}
	}
	h := d.clientHistory(o)
	h.Ops = slices.DeleteFunc(slices.Clone(h.Ops), func(op history.Op) bool { return !isRequest(&op) })
	bound := cmp.Or(time.Duration(own.Checks.Failover), max(defaultFailover, o.Liveness))
	report := d.availabilityModel(o, bound, checker.FirstAnswer(h, nil)).Judge(h)
	if own.Checks.Failover == 0 && !own.Checks.Twin && len(report.Late)+len(report.Suspects) == 0 {
		return []checker.Verdict{liveness} // only a bound that the system states is worth a line
	}
	report.CountJudged(d.run.Sim.Spaces())
	o.Suspects = report.Suspects
	verdicts := []checker.Verdict{report.Unserved(), report.Recovery(), report.AddLate(liveness)}
	for i := range verdicts[:2] {
		if v := &verdicts[i]; v.Valid == checker.Violation && own.Checks.Failover == 0 {
			v.Details = slices.Insert(v.Details, 0, "If the system needs longer, or does not fail over, raise failover in [checks].")
		}
	}
	return verdicts
}

// isRequest reports whether an operation reads or writes. Others, such as watches, may wait for any time.
func isRequest(op *history.Op) bool { return len(op.Actions) > 0 }

// availabilityModel returns the model of a run in which each fault has the same bound. The system gave its
// first answer at the time started.
func (d *deployment) availabilityModel(o *harness.Outcome, bound time.Duration, started int64) *availability.Model {
	m := d.system.model(o.Scenario)
	m.End, m.Offsets = o.Healed, o.Offsets
	rest := bound - bound/4
	model := &availability.Model{
		Timers:   availability.Timers{Request: bound / 4, Election: rest, Failover: rest, Restart: rest, LostClient: rest, Starvation: 2 * max(bound, o.Liveness)},
		Topology: o.Topology, Faults: nemesis.Disruptions(o.Faults, m), Healed: o.Healed, End: time.Duration(d.clientsEnd), MayRefuse: true,
		// checkLiveness judges the time after healing.
		Excused: []availability.Period{{To: min(time.Duration(started), availability.Forever)}, {From: o.Healed, To: availability.Forever}},
	}
	model.Voters = possibleVoters(m.Groups, model.Faults)
	if d.operator != nil {
		model.Excused = append(model.Excused, d.operator.backlog.busy()...)
	}
	return model
}

// possibleVoters returns the configurations that a system may have had. It is not known when a change
// takes effect, or whether a new member votes, so the earlier configurations stay possible. A node
// that has left or lost data counts as absent from them.
func possibleVoters(groups [][]string, disruptions []nemesis.Disruption) (all []availability.Voters) {
	var absent []string
	add := func(from time.Duration) {
		for _, nodes := range groups {
			all = append(all, availability.Voters{Period: availability.Period{From: from, To: availability.Forever}, Nodes: nodes, Absent: absent})
		}
	}
	add(0)
	for _, d := range disruptions {
		joins := d.Kind == nemesis.AddNode
		if !joins && d.Kind != nemesis.Decommission && !d.Kind.LosesData() {
			continue
		}
		if joins {
			groups = append(slices.Clip(groups), slices.Concat(groups[len(groups)-1], d.Endpoints))
		} else {
			absent = slices.Concat(absent, d.Endpoints)
		}
		add(d.From)
	}
	return all
}
