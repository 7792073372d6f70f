package hunt

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"simulacrum/internal/tools/change/hunks"
	"simulacrum/internal/tools/change/trial"
	"simulacrum/internal/tools/coverage/decision"
	"simulacrum/simtest/run"
)

// The change has a refactoring, a harmless change of behaviour, and a suspect. Each has one decision.
const refactoring, harmless, suspect = 0, 1, 2

// fakeLab has runs of one second. Only those of the scenario "rare" trigger the suspect.
type fakeLab struct {
	// harm changes the result of a run that has the suspect's new code.
	harm func(q trial.Request, r *trial.Result)
	// failsAlways is a scenario that fails with any code.
	failsAlways string
}

func (fakeLab) Switches() bool { return true }

func fail(r *trial.Result) {
	r.Exit, r.Finding = run.ExitSafety, &run.Finding{Kind: "lost-write", Exit: run.ExitSafety}
}

func (l fakeLab) Run(q trial.Request) (*trial.Result, error) {
	noise := q.Seed
	if q.Fork != nil {
		noise += 1000 * q.Fork.Seed
	}
	r := &trial.Result{CPU: time.Second, Entered: []int{refactoring, harmless}, Spacing: 100, Checkpoints: []uint64{1, 2},
		Triggers: []trial.Trigger{{Decision: refactoring, Visits: 1, Node: "n1"}, {Decision: harmless, Visits: 1, Node: "n1"}}}
	if !slices.Contains(q.Old, harmless) {
		noise, r.Trace = noise+7777, "shifted"
	}
	r.Service = trial.Service{Available: 80 + 20*rand.New(rand.NewPCG(noise, uint64(len(q.Scenario)))).Float64()}
	if q.Scenario == "rare" {
		r.Entered = append(r.Entered, suspect)
		r.Triggers = append(r.Triggers, trial.Trigger{Decision: suspect, Visits: 1, Event: 150, At: 9 * time.Second, Node: "n4", Range: 3})
		if !slices.Contains(q.Old, suspect) && l.harm != nil {
			r.Trace += " by the suspect"
			l.harm(q, r)
		}
	}
	if q.Scenario == l.failsAlways {
		fail(r)
	}
	return r, nil
}

func search(t *testing.T, lab fakeLab) *Outcome {
	t.Helper()
	c := Config{Lab: lab, Budget: 5 * time.Minute, Jobs: 1, Seed: 1,
		Change: &hunks.Change{Hunks: make([]hunks.Hunk, 3), Decisions: make([]decision.Decision, 3), HunkOf: []int{refactoring, harmless, suspect}}}
	for i := range 40 {
		c.Scenarios = append(c.Scenarios, trial.Scenario{Name: fmt.Sprint("common ", i)})
	}
	c.Scenarios = append(c.Scenarios, trial.Scenario{Name: "rare"})
	o, err := Run(c)
	if err != nil {
		t.Fatal(err)
	}
	return o
}

func TestNoiseIsNoAlarm(t *testing.T) {
	o := search(t, fakeLab{harm: func(trial.Request, *trial.Result) {}})
	if o.Failure != nil || o.Regression != nil || o.Used < 5*time.Minute || o.Differed == 0 || o.Differed == o.Compared {
		t.Errorf("got %+v", o)
	}
	if len(o.Triggering) != 41 || o.Triggering["rare"] < 2*o.Triggering["common 1"] {
		t.Errorf("runs by scenario: %v; want all, and most for the rare trigger", o.Triggering)
	}
}

func TestBugThatNeedsAFaultAtItsTrigger(t *testing.T) {
	o := search(t, fakeLab{harm: func(q trial.Request, r *trial.Result) {
		if slices.ContainsFunc(q.Strikes, func(s run.Strike) bool { return s.At == 9*time.Second && s.Node == "n4" && s.Range == 3 }) {
			fail(r)
		}
	}})
	if o.Failure == nil || !slices.Equal(o.Failure.Hunks, []int{suspect}) {
		t.Errorf("got %+v", o.Failure)
	}
}

func TestHunkThatOnlyShiftsTheRunIsNotBlamed(t *testing.T) {
	o := search(t, fakeLab{harm: func(q trial.Request, r *trial.Result) {
		if !slices.Contains(q.Old, harmless) || q.Fork != nil && q.Fork.Seed == 2 {
			fail(r)
		}
	}})
	if o.Failure == nil || !slices.Equal(o.Failure.Hunks, []int{suspect}) {
		t.Errorf("got %+v", o.Failure)
	}
}

func TestRegressionIsConfirmedAndBlamed(t *testing.T) {
	o := search(t, fakeLab{harm: func(_ trial.Request, r *trial.Result) { r.Service.Available -= 40 }})
	if g := o.Regression; g == nil || len(g.Changed) != Futures || !slices.Equal(g.Hunks, []int{suspect}) {
		t.Errorf("got %+v", g)
	}
}

func TestFailureOfTheBaseIsNotTheChanges(t *testing.T) {
	if o := search(t, fakeLab{failsAlways: "common 3"}); o.Failure != nil || len(o.OldFailures) == 0 {
		t.Errorf("got %+v", o)
	}
}
