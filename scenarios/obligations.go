package scenarios

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/internal/app/inject"
	"simulacrum/internal/verdict/observed"
	"simulacrum/simtest/harness"
	runs "simulacrum/simtest/run"
	"simulacrum/simtest/spec"
	"simulacrum/workloads/pgbench"
)

var _ spec.ObligationLister = (*section)(nil)

func invariantObligation(query string) spec.Obligation {
	return spec.Obligation{Kind: "invariant", Name: query}
}
func scriptObligation(file string) spec.Obligation {
	return spec.Obligation{Kind: "script", Name: file}
}
func schemaObligation(file string) spec.Obligation {
	return spec.Obligation{Kind: "schema", Name: file}
}
func eventObligation(name string) spec.Obligation {
	return spec.Obligation{Kind: "range event", Name: name}
}

var passwordObligation = spec.Obligation{Kind: "setting", Name: "root-password"}

// Obligations implements spec.ObligationLister.
func (*section) Obligations(common *spec.Scenario) (all []spec.Obligation) {
	s := FromSpec(common)
	for _, query := range s.invariants() {
		all = append(all, invariantObligation(query))
	}
	if p := s.Workload.Pgbench.params(); p != nil {
		if p.Schema != nil {
			all = append(all, schemaObligation(p.Schema.Name))
		}
		for _, i := range pgbench.ExpectedScripts(p) {
			all = append(all, scriptObligation(p.Scripts[i].Name))
		}
	}
	for _, c := range s.requestedChecks() {
		all = append(all, c.obligation())
	}
	for _, name := range s.Checks.Events {
		all = append(all, eventObligation(name))
	}
	if s.Workload.RootPassword != "" {
		all = append(all, passwordObligation)
	}
	return all
}

// requestedCheck is a check that a key of the scenario switches on.
type requestedCheck struct {
	name     string // of its verdict
	on       bool
	byChance bool   // another seed may give it something to judge
	remedy   string // if it has judged nothing
}

func (c requestedCheck) obligation() spec.Obligation {
	return spec.Obligation{Kind: "check", Name: c.name}
}

func (s *Scenario) requestedChecks() []requestedCheck {
	return slices.DeleteFunc([]requestedCheck{
		{name: observed.Check, on: s.Checks.Programs, remedy: "use a workload that reads and writes by SQL, or remove checks.programs"},
		{name: "placement", on: s.Checks.Placement > 0, remedy: "remove checks.placement"},
		{name: "domiciling", on: s.Workload.Name == "domiciling", remedy: "let the run last longer"},
		{name: "replay", on: s.Outside != "", remedy: "replay it with the seed and the build that recorded it"},
		{name: CheckRaces, on: s.Races != nil, byChance: true, remedy: "send concurrent requests"},
		{name: "versions", on: s.Upgrade != nil && s.Upgrade.Only == "", byChance: true, remedy: "try other seeds, or add an upgrade to the plan"},
	}, func(c requestedCheck) bool { return !c.on })
}

// recordEvidence accounts for the obligations other than invariants. It records only what the run
// has observed, so a check that was never made stays without evidence.
func (x *run) recordEvidence(r *Result, verdicts []checker.Verdict) {
	o := r.outcome
	for _, c := range x.Scenario.requestedChecks() {
		for _, v := range verdicts {
			switch {
			case v.Check != c.name:
			case v.Unjudged && c.name == CheckRaces && !x.races.NeedsSharedRows():
				o.Record(c.obligation(), runs.Met("races were tracked, and the scenario requires none"))
			case v.Unjudged && c.byChance:
				o.Record(c.obligation(), runs.NotThisRun(v.Summary, c.remedy))
			default:
				o.RecordVerdict(c.obligation(), v, c.remedy)
			}
		}
	}
	if x.opt.Outside != nil && r.replay == nil && x.Scenario.Outside != "" { // a live session writes that file
		o.Record(requestedCheck{name: "replay"}.obligation(), runs.Met("the session was recorded"))
	}
	for _, c := range r.RangeEvents {
		switch {
		case !slices.Contains(x.Scenario.Checks.Events, c.Name):
		case c.N == 0:
			o.Record(eventObligation(c.Name), runs.Evidence{Status: runs.StatusNotThisRun, Text: "it did not happen", Remedy: "try other seeds", Rare: true})
		default:
			o.Record(eventObligation(c.Name), runs.Met("happened "+checker.Plural(int(c.N), "time")))
		}
	}
	if x.passwordErr != nil {
		o.Record(passwordObligation, runs.Unmet(x.passwordErr.Error(), "choose another password"))
	} else if x.setUp && x.Scenario.Workload.RootPassword != "" {
		o.Record(passwordObligation, runs.Met("stored"))
	}
	if w, ok := x.workload.(*pgbench.Workload); ok {
		recordScripts(o, w)
	}
	inject.RecordEvidence(o, r.Injections)
}

// recordScripts records whether the schema and each script have run to their ends.
func recordScripts(o *harness.Outcome, w *pgbench.Workload) {
	record := func(ob spec.Obligation, done bool, text string) {
		e := runs.Met(text)
		if !done {
			e = runs.Unmet("it never ran to its end", "correct its errors, or let the run last longer")
			e.Check = "vacuity" // that check reports the reason
		}
		o.Record(ob, e)
	}
	if _, loaded := w.Loaded(); w.Pgbench.Schema != nil {
		record(schemaObligation(w.Pgbench.Schema.Name), loaded, "loaded")
	}
	for _, i := range pgbench.ExpectedScripts(w.Pgbench) {
		n := w.Completed(i)
		ob := scriptObligation(w.Pgbench.Scripts[i].Name)
		record(ob, n > 0, "completed "+checker.Plural(n, "time"))
		switch unsent, statements := w.Unsent(i); {
		case len(unsent) == 0, n == 0:
		case len(unsent) == statements:
			o.Record(ob, runs.Unmet("it sent none of its SQL with success", `correct the conditions of its \if`))
		default: // a branch may be an assertion that must never run
			o.Record(ob, runs.Evidence{Status: runs.StatusPartlyMet, Text: fmt.Sprintf("no client reached the SQL in its lines %v, or it always failed", unsent)})
		}
		// The check of liveness is satisfied as long as any client is served.
		if starved := w.Starved(i); len(starved) > 0 && len(o.Faults) == 0 {
			o.Record(ob, runs.Evidence{Status: runs.StatusPartlyMet, Text: "it always failed for " + strings.Join(starved, ", ") + ", although there was no fault",
				Remedy: "look for a lock that another client never releases"})
		}
	}
}
