package runner

import (
	"path/filepath"
	"slices"
	"time"

	"simulacrum/cluster"
	"simulacrum/db/server"
	"simulacrum/scenarios"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// Scenarios runs the built-in scenarios and scenario files of the database.
type Scenarios struct {
	// Hosts and Linker are those of scenarios.Database.
	Hosts  cluster.HostFactory
	Linker scenarios.Linker
}

var _ run.Runner = Scenarios{}

func (s Scenarios) runner() harness.Runner { return harness.Runner{Library: library(s)} }

// Scenarios implements run.Runner. The default scenario comes first.
func (Scenarios) Scenarios() []string {
	others := slices.DeleteFunc(scenarios.List(), func(name string) bool { return name == "default" })
	return append([]string{"default"}, others...)
}

// Recorded implements run.Runner.
func (s Scenarios) Recorded(scenario string) (name string, seed uint64) {
	return s.runner().Recorded(scenario)
}

// Check implements run.Runner.
func (s Scenarios) Check(q run.Request) error { return s.runner().Check(q) }

// Inputs implements run.InputLister.
func (s Scenarios) Inputs(q run.Request) ([]string, error) { return s.runner().Inputs(q) }

// Describe implements run.Describer.
func (s Scenarios) Describe(q run.Request) (run.Description, error) { return s.runner().Describe(q) }

// Run implements run.Runner.
func (s Scenarios) Run(q run.Request) (*run.Result, error) { return s.runner().Run(q) }

// Prepare implements harness.Preparer.
func (s Scenarios) Prepare(q run.Request) (*harness.Setup, harness.System, error) {
	return s.runner().Prepare(q)
}

// Shrink implements run.Runner.
func (s Scenarios) Shrink(q run.Request, goesOn func() bool, same func(*run.Result) bool) (run.Shrunk, error) {
	return s.runner().Shrink(q, goesOn, same)
}

// LoadBackend implements harness.BackendLoader.
func (s Scenarios) LoadBackend(file string, empty harness.Application) (*spec.Scenario, harness.System, error) {
	loaded, err := scenarios.LoadWithApplication(file, empty)
	if err != nil {
		return nil, nil, err
	}
	return loaded.Spec(), scenarios.Database(s), nil
}

// library implements harness.Library.
type library Scenarios

// Scenarios implements harness.Library.
func (library) Scenarios() []string { return Scenarios{}.Scenarios() }

// Catalog implements harness.Library.
func (library) Catalog() []run.Section { return Scenarios{}.Catalog() }

// Load implements harness.Library.
func (l library) Load(nameOrFile string) (*spec.Scenario, harness.System, error) {
	s, err := loadScenario(nameOrFile)
	if err != nil {
		return nil, nil, err
	}
	return s, scenarios.Database(l), nil
}

// readScenario parses a scenario, and makes its paths absolute.
func readScenario(nameOrFile string) (*spec.Scenario, error) {
	s, err := scenarios.Load(nameOrFile)
	if err == nil && s.Outside != "" { // a shrunk scenario is written to another folder
		s.Outside, err = filepath.Abs(s.Outside)
	}
	if err == nil && s.Snapshot != "" {
		s.Snapshot, err = filepath.Abs(s.Snapshot)
	}
	if err != nil {
		return nil, err
	}
	return s.Spec(), nil
}

// Resolve returns the scenario of a request with every draw made. A mistake in the scenario or the
// plan is a *run.UsageError.
func Resolve(q run.Request) (*scenarios.Resolved, error) {
	r := Scenarios{}.runner()
	if err := r.Check(q); err != nil {
		return nil, err
	}
	s, _, _, err := r.Requested(q)
	if err != nil {
		return nil, err
	}
	return scenarios.FromSpec(s).Resolve(q.Seed, server.Knobs(), server.Probes())
}

// Finish returns the result of a run that took the given wall time, and writes its files if the
// request asks for them. The error is always nil: the result reports files that were not written.
func Finish(q run.Request, res *scenarios.Result, wall time.Duration) (*run.Result, error) {
	return harness.Conclude(q, res.Outcome(), wall), nil
}
