package recorded

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// A failed operation observed its key only if its error is history.ConditionFailed. A file that
// spells this differently would lose those observations, and could pass because of it.

// failedCAS reports whether op is a single compare-and-set that failed with an error that the
// checkers do not interpret.
func failedCAS(op *history.Op) bool {
	return op.Outcome == history.Fail && len(op.Actions) == 1 && op.Actions[0].F == history.CAS &&
		op.Err != history.ConditionFailed && op.Err != history.Undone
}

// withFailedConditions returns the history in which each failed compare-and-set that reports a
// value other than the expected one has failed its condition, whatever its error says.
func withFailedConditions(h *history.History) *history.History {
	out := h
	for i := range h.Ops {
		if op := &h.Ops[i]; failedCAS(op) && foundOtherValue(op) {
			if out == h {
				out = &history.History{Ops: slices.Clone(h.Ops), Words: h.Words, Warnings: h.Warnings}
			}
			out.Ops[i].Err = history.ConditionFailed
		}
	}
	return out
}

func foundOtherValue(op *history.Op) bool {
	a := &op.Actions[0]
	return !a.Result.IsNone() && !a.Result.Equal(a.Expect)
}

// mayHaveCompared reports whether a compare-and-set has failed with an error that mentions its condition.
func mayHaveCompared(op history.Op) bool {
	return failedCAS(&op) && slices.ContainsFunc([]string{"condition", "compar", "mismatch"}, func(word string) bool { return strings.Contains(strings.ToLower(op.Err), word) })
}

// checkCASErrors returns an error if a violation of etcd-register depends on a failed
// compare-and-set whose error does not say that it compared, such as a refused connection.
func (m Model) checkCASErrors(h *history.History, judge func(*history.History) []checker.Verdict) error {
	isAmbiguous := func(op history.Op) bool {
		hasError := op.Err != "" && strings.ToLower(op.Err) != history.Fail.String()
		return failedCAS(&op) && hasError && !mayHaveCompared(op)
	}
	if m.Name != "etcd-register" {
		return nil
	}
	first := slices.IndexFunc(h.Ops, isAmbiguous)
	if first < 0 {
		return nil
	}
	without := &history.History{Ops: slices.DeleteFunc(slices.Clone(h.Ops), isAmbiguous), Words: h.Words}
	if checker.Worst(judge(without)...) == checker.Violation {
		return nil
	}
	return &OpError{h.Ops[first].ID,
		fmt.Sprintf("the history is invalid only if a compare-and-set that failed with an error such as %s found another value", h.Ops[first].Err),
		fmt.Sprintf("use -model cas-register, and write the error %q for those that did", history.ConditionFailed)}
}

// checkUnknownErrors returns a remark if a pass depends on what the errors of failed compare-and-sets mean.
func (m Model) checkUnknownErrors(h *history.History, o Options, judge func(*history.History, Options) []checker.Verdict) (remarks checker.Remarks) {
	first := slices.IndexFunc(h.Ops, mayHaveCompared)
	if first < 0 || m.Name == "etcd-register" {
		return nil
	}
	compared := *h
	compared.Ops = slices.Clone(h.Ops)
	for i := range compared.Ops {
		if op := &compared.Ops[i]; mayHaveCompared(*op) {
			op.Err = history.ConditionFailed
		}
	}
	if checker.Worst(judge(&compared, o)...) != checker.OK {
		remarks.Add(checker.AmbiguousFailure, fmt.Sprintf("the history passes only if a compare-and-set that failed with an error such as %q has observed nothing; write %q if it found another value", h.Ops[first].Err, history.ConditionFailed))
	}
	return remarks
}

// unknownErrors returns a warning for each way in which the checkers had to guess what an error means.
func unknownErrors(h *history.History) []string {
	const ownFailure = "failed, without effect" // how the workloads of a run record a definite failure
	var warnings []string
	for _, c := range []struct {
		applies func(*history.Op) bool
		meaning string
	}{
		{func(op *history.Op) bool { return failedCAS(op) && foundOtherValue(op) },
			fmt.Sprintf("read as %q, because the compare-and-set has a result", history.ConditionFailed)},
		{func(op *history.Op) bool {
			return failedCAS(op) && !foundOtherValue(op) && !strings.HasPrefix(op.Err, ownFailure)
		},
			fmt.Sprintf("read as a failure that observed nothing; write %q if the compare-and-set found another value", history.ConditionFailed)},
		{func(op *history.Op) bool { return op.Outcome == history.OK && op.Err != "" },
			"ignored, because the outcome is ok; use fail or info if the operation did not succeed"},
	} {
		var first *history.Op
		n := 0
		for i := range h.Ops {
			if op := &h.Ops[i]; c.applies(op) {
				if n++; first == nil {
					first = op
				}
			}
		}
		if n > 0 {
			warnings = append(warnings, fmt.Sprintf("unknown err in %s, first %q in op %d: %s", checker.Plural(n, "operation"), first.Err, first.ID, c.meaning))
		}
	}
	return warnings
}

// failedAsEmpty reports whether an operation has failed with one of Jepsen's errors for an empty queue.
// Clients also use these when a poll times out, so they are no observation.
func failedAsEmpty(op history.Op) bool {
	return op.Outcome == history.Fail && (strings.Contains(op.Err, "empty") || strings.Contains(op.Err, "exhausted"))
}
