package harness

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/nemesis"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// recordFaults records the evidence of the nemesis. The reports must still have their wildcards.
func (o *Outcome) recordFaults() {
	drawn := 0
	for i, f := range o.Faults {
		if !f.Fault.Drawn {
			o.Record(spec.FaultObligation(f.Fault), o.faultEvidence(f, i >= len(o.Plan.Faults)))
		} else if f.Count > 0 {
			drawn++
		}
	}
	families := o.Scenario.Faults.Families
	if o.Scenario.Faults.Races > 0 {
		families = append(slices.Clip(families), "races")
	}
	if len(families) == 0 {
		return
	}
	ob := spec.Obligation{Kind: "fault families", Name: strings.Join(families, ", ")}
	if drawn == 0 {
		o.Record(ob, run.NotThisRun("no drawn fault had an effect", "try other seeds, or widen the window and the limits in [faults]"))
	} else {
		o.Record(ob, run.Met(checker.Plural(drawn, "drawn fault")+" had an effect"))
	}
}

// faultEvidence returns the evidence for a written fault. live is set if it was added during the run.
// The user then also decides when the run ends, so a shortfall only causes a warning.
func (o *Outcome) faultEvidence(f nemesis.Report, live bool) run.Evidence {
	switch s := f.Shortfall(o.Topology, o.Healed); {
	case s == nemesis.Shortfall{}:
		return run.Met(fmt.Sprintf("%s from T+%.3fs", checker.Plural(int(f.Count), "effect"), f.Start.Seconds()))
	case live && s.Partial:
		return run.Evidence{Status: run.StatusPartlyMet, Text: s.What}
	case live:
		return run.NotThisRun(s.What, "")
	case !s.ByChance:
		return run.Unmet(s.What, s.Remedy)
	case f.Done > 0 && f.Cut(o.Topology, o.Healed) != "" && (f.Fault.Times <= 1 || o.Scenario.SLO != nil):
		// No repetition had its length, or an objective may hold only because some are missing.
		if f.Fault.Cut(o.Topology, f.Fault.EarliestStart(), o.Healed) != "" || o.Scenario.SLO != nil {
			return run.Unmet(s.What, s.Remedy)
		}
		return run.NotThisRun(s.What, s.Remedy)
	case s.Partial:
		return run.Evidence{Status: run.StatusPartlyMet, Text: s.What, Remedy: s.Remedy}
	default:
		return run.NotThisRun(s.What, s.Remedy)
	}
}
