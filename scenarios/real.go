package scenarios

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/cluster"
	"simulacrum/cluster/invariants"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/simtest/harness"
	runs "simulacrum/simtest/run"
	"simulacrum/simtest/world"
	"simulacrum/workloads/replay"
)

// maxRealNodes is the most processes that -real starts.
const maxRealNodes = 16

// realSetup returns the run on real nodes, without the faults that only the simulator has.
func (r *Resolved) realSetup(hosts cluster.HostFactory, opt Options) (*harness.Setup, error) {
	if why := r.needsSimulator(hosts); why != "" {
		return nil, &runs.UsageError{What: fmt.Sprintf("-real cannot run %s: %s", r.Scenario.Name, why), Remedy: "drop -real, or choose another scenario, such as bank"}
	}
	plan, leftOut := &nemesis.Plan{}, map[string]int{}
	for _, f := range r.Plan.Faults {
		if what := f.SimulatedOnly(); what != "" {
			leftOut[what]++
		} else {
			plan.Faults = append(plan.Faults, f)
		}
	}
	r.Plan, r.Budget, opt.hosts = plan, plan.Budget(r.Model()), hosts
	setup := r.setup(opt)
	setup.Real, setup.Unrepeatable = true, true
	var counts []string
	for _, what := range slices.Sorted(maps.Keys(leftOut)) {
		counts = append(counts, fmt.Sprint(leftOut[what], " ", what))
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
	case s.Upgrade != nil:
		return "its nodes change their builds; docs/upgrades.md describes how to upgrade real ones"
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

// simulatedChecks returns the checks that a run on real nodes cannot make.
func (r *Resolved) simulatedChecks() []string {
	s, names := r.Scenario, []string{"invariants", "convergence", "deadlocks"}
	for _, check := range []struct {
		name   string
		wanted bool
	}{
		{"schema", s.speaksSQL()}, {"placement", r.Placement > 0}, {"always", len(s.invariants()) > 0 && s.Workload.Pgbench != nil},
		{"programs", s.Checks.Programs || s.Workload.Pgbench != nil}, {"races", s.tracksRaces()},
		{"require", len(s.Require)+len(s.Checks.Events) > 0},
	} {
		if check.wanted {
			names = append(names, check.name)
		}
	}
	return names
}

// buildReal creates a cluster of stand-ins. Of the real nodes it observes only the commands that they apply.
func (x *run) buildReal() (err error) {
	first := x.Topology.Nodes[0]
	host := cluster.HostConfig{
		Sim: x.sim, Nodes: len(x.Topology.All()), Knobs: map[string]int64{}, OneCore: x.Scenario.Hardware.IsShared(),
		Direct: !slices.ContainsFunc(x.Plan.Faults, func(f nemesis.Fault) bool { return f.Kind.Family() == nemesis.Network }) &&
			!slices.ContainsFunc(x.Topology.All(), func(p nemesis.Place) bool {
				return p.Region != first.Region || p.Zone != first.Zone || p.Rack != first.Rack
			}),
	}
	for _, k := range x.Knobs {
		host.Knobs[k.Name] = k.Value.N
	}
	cfg := x.clusterConfig(x.workload.Splits())
	cfg.RequirePasswords = x.requiresPasswords()
	x.keep(&cfg)
	if x.Scenario.Checks.Invariants || x.record != nil {
		x.commands = invariants.NewCommands(x.Scenario.speaksSQL())
		host.Applied = func(id kv.RangeID, index uint64, c *replica.Command, why replica.Rejection) {
			if x.commands.Applied(id, index, c, why); x.record != nil && why == replica.Applied {
				x.record.Command(id, index, c)
			}
		}
	}
	if x.real, err = x.opt.hosts.NewHost(host); err != nil {
		return err
	}
	cfg.Host, cfg.Fixture, cfg.Hardware = x.real, x.fixture, map[string]world.NodeHardware{}
	cfg.Network.Decode, cfg.Network.LocalRTT = true, time.Nanosecond // loopback adds its own
	for _, p := range x.Topology.All() {
		cfg.Hardware[p.Region] = world.NodeHardware{PriceTable: &sim.PriceTable{}} // stand-ins take no time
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
	if x.commands != nil {
		all = append(all, x.commands.Verdict())
	}
	for _, name := range x.simulatedChecks() {
		all = append(all, checker.Verdict{Check: name, Valid: checker.OK, Unjudged: true, Summary: "left out: it needs simulated nodes"})
	}
	return all
}

// CloseDeployment implements harness.Closer.
func (x *run) CloseDeployment() {
	if x.real != nil {
		x.real.Close()
	}
}
