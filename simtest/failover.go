package simtest

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/internal/verdict/availability"
	"simulacrum/nemesis"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/spec"
)

// checkAvailability judges the outages during and after the faults, with the members as one range. A
// system without a failover bound promises nothing during faults, so those outages are only reported.
func (d *deployment) checkAvailability(o *harness.Outcome) []checker.Verdict {
	liveness := d.checkLiveness(o)
	own := spec.SectionOf[*section](o.Scenario)
	if own == nil || own.Checks.Failover == 0 && len(o.Topology.Nodes) < 3 {
		return []checker.Verdict{liveness}
	}
	model := d.availabilityModel(o, cmp.Or(time.Duration(own.Checks.Failover), o.Liveness))
	report := model.Judge(model.ClientUnits(model.Ranges[0], d.clientHistory(o).Ops))
	if own.Checks.Failover == 0 {
		if len(report.Late) == 0 {
			return []checker.Verdict{liveness}
		}
		late := report.Late[0]
		late.Excuse = "a majority was healthy, but the system has no bound; set failover in [checks]"
		return []checker.Verdict{{Check: availability.Recovery, Valid: checker.OK, Unjudged: true, Summary: late.String()}, liveness}
	}
	report.CountJudged(d.run.Sim.Spaces())
	recovery := report.Recovery()
	unserved := checker.Verdict{Check: availability.Unserved, Valid: checker.OK, Unjudged: recovery.Unjudged, Summary: recovery.Summary}
	if !recovery.Unjudged {
		unserved.Summary = fmt.Sprintf("no outage of more than %s began after a failover", own.Checks.Failover)
	}
	return []checker.Verdict{report.AddLate(unserved), recovery, report.AddLate(liveness)}
}

// availabilityModel returns the model of a run in which each fault has the same bound.
func (d *deployment) availabilityModel(o *harness.Outcome, bound time.Duration) *availability.Model {
	m := d.system.model(o.Scenario)
	m.End, m.Offsets = o.Healed, o.Offsets
	model := &availability.Model{
		Topology: o.Topology, Health: nemesis.Happened(o.Faults).Health(m), Healed: o.Healed,
		Limit: max(bound, o.Liveness), Resume: max(bound, o.Liveness), Brief: bound, Direct: true,
		Recovered: time.Duration(d.recoveryStart()) + o.Liveness,
	}
	disruptions := nemesis.Disruptions(o.Faults, m)
	for _, each := range disruptions {
		model.Faults = append(model.Faults, availability.Fault{Disruption: each, Failover: bound, Rejoin: bound, FirstUse: bound})
	}
	model.Ranges = []*availability.Range{{Name: "the system", Voters: possibleVoters(m.Groups, disruptions)}}
	if d.operator != nil {
		model.Busy = d.operator.backlog.busy()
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
			groups = append(slices.Clip(groups), slices.Concat(groups[len(groups)-1], d.Nodes))
		}
		if !joins || !d.Effective {
			absent = slices.Concat(absent, d.Nodes)
		}
		add(d.From)
	}
	return all
}
