package sql

import (
	"fmt"

	"simulacrum/scenarios"
	"simulacrum/scenarios/runner"
	"simulacrum/sim"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
	"simulacrum/simtest/watchdog"
)

// replayWorld repeats a stored run, with its clients and faults, up to a time. source is the run's
// folder or its scenario file. The world has no connection yet, since opening one takes virtual
// time and the user may want to inspect this exact moment first.
func replayWorld(source string, at sim.Time, dog *watchdog.Watchdog) (*world, error) {
	file, seed, err := run.Stored(runner.Scenarios{}, source)
	if err != nil {
		return nil, err
	}
	setup, _, err := runner.Scenarios{}.Prepare(run.Request{Scenario: file, Seed: seed})
	if err != nil {
		return nil, err
	}
	r, err := harness.Start(setup, harness.Options{Until: at, Watchdog: dog})
	if err != nil {
		return nil, err
	}
	// Finish ends the nemesis, whose remaining faults must still happen if the user lets time pass.
	if r.Work(); !r.Cut {
		r.Finish()
	}
	if end := r.Sim.Now(); end < at {
		r.Close()
		return nil, &run.UsageError{What: fmt.Sprintf("-at %s: the run ends at %s", at, end), Remedy: "name an earlier time"}
	}
	return worldOf(r), nil
}

// worldOf returns a world that continues a paused run of the database.
func worldOf(r *harness.Run) *world {
	c := scenarios.ClusterOf(r)
	return &world{
		stage: &scenarios.Stage{Sim: r.Sim, Cluster: c, Nemesis: r.Nemesis}, gateway: c.Nodes()[0], close: r.Close,
		interrupted: func() bool { return false }, oldFindings: len(r.Sim.Findings()), faultsEnd: r.Healed, replayed: true,
	}
}
