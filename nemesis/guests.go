package nemesis

import (
	"time"

	"simulacrum/sim/env"
)

// guestFaults draws, for half of the seeds, the faults for programs that have no probes of their
// own. They mostly replace what was drawn since the state initial, because other faults keep the
// nodes down for much of the window.
func (g *swarm) guestFaults(initial swarm) {
	if !g.Guests || !g.one(2) {
		return
	}
	usual := g.snapshot()
	if !g.one(3) {
		*g = initial
	}
	before := len(g.plan.Faults)
	for _, draw := range subset(g.Rand, []func(){g.crashesDuringHolds, g.faultsAtPatterns, g.powerLossesOnSlowDisks}, 2) {
		draw()
	}
	if len(g.plan.Faults) == before { // the scenario allows none of them
		*g = usual
	}
}

// faultsAtPatterns draws faults at some of the functions, log lines and syncs that the run reaches.
func (g *swarm) faultsAtPatterns() {
	if !g.drawsPatterns() {
		return
	}
	for range 1 + g.IntN(2*g.Strength) {
		g.faultAtPattern(g.patternWildcard(g.From + g.below(g.To-g.From)))
	}
}

// drawsPatterns reports whether faults may wait for functions, log lines and syncs.
func (g *swarm) drawsPatterns() bool { return g.Guests && len(g.Probes) > 0 }

// triggerNode returns Any, or a single node if MaxDown leaves no room for an unknown victim.
func (g *swarm) triggerNode() string {
	if g.MaxDown != 1 {
		return Any
	}
	if g.victim.Name == "" {
		g.victim = g.node()
	}
	return g.victim.Name
}

// patternWildcard draws a trigger at a function, a log line or a sync that is reached after a time.
func (g *swarm) patternWildcard(after time.Duration) Trigger {
	t := Trigger{Probe: pick(g.Rand, []env.Probe{anyFunction, anyFunction, anyLine, anySync}), Node: g.triggerNode(), After: after}
	switch t.Nth = 1; t.Probe {
	case anyFunction:
		// Rare work, such as an election, calls hundreds of functions in one burst. A high count
		// is likely to end in such a burst, and a low one in the steady work.
		t.Nth += g.Int64N(1 << g.IntN(10))
	case anyLine:
		t.Nth += g.Int64N(1 << g.IntN(5))
	}
	return t
}

// faultAtPattern draws a brief fault of the node that reaches the trigger.
func (g *swarm) faultAtPattern(at Trigger) {
	all := g.allowedKinds(Crash, Crash, PowerLoss, PowerLoss, HoldTask, HoldTask, Pause, Partition)
	if len(all) == 0 {
		return
	}
	f := Fault{At: at, Kind: pick(g.Rand, all), Who: [][]string{{at.Node}}, For: g.short()}
	if f.Kind == Partition {
		f.Shape = Isolate
	}
	g.recur(&f)
	g.accept(f)
}

// crashesDuringHolds repeatedly holds a goroutine at a function, and ends its process a little
// later. Meanwhile the other goroutines may persist or acknowledge its unfinished work. A crash
// alone seldom finds that, because computation takes little virtual time.
func (g *swarm) crashesDuringHolds() {
	endings := g.allowedKinds(Crash, PowerLoss)
	if !g.drawsPatterns() || len(endings) == 0 || len(g.allowedKinds(HoldTask)) == 0 {
		return
	}
	for after := g.From + g.below(g.Election); after < g.To; after += g.between(g.Election/2, 2*g.Election) {
		at := Trigger{Probe: anyFunction, Node: g.triggerNode(), Nth: 1 + g.Int64N(4), After: after}
		hold := Fault{At: at, Kind: HoldTask, Who: [][]string{{at.Node}}, Times: 1, For: g.short()}
		crash := Fault{At: at, Kind: pick(g.Rand, endings), Who: hold.Who, Times: 1, For: g.between(10*time.Millisecond, 300*time.Millisecond)}
		if crash.At.Delay = hold.For; g.one(4) { // the goroutine continues for a moment
			crash.At.Delay += g.between(time.Millisecond, 50*time.Millisecond)
		}
		if g.accept(hold) {
			g.accept(crash)
		}
		after += crash.At.Delay + crash.For
	}
}

// powerLossesOnSlowDisks cuts the power of nodes while their disks are slow, so that many writes
// are not durable yet.
func (g *swarm) powerLossesOnSlowDisks() {
	if len(g.allowedKinds(SlowDisk, PowerLoss)) < 2 {
		return
	}
	for range 1 + g.IntN(g.Strength) {
		slow := Fault{Kind: SlowDisk, Who: [][]string{g.blackout()}, Times: 1, For: g.between(g.Election/4, 2*g.Election)}
		slow.At.T = g.From + g.below(g.To-g.From)
		slow.Factor = pick(g.Rand, slowDiskFactors)
		loss := Fault{Kind: PowerLoss, Who: slow.Who, Times: 1, For: g.between(10*time.Millisecond, g.Election)}
		if loss.At.T = slow.At.T + g.between(slow.For/2, slow.For); loss.At.T < g.To && g.accept(slow) {
			g.accept(loss)
		}
	}
}
