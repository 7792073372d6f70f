package harness

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/nemesis"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// recordFaults records the evidence of the nemesis, and of the draws that decided its plan. The
// reports must still have their wildcards.
func (o *Outcome) recordFaults() {
	o.recordChoices()
	o.recordKinds()
	start := workloadStart(o.History)
	tooEarly := fmt.Sprintf("ended before the workload's first operation at T+%.3fs", start.Seconds())
	drawn, early := 0, 0
	for i, f := range o.Faults {
		end := max(f.Start, f.End)
		if f.Fault.Kind == nemesis.ClockStep { // the clock stays wrong until all faults heal
			end = o.Healed
		}
		switch {
		case !f.Fault.Drawn:
			e := o.faultEvidence(f, i >= len(o.Plan.Faults))
			// A fault without a length, such as a split, may be meant to prepare the run.
			if e.Status == run.StatusMet && f.Fault.For > 0 && end < start {
				e = run.Evidence{Status: run.StatusPartlyMet, Text: "it " + tooEarly, Remedy: "start it later"}
			}
			o.Record(spec.FaultObligation(f.Fault), e)
		case f.Count == 0:
		case end < start:
			early++
		default:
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
	switch {
	case drawn > 0:
		o.Record(ob, run.Met(checker.Plural(drawn+early, "drawn fault")+" had an effect"))
	case early > 0:
		o.Record(ob, run.NotThisRun("all drawn faults "+tooEarly, `raise "from" and "to" in [faults]`))
	default:
		o.Record(ob, run.NotThisRun("no drawn fault had an effect", "try other seeds, or widen the window and the limits in [faults]"))
	}
}

// workloadStart returns the time of the workload's first operation, or 0 if it has none. Faults do
// not wait for the set-up, which can therefore outlast them.
func workloadStart(h *history.History) time.Duration {
	for i := range h.Ops {
		if op := &h.Ops[i]; op.Purpose == history.ForWorkload {
			return time.Duration(op.Call)
		}
	}
	return 0
}

// faultEvidence returns the evidence for a written fault. live is set if it was added during the run.
// The user then also decides when the run ends, so a shortfall only causes a warning. Otherwise a
// shortfall that every seed must have leaves the obligation unmet.
func (o *Outcome) faultEvidence(f nemesis.Report, live bool) run.Evidence {
	s := f.Shortfall(o.Topology, o.Healed)
	if s.ByChance && !s.Partial && !live && o.Setup.Bounds != nil {
		s = cmp.Or(o.Plan.Impossible(f.Fault, o.Setup.Bounds().Model), s)
	}
	switch {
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
		// A partition of idle links has happened, but a large sweep in which no fault had an effect is vacuous.
		allIdle := !slices.ContainsFunc(o.Faults, func(other nemesis.Report) bool { return other.Count > 0 })
		return run.Evidence{Status: run.StatusPartlyMet, Text: s.What, Remedy: s.Remedy, Rare: allIdle}
	default:
		return run.NotThisRun(s.What, s.Remedy)
	}
}
