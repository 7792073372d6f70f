package harness

import (
	"hash/fnv"
	"math/bits"
	"sort"
	"strconv"
	"time"

	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/simtest/run"
)

const (
	// maxRareRate is the number of visits per virtual second up to which a probe counts as rare. The
	// order of frequent probes says little, and they would separate all pairs of rare ones.
	maxRareRate = 4
	// pairWindow is how soon a probe must follow another, or a fault, for their order to be a feature.
	pairWindow = time.Second
)

// featureCollector records what a run shows, for a search: probe counts by power of two, the order
// of two rare probes on one range, rare probes during and after each kind of fault, and safety
// margins by power of two. It does not change the run.
type featureCollector struct {
	sim      *sim.Sim
	seen     map[uint64]bool // looked up only
	features []run.Feature
	counts   map[env.Probe]int64  // looked up only
	last     map[int64]run.Moment // the last rare probe by range; looked up only
	rare     []run.Moment         // in order of time
	margins  map[string]int       // the smallest magnitude by name; looked up only
}

func collectFeatures(s *sim.Sim) *featureCollector {
	c := &featureCollector{sim: s, seen: map[uint64]bool{}, counts: map[env.Probe]int64{}, last: map[int64]run.Moment{}, margins: map[string]int{}}
	s.OnProbe(func(_ *sim.Proc, probe env.Probe, _ int64) { c.visit(probe) })
	return c
}

func (c *featureCollector) add(m run.Moment, parts ...string) {
	h := fnv.New64a()
	for _, part := range parts {
		h.Write([]byte(part + "\x00"))
	}
	if hash := h.Sum64(); !c.seen[hash] {
		c.seen[hash] = true
		c.features = append(c.features, run.Feature{Hash: hash, Moment: m})
	}
}

func (c *featureCollector) visit(probe env.Probe) {
	c.counts[probe]++
	n, rangeID := c.counts[probe], c.sim.Range()
	now := run.Moment{At: time.Duration(c.sim.Now()), Probe: string(probe), OnRange: rangeID != 0}
	if n&(n-1) == 0 {
		c.add(now, "count", now.Probe, strconv.FormatInt(n, 10))
	}
	if n > maxRareRate*(1+int64(now.At/time.Second)) {
		return
	}
	c.rare = append(c.rare, now)
	if last, ok := c.last[rangeID]; ok && last.Probe != now.Probe && now.At-last.At < pairWindow {
		c.add(now, "order", last.Probe, now.Probe)
	}
	c.last[rangeID] = now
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

// finish adds the probes that followed the faults, and returns all features.
func (c *featureCollector) finish(faults []nemesis.Report) []run.Feature {
	for _, f := range faults {
		kind := f.Fault.Kind.String() + f.Fault.Path + f.Fault.Messages
		for _, h := range f.Hits {
			if h.Count == 0 {
				continue
			}
			i := sort.Search(len(c.rare), func(i int) bool { return c.rare[i].At >= h.At })
			for ; i < len(c.rare) && c.rare[i].At < h.At+pairWindow; i++ {
				c.add(c.rare[i], "after", kind, c.rare[i].Probe)
			}
		}
	}
	return c.features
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
