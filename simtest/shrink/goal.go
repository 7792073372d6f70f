package shrink

import (
	"slices"
	"time"

	"simulacrum/checker/graph"
	"simulacrum/simtest/run"
)

// Goal is the failure that a smaller run must keep.
type Goal struct {
	original *run.Result
	// Finding is the anomaly to keep. It is nil if the run failed without a violation.
	Finding *run.Finding
}

// GoalOf returns the goal for shrinking a failed run: its first finding that is not known.
func GoalOf(r *run.Result, known run.Known) Goal {
	if !r.Violated() {
		return Goal{original: r}
	}
	return Goal{r, known.FirstNew(r)}
}

// Exit returns the exit code of the failure.
func (g Goal) Exit() int {
	if g.Finding != nil {
		return g.Finding.Exit
	}
	return g.original.Exit
}

// Match returns the anomaly of a run that is like the goal's, or nil. A cycle must not have become longer,
// since a smaller run with a longer proof is harder to understand.
func (g Goal) Match(r *run.Result) *run.Finding {
	if g.Finding == nil || !r.Violated() {
		return nil
	}
	isCycle := len(g.Finding.Ops) > 0 && graph.Doc(string(g.Finding.Kind)) != ""
	for _, a := range r.Anomalies() {
		if g.Finding.IsLike(&a) && (!isCycle || len(a.Ops) <= len(g.Finding.Ops)) {
			return &a
		}
	}
	return nil
}

// IsMet reports whether a run has the goal's anomaly. If the goal has none, the run needs the same exit
// code, and one of the same checks must account for it.
func (g Goal) IsMet(r *run.Result) bool {
	if g.Finding != nil {
		// A graver violation would take the place of the goal in the reports of the smaller run.
		return g.Match(r) != nil && run.Gravest(r.Exit, g.original.Exit) == g.original.Exit
	}
	checks := FailedChecks(g.original)
	isShared := func(check string) bool { return slices.Contains(checks, check) }
	return r.Exit == g.original.Exit && (len(checks) == 0 || slices.ContainsFunc(FailedChecks(r), isShared))
}

// EvidentAt returns when a violation of safety became evident, or 0. It is later than the run's first
// violation if that one is known.
func EvidentAt(f *run.Finding) time.Duration {
	if f == nil || f.Exit != run.ExitSafety {
		return 0
	}
	return time.Duration(f.At)
}
