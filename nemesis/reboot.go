package nemesis

import (
	"slices"
	"time"
)

// reboots draws short crashes during which the node's clock is set, mostly back. The leases and
// read timestamps from before the crash may then lie in the node's future.
func (g *swarm) reboots(on []Family) {
	if !slices.Contains(on, Clock) || !slices.Contains(g.Families, Process) {
		return
	}
	for range g.IntN(1 + 3*g.Strength) {
		n := g.node().Name
		set := Fault{Kind: ClockOffset, Who: [][]string{{n}}, Times: 1, For: g.length(), By: g.jump(n)}
		if g.BeyondMaxOffset && g.Model.Topology.Ranges > 0 && g.one(2) {
			// A jump is measured in maximum offsets, but the leases of ranges are much older than that.
			set.By = -g.between(g.Lease/2, 4*g.Lease)
		}
		set.At.T = g.From + g.below(g.To-g.From)
		if !g.accept(set) {
			continue
		}
		down := Fault{Kind: Crash, Who: set.Who, Times: 1, For: g.between(10*time.Millisecond, 300*time.Millisecond)}
		down.At.T = set.At.T
		if (set.By > 0) != g.one(4) { // one that was ahead goes back when it is right again
			down.At.T = min(set.At.T+set.For, g.To)
		}
		if down.At.T -= (down.For / 2).Truncate(time.Millisecond); down.At.T >= g.From {
			g.accept(down)
		}
	}
}
