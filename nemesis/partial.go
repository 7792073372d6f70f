package nemesis

import (
	"slices"
	"strings"
	"time"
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
