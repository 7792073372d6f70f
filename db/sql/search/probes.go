package search

import (
	"maps"
	"slices"

	"simulacrum/db/sql/plan"
	"simulacrum/sim/env"
)

// RuleProbePrefix starts the name of each probe that counts an optimizer rule.
const RuleProbePrefix = "sql rule: "

// ruleProbes maps rule names to their probes, so that planning builds no strings.
var ruleProbes = func() map[string]env.Probe {
	probes := map[string]env.Probe{}
	for _, name := range AllRules() {
		probes[name] = env.Probe(RuleProbePrefix + name)
	}
	return probes
}()

// Probes lists one probe for each rule of AllRules. They measure coverage and trigger no faults.
//
// A normalization or exploration rule counts when it applies to a statement that runs. An
// implementation rule counts only if the chosen plan uses it; CommuteJoin, when it is the cheapest
// plan of its group at the time.
func Probes() []env.Probe {
	var out []env.Probe
	for _, name := range AllRules() {
		out = append(out, ruleProbes[name])
	}
	return out
}

// note records that an exploration or implementation rule was used.
func (o *optimizer) note(rule string, used bool) {
	if used && !slices.Contains(o.used, rule) {
		o.used = append(o.used, rule)
	}
}

// noteImplementations records the implementation rules that the plan below n uses.
func (o *optimizer) noteImplementations(n plan.Node) {
	switch n := n.(type) {
	case *plan.Scan:
		o.note("ConstrainScan", n.Spans != nil)
		o.note("LimitScan", n.Limit > 0)
		o.note("ReverseScan", n.Reverse)
		o.note("UseIndex", n.Index.ID != n.Table.Primary().ID)
	case *plan.IndexJoin:
		o.note("IndexJoin", true)
	case *plan.LookupJoin:
		o.note("LookupJoin", true)
		o.note("EachValue", len(n.Each) > 0)
		o.note("HomeFirst", n.HomeFirst)
	case *plan.HomeFirst:
		o.note("HomeFirst", true)
	case *plan.HashJoin:
		o.note("HashJoin", true)
	case *plan.MergeJoin:
		o.note("MergeJoin", true)
	case *plan.GroupBy:
		o.note("StreamGroupBy", n.Streaming)
		o.note("HashGroupBy", !n.Streaming && !n.Scalar)
	case *plan.Distinct:
		o.note("StreamGroupBy", n.Streaming)
	case *plan.Sort:
		o.note("PartialSort", n.Prefix > 0)
		o.note("TopK", n.Limit > 0)
	}
	for _, in := range n.Inputs() {
		o.noteImplementations(in)
	}
}

// usedRules returns the sorted probes of the rules that produced p. prepared counts the
// normalization rules that applied before planning.
func (o *optimizer) usedRules(p *plan.Plan, prepared map[string]int) []env.Probe {
	o.noteImplementations(p.Root)
	for _, c := range p.Checks {
		o.noteImplementations(c.Input)
	}
	names := slices.Concat(o.used, slices.Sorted(maps.Keys(prepared)), slices.Sorted(maps.Keys(o.f.Used())))
	slices.Sort(names)
	names = slices.Compact(names)
	out := make([]env.Probe, len(names))
	for i, name := range names {
		out[i] = ruleProbes[name]
	}
	return out
}
