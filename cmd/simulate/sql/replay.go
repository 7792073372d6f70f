package sql

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"

	"simulacrum/cluster"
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
	if info, err := os.Stat(source); err != nil {
		return nil, &run.UsageError{What: err.Error(), Remedy: "name the folder of a run, such as simulate-out/default-1"}
	} else if info.IsDir() {
		source = filepath.Join(source, run.PinnedFile)
	}
	_, seed := runner.Scenarios{}.Recorded(source)
	setup, _, err := runner.Scenarios{}.Prepare(run.Request{Scenario: source, Seed: cmp.Or(seed, 1)})
	if err != nil {
		return nil, err
	}
	if seed == 0 {
		return nil, &run.UsageError{File: source, What: "the scenario records no seed", Remedy: "run it first, and name the folder of that run"}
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
	c := r.Deployment.Target().(*cluster.Cluster)
	return &world{
		stage: &scenarios.Stage{Sim: r.Sim, Cluster: c, Nemesis: r.Nemesis}, gateway: c.Nodes()[0], close: r.Close,
		interrupted: func() bool { return false }, oldFindings: len(r.Sim.Findings()), faultsEnd: r.Healed, replayed: true,
	}, nil
}
