package nemesis

import (
	"slices"
	"time"

	"simulacrum/sim/env"
)

// A theme is one pattern of faults that a seed repeats throughout its window. A run of a real
// database costs seconds, so a sweep has too few seeds for independent faults to form these patterns.
type theme struct {
	draw   func()
	weight int
	// operationsOneIn is one in how many of its seeds also draw routine operations.
	operationsOneIn int
}

// hasThemes reports whether seeds draw themes, which they do for guests with an operator.
func (g *swarm) hasThemes() bool { return g.Guests && len(g.Model.Topology.Operations) > 0 }

// themes returns the themes for the topology. Those with holds weigh most, because they must also
// find the right function. Those with restarts seldom get operations, so that a failure has few
// possible causes.
func (g *swarm) themes(initial swarm) []theme {
	all := []theme{
		{draw: func() { g.mixedFaults(initial) }, weight: 2, operationsOneIn: 1},
		{draw: g.crashesDuringSeveralHolds, weight: 4, operationsOneIn: 4},
		{draw: g.interruptedOperations, weight: 2, operationsOneIn: 4},
		{draw: g.jointRestarts, weight: 1, operationsOneIn: 4},
		{draw: g.powerLossesDuringStalls, weight: 2, operationsOneIn: 4},
	}
	if !g.Replicated {
		return all
	}
	return append(all,
		theme{draw: func() { g.changesDuringHolds(initial) }, weight: 4, operationsOneIn: 1},
		theme{draw: func() { g.outagesOfRoles(initial) }, weight: 2, operationsOneIn: 1},
		theme{draw: g.stallsOfRoles, weight: 2, operationsOneIn: 2},
		theme{draw: g.staleRoles, weight: 2, operationsOneIn: 4},
		theme{draw: g.interruptedRecoveries, weight: 3, operationsOneIn: 2},
		theme{draw: g.shiftingQuorums, weight: 1, operationsOneIn: 4},
	)
}

// drawTheme draws the faults of one of the themes that the bounds allow, and the operations.
func (g *swarm) drawTheme(initial swarm) {
	var weighted []theme
	for _, t := range g.themes(initial) {
		weighted = append(weighted, slices.Repeat([]theme{t}, t.weight)...)
	}
	before := len(g.plan.Faults)
	for _, i := range g.Perm(len(weighted)) {
		weighted[i].draw()
		if len(g.plan.Faults) == before {
			continue
		}
		if g.one(weighted[i].operationsOneIn) {
			g.operations()
		}
		return
	}
	g.operations()
}

// endings draws the ways in which a seed ends processes. Most seeds have only one.
func (g *swarm) endings() []Kind {
	return subset(g.Rand, g.allowedKinds(Crash, Crash, PowerLoss, CleanStop), 6)
}

// shuffledMembers returns the names of the members at a time, in a drawn order.
func (g *swarm) shuffledMembers(at time.Duration) []string {
	members := names(g.membersAt(at))
	g.Shuffle(len(members), func(i, j int) { members[i], members[j] = members[j], members[i] })
	return members
}

// anyMember draws a member at a time. If a given plan has removed them all, it draws a founder.
func (g *swarm) anyMember(at time.Duration) string {
	if members := g.membersAt(at); len(members) > 0 {
		return pick(g.Rand, members).Name
	}
	return g.node().Name
}

// restart returns a fault after which a node returns before its peers can replace it.
func (g *swarm) restart(k Kind, node string, at Trigger) Fault {
	return Fault{At: at, Kind: k, Who: [][]string{{node}}, Times: 1, For: g.between(g.Election/100, g.Election/3)}
}

// acceptInWindow is acceptAsIs for a fault that may begin after the window, and is then dropped.
func (g *swarm) acceptInWindow(f Fault) bool { return f.EarliestStart() < g.To && g.acceptAsIs(f) }

// during draws a trigger inside the work that a node starts at a time. That work may take a few
// syncs or about as long as an election, so each order of magnitude is equally likely.
func (g *swarm) during(node string, start time.Duration) Trigger {
	// MaxDown counts a fault at a wildcard for the whole window, which leaves no room for the next.
	if !g.drawsPatterns() || g.MaxDown > 0 || g.one(3) {
		return Trigger{T: start + g.aroundElection(8, 0)}
	}
	// A wildcard prefers the points that are rare so far, which are now those of that work.
	at := Trigger{Probe: pick(g.Rand, []env.Probe{anyFunction, anyLine}), Node: node, After: start}
	if at.Probe == anyFunction {
		at.Nth = 1 + g.Int64N(4<<g.IntN(5))
		return at
	}
	// A line often announces a step, and the delay leads into the writes of that step.
	at.Nth = 1 + g.Int64N(1<<g.IntN(4))
	at.Delay = g.below(g.aroundElection(5, 0) / 16)
	return at
}

// crashesDuringSeveralHolds is like crashesDuringHolds, but holds up to three goroutines of a node.
// A restart costs far more than a hold, and most goroutines have no unfinished write.
func (g *swarm) crashesDuringSeveralHolds() {
	endings := subset(g.Rand, g.allowedKinds(Crash, Crash, PowerLoss), 6)
	if !g.drawsPatterns() || len(endings) == 0 || len(g.allowedKinds(HoldTask)) == 0 {
		return
	}
	for after := g.From + g.below(g.Election); after < g.To; after += g.between(g.Election/3, g.Election) {
		node, length := g.anyMember(after), g.aroundElection(3, 0)
		at := Trigger{Probe: anyFunction, Node: node, After: after}
		for range 1 + g.IntN(3) {
			at.Nth += 1 + g.Int64N(4)
			// The earlier holds must last until the crash, which follows the last one.
			g.acceptAsIs(Fault{At: at, Kind: HoldTask, Who: [][]string{{node}}, Times: 1, For: length + g.Election/2})
		}
		at.Delay = length
		crash := g.restart(pick(g.Rand, endings), node, at)
		g.acceptAsIs(crash)
		after += length + crash.For
	}
}

// interruptedOperations performs a few kinds of operations again and again, and restarts the node
// inside each. Sometimes the operation is held first, so that requests come between its steps.
func (g *swarm) interruptedOperations() {
	operations, endings := subset(g.Rand, g.routineOperations(), 3), g.endings()
	if len(operations) == 0 || len(endings) == 0 {
		return
	}
	for at := g.From + g.below(g.Election); at < g.To; at += g.between(g.Election*3/4, 2*g.Election) {
		op := pick(g.Rand, operations)
		members := op.running(g.membersAt(at))
		if len(members) == 0 {
			continue
		}
		node := pick(g.Rand, members)
		if g.acceptAsIs(op.on(node, Trigger{T: at})) {
			g.interrupt(pick(g.Rand, endings), node, at)
		}
	}
}

// interrupt restarts a node inside the work that it starts at a time. At a function it often holds
// the goroutine first, and restarts the node about when that continues.
func (g *swarm) interrupt(ending Kind, node string, start time.Duration) {
	at := g.during(node, start)
	if at.Probe == anyFunction && len(g.allowedKinds(HoldTask)) > 0 && g.one(2) {
		hold := Fault{At: at, Kind: HoldTask, Who: [][]string{{node}}, Times: 1, For: g.aroundElection(3, 0) / 2}
		g.acceptInWindow(hold)
		at.Delay = hold.For + g.below(g.aroundElection(6, 0)/16)
	}
	g.acceptInWindow(g.restart(ending, node, at))
}

// interruptedRecoveries lets one node after another fall behind. While a node catches up, it is
// restarted or loses its source. Some recoveries complete, so that clients use the recovered state.
func (g *swarm) interruptedRecoveries() {
	absences, endings := g.allowedKinds(Partition, Partition, Crash), g.endings()
	if len(absences) == 0 || len(endings) == 0 {
		return
	}
	for at := g.From + g.below(g.Election); at < g.To; at += g.between(g.Election/2, 2*g.Election) {
		node := g.anyMember(at)
		absence := g.outage(pick(g.Rand, absences), node)
		absence.At.T = at
		absence.For = g.between(g.Election, g.Lease)
		at += absence.For
		if !g.acceptAsIs(absence) || g.one(4) {
			continue
		}
		// The node must reconnect before it can catch up.
		start := at + g.below(g.Election/4)
		if role := g.role(); role != Any && g.one(3) {
			g.acceptInWindow(g.restart(pick(g.Rand, endings), role, g.during(node, start)))
		} else {
			g.interrupt(pick(g.Rand, endings), node, start)
		}
	}
}

// stallsOfRoles repeatedly stalls the holder of a role for longer than a lease. It keeps its memory,
// so its timers expire on state that its successor has changed. Most stalls are of the disk,
// since other themes have pauses.
func (g *swarm) stallsOfRoles() {
	stalls, roles := g.allowedKinds(StallDisk, StallDisk, StallDisk, Pause), withPrefix(g.Probes, env.RolePrefix)
	if len(stalls) == 0 || len(roles) == 0 {
		return
	}
	kind := pick(g.Rand, stalls)
	for at := g.From + g.below(g.Election); at < g.To; at += g.between(g.Election/2, 2*g.Election) {
		f := g.outage(kind, roleSelector+pick(g.Rand, roles))
		f.At.T = at
		f.For = g.between(g.Lease, 2*g.Lease)
		g.acceptAsIs(f)
		at += f.For
	}
}

// staleRoles repeatedly pauses the holder of a role until it has a successor, and delays its peers'
// messages for as long. It then serves new requests while it receives the responses from before its
// pause. After a plain pause, it would learn of its successor at once.
func (g *swarm) staleRoles() {
	roles := withPrefix(g.Probes, env.RolePrefix)
	if len(g.allowedKinds(Pause, Degrade)) < 2 || len(roles) == 0 {
		return
	}
	for at := g.From + g.below(g.Election); at < g.To; at += g.below(g.Election / 2) {
		holder := roleSelector + pick(g.Rand, roles)
		pause := Fault{Kind: Pause, Who: [][]string{{holder}}, Times: 1, For: g.between(2*g.Election, 3*g.Election)}
		pause.At.T = at + g.between(g.Election/2, g.Election)
		// The delays outlast the pause, because their end delivers all delayed messages.
		end := pause.At.T + pause.For + g.between(g.Election*3/2, 2*g.Election)
		delayLinks := func(peers string, from, delay time.Duration) {
			g.acceptInWindow(Fault{At: Trigger{T: from}, Kind: Degrade, Who: [][]string{{holder}, {peers}}, Times: 1, For: end - from, Link: LinkFault{Delay: delay}})
		}
		if !g.acceptInWindow(pause) {
			at = end
			continue
		}
		// On slow links, requests are in flight when the pause begins.
		delayLinks(roleSelector+othersRole, at, g.between(g.Election/10, g.Election/3))
		// Each peer has another delay, so that the retries of one overtake the responses of another.
		delay := pause.For
		for _, peer := range g.shuffledMembers(pause.At.T) {
			delayLinks(peer, pause.At.T, delay)
			delay += g.between(g.Election/3, g.Election*2/3)
		}
		at = end
	}
}

// powerLossesDuringStalls repeatedly stalls the disks of some nodes, and cuts their power before any
// sync completes. They lose whatever they have acknowledged without waiting for its sync.
func (g *swarm) powerLossesDuringStalls() {
	if len(g.allowedKinds(StallDisk, PowerLoss)) < 2 {
		return
	}
	for at := g.From + g.below(g.Election); at < g.To; at += g.between(g.Election*3/2, 3*g.Election) {
		members, length := g.shuffledMembers(at), g.aroundElection(3, 0)
		for _, node := range subset(g.Rand, members, 2) {
			loss := g.restart(PowerLoss, node, Trigger{T: at + length})
			if g.acceptInWindow(loss) {
				g.acceptAsIs(Fault{At: Trigger{T: at}, Kind: StallDisk, Who: loss.Who, Times: 1, For: length + loss.For})
			}
		}
		at += length
	}
}

// jointRestarts repeatedly ends a majority of the nodes, or all, at the same time. They return in
// any order, and the next leader knows only what is on the disks.
func (g *swarm) jointRestarts() {
	endings := g.endings()
	if len(endings) == 0 {
		return
	}
	for at := g.From + g.below(g.Election); at < g.To; at += g.between(g.Election, 4*g.Election) {
		victims := g.shuffledMembers(at)
		if g.one(2) {
			victims = victims[(len(victims)-1)/2:]
		}
		for _, node := range victims {
			g.acceptAsIs(Fault{At: Trigger{T: at}, Kind: pick(g.Rand, endings), Who: [][]string{{node}}, Times: 1, For: g.aroundElection(4, 0)})
		}
	}
}

// shiftingQuorums leaves one bare majority, and then another that shares only one node with it.
// That node restarts in between, so only its disk carries the votes and writes of the first.
func (g *swarm) shiftingQuorums() {
	endings := subset(g.Rand, g.allowedKinds(Crash, PowerLoss, PowerLoss), 6)
	if len(endings) == 0 || len(g.allowedKinds(Partition)) == 0 {
		return
	}
	for at := g.From + g.below(g.Election); at < g.To; at += g.between(g.Election/2, g.Election) {
		members := g.shuffledMembers(at)
		minority := (len(members) - 1) / 2
		if minority == 0 {
			continue
		}
		cutOff := func(nodes []string) {
			f := Fault{At: Trigger{T: at}, Kind: Partition, Shape: Isolate, Who: [][]string{nodes}, Times: 1, For: g.between(g.Election*3/2, 3*g.Election)}
			g.acceptInWindow(f)
			at += f.For
		}
		cutOff(slices.Clip(members[:minority]))
		g.acceptInWindow(g.restart(pick(g.Rand, endings), members[minority], Trigger{T: at}))
		cutOff(members[len(members)-minority:])
	}
}
