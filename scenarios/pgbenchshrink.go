package scenarios

import (
	"slices"

	"simulacrum/db/server"
	"simulacrum/nemesis"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/spec"
	"simulacrum/workloads/driver"
	"simulacrum/workloads/pgbench"
)

// shrinkScripts reduces the workload "pgbench" to the script runs that the failure needs. Clients
// normally start a script when the previous one has ended, so removing one would move all later ones.
// A schedule with fixed times and seeds keeps the others where they were.
func shrinkScripts(try func(change func(*spec.Scenario)) bool) {
	var smallest *Scenario
	try(func(s *spec.Scenario) { smallest = FromSpec(s) }) // an unchanged scenario is not run
	keep := func(starts []driver.ScriptStart) bool {
		return len(starts) > 0 && try(func(s *spec.Scenario) {
			spec.SectionOf[*section](s).Workload.Pgbench.Schedule = formatSchedule(starts)
		})
	}
	starts := smallest.Workload.Pgbench.params().Schedule
	if starts == nil {
		if starts = recordSchedule(smallest); !keep(starts) {
			return
		}
	}
	nemesis.Thin(starts, func(rest []driver.ScriptStart) bool {
		if !keep(rest) {
			return false
		}
		starts = rest
		return true
	})
	keep(onFirstClients(starts, clientNames(smallest.places())))
}

// recordSchedule runs a pinned scenario and returns its script runs, or nil if it cannot be run.
func recordSchedule(s *Scenario) []driver.ScriptStart {
	r, err := s.Resolve(s.Seed, server.Knobs(), server.Probes())
	if err != nil {
		return nil
	}
	life, err := harness.Start(r.setup(Options{}), harness.Options{})
	if err != nil {
		return nil
	}
	defer life.Close()
	life.Work()
	return life.Deployment.(*run).workload.(*pgbench.Workload).Schedule()
}

// onFirstClients moves a schedule to the first clients, so that the others can be removed.
func onFirstClients(starts []driver.ScriptStart, clients []string) []driver.ScriptStart {
	var used []string
	moved := slices.Clone(starts)
	for i, s := range starts {
		if !slices.Contains(used, s.Client) {
			used = append(used, s.Client)
		}
		moved[i].Client = clients[slices.Index(used, s.Client)]
	}
	return moved
}
