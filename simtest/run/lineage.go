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
	// RacePoint, if set, makes the feature a visit of this point of the race matrix, and Hash unused.
	RacePoint string `json:"race_point,omitempty"`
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
	Mutations []Mutation `json:"mutations"`      // oldest first
	Aims      []Aim      `json:"aims,omitempty"` // in order of time
	// Strikes, in order of time, come after the mutations and aims.
	Strikes []Strike `json:"strikes,omitempty"`
	// Reactive replaces the outages that Seed draws with faults that recur at probes, before any mutation.
	Reactive bool `json:"reactive,omitempty"`
}

// Aim replaces the races of a run, from a time on, with races at empty cells of the race matrix. The run
// reaches the first point at that time.
type Aim struct {
	Seed  uint64        `json:"seed"`
	At    time.Duration `json:"at_ns"`
	Cells []Cells       `json:"cells"`
}

// Cells are some cells of one point of the race matrix.
type Cells struct {
	Probe  string   `json:"probe"`
	Events []string `json:"events"`
}

// Mutation changes a run from shortly before a moment on. Its seed draws a fork and replaces some faults.
type Mutation struct {
	Seed uint64 `json:"seed"`
	Moment
}

// Strike keeps a run up to a time, and continues it with another seed and with faults at a node and a range.
type Strike struct {
	Seed  uint64        `json:"seed"`
	At    time.Duration `json:"at_ns"`
	Node  string        `json:"node"`
	Range int64         `json:"range,omitempty"`
}

// key returns a text that differs between lineages.
func (l *Lineage) key() []byte {
	key := fmt.Append(nil, l.Seed, l.Mutations)
	if l.Shape != nil {
		key = fmt.Append(key, *l.Shape)
	}
	if l.Reactive {
		key = append(key, "reactive"...)
	}
	for _, aim := range l.Aims {
		key = fmt.Append(key, aim)
	}
	for _, strike := range l.Strikes {
		key = fmt.Append(key, strike)
	}
	return key
}
