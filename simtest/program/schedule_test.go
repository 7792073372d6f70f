package program

import (
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest"
	"simulacrum/simtest/run"
)

// alone returns a system of one node that runs p without clients or random faults.
func alone(t *testing.T, p Program, plan ...string) *simtest.System {
	t.Helper()
	f := &File{Name: "alone", Duration: "8s", Program: p,
		Topology: Topology{Region: []Region{{Name: "here", Nodes: 1}}}, Faults: Faults{Families: []string{}, Plan: plan}}
	s, err := f.System()
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func runUnreported(t *testing.T, s *simtest.System, q run.Request) *run.Result {
	t.Helper()
	q.Scenario = s.Name
	r, err := simtest.Systems{s}.Run(q)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// Each kind of scheduling point exposes the race that only it can, under each strategy.
func TestSchedulerFindsRaces(t *testing.T) {
	soak.Slow(t)
	for i, c := range []struct{ race, message string }{
		{"atomic", "the counter is"}, {"rlock", "the counter is"}, {"channel", "the counter is"},
		{"map", "concurrent map writes"}, {"call", "the counter is"},
	} {
		p := tool("race", c.race)
		p.Scheduler = []string{"uniform", "priority", "starve"}[i%3]
		s := alone(t, p)
		found := slices.ContainsFunc([]uint64{1, 2, 3, 4, 5, 6}, func(seed uint64) bool {
			return strings.Contains(verdictOf(t, runUnreported(t, s, run.Request{Seed: seed}), "panics").Summary, c.message)
		})
		if !found {
			t.Errorf("the scheduler %s does not find the race %q in 6 seeds", p.Scheduler, c.race)
		}
	}
	simtest.Run(t, alone(t, tool("race", "correct")), 1, 4)
}

func TestGoroutineLeaks(t *testing.T) {
	soak.Slow(t)
	allowed := tool("race", "leak")
	allowed.AllowLeak = `race\.go`
	for _, c := range []struct {
		program        Program
		exit           int
		summary, stack string
	}{
		{tool("race", "leak"), run.ExitSafety, "are blocked for ever", "[chan send, for ever]\n  main.race."},
		{allowed, run.ExitOK, "no leak", ""},
		{tool("race", "backlog"), run.ExitOK, "race.go:31 keep growing", ""},
	} {
		r := runUnreported(t, alone(t, c.program), run.Request{Seed: 1})
		if v := verdictOf(t, r, "goroutines"); r.Exit != c.exit || !strings.Contains(v.Summary, c.summary) || !strings.Contains(strings.Join(v.Details, "\n"), c.stack) {
			t.Errorf("%v: exit code %d, %+v", c.program.Args, r.Exit, v)
		}
	}
}

// Listing the goroutines works on a paused program, and does not change the run.
func TestStacks(t *testing.T) {
	soak.Slow(t)
	s := alone(t, tool("race", "backlog"), "at T+1s pause n1 for 2s")
	q := run.Request{Seed: 1, Until: 2 * time.Second}
	plain := runUnreported(t, s, q)
	q.Stacks = true
	r := runUnreported(t, s, q)
	for _, want := range []string{"n1: goroutine 1 [", "\n  main.main main.go:", "more [chan send]\n  main.race.", "created by main.race."} {
		if !strings.Contains(r.Stacks, want) {
			t.Errorf("the stacks lack %q:\n%s", want, r.Stacks)
		}
	}
	if r.Trace != plain.Trace || plain.Stacks != "" {
		t.Errorf("the trace is %s with -stacks, and %s without", r.Trace, plain.Trace)
	}
}

func TestLivenessViolationShowsStacks(t *testing.T) {
	soak.Slow(t)
	v := verdictOf(t, runFile(t, failingFile(tool("fail", "-writes=hang"))), "liveness")
	if details := strings.Join(v.Details, "\n"); v.Exit() != run.ExitLiveness || !strings.Contains(details, "fail.go:") {
		t.Errorf("%+v", v)
	}
}
