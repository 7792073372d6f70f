package flags

import (
	"cmp"
	"fmt"
	"slices"

	"simulacrum/simtest/run"
)

// Resolve fills in the scenarios and checks each, and the plan, before anything runs.
func (o *Options) Resolve(runner run.Runner) error {
	names := runner.Scenarios()
	if len(o.Scenarios) == 0 {
		if len(names) == 0 {
			return &run.UsageError{What: "this build holds no scenario", Remedy: "name a file with -scenario"}
		}
		o.Scenarios = names[:1]
	}
	var all []string
	for _, s := range o.Scenarios {
		chosen := []string{s}
		if s == "all" {
			chosen = run.AllScenarios(runner)
		}
		for _, s := range chosen {
			if !slices.Contains(all, s) {
				all = append(all, s)
			}
		}
	}
	o.Scenarios = all
	place := func(scenario string) string {
		q := o.Request
		q.Scenario = scenario
		return run.Folder(runner, q)
	}
	if a, b := run.SameFolder(all, place); a != "" {
		return &run.UsageError{What: fmt.Sprintf("the files of %s and %s would lie in the same folders below %s", a, b, o.Out), Remedy: "sweep them one at a time, each with an -out of its own"}
	}
	if !o.Sweep && !o.Seeded {
		_, seed := runner.Recorded(all[0])
		o.First = cmp.Or(seed, o.First)
	}
	for _, s := range all {
		q := o.Request
		q.Scenario, q.Seed = s, o.First
		if err := runner.Check(q); err != nil {
			return err
		}
	}
	return nil
}

// OneRun returns the request for the first scenario and seed, with its folder.
func (o *Options) OneRun(runner run.Runner) run.Request {
	q := o.Request
	q.Scenario, q.Seed = o.Scenarios[0], o.First
	q.Out = cmp.Or(o.Stored, run.Folder(runner, q))
	return q
}
