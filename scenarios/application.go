package scenarios

import (
	"errors"
	"fmt"
	"slices"

	"github.com/BurntSushi/toml"

	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/simtest/harness"
	runs "simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// idleWorkload is the workload of clients that do nothing by themselves.
const idleWorkload = "idle"

// LoadWithApplication reads a scenario file in which the programs of an application use the
// database. The file may omit the name and the topology; the default is nine nodes in three regions.
func LoadWithApplication(file string, empty harness.Application) (*Scenario, error) {
	defaults := Default()
	defaults.Name, defaults.Doc, defaults.Application = runs.Stem(file), "an application on the SQL database", empty
	defaults.Workload.Name, defaults.Dialect, defaults.Topology.Ranges = idleWorkload, DialectPostgres, 1
	for _, name := range []string{"us-east", "us-west", "europe-west"} {
		defaults.Topology.Regions = append(defaults.Topology.Regions, spec.Region{Name: name, Zones: []string{"a", "b", "c"}, Nodes: 1, Clients: 1})
	}
	s, err := spec.Load(file, defaults.Spec())
	if err != nil {
		return nil, err
	}
	return FromSpec(s), nil
}

// validateApplication refuses the keys that need a workload of the database's own.
func (s *Scenario) validateApplication() (toml.Key, error) {
	switch {
	case s.Application == nil:
	case s.Workload.Name != idleWorkload:
		return toml.Key{"workload", "name"}, fmt.Errorf("the workload %q cannot run beside programs: remove [workload], and describe the clients in [client]", s.Workload.Name)
	case s.Outside != "":
		return toml.Key{"outside"}, errors.New("a recorded session cannot be replayed beside programs: remove outside")
	case s.Pace.StopEarly:
		return toml.Key{"pace", "stop-early"}, errors.New("the clients of programs cannot stop early: remove stop-early")
	case s.Pace.ShortTail:
		return toml.Key{"pace", "short-tail"}, errors.New("the clients of programs cannot stop early: remove short-tail")
	case s.Vary.Tail:
		return toml.Key{"vary", "tail"}, errors.New("the clients of programs cannot stop early: remove tail")
	}
	return nil, nil
}

// applicationProbes returns the probes of the application's programs, if there are any.
func (s *Scenario) applicationProbes() []env.Probe {
	if s.Application == nil {
		return nil
	}
	return s.Application.Probes()
}

// awaitableProbes returns the probes that a plan may name, given those of the database.
func (s *Scenario) awaitableProbes(database []env.Probe, plan *nemesis.Plan) []env.Probe {
	if s.Application == nil {
		return database
	}
	return slices.Concat(database, s.Application.Probes(), plan.Patterns().Probes())
}

// Stacks implements harness.Deployment.
func (x *run) Stacks() (string, bool) {
	if x.app == nil {
		return "", false
	}
	return x.app.Stacks()
}
