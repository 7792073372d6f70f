package run

import (
	"fmt"
	"time"
)

// Feature is something that a run has shown, such as a probe count of a certain magnitude. A search
// continues the runs that show rare features.
type Feature struct {
	Hash uint64 `json:"hash"`
	Moment
}

// Moment is a point in a run.
type Moment struct {
	At      time.Duration `json:"at_ns"`
	Probe   string        `json:"probe,omitempty"`    // that was reached then
	OnRange bool          `json:"on_range,omitempty"` // by code that worked on a range
}

// Lineage describes a run that a search has derived from the run of a seed.
type Lineage struct {
	Seed uint64 `json:"seed"`
	// Shape, if not nil, is the seed that draws the scenario's [vary] instead of Seed: the topology, the
	// workloads and the pace. Searches leave it nil.
	Shape     *uint64    `json:"shape,omitempty"`
	Mutations []Mutation `json:"mutations"` // oldest first
}

// Mutation changes a run from shortly before a moment on. Its seed draws a fork and further faults.
type Mutation struct {
	Seed uint64 `json:"seed"`
	Moment
}

// key returns a text that differs between lineages.
func (l *Lineage) key() []byte {
	key := fmt.Append(nil, l.Seed, l.Mutations)
	if l.Shape != nil {
		key = fmt.Append(key, *l.Shape)
	}
	return key
}
