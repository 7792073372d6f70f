package integration

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/internal/host/soak"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/simtest"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
	"simulacrum/simtest/shrink"
	"simulacrum/simtest/spec"
)

// tickers returns a system whose tasks log at the same instants, so that its log shows all
// tie-breaks, and its pinned scenario with the given plan.
func tickers(t *testing.T, plan ...string) (harness.System, *spec.Scenario) {
	node := func(_ env.Task, e env.Env) error {
		for i := range 4 {
			e.Go("ticker", func(task env.Task) {
				for task.Sleep(330*time.Millisecond) == nil {
					e.Log("%d", i)
				}
			})
		}
		return nil
	}
	client := func(env.Task, *simtest.Client) error { return nil }
	s := &simtest.System{Name: "tickers", Node: node, Client: client, Regions: []simtest.Region{{Name: "here", Nodes: 1, Clients: 1}}, Duration: time.Minute}
	setup, system, err := simtest.Systems{s}.Prepare(run.Request{Scenario: s.Name, Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	pinned := setup.Pinned()
	if err := pinned.SetPlan(strings.Join(plan, "\n")); err != nil {
		t.Fatal(err)
	}
	return system, pinned
}

// Adding or removing a fault that the system does not notice leaves the order of all its events alone.
func TestEditsKeepTieBreaks(t *testing.T) {
	const idle = "at T+2s disk-slow n1 for 1s factor=2"
	system, with := tickers(t, idle)
	_, without := tickers(t)
	order := func(s *spec.Scenario) (log string) {
		stored, err := spec.Parse(s.String(), without.Clone())
		if err != nil {
			t.Fatal(err)
		}
		setup, err := system.Prepare(stored, run.Request{Seed: 1})
		if err != nil {
			t.Fatal(err)
		}
		o, err := harness.Execute(setup, harness.Options{Until: sim.Time(9 * time.Second), OnLog: func(_ sim.Time, who, line string) {
			if who == "n1" {
				log += line
			}
		}})
		if err != nil || len(o.Faults) != len(s.Faults.Plan) {
			t.Fatalf("error %v, or wrong reports for the plan %q", err, s.Faults.Plan)
		}
		return log
	}
	if order(with) == order(without) {
		t.Fatal("the log does not depend on the plan's timers")
	}
	removed, added := with.Clone(), without.Clone()
	if shrink.RemoveFaults(removed, 0); order(removed) != order(with) {
		t.Error("removing the fault has reordered events")
	}
	added.Faults.KeepOriginal()
	if added.Faults.Plan = []string{idle}; order(added) != order(without) {
		t.Error("adding the fault has reordered events")
	}
}

// An edited run whose wildcard chooses a wait replays from its pinned scenario.
func TestEditedRunIsPinned(t *testing.T) {
	system, s := tickers(t, "at T+2s crash n1 for 1s", `at wait "*" any #2 pause n1 for 1s`)
	shrink.RemoveFaults(s, 0)
	var traces [2]uint64
	for i := range traces {
		setup, err := system.Prepare(s, run.Request{Seed: 1})
		if err != nil {
			t.Fatal(err)
		}
		o, err := harness.Execute(setup, harness.Options{})
		if err != nil {
			t.Fatal(err)
		}
		traces[i], s = o.Hash, o.Pin(setup.Network)
	}
	if traces[0] != traces[1] || s.Plan().HasWildcards() {
		t.Errorf("traces %x with the plan %q", traces, s.Faults.Plan)
	}
}

// reduce shrinks a plan of eight crashes, one per second. failsAt returns the time at which a
// candidate fails, or 0.
func reduce(t *testing.T, jobs int, failsAt func(s *spec.Scenario, has func(second int) bool) time.Duration) *spec.Scenario {
	var plan []string
	for i := range 8 {
		plan = append(plan, fmt.Sprintf("at T+%ds crash n1 for 10ms", i+1))
	}
	_, whole := tickers(t, plan...)
	execute := func(s *spec.Scenario, _ time.Duration) shrink.Trial {
		trial := shrink.Trial{At: failsAt(s, func(second int) bool { return slices.Contains(s.Faults.Plan, whole.Faults.Plan[second-1]) })}
		for _, f := range s.Plan().Faults {
			trial.Faults = append(trial.Faults, nemesis.Report{Done: 1, Count: 1, Start: f.At.T})
		}
		trial.Fails = trial.At > 0
		return trial
	}
	x := shrink.New(whole, execute(whole, 0), shrink.Config{Run: execute, Jobs: jobs})
	x.Reduce()
	return x.Least()
}

// The failure needs one fault, and after any removal it recurs only with one seed in three.
func TestRareFailureShrinks(t *testing.T) {
	soak.Slow(t)
	rare := func(s *spec.Scenario, has func(int) bool) time.Duration {
		if forks := s.Faults.Forks; has(5) && (len(s.Faults.Plan) == 8 || len(forks) > 0 && forks[len(forks)-1].Seed%3 == 0) {
			return 9 * time.Second
		}
		return 0
	}
	least := reduce(t, 1, rare)
	if len(least.Faults.Plan) != 1 {
		t.Errorf("left %q", least.Faults.Plan)
	}
	if parallel := reduce(t, 3, rare); parallel.String() != least.String() {
		t.Errorf("three jobs give\n%s\none gives\n%s", parallel, least)
	}
}

func TestViolationStaysEarly(t *testing.T) {
	least := reduce(t, 1, func(_ *spec.Scenario, has func(int) bool) time.Duration {
		if has(2) {
			return 3 * time.Second
		}
		return 40 * time.Second
	})
	if len(least.Faults.Plan) != 1 {
		t.Errorf("left %q", least.Faults.Plan)
	}
}
