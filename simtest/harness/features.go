package harness

import (
	"hash/fnv"
	"math/bits"
	"strconv"
	"time"

	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/simtest/run"
)

// featureCollector records what a run shows, for a search: the visits of each cell and each probe,
// and safety margins, all by power of two. It does not change the run.
type featureCollector struct {
	sim      *sim.Sim
	features []run.Feature
	counts   map[env.Probe]int64 // looked up only
	last     map[int64]env.Probe // by range; looked up only
	margins  map[string]int      // the smallest magnitude by name; looked up only
}

func collectFeatures(s *sim.Sim) *featureCollector {
	c := &featureCollector{sim: s, counts: map[env.Probe]int64{}, last: map[int64]env.Probe{}, margins: map[string]int{}}
	s.OnProbe(func(_ *sim.Proc, probe env.Probe, _ int64) {
		c.counts[probe]++
		c.last[s.Range()] = probe
		c.visit("probe", string(probe), c.counts[probe])
	})
	s.Spaces().OnFill(c.visit)
	return c
}

func (c *featureCollector) add(m run.Moment, parts ...string) {
	h := fnv.New64a()
	for _, part := range parts {
		h.Write([]byte(part + "\x00"))
	}
	c.features = append(c.features, run.Feature{Hash: h.Sum64(), Moment: m})
}

// visit adds a feature if n is a power of two. Faults cannot wait for a cell, so the moment names
// the last probe on the current range.
func (c *featureCollector) visit(space, cell string, n int64) {
	if n&(n-1) == 0 {
		rangeID := c.sim.Range()
		now := run.Moment{At: time.Duration(c.sim.Now()), Probe: string(c.last[rangeID]), OnRange: rangeID != 0}
		c.add(now, space, cell, strconv.FormatInt(n, 10))
	}
}

// NoteMargin reports how close the run has come to breaking a rule, such as the time from a read to
// the end of its lease. A search prefers runs with margins smaller than it has seen.
func (r *Run) NoteMargin(name string, margin time.Duration) {
	c, magnitude := r.features, bits.Len64(uint64(max(margin, 0)))
	if c == nil {
		return
	}
	if smallest, ok := c.margins[name]; !ok || magnitude < smallest {
		c.margins[name] = magnitude
		c.add(run.Moment{At: time.Duration(r.Sim.Now())}, "margin", name, strconv.Itoa(magnitude))
	}
}

// coverageFeatures returns a feature for each block of a guest's code that was executed. Coverage
// has no times, so each block stands for an arbitrary moment of the fault window.
func (o *Outcome) coverageFeatures(blocks []uint64) (features []run.Feature) {
	for _, hash := range blocks {
		at := time.Duration(hash % uint64(max(o.Healed, 1)))
		features = append(features, run.Feature{Hash: hash, Moment: run.Moment{At: at}})
	}
	return features
}
