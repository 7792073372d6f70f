package integration

import (
	"io"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"simulacrum/checker/history"
	"simulacrum/sim/env"
	"simulacrum/simtest"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
	"simulacrum/simtest/shrink"
)

func TestOnlyTheFirstRunGoesOnAfterTheFailure(t *testing.T) {
	var longRuns atomic.Int32
	client := func(task env.Task, c *simtest.Client) error {
		if err := task.Sleep(time.Second); err != nil {
			return err
		}
		op := c.Begin("n1", history.Action{F: history.Read, Key: "x"})
		op.Actions[0].Result = history.Int(7) // no client has written it
		c.OK(op)
		if task.Sleep(40*time.Second) == nil && !c.Done() {
			longRuns.Add(1)
		}
		return nil
	}
	s := &simtest.System{Name: "inventor", Node: func(env.Task, env.Env) error { return nil }, Client: client,
		Regions: []simtest.Region{{Name: "here", Nodes: 1, Clients: 1}}, Duration: time.Minute}
	q := run.Request{Scenario: s.Name, Seed: 1, Out: filepath.Join(t.TempDir(), "run"), Brief: true}
	console := &output.Console{Out: io.Discard, Err: io.Discard, Now: time.Now}
	small, err := shrink.Least(console, simtest.Systems{s}, q, func() bool { return true })
	if err != nil {
		t.Fatal(err)
	}
	if small.Result.Exit != run.ExitSafety || longRuns.Load() != 1 {
		t.Errorf("exit code %d after %d long runs, want a safety violation after one", small.Result.Exit, longRuns.Load())
	}
}
