package nemesis

import (
	"slices"
	"time"

	"simulacrum/sim/env"
)

// frequentPaths forces each of Bounds.FrequentPaths in half of the plans that force any path. The
// other plans stay without, because the time of a failover is judged only while no path is forced.
func (g *swarm) frequentPaths() {
	if !slices.ContainsFunc(g.plan.Faults, func(f Fault) bool { return f.Kind == Buggify && f.Drawn }) {
		return
	}
	// The default rate falls with each visit, and would spare the few transactions of a rare kind
	// among many others. Most rates stay below hopelessBuggify, so that progress is still required.
	rates := []int64{hopelessBuggify * 9 / 10, hopelessBuggify * 9 / 10, hopelessBuggify * 3}
	for _, path := range withPrefix(g.FrequentPaths, env.BuggifyPrefix) {
		if slices.Contains(g.Probes, env.Probe(env.BuggifyPrefix+path)) && g.one(2) {
			f := Fault{At: Trigger{T: g.From}, Kind: Buggify, Who: [][]string{{"all"}}, For: g.To - g.From, Times: 1, Path: path}
			f.Rate = pick(g.Rand, rates)
			if f.stalls() {
				// The rest of the window must leave room for Bounds.MinAvailable.
				f.For = (f.For / 3).Truncate(time.Millisecond)
				f.At.T += g.below(2 * f.For)
			}
			g.allow(f)
		}
	}
}
