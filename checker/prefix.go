package checker

import "simulacrum/checker/history"

// Prefix returns the history of a run that was stopped at a time, in virtual nanoseconds.
// Operations that began later are left out. Those still in flight have an unknown outcome and no
// results. The history is marked as truncated, so that no check takes its last read for a final one.
//
// Pass no stored versions to the checks of a prefix: the store may not yet have resolved a write
// that it acknowledged.
func Prefix(h *history.History, at int64) *history.History {
	p := &history.History{Words: h.Words, Warnings: h.Warnings, Truncated: true}
	for _, op := range h.Ops {
		if op.Call > at {
			continue
		}
		if op.Return > at && op.Return != history.Never {
			op.Return, op.Outcome, op.Err, op.TS = history.Never, history.Info, "", history.Timestamp{}
			op.Actions = append([]history.Action(nil), op.Actions...)
			for i := range op.Actions {
				op.Actions[i].Result = history.Value{}
			}
		}
		p.Ops = append(p.Ops, op)
	}
	return p
}

// OnPrefix adapts the verdicts of safety checks that ran on a Prefix. A violation stands, since
// nothing that happens later can repair it, and so does a pass. A check that is vacuous or unknown
// lacks the rest of the run and becomes "not judged". The caller adds the verdict that makes the
// run vacuous at best, and runs no liveness check.
func OnPrefix(verdicts []Verdict) []Verdict {
	out := make([]Verdict, len(verdicts))
	for i, v := range verdicts {
		if v.Valid == Vacuous || v.Valid == Unknown {
			v.Valid, v.Unjudged, v.Summary = OK, true, "the run was stopped early: "+v.Summary
		}
		out[i] = v
	}
	return out
}
