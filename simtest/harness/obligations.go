package harness

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// ledger holds the obligations of a run and their evidence. Copies of an Outcome share it.
type ledger struct {
	order    []spec.Obligation
	evidence map[spec.Obligation][]run.Evidence
}

func newLedger(obligations []spec.Obligation) *ledger {
	l := &ledger{evidence: map[spec.Obligation][]run.Evidence{}}
	for _, ob := range obligations {
		l.list(ob)
	}
	return l
}

func (l *ledger) list(ob spec.Obligation) {
	if _, listed := l.evidence[ob]; !listed {
		l.order = append(l.order, ob)
		l.evidence[ob] = nil
	}
}

// Record adds evidence for an obligation. A Deployment calls it from Judge. If an obligation gets
// several records, the worst counts. One that the scenario does not list, such as a fault that was
// typed into a live session, is added.
func (o *Outcome) Record(ob spec.Obligation, e run.Evidence) {
	if o.ledger == nil {
		o.ledger = newLedger(nil)
	}
	o.ledger.list(ob)
	o.ledger.evidence[ob] = append(o.ledger.evidence[ob], e)
}

// RecordVerdict records that a check has judged an obligation. A check that had nothing to judge
// leaves it unmet, with the given remedy.
func (o *Outcome) RecordVerdict(ob spec.Obligation, v checker.Verdict, remedy string) {
	e := run.Met(v.Summary)
	switch {
	case v.Valid == checker.Unknown:
		e = run.Evidence{Status: run.StatusUnknown, Text: v.Summary, Remedy: remedy}
	case v.Valid == checker.Vacuous, v.Valid == checker.OK && v.Unjudged:
		e = run.Unmet(v.Summary, remedy)
	}
	e.Check = v.Check
	o.Record(ob, e)
}

// Obligations returns all that the user wrote for the run, each with its evidence. It returns nil
// for a run that was cut, which is vacuous at best.
func (o *Outcome) Obligations() (all []run.Obligation) {
	if o.ledger == nil || o.Cut {
		return nil
	}
	for _, ob := range o.ledger.order {
		all = append(all, run.Obligation{Kind: ob.Kind, Name: ob.Name, Evidence: worstEvidence(o.ledger.evidence[ob])})
	}
	return all
}

func worstEvidence(records []run.Evidence) run.Evidence {
	if len(records) == 0 {
		return run.Evidence{Status: run.StatusUnknown, Text: "this kind of run neither carries it out nor judges it",
			Remedy: "remove it, or run the scenario with simulate -scenario FILE and no other flags"}
	}
	// A status that is not listed has the index -1, and so is the worst.
	worstFirst := []run.Status{run.StatusUnmet, run.StatusNotThisRun, run.StatusPartlyMet, run.StatusMet}
	return slices.MinFunc(records, func(a, b run.Evidence) int {
		return slices.Index(worstFirst, a.Status) - slices.Index(worstFirst, b.Status)
	})
}

// judgeObligations derives the one verdict on all obligations. It returns nil if there are none, or
// if each that is open has made its own check fail, whose verdict already gives the reason.
func judgeObligations(all []run.Obligation, verdicts []checker.Verdict) []checker.Verdict {
	v := checker.Verdict{Check: run.ObligationsCheck, Valid: checker.OK}
	met, reported := 0, 0
	for _, ob := range all {
		failed := func(v checker.Verdict) bool { return v.Check == ob.Check && v.Valid != checker.OK }
		switch {
		case ob.Status == run.StatusMet:
			met++
		case ob.Status == run.StatusNotThisRun, ob.Status == run.StatusPartlyMet:
		case slices.ContainsFunc(verdicts, failed):
			reported++
		case ob.Status == run.StatusUnmet:
			v.Valid = checker.Worst(v, checker.Verdict{Valid: checker.Vacuous})
			v.Details = append(v.Details, ob.String())
		default:
			v.Valid = checker.Unknown
			v.Details = append(v.Details, ob.String())
		}
	}
	switch {
	case v.Valid != checker.OK:
		// A terminal shows only the first detail, and the reader needs all names.
		v.Summary = v.Details[0]
		v.Details = []string{strings.Join(v.Details, "\n")}
	case len(all) == 0, reported > 0:
		return nil
	default:
		v.Unjudged = met == 0
		v.Summary = fmt.Sprintf("carried out %d of the scenario's %s", met, checker.Plural(len(all), "obligation"))
	}
	return []checker.Verdict{v}
}

// requireJudgment records an unmet obligation if none of a system's own checks has judged anything.
func (o *Outcome) requireJudgment(own []checker.Verdict) {
	if !slices.ContainsFunc(own, func(v checker.Verdict) bool { return !v.Unjudged }) {
		o.Record(spec.Obligation{Kind: "system", Name: o.Scenario.Name}, run.Unmet("none of its checks had anything to judge", "add clients or assertions"))
	}
}

// addObligations lists the obligations in the result, and warns of those that chance has left out.
func (o *Outcome) addObligations(out *run.Result) {
	out.Obligations = o.Obligations()
	for _, ob := range out.Obligations {
		switch ob.Status {
		case run.StatusNotThisRun:
			out.Warnings = append(out.Warnings, "not tested: "+ob.String())
		case run.StatusPartlyMet:
			out.Warnings = append(out.Warnings, "partly tested: "+ob.String())
		}
	}
}
