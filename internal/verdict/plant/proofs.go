package plant

import (
	"slices"

	"simulacrum/checker"
	"simulacrum/checker/graph"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/proof"
)

// graphCheck is graph.Registers or graph.ListAppend.
type graphCheck func(*history.History, graph.Options) graph.Result

const (
	// proofSteps bounds the search on each candidate for a proof.
	proofSteps = 200_000
	// exampleSteps bounds the one search for an example in a whole history.
	exampleSteps = 50_000_000
)

// proveDependencies completes the example of a violation that decide has found with the options o.
func proveDependencies(h *history.History, verdicts []checker.Verdict, decide graphCheck, o graph.Options) {
	alone := o
	alone.Versions, alone.CausalReverse, alone.MaxSteps = nil, false, proofSteps
	judge := func(part *history.History) []checker.Verdict { return []checker.Verdict{decide(part, alone).Verdict} }
	if o.Versions == nil {
		proof.FromOperations(h, verdicts, judge)
		return
	}
	proof.FromVersions(h, verdicts, o.Versions, judge)
}

// strictExample returns an example for a history that txn.Strict has rejected. That search names no
// operations, so the example comes from the dependency graph with all real-time edges.
func strictExample(h *history.History, decide graphCheck, universe []string) string {
	current := *h
	current.Ops = slices.DeleteFunc(slices.Clone(h.Ops), func(op history.Op) bool { return op.Stale })
	o := graph.Options{Universe: universe, AllRealTime: true, NoSessions: true, MaxSteps: exampleSteps}
	verdicts := []checker.Verdict{decide(&current, o).Verdict}
	if verdicts[0].Valid != checker.Violation || len(verdicts[0].Details) == 0 {
		return "No short example was found; confirm the violation on the whole history."
	}
	proveDependencies(&current, verdicts, decide, o)
	return verdicts[0].Details[0]
}
