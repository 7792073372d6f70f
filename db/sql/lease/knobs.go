package lease

import (
	"time"

	"simulacrum/sim/env"
)

var knobLease = &env.Knob{Name: "sql.lease", Default: int64(30 * time.Second), Min: int64(5 * time.Second), Max: int64(10 * time.Minute),
	Time: true, Doc: "duration of a descriptor lease, with 5% jitter"}

var knobOnline = &env.Knob{Name: "sql.online", Default: 1, Min: 0, Max: 1,
	Doc: "1: nodes have leases on descriptors, and changes of the schema go step by step; 0: each transaction reads the version of the schema, and a change is one transaction"}

// Online reports whether nodes are to have leases on descriptors.
func Online(p env.Process) bool { return p.Knob(knobOnline) != 0 }

// Knobs lists the tunables of the package.
func Knobs() []*env.Knob { return []*env.Knob{knobLease, knobOnline} }

// ProbeClaimed marks that a node is about to give its leases back, for a change of the schema.
const ProbeClaimed env.Probe = "sql: leases are over for a change"

// Probes lists the rare points of the package.
func Probes() []env.Probe { return []env.Probe{ProbeClaimed} }
