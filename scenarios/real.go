package scenarios

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/cluster"
	"simulacrum/nemesis"
	"simulacrum/scenarios/internal/realnodes"
	"simulacrum/simtest/harness"
	runs "simulacrum/simtest/run"
	"simulacrum/simtest/spec"
	"simulacrum/workloads/replay"
)

// maxRealNodes is the most processes that -real starts.
const maxRealNodes = 16

// realSetup returns the run on real nodes. It refuses what the user wrote and only the simulator
// can do. It leaves out such faults if they were drawn, and such keys if the scenario is built in.
func (r *Resolved) realSetup(hosts cluster.HostFactory, opt Options, builtIn bool) (*harness.Setup, error) {
	if why := r.needsSimulator(hosts); why != "" {
		return nil, &runs.UsageError{What: fmt.Sprintf("-real cannot run %s: %s", r.Scenario.Name, why), Remedy: "drop -real, or choose another scenario, such as bank"}
	}
	for _, f := range r.Plan.Faults {
		if what := f.SimulatedOnly(); what != "" && !f.Drawn {
			return nil, &runs.UsageError{What: fmt.Sprintf("-real cannot carry out `%s`: only the simulator has such faults (%s)", f, what), Remedy: "drop -real, or remove the fault"}
		}
	}
	removed := strings.Join(r.Scenario.removeSimulatedKeys(), ", ")
	if removed != "" && !builtIn {
		return nil, &runs.UsageError{What: fmt.Sprintf("-real cannot run %s: only the simulator supports %s", r.Scenario.Name, removed), Remedy: "drop -real, or remove that from the scenario"}
	}
	plan, counts := realnodes.FilterPlan(r.Plan)
	r.Plan, r.Budget, opt.hosts = plan, plan.Budget(r.Model()), hosts
	setup := r.setup(opt)
	setup.Real, setup.Unrepeatable = true, true
	if removed != "" {
		setup.Scenario.Warn("-real leaves out these keys of the built-in scenario: %s", removed)
	}
	if len(counts) > 0 {
		setup.Scenario.Faults.Expect = "" // it describes the whole plan
		setup.Scenario.Warn("-real leaves out the faults that only the simulator has: %s", strings.Join(counts, ", "))
	}
	setup.Scenario.Warn("-real uses this machine's disk and cores, and leaves out the checks that look into nodes: %s", strings.Join(r.simulatedChecks(), ", "))
	return setup, nil
}

// needsSimulator returns why the scenario cannot run on real nodes, or "".
func (r *Resolved) needsSimulator(hosts cluster.HostFactory) string {
	switch s := r.Scenario; {
	case hosts == nil:
		return "only the command simulate can start nodes"
	case s.Application != nil || s.Outside != "":
		return "its programs run in the simulator; use simulate node -demo 3 for real ones"
	case len(s.Require) > 0:
		return "real nodes do not report the probes and events of [require]"
	case s.Upgrade != nil:
		return "its nodes change their builds; docs/database.md describes how to upgrade real ones"
	case s.testsLayer(), slices.Contains([]string{replay.Name, "domiciling", "mixed-levels"}, s.Workload.Name):
		return "the workload " + s.Workload.Name + " is judged by looking into nodes"
	case slices.Contains([]string{"optimizer", "alternatives", "query-model"}, s.Workload.Name):
		return "the workload " + s.Workload.Name + " uses no nodes"
	case len(r.Topology.All()) > maxRealNodes:
		return fmt.Sprintf("it has %d nodes, and the limit is %d", len(r.Topology.All()), maxRealNodes)
	case slices.ContainsFunc(r.Topology.All(), func(p nemesis.Place) bool { return p.Disks > 1 }):
		return "a real node has one disk"
	}
	return ""
}

// removeSimulatedKeys resets the keys that have no effect on real nodes, and returns the names of
// those that were set.
func (s *Scenario) removeSimulatedKeys() (names []string) {
	resetKey(&names, "checks.programs", &s.Checks.Programs, false)
	resetKey(&names, "checks.placement", &s.Checks.Placement, 0)
	resetKey(&names, "checks.events", &s.Checks.Events, nil)
	resetKey(&names, "[races]", &s.Races, nil)
	resetKey(&names, "[disk]", &s.Disk, Default().Disk)
	resetKey(&names, "epoch", &s.Epoch, 0)
	if s.Hardware != nil {
		// Experiments set sync to the measured latency of this machine's disk.
		resetKey(&names, "[hardware] other than shared and sync", &s.Hardware, &spec.Hardware{Shared: s.Hardware.Shared, Sync: s.Hardware.Sync})
	}
	s.Topology.Regions = slices.Clone(s.Topology.Regions)
	for i := range s.Topology.Regions {
		region := &s.Topology.Regions[i]
		resetKey(&names, "the hardware of region "+region.Name, &region.Hardware, nil)
		resetKey(&names, "the disk size of region "+region.Name, &region.Disk, 0)
	}
	return names
}

// resetKey sets a key to a value, and appends its name to changed if it had another.
func resetKey[T any](changed *[]string, name string, key *T, value T) {
	if !reflect.DeepEqual(*key, value) {
		*changed = append(*changed, name)
		*key = value
	}
}

// simulatedChecks returns the checks that a run on real nodes cannot make.
func (r *Resolved) simulatedChecks() []string {
	s, names := r.Scenario, []string{"invariants", "convergence", "deadlocks"}
	for _, check := range []struct {
		name   string
		wanted bool
	}{
		{"schema", s.SpeaksSQL()}, {"placement", r.Placement > 0},
		{"programs", s.Workload.Pgbench != nil}, {"races", s.tracksRaces()},
	} {
		if check.wanted {
			names = append(names, check.name)
		}
	}
	return names
}

// buildReal creates the real nodes, and the cluster of their stand-ins.
func (x *run) buildReal() (err error) {
	cfg := x.clusterConfig(x.workload.Splits())
	cfg.Fixture = x.fixture
	cfg.RequirePasswords = x.requiresPasswords()
	x.keep(&cfg)
	x.real, err = realnodes.Start(x.opt.hosts, realnodes.Config{
		Sim: x.sim, Plan: x.Plan, Knobs: x.Knobs, OneCore: x.Scenario.Hardware.IsShared(),
		SQL: x.Scenario.SpeaksSQL(), CheckCommands: x.Scenario.Checks.Invariants, Record: x.record,
	}, &cfg)
	if err != nil {
		return err
	}
	x.attachPgbench()
	x.cluster = cluster.New(x.sim, cfg)
	return nil
}

// realVerdicts returns the verdict on the commands of real nodes, and one for each check that is left out.
func (x *run) realVerdicts() (all []checker.Verdict) {
	if x.real == nil {
		return nil
	}
	if x.real.Commands != nil {
		all = append(all, x.real.Commands.Verdict())
	}
	for _, name := range x.simulatedChecks() {
		all = append(all, checker.Verdict{Check: name, Valid: checker.OK, Unjudged: true, Summary: "left out: it needs simulated nodes"})
	}
	return all
}

// CloseDeployment implements harness.Deployment.
func (x *run) CloseDeployment() {
	if x.real != nil {
		x.real.Close()
	}
}
