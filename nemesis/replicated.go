package nemesis

import (
	"math/rand/v2"
	"slices"
	"time"

	"simulacrum/sim/env"
)

// This file draws the operations and the patterns of faults for systems that replicate their state.

const (
	// maxJoins limits the nodes that a seed adds. Each costs the start of a process, and two are
	// enough to form a majority that excludes most of three founders.
	maxJoins = 2
	// maxOperationRepeats limits a series of operations, so that it does not outweigh the workload.
	maxOperationRepeats = 60
)

// allowedOperations returns the declared operations that the scenario lets a seed draw.
func (g *swarm) allowedOperations() []Operation {
	if !slices.Contains(g.Families, Operations) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(g.Model.Topology.Operations), func(op Operation) bool { return g.excluded(op.Kind()) })
}

// routineOperations returns the allowed operations that apply to any member at any time.
func (g *swarm) routineOperations() []Operation {
	return slices.DeleteFunc(g.allowedOperations(), func(op Operation) bool {
		noSuccessor := op.Kind() == LeaderTransfer && len(op.running(g.Model.Topology.Nodes)) < 2
		return op.ChangesMembers() || op.After != "" || noSuccessor
	})
}

// on returns the fault that performs the operation on a node. A transfer of the leadership goes to
// that node, or to a random follower for Any and "all".
func (op Operation) on(node string, at Trigger) Fault {
	f := Fault{At: at, Kind: op.Kind(), Who: [][]string{{node}}, Times: 1}
	switch f.Kind {
	case LeaderTransfer:
		f.Who = [][]string{{"all"}}
		if node != Any && node != "all" {
			f.To = node
		}
	case Operate:
		f.Operation = op.Name
	}
	return f
}

// membersAt returns the nodes that are members at a time if the plan's changes succeed at once.
func (g *catalogue) membersAt(at time.Duration) []Place {
	topo := g.Model.Topology
	absent := names(topo.Spares)
	for _, f := range g.plan.inOrder() {
		switch {
		case f.At.Probe != "" || f.At.T > at:
		case f.Kind == AddNode:
			absent = without(absent, f.Targets(topo))
		case f.Kind == Decommission:
			absent = append(absent, f.Targets(topo)...)
		}
	}
	return slices.DeleteFunc(topo.All(), func(p Place) bool { return slices.Contains(absent, p.Name) })
}

// replacesFounders reports whether the given faults decommission all initial nodes.
func (g *catalogue) replacesFounders() bool {
	if g.Given == nil {
		return false
	}
	left := names(g.Model.Topology.Nodes)
	for _, f := range g.Given.Faults {
		if f.Kind == Decommission {
			left = without(left, f.Targets(g.Model.Topology))
		}
	}
	return len(left) == 0
}

// amongMembers moves a fault that was drawn for the founders to the members at its time. Faults that
// are close in time get the same substitutes, so that a pattern of several keeps its victim.
func (g *catalogue) amongMembers(f Fault) Fault {
	topo := g.Model.Topology
	if !topo.declares(AddNode) && !g.replacesFounders() || kinds[f.Kind].named {
		return f
	}
	at := f.EarliestStart()
	founders, members := names(topo.Nodes), names(g.membersAt(at))
	if len(members) < len(founders) || slices.Equal(members, founders) {
		return f
	}
	rng := rand.New(rand.NewPCG(g.memberSalt, uint64(at/max(2*g.Lease, time.Second))))
	rng.Shuffle(len(members), func(i, j int) { members[i], members[j] = members[j], members[i] })
	chosen, surplus := members[:len(founders)], members[len(founders):]
	replaced, substitutes := without(founders, chosen), without(chosen, founders)
	substitute := func(name string) string {
		if i := slices.Index(replaced, name); i >= 0 {
			return substitutes[i]
		}
		return name
	}
	who := make([][]string, len(f.Who))
	for i, group := range f.Who {
		for _, name := range group {
			who[i] = append(who[i], substitute(name))
		}
	}
	// A member that is on no side of a partition would connect the sides.
	if slices.Contains([]Shape{Halves, Bridge, OneWay, MajorityRing}, f.Shape) && !f.hasRoles() {
		for _, name := range surplus {
			side := g.IntN(len(who))
			who[side] = append(who[side], name)
		}
	}
	f.Who, f.At.Node = who, substitute(f.At.Node)
	return f
}

// memberChanges draws, for half of the seeds, the nodes that join and leave. It comes before the
// other faults, which aim at the members of their time.
func (g *swarm) memberChanges() {
	all := g.allowedOperations()
	add := slices.IndexFunc(all, func(op Operation) bool { return op.Kind() == AddNode })
	remove := slices.IndexFunc(all, func(op Operation) bool { return op.Kind() == Decommission })
	if add < 0 || g.one(2) {
		return
	}
	g.memberSalt = g.Uint64()
	if g.joinsAcrossPartition(all[add]) {
		return
	}
	topo := g.Model.Topology
	spares := without(all[add].running(topo.Spares), names(g.membersAt(g.To)))
	joins := min(len(spares), 1+g.IntN(maxJoins))
	at := g.From + g.below((g.To-g.From)/2)
	for _, spare := range spares[:joins] {
		g.perform(all[add], spare, at)
		at += g.aroundElection(5, 2)
	}
	if remove < 0 {
		return
	}
	// A majority of the founders stays, because the new members may have no vote.
	founders := all[remove].running(topo.Nodes)
	for range g.IntN(joins + 1) {
		at += g.below((g.To - at) / 2)
		candidates := all[remove].running(g.membersAt(at))
		if removed := len(without(founders, candidates)); removed >= (len(founders)-1)/2 {
			candidates = without(candidates, founders)
		}
		if len(candidates) > 0 {
			g.perform(all[remove], pick(g.Rand, candidates), at)
		}
	}
}

// operations draws some of the routine operations, each as a series or as a few single ones.
func (g *swarm) operations() {
	all := g.routineOperations()
	if len(all) == 0 || g.one(5) {
		return
	}
	for _, op := range subset(g.Rand, all, 2) {
		for range 1 + g.IntN(g.Strength) {
			at := g.From + g.below(g.To-g.From)
			members := op.running(g.membersAt(at))
			if len(members) == 0 {
				continue
			}
			if g.one(3) {
				series := op.on(pick(g.Rand, append(members, "all")), Trigger{T: at})
				series.Times, series.Every = 2+g.IntN(maxOperationRepeats-1), g.aroundElection(3, 1)
				g.acceptAsIs(series)
			} else {
				g.perform(op, pick(g.Rand, members), at)
			}
		}
	}
}

// perform adds an operation, often a fault that disturbs it, and most of the operations that follow it.
func (g *swarm) perform(op Operation, node string, at time.Duration) {
	f := op.on(node, Trigger{T: at})
	// An operator repeats a request that may have failed, as for a learner that is still catching up.
	if op.After != "" || !op.ChangesMembers() && g.one(2) {
		f.Times, f.Every = 2+g.IntN(4), g.aroundElection(1, 1)
	}
	if at >= g.To || !g.acceptAsIs(f) {
		return
	}
	if g.one(2) {
		g.disturb(node, at)
	}
	for _, next := range g.allowedOperations() {
		if next.After == op.Name && !g.one(4) {
			g.perform(next, node, at+g.aroundElection(2, 2))
		}
	}
}

// disturb adds an outage that begins just before an operation, or inside it. Operations are too short
// for independent faults to meet them. If the outage stalls the operation, a second one often takes
// out the holder of a role, so that the operation is abandoned halfway.
func (g *swarm) disturb(node string, at time.Duration) {
	all := g.allowedKinds(Crash, PowerLoss, CleanStop, Pause, Partition, Partition)
	if len(all) == 0 {
		return
	}
	victim := node
	if role := g.role(); role != Any && g.one(2) {
		victim = role
	}
	f := g.outage(pick(g.Rand, all), victim)
	switch {
	case g.one(3):
		f.At.T = max(g.From, at-g.aroundElection(8, 0))
	case g.drawsPatterns() && g.one(2):
		// A wildcard prefers the points that are new, which are now those of the operation.
		f.At = Trigger{Probe: pick(g.Rand, []env.Probe{anyFunction, anyLine, anySync}), Node: node, Nth: 1 + g.Int64N(4), After: at}
	default:
		f.At.T = at + g.aroundElection(10, 0)
	}
	if f.EarliestStart() >= g.To || !g.acceptAsIs(f) {
		return
	}
	if role := g.role(); role != Any && victim == node {
		second := g.outage(pick(g.Rand, all), role)
		second.At.T = at + g.below(f.For)
		g.acceptAsIs(second)
	}
}

// outage returns a fault of one node, without its trigger, that is often long enough for an election.
func (g *swarm) outage(k Kind, victim string) Fault {
	f := Fault{Kind: k, Who: [][]string{{victim}}, Times: 1, For: g.between(g.Election/2, g.Election*5/2)}
	if k != Partition {
		return f
	}
	f.Shape = Isolate
	if g.one(2) { // clients still reach it
		f.Shape, f.Who = Halves, append(f.Who, []string{roleSelector + othersRole})
	}
	return f
}

// takeovers replaces, for some seeds, the faults drawn since the state initial by a pattern in which
// nodes take over from one another. Other faults often leave no quorum for that.
func (g *swarm) takeovers(initial swarm) {
	if !g.Replicated {
		return
	}
	switch g.IntN(6) {
	case 0, 1:
		g.changesDuringHolds(initial)
	case 2:
		g.outagesOfRoles(initial)
	}
}

// outagesOfRoles takes out the holder of a role again and again, and sometimes another node. The
// series is drawn backwards, so that the last outage ends with the fault window.
func (g *swarm) outagesOfRoles(initial swarm) {
	all, roles := g.allowedKinds(Partition, Partition, Partition, Pause, Crash, PowerLoss), withPrefix(g.Probes, env.RolePrefix)
	if len(all) == 0 || len(roles) == 0 {
		return
	}
	*g = initial
	all = subset(g.Rand, all, 3)
	for end := g.To; ; {
		victim := roleSelector + pick(g.Rand, roles)
		if g.one(3) {
			victim = g.node().Name
		}
		f := g.outage(pick(g.Rand, all), victim)
		f.At.T = end - f.For
		if f.At.T < g.From {
			return
		}
		g.accept(f)
		end -= g.between(f.For/2, f.For+g.Election) // some overlap
	}
}

// changesDuringHolds draws a series of holds. During each the node is cut off or paused, or an
// operation is performed. The goroutine continues after the rest of its process has learned what
// changed, and acts on what it had checked before.
func (g *swarm) changesDuringHolds(initial swarm) {
	changes, operations := g.allowedKinds(Partition, Partition, Pause), g.routineOperations()
	if len(operations) > 0 {
		changes = append(changes, Operate)
	}
	canHold := (g.drawsPatterns() || g.Hooks) && len(g.allowedKinds(HoldTask)) > 0
	if !canHold || len(changes) == 0 {
		return
	}
	*g = initial
	point := anyWait
	if g.Guests {
		point = anyFunction
	}
	for after := g.From + g.below(g.Election); after < g.To; after += g.below(g.Election) {
		at := Trigger{Probe: point, Node: g.triggerNode(), Nth: 1 + g.Int64N(2), After: after}
		if role := g.role(); role != Any && at.Node == Any {
			at.Role, _, _ = roleOf(role)
		}
		var change Fault
		if k := pick(g.Rand, changes); k == Operate {
			change = pick(g.Rand, operations).on(at.Node, at)
		} else {
			change = g.outage(k, at.Node)
			change.At = at
		}
		if change.Kind == Pause { // the goroutine must reach its next scheduling point first
			change.At.Delay = time.Millisecond
		}
		hold := Fault{At: at, Kind: HoldTask, Who: [][]string{{at.Node}}, Times: 1, For: change.For + g.between(g.Election/8, g.Election*5/4)}
		if g.accept(hold) {
			g.accept(change)
		}
		after += hold.For
	}
}
