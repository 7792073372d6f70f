package scenarios

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/cluster/invariants"
	"simulacrum/db/store"
	"simulacrum/scenarios/internal/diagnosis"
	"simulacrum/simtest/harness"
)

// Explain sets the Event of each violation: see harness.Outcome.Explain.
func (r *Result) Explain() error { return r.Outcome().Explain() }

// Leads returns how the given operations came to their answers: see harness.Outcome.Leads.
func (r *Result) Leads(ops []int) ([]harness.Lead, error) { return r.Outcome().Leads(ops) }

// Explain implements harness.Reporter. If replicas diverged, it repeats the run up to the event in
// which they began to, and describes that event in the first of the details.
func (r reporter) Explain(o *harness.Outcome) error {
	origin, err := r.origin(o)
	for i := range o.Verdicts {
		switch v := &o.Verdicts[i]; {
		case v.Valid != checker.Violation:
		case origin != nil && v.Check == "invariants":
			v.Event = min(v.Event, origin.Event)
			v.Details = slices.Insert(v.Details, 0, fmt.Sprintf("%s event %d: %s", origin.At, origin.Event, origin.Text))
		case origin != nil && v.Check == "deaths" && strings.Contains(v.Summary, store.Differ):
			v.Event = origin.Event
		}
	}
	return err
}

// origin repeats the run to find where replicas began to diverge. It returns nil if they did not, or
// not at any one position of the log.
func (r reporter) origin(o *harness.Outcome) (*invariants.Origin, error) {
	if r.differ == 0 || o.Setup.Unrepeatable {
		return nil, nil
	}
	opt := o.Options
	opt.Record = false
	var watch *invariants.Watcher
	_, err := o.Repeat(opt, func(life *harness.Run) {
		watch = life.Deployment.(*run).watch
		watch.Trace()
		life.AfterEvent = func() bool { return watch.Look() || life.Sim.Events() >= r.differ }
	})
	if err != nil {
		return nil, err
	}
	return watch.Origin(), nil
}

// Diagnose implements harness.Reporter. It reduces a wrong SQL result to a script.
func (r reporter) Diagnose(o *harness.Outcome, folder string, hasTime func() bool) harness.Diagnosis {
	if len(r.cases) == 0 {
		return harness.Diagnosis{Machines: r.machinesUnderTest(o)}
	}
	failure := diagnosis.Failure{Scenario: r.Scenario.Name, Seed: r.Seed, Cases: r.cases, Cluster: r.scriptCluster(), Open: openScriptSession}
	d := failure.Reduce(o, folder, hasTime)
	r.script = d.Script
	return d
}

// machinesUnderTest returns the clients and applications if only checks of the user's own code have
// failed. It returns nil if the database may be at fault.
func (r reporter) machinesUnderTest(o *harness.Outcome) (names []string) {
	blamesDatabase := func(v checker.Verdict) bool {
		return v.Valid == checker.Violation && v.Check != "always" && v.Check != CheckRaces && !slices.Contains(r.appViolations, v.Summary)
	}
	if !r.Scenario.runsUserSQL() || slices.ContainsFunc(o.Verdicts, blamesDatabase) {
		return nil
	}
	for _, p := range slices.Concat(r.Topology.Clients, r.Topology.Applications) {
		names = append(names, p.Name)
	}
	return names
}

func (r *Result) scriptFile() harness.File {
	f := harness.File{Name: diagnosis.ScriptName, Doc: "a script for simulate sql that fails as long as the bug exists"}
	if r.script != nil {
		f.Data = []byte(r.script.Text)
	}
	return f
}
