package verify

import (
	"fmt"

	"simulacrum/checker"
	"simulacrum/checker/graph"
	"simulacrum/checker/history"
)

// Evidence is the name of the verdicts that Confirm gives.
const Evidence = "evidence"

// Confirm holds the evidence of a result against the history that it is about, and
// says in the result's verdict what it confirmed. The verdict that it returns is
// about the checker, under the name Evidence: a violation of it means that the
// checker, and not the database, is wrong. It is ok, and says so, when there was no
// evidence to hold against anything: for an unknown, a pass of registers without
// stored versions, a violation that needs no cycle.
func Confirm(h *history.History, r *graph.Result, o graph.Options) checker.Verdict {
	v := checker.Verdict{Check: Evidence, Valid: checker.OK, Unjudged: true, Summary: fmt.Sprintf("%s needed no order or cycle for its verdict: there is no evidence to confirm", r.Verdict.Check)}
	o.Initial = r.Initial
	if r.History != nil {
		if err := extends(r.History, h); err != nil {
			v.Valid, v.Unjudged, v.Summary = checker.Violation, false, "a bug in the checker "+r.Verdict.Check+": "+err.Error()
			return v
		}
		h = r.History
	}
	var refused error
	cycles := 0
	for i := range r.Anomalies {
		a := &r.Anomalies[i]
		if a.Cycle == nil {
			continue
		}
		if err := Anomaly(h, a, o); err != nil {
			refused = fmt.Errorf("the cycle %s of %s: %w", a.Name, checker.Plural(len(a.Cycle.Edges), "transaction"), err)
			break
		}
		cycles++
	}
	if r.Timeless {
		o.NoRealTime, o.NoSessions = true, true
	}
	passed := ""
	if refused == nil {
		passed, refused = confirmPass(h, r, o)
	}
	switch {
	case refused != nil:
		v.Valid, v.Unjudged = checker.Violation, false
		v.Summary = "a bug in the checker " + r.Verdict.Check + ", whose evidence is invalid: " + refused.Error()
		return v
	case passed != "":
		r.Verdict.Confirmed = passed
	case cycles > 0:
		r.Verdict.Confirmed = fmt.Sprintf("an independent verifier derived each edge of %s", checker.Plural(cycles, "cycle"))
	default:
		return v
	}
	v.Unjudged, v.Summary = false, r.Verdict.Check+": "+r.Verdict.Confirmed
	return v
}

// confirmPass holds the evidence of a pass against the history, and says what it was.
func confirmPass(h *history.History, r *graph.Result, o graph.Options) (string, error) {
	n := len(r.Order)
	switch {
	case r.Moments != nil:
		n = len(r.Moments) / 2
		if err := Snapshots(h, r.Moments, o); err != nil {
			return "", fmt.Errorf("the order of starts and commits: %w", err)
		}
		return fmt.Sprintf("an independent verifier replayed the snapshots of %s", checker.Plural(n, "transaction")), nil
	case r.Order == nil || o.Isolation == graph.ReadUncommitted:
		return "", nil
	case o.Isolation == graph.ReadCommitted:
		if err := Commits(h, r.Order, o); err != nil {
			return "", fmt.Errorf("the order of commits: %w", err)
		}
		return fmt.Sprintf("an independent verifier replayed the commits of %s", checker.Plural(n, "transaction")), nil
	}
	if err := Order(h, r.Order, o); err != nil {
		return "", fmt.Errorf("the serial order: %w", err)
	}
	return fmt.Sprintf("an independent verifier replayed the serial order of %s", checker.Plural(n, "transaction")), nil
}

// extends: a history is another with writes behind it of which nobody knows whether and
// when they happened.
func extends(longer, h *history.History) error {
	for i := range longer.Ops {
		op := &longer.Ops[i]
		if i < len(h.Ops) {
			if op.ID != h.Ops[i].ID || op.Outcome != h.Ops[i].Outcome || len(op.Actions) != len(h.Ops[i].Actions) {
				return fmt.Errorf("its evidence is about another operation %d", op.ID)
			}
			continue
		}
		if op.Outcome != history.Info || len(op.Actions) != 1 || !op.Actions[0].F.Writes() || op.Call > h.Ops[0].Call {
			return fmt.Errorf("its evidence rests on operation %d, which the history lacks", op.ID)
		}
	}
	return nil
}

// ConfirmWitness replays the order of timestamps that passes a verdict, and says so
// in it. Only what was read counts: whether timestamps keep real time is for the
// graph to say. The verdict that it returns is about the checker, as Confirm's is.
func ConfirmWitness(h *history.History, w *checker.Verdict, order []int, o graph.Options) checker.Verdict {
	v := checker.Verdict{Check: Evidence, Valid: checker.OK, Unjudged: true, Summary: w.Check + " needed no order for its verdict: there is no evidence to confirm"}
	if order == nil {
		return v
	}
	o.NoRealTime, o.NoSessions = true, true
	if err := Order(h, order, o); err != nil {
		v.Valid, v.Unjudged, v.Summary = checker.Violation, false, "a bug in the checker "+w.Check+", whose order does not replay: "+err.Error()
		return v
	}
	w.Certificate = order
	w.Confirmed = fmt.Sprintf("an independent verifier replayed %s in timestamp order", checker.Plural(len(order), "transaction"))
	v.Unjudged, v.Summary = false, w.Check+": "+w.Confirmed
	return v
}
