package nemesis

import (
	"slices"
	"time"

	"simulacrum/sim/env"
)

// Wildcards that seeds draw.
const (
	anyProbe     env.Probe = "*"
	halfwayProbe env.Probe = "*, before *" // between two steps that belong together
	anyWait      env.Probe = waitPrefix + "*"
)

// precise draws the faults that aim at a task, a role, a code path or a kind of message.
func (g *swarm) precise() {
	if !g.Hooks {
		return
	}
	for _, draw := range []func(Trigger){g.holdAt, g.ambush, g.interceptAt} {
		if g.one(2) {
			continue
		}
		for range 1 + g.IntN(1+g.Strength) {
			draw(g.wildcard(g.From + g.below(g.To-g.From)))
		}
	}
	if g.one(3) {
		for range 2 + g.IntN(4*g.Strength) {
			g.lagAt(g.wildcard(g.From + g.below((g.To-g.From)/2)))
		}
	}
	if paths := withPrefix(g.Probes, env.BuggifyPrefix); len(paths) > 0 && !g.one(3) {
		g.forcePaths(paths)
	}
}

// wildcard draws a trigger at one of the probes or waits that are reached after a time.
func (g *swarm) wildcard(after time.Duration) Trigger {
	t := Trigger{Probe: anyWait, Node: Any, Nth: 1 + g.Int64N(8), After: after}
	if len(g.Probes) > 0 && g.one(2) {
		t.Probe = g.probeWildcard()
	}
	if g.Model.Topology.Ranges > 0 && !g.one(4) {
		t.Range = Any
	}
	return t
}

func (g *swarm) probeWildcard() env.Probe {
	if !g.one(3) && slices.ContainsFunc(g.Probes, func(p env.Probe) bool { return matches(halfwayProbe, p) }) {
		return halfwayProbe
	}
	return anyProbe
}

// allow adds a fault to the plan if the scenario allows its family and the bounds hold.
func (g *swarm) allow(f Fault) bool {
	return slices.Contains(g.Families, f.Kind.Family()) && g.accept(f)
}

// allowedKinds returns those of the kinds that the scenario allows.
func (g *catalogue) allowedKinds(all ...Kind) []Kind {
	return slices.DeleteFunc(all, func(k Kind) bool { return g.excluded(k) || !slices.Contains(g.Families, k.Family()) })
}

// short draws a duration of up to a few round trips, an election, or a lease.
func (g *swarm) short() time.Duration {
	return g.between(time.Millisecond, pick(g.Rand, []time.Duration{50 * time.Millisecond, 500 * time.Millisecond, g.Election, g.Lease}))
}

// recur makes most faults at a trigger happen several times, and all faults of a dense swarm.
func (g *swarm) recur(f *Fault) {
	f.Times, f.Every = 1, 0
	if g.dense {
		f.Times, f.Every = 2<<g.IntN(5), f.For+g.between(time.Millisecond, g.Election>>g.IntN(5))
	} else if !g.one(4) {
		f.Times, f.Every = 2+g.IntN(6), f.For+g.between(time.Second, 2*max(g.Election, time.Second))
	}
}

// drawHold returns a hold at the trigger. A probe wildcard may choose a callback, so it becomes a wait.
func (g *swarm) drawHold(at Trigger) Fault {
	if isWildcard(at.Probe) {
		at.Probe = anyWait
	}
	f := Fault{At: at, Kind: HoldTask, Who: [][]string{{at.Node}}, For: g.short()}
	if len(g.Probes) > 0 && g.one(2) {
		f.Until = anyProbe
	}
	g.recur(&f)
	return f
}

func (g *swarm) holdAt(at Trigger) { g.allow(g.drawHold(at)) }

// lagAt holds one task after another at a wait. A background task has few chances to race with a rare
// event such as a split, unless it spends much of its time there.
func (g *swarm) lagAt(at Trigger) {
	f := g.drawHold(at)
	f.For = g.between(50*time.Millisecond, time.Second)
	f.Until, f.Times, f.Every = "", 10+g.IntN(30), f.For+g.between(time.Millisecond, 200*time.Millisecond)
	g.allow(f)
}

// ambush draws a fault that strikes the range on which a trigger fires, or a node by its role. Often
// the task at the trigger is held meanwhile, so that it continues in a changed world.
func (g *swarm) ambush(at Trigger) {
	all := []Kind{Crash, Pause, PowerLoss, Partition, Partition, Partition, Partition}
	if at.Range != "" {
		all = append(all, SplitRange, SplitRange, LeaseTransfer, LeaseTransfer, LeaderTransfer, ForcedElection, TruncateLog, MergeRanges, MergeRanges, MoveReplica, MoveReplica)
	}
	if all = g.allowedKinds(all...); len(all) == 0 {
		return
	}
	f := Fault{At: at, Kind: pick(g.Rand, all), Who: [][]string{{g.role()}}}
	switch {
	case kinds[f.Kind].asks:
		f.Who = [][]string{{roleSelector + rangeRole}}
	case f.Kind == Partition:
		g.partitionByRole(&f)
		fallthrough
	default:
		f.For = g.short()
	}
	g.recur(&f)
	if hold := g.drawHold(at); hold.At == at && !g.one(4) {
		// The repetitions of both must begin at the same visits.
		hold.For = max(hold.For, g.short())
		if f.Times > 1 {
			f.Every = max(f.Every, hold.For+time.Second)
		}
		hold.Times, hold.Every = f.Times, f.Every
		g.allow(hold)
	}
	if g.allow(f) && f.Kind == Partition && g.one(3) {
		g.strainClock()
	}
}

// role draws the node that reaches the trigger, or one of the system's roles.
func (g *catalogue) role() string {
	if roles := withPrefix(g.Probes, env.RolePrefix); len(roles) > 0 && !g.one(3) {
		return roleSelector + pick(g.Rand, roles)
	}
	return Any
}

// strainClock moves a node's clock towards its bound for the rest of the window.
func (g *swarm) strainClock() {
	name := g.node().Name
	g.allow(Fault{At: Trigger{Probe: anyWait, Node: Any, Nth: 1, After: g.From}, Kind: ClockOffset, Who: [][]string{{name}}, Times: 1, By: g.jump(name)})
}

// interceptAt holds or drops one kind of message for a while after the trigger.
func (g *swarm) interceptAt(at Trigger) {
	messages := withPrefix(g.Probes, env.MessagePrefix)
	if len(messages) == 0 {
		return
	}
	f := Fault{At: at, Kind: Intercept, Who: [][]string{{g.role()}}, For: g.short(), Messages: pick(g.Rand, messages)}
	if g.one(3) {
		f.Who = [][]string{{"all"}}
	}
	if !g.one(3) {
		f.Mode = Hold
	}
	g.recur(&f)
	g.allow(f)
}
