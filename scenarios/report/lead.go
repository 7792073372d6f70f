package report

import (
	"fmt"
	"slices"

	"simulacrum/checker"
	page "simulacrum/checker/report"
	"simulacrum/scenarios"
	"simulacrum/simtest/run"
)

// maxLeads bounds the operations of which a report tells how they came to their
// answers.
const maxLeads = 16

// ledBy lists the operations of the first example of each violation: those of which
// a reader will want to know the events.
func ledBy(verdicts []checker.Verdict) []int {
	var ops []int
	for _, v := range verdicts {
		if v.Valid != checker.Violation || len(v.Figures) == 0 {
			continue
		}
		for _, id := range v.Figures[0].Ops {
			if len(ops) < maxLeads && !slices.Contains(ops, id) {
				ops = append(ops, id)
			}
		}
	}
	return ops
}

// leads makes a run that violated something again, for the events of its examples,
// and notes the commands that tell more. A run that does not repeat itself has no
// leads, and is not deterministic; what it violated is reported all the same.
func leads(q run.Request, res *scenarios.Result, out *run.Result) []page.Lead {
	ops := ledBy(res.Verdicts)
	if len(ops) == 0 {
		return nil
	}
	found, err := res.Leads(ops)
	if err != nil {
		out.Difference = err.Error()
		return nil
	}
	var list []page.Lead
	for _, l := range found {
		lead := page.Lead{Op: l.Op, Why: fmt.Sprintf("%s -why %d", q.Again(), l.Answer)}
		for i := range l.Events {
			e := &l.Events[i]
			lead.Events = append(lead.Events, page.Event{Number: e.Number, At: int64(e.At), Machine: e.Machine, Text: e.Doing(), Notes: e.Notes})
		}
		list = append(list, lead)
		out.Leads = append(out.Leads, run.Lead{Op: l.Op, Answer: l.Answer})
	}
	return list
}
