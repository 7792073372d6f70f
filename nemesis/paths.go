package nemesis

import (
	"slices"
	"strings"
	"time"

	"simulacrum/sim/env"
)

// These paths leave work half done. Each stands for many places in the code, so seeds force them
// more often than other paths, if the system has them.
const (
	// failPartPrefix begins the paths that fail one part of a fan-out.
	failPartPrefix = "fail-part-of-"
	// betweenBatchesPath makes a batch durable without the next one, and then reaches a probe.
	betweenBatchesPath = "sync-between-batches"
)

func isFailPart(path string) bool { return strings.HasPrefix(path, failPartPrefix) }

// forcePaths draws the forced paths of a run among those of the system.
func (g *swarm) forcePaths(paths []string) {
	ordinary := slices.DeleteFunc(slices.Clone(paths), func(path string) bool { return isFailPart(path) || path == betweenBatchesPath })
	if len(ordinary) > 0 {
		for _, path := range g.drawPaths(ordinary) {
			g.force(path)
		}
	}
	for _, path := range paths {
		switch {
		case isFailPart(path) && g.one(2):
			g.force(path)
		case path == betweenBatchesPath && g.one(3):
			g.powerLossesBetweenBatches()
		}
	}
}

// drawPaths draws the paths that a run forces. Most runs get a few. Some get half of all, because a
// bug may need two or three particular paths, and because each path is otherwise forced in few runs.
func (g *swarm) drawPaths(paths []string) (drawn []string) {
	if g.one(4) {
		return slices.DeleteFunc(slices.Clone(paths), func(string) bool { return g.one(2) })
	}
	for range 1 + g.IntN(6) {
		drawn = append(drawn, pick(g.Rand, paths))
	}
	return drawn
}

// force forces a path for the whole window. A probe that has the path in its name can be reached only
// then, so it often gets a crash or a power loss of its own.
func (g *swarm) force(path string) {
	if !g.allow(g.wholeWindow(path)) {
		return
	}
	for _, p := range g.probesOf(path) {
		if !g.one(4) {
			f := Fault{At: Trigger{Probe: p, Node: Any, Nth: 1 + g.Int64N(64)}, Kind: pick(g.Rand, []Kind{Crash, PowerLoss}), Who: [][]string{{Any}}, For: g.short()}
			g.recur(&f)
			g.allow(f)
		}
	}
}

// wholeWindow returns the fault that forces a path on all nodes for the whole window.
func (g *swarm) wholeWindow(path string) Fault {
	return Fault{At: Trigger{T: g.From}, Kind: Buggify, Who: [][]string{{"all"}}, For: g.To - g.From, Times: 1, Path: path}
}

// probesOf returns the probes that have a path in their name.
func (g *swarm) probesOf(path string) []env.Probe {
	return slices.DeleteFunc(slices.Clone(g.Probes), func(p env.Probe) bool { return !strings.Contains(string(p), " "+path+" ") })
}

// powerLossesBetweenBatches draws a series of power losses at the probe of betweenBatchesPath. They
// are brief, so that the node recovers from its own disk before its replicas are replaced.
func (g *swarm) powerLossesBetweenBatches() {
	before := g.snapshot()
	// Each restart costs the node its leases, so a series throughout the window could keep the
	// workload from ever finishing its setup.
	window := g.To - g.From
	separate := g.wholeWindow(betweenBatchesPath)
	separate.At.T += g.between(window/8, window/2)
	for _, probe := range g.probesOf(betweenBatchesPath) {
		at := Trigger{Probe: probe, Node: g.triggerNode(), Nth: 1 + g.Int64N(8)}
		f := Fault{At: at, Kind: PowerLoss, Who: [][]string{{at.Node}}, For: g.between(10*time.Millisecond, 100*time.Millisecond)}
		f.Times = lossesPerProbe/2 + g.IntN(lossesPerProbe)
		f.Every = f.For + g.between(100*time.Millisecond, window/2/time.Duration(f.Times))
		if !g.allow(f) || !g.allow(separate) {
			*g = before // neither fault is of use without the other
			return
		}
	}
}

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
			f := g.wholeWindow(path)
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
