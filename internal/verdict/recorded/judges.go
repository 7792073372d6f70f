package recorded

import (
	"fmt"
	"math"
	"slices"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// search are the bounds of a search: here only its work counts, since somebody
// asked for this history and waits.
func search(o Options) checker.Options {
	return checker.Options{MaxOps: math.MaxInt, MaxConcurrency: math.MaxInt, MaxSteps: o.Steps, SkewExceeded: o.Skewed, Initial: o.initialValue()}
}

// judgeRegisters sweeps along timestamps where the history has some, and searches
// where it has none.
func judgeRegisters(h *history.History, o Options) []checker.Verdict {
	if hasLargeNumbers(h) {
		return []checker.Verdict{{Check: "register", Valid: checker.Unknown, Summary: "increments of registers must stay within 64 bits; use -model counter"}}
	}
	if timed(h) {
		return checker.Registers(h, search(o)).Verdicts
	}
	return judgeKV(h, o)
}

// judgeKV searches. The search knows no reads that may be stale: where some may be, what
// it objects to is not decided.
func judgeKV(h *history.History, o Options) []checker.Verdict {
	v, _ := checker.Porcupine(h, search(o))
	if o.Skewed && v.Valid == checker.Violation {
		v.Valid, v.Summary = checker.Unknown, v.Summary+"; without timestamps it is unknown whether stale reads explain it"
	}
	return []checker.Verdict{v}
}

// judgeEtcd takes every cas that failed for one that found another value.
func judgeEtcd(h *history.History, o Options) []checker.Verdict {
	told := &history.History{Ops: append([]history.Op{}, h.Ops...)}
	for i := range told.Ops {
		op := &told.Ops[i]
		if op.Outcome == history.Fail && len(op.Actions) == 1 && op.Actions[0].F == history.CAS {
			op.Err = history.ConditionFailed
		}
	}
	return judgeRegisters(told, o)
}

func judgeSet(h *history.History, o Options) []checker.Verdict {
	return []checker.Verdict{checker.SetDurable(h, checker.Options{LastRead: o.Partial})}
}

// judgeCounter checks a counter. A run without a read after the last increment is vacuous, but the
// history of another tool may pass.
func judgeCounter(h *history.History, o Options) []checker.Verdict {
	if mayOverflow(h, o) || hasLargeNumbers(h) {
		return judgeLargeCounter(h, o)
	}
	v := checker.Counter(h, checker.Options{SkewExceeded: o.Skewed, Initial: o.initialValue(), MissingIncrements: o.missingIncrements})
	if n := v.Count("additions acknowledged"); o.Partial && v.Valid == checker.Vacuous && n > 0 {
		v.Valid = checker.OK
		v.Summary = fmt.Sprintf("no read contradicts %d increments", n)
		v.Remarks.Add(checker.Detail, "no read follows the last increment") // -min-read-back limits how many are unread
	}
	if v.Valid == checker.OK && !o.Incomplete {
		judgeDecrease(h, &v)
	}
	return []checker.Verdict{v}
}

// mayOverflow reports whether some of a counter's increments have a sum that an int64 cannot hold.
func mayOverflow(h *history.History, o Options) bool {
	var start int64
	if o.initial != nil {
		start, _ = o.initial.Int()
	}
	for _, e := range endingsOf(h) {
		low, high := start, start
		for _, w := range e.writes {
			by, _ := w.Arg.Int()
			down, up := min(by, 0), max(by, 0)
			if low < math.MinInt64-down || high > math.MaxInt64-up {
				return true
			}
			low += down
			high += up
		}
	}
	return false
}

// judgePNCounter checks an eventually consistent counter, as Maelstrom does: each final read must
// be the sum of the acknowledged increments and of some with an unknown outcome.
func judgePNCounter(h *history.History, o Options) []checker.Verdict {
	final := &history.History{Words: h.Words}
	reads := 0
	for _, op := range h.Ops {
		op.Actions = slices.Clone(op.Actions)
		for i := range op.Actions {
			if op.Kind != history.FinalRead || op.Actions[i].F != history.Read {
				op.Actions[i].Result = history.Value{}
			} else if op.Outcome == history.OK {
				reads++
			}
		}
		op.Actions = slices.DeleteFunc(op.Actions, func(a history.Action) bool { return a.F == history.Read && a.Result.IsNone() })
		final.Ops = append(final.Ops, op)
	}
	v := judgeCounter(final, o)[0]
	if v.Check = "pn-counter"; reads == 0 {
		v.Valid, v.Summary = checker.Vacuous, "nothing to check: no successful read is marked :final? true"
	}
	return []checker.Verdict{v}
}

// judgeSeveral searches for an order of whole transactions.
func judgeSeveral(h *history.History, o Options) []checker.Verdict {
	v, _ := checker.Several(h, search(o))
	return []checker.Verdict{v}
}
