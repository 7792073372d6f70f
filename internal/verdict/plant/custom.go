package plant

import (
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// Custom runs a user's check, and adds a warning if it accepts every corrupted history. It does not
// know what the check promises, so it changes no outcome and counts no writes.
func Custom(h *history.History, check func(*history.History) []checker.Verdict) []checker.Verdict {
	// The real history comes first, so that no state left by a trial can affect the outcome.
	verdicts := slices.Clone(check(h))
	verified := slices.ContainsFunc(verdicts, func(v checker.Verdict) bool { return v.Sensitivity != nil })
	if verified || len(verdicts) > 0 && !Passed(verdicts) {
		return verdicts
	}
	if len(verdicts) == 0 { // the check reports only violations
		verdicts = []checker.Verdict{{Check: "history", Valid: checker.OK, Summary: "the system's Check reported no violation"}}
	}
	panicked := false
	judge := func(h *history.History, _ string) []checker.Verdict {
		// A panic would have failed the run, but shows no more than that the input was unexpected.
		//determinism:ok the check runs after the simulation, in no task
		defer func() { panicked = recover() != nil || panicked }()
		return check(deepCopy(h))
	}
	loss := LostWrite()
	loss.durability = false
	anomalies := []Anomaly{loss, UnwrittenValue(), Duplicate(), RepeatedResult(), RefusedWrite(), RepeatedWrite(), LongFork(), wrongResult()}
	tested := slices.Clone(verdicts)
	noticed, missed := run(tested, NewIndex(h, Options{}).trials(Check{Anomalies: anomalies, Judge: judge}))

	// The real history also comes last. That is the control of the trials, and a check that saves
	// its argument or writes a file ends with the real one.
	again := checker.Worst(judge(h, "")...)
	topic, gap := checker.InsensitiveCheck, ""
	switch {
	case again == checker.Violation || again == checker.Unknown:
		gap = "rejects a history that it accepted before, so it could not be tested; set CheckOnce if it has side effects"
	case noticed:
		return tested
	case panicked:
		topic, gap = checker.Detail, "reported no violation for any corrupted history, and panicked on some; make it return a violation instead"
	case len(missed) == 0:
		topic, gap = checker.Detail, "could not be tested, because the history has no result to corrupt; record what the operations return"
	default:
		gap = "accepted every corrupted history (" + strings.Join(missed, ", ") + "), so it may be unable to fail"
	}
	verdicts[0].Remarks.Add(topic, "the system's Check "+gap)
	return verdicts
}

// wrongResult replaces any result, since a user's actions need not mean what they do in the models.
func wrongResult() Anomaly {
	return Anomaly{name: "a wrong result", places: func(x *Index, _ Scope) []place {
		results := x.actions(func(op *history.Op, a *history.Action) bool { return op.Outcome == history.OK && !a.Result.IsNone() })
		return spread(results, func(at access) place {
			return place{apply: func(d *draft) { d.edit(at.index).Actions[at.action].Result = history.Int(-unwritten) }}
		})
	}}
}

// deepCopy returns a history that shares no slice of operations, actions or values with h.
func deepCopy(h *history.History) *history.History {
	out := *h
	out.Ops = slices.Clone(h.Ops)
	for i := range out.Ops {
		actions := slices.Clone(out.Ops[i].Actions)
		for j := range actions {
			a := &actions[j]
			a.Arg, a.Expect, a.Result = copyValue(a.Arg), copyValue(a.Expect), copyValue(a.Result)
		}
		out.Ops[i].Actions = actions
	}
	return &out
}

func copyValue(v history.Value) history.Value {
	switch v.Kind() {
	case history.ListKind:
		return history.List(slices.Clone(v.List())...)
	case history.RowsKind:
		rows := slices.Clone(v.Rows())
		for i := range rows {
			rows[i].Value = copyValue(rows[i].Value)
		}
		return history.Rows(rows...)
	}
	return v
}
