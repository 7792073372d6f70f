package distribute

import (
	"cmp"

	"simulacrum/sim/env"
)

var (
	knobMinRows = &env.Knob{Name: "sql.distribute.rows", Default: 2000, Min: 1, Max: 2000,
		Doc: "estimated rows from which distsql = auto considers distributing a scan"}
	knobBroadcastRows = &env.Knob{Name: "sql.distribute.broadcast", Default: 10_000, Min: 1, Max: 10_000,
		Doc: "estimated rows up to which every node reads one side of a join instead of exchanging rows"}
	knobMaxSpans = &env.Knob{Name: "sql.distribute.spans", Default: 1000, Min: 4, Max: 1000,
		Doc: "spans up to which a scan is distributed"}
)

// Knobs lists the tunables of the package.
func Knobs() []*env.Knob { return []*env.Knob{knobMinRows, knobBroadcastRows, knobMaxSpans} }

// Limits holds the values of Knobs. A zero field means the default.
type Limits struct {
	MinRows, BroadcastRows, MaxSpans int64
}

// LimitsOf returns the limits that the knobs of p specify.
func LimitsOf(p env.Process) Limits {
	return Limits{p.Knob(knobMinRows), p.Knob(knobBroadcastRows), p.Knob(knobMaxSpans)}
}

func (l Limits) minRows() float64 { return float64(cmp.Or(l.MinRows, knobMinRows.Default)) }

func (l Limits) broadcastRows() float64 {
	return float64(cmp.Or(l.BroadcastRows, knobBroadcastRows.Default))
}

func (l Limits) maxSpans() int { return int(cmp.Or(l.MaxSpans, knobMaxSpans.Default)) }
