package analysis

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/internal/verdict/guarantee"
	"simulacrum/simtest/internal/fisher"
	"simulacrum/simtest/run"
)

// DecidingFinding returns the first anomaly of the first check that accounts for a run's exit code. It
// returns nil if the run has no violation.
func DecidingFinding(r *run.Result) *run.Finding {
	i := slices.IndexFunc(r.Verdicts, func(v run.Verdict) bool { return v.Exit() == r.Exit })
	if i < 0 || !r.Violated() {
		return nil
	}
	for _, a := range r.Anomalies() {
		if a.Check == r.Verdicts[i].Check {
			return &a
		}
	}
	return run.Known(nil).FirstNew(r)
}

// AnomalyOf returns the title of the anomaly that accounts for a run's exit code, or "" if it has no violation.
func AnomalyOf(r *run.Result) string {
	if f := DecidingFinding(r); f != nil {
		return f.Title
	}
	return ""
}

// ExampleOf returns what the analysis shows of one finding of a run, or of its failure if f is nil.
func ExampleOf(r *run.Result, f *run.Finding) *Example {
	account := guarantee.Judge(r.JudgedVerdicts(), r.Circumstances)
	e := &Example{Anomalies: account.Titles(), Violated: account.With(guarantee.Violated), Sketch: r.Sketch, Chart: r.Chart}
	deciding := slices.IndexFunc(r.Verdicts, func(v run.Verdict) bool { return v.Exit() == r.Exit })
	shown, detail := deciding, 0
	if f != nil {
		e.Meaning, e.At = guarantee.Describe(f.Kind, f.Check).Meaning, f.At
		shown = slices.IndexFunc(r.Verdicts, func(v run.Verdict) bool { return v.Check == f.Check && v.Exit() == f.Exit })
		detail = f.Detail
	}
	if shown != deciding || detail > 0 { // the run's sketch is of another anomaly
		e.Sketch = nil
	}
	if shown >= 0 && detail < len(r.Verdicts[shown].Details) {
		e.Explanation = shorten(r.Verdicts[shown].Details[detail])
	}
	suspects, _ := limit(SuspectFaults(r, f), maxPlanLines)
	for _, fault := range suspects {
		e.Faults = append(e.Faults, shorten(fault.Fault))
	}
	return e
}

// SuspectFaults returns the faults that may have caused a finding, or the run's failure if f is nil: those
// that had an effect, and did not begin after the anomaly was evident. The time of a liveness violation is
// the start of a wait, which a later fault can prolong, so it rules out no fault.
func SuspectFaults(r *run.Result, f *run.Finding) []run.FaultCount {
	var evident int64
	if f != nil && f.Exit == run.ExitSafety {
		evident = f.At
		// The finding has the time of its check's earliest anomaly, which can be a milder one.
		for _, v := range r.Verdicts {
			if v.Check == f.Check && f.Detail == 0 && len(v.Anomalies) > 0 {
				evident = max(evident, v.Anomalies[0].At)
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(r.Faults), func(fault run.FaultCount) bool {
		return fault.Effects == 0 || evident > 0 && fault.Start > evident
	})
}

// IsViolation reports whether the finding is about the system, and not about the test.
func (f Finding) IsViolation() bool {
	return !f.Injected && (f.Exit == run.ExitSafety || f.Exit == run.ExitLiveness)
}

// Title returns the title of the anomaly, or else the outcome.
func (f Finding) Title() string {
	if !f.IsViolation() || f.Anomaly == "" {
		return capitalize(f.Outcome)
	}
	return f.Anomaly
}

// Split returns how the finding's runs differ from the others with its name, or "".
func (f Finding) Split() string {
	switch {
	case f.After != "":
		return "only the runs after " + f.After + ", on which this finding mostly depends"
	case f.Without != "":
		return "only the runs without " + f.Without + ", which probably have another cause"
	}
	return ""
}

// Refutes describes what the example violates, with its other anomalies. It returns "" if nothing.
func (f Finding) Refutes() string {
	if !f.IsViolation() || f.Example == nil || len(f.Example.Violated) == 0 {
		return ""
	}
	var violated []string
	for _, name := range f.Example.Violated {
		violated = append(violated, guarantee.InSentence(name))
	}
	others := slices.DeleteFunc(slices.Clone(f.Example.Anomalies), func(title string) bool { return title == f.Anomaly })
	if len(others) == 0 {
		return "The example violates " + listUpTo(violated, maxGuarantees) + "."
	}
	return "The example also shows: " + strings.Join(others, "; ") + ". Together, its anomalies violate " + listUpTo(violated, maxGuarantees) + "."
}

// Class returns the CSS class of the finding's outcome.
func (f Finding) Class() string {
	if f.Injected {
		return classOf(run.ExitVacuous)
	}
	return classOf(f.Exit)
}

// Rate returns the share of runs that failed.
func (f Finding) Rate() string { return fmt.Sprintf("%.3g %%", float64(100*f.Failed)/float64(f.Runs)) }

// CleanRuns returns how many passing runs show that the failure has become rarer.
func (f Finding) CleanRuns() int { return fisher.PassesNeeded(f.Failed, f.Runs) }

// Needs describes which faults a finding needs. Only shrinking tries a run without each fault, so
// otherwise the sentence compares the failed runs with the others, and says that this is no proof.
func (d *Document) Needs(f Finding) string {
	switch {
	case f.Faults == 0:
		return "It needs no injected fault: none had an effect before the example failed."
	case f.Shrunk:
		return "Shrinking has removed every fault that it could. The example needs those that remain."
	case len(f.CommonFaults) == 0:
		return "No single kind of fault is needed: the failed runs have none in common."
	}
	elsewhere := map[string]int{}
	for _, s := range d.Scenarios {
		if slices.Contains(f.Scenarios, s.Name) {
			for _, kind := range f.CommonFaults {
				elsewhere[kind] += int(s.FaultRuns[kind])
			}
		}
	}
	// A kind that the other runs seldom had is the likeliest cause.
	kinds := slices.Clone(f.CommonFaults)
	slices.SortStableFunc(kinds, func(a, b string) int { return elsewhere[a] - elsewhere[b] })
	if others := f.Runs - f.Failed; others > 0 {
		for i, kind := range kinds {
			kinds[i] = fmt.Sprintf("%s (also in %s of the %s others)", kind, number(elsewhere[kind]-f.Failed), number(others))
		}
	}
	return "Each failed run had " + list(kinds) + ". No other kind of fault occurred in all of them. Only shrinking shows which are needed."
}
