package found

import (
	"runtime"
	"testing"
	"time"

	"simulacrum/db/server"
	"simulacrum/internal/host/soak"
	"simulacrum/scenarios"
	"simulacrum/scenarios/runner"
	"simulacrum/simtest/recheck"
	"simulacrum/simtest/run"
)

// TestFoundResolve checks that every recorded scenario can still be run by its name. It does not
// run them: the directed tests that internal/tools/mutants/bugs names are what fails if a bug returns.
func TestFoundResolve(t *testing.T) {
	names := scenarios.Found()
	if len(names) == 0 {
		t.Fatal("no recorded scenario is embedded")
	}
	for _, name := range names {
		s, err := scenarios.Load(name)
		if err != nil {
			t.Fatal(err)
		}
		if s.Seed == 0 {
			t.Errorf("%s does not say which seed found the bug", name)
		}
		if isKept(s) && s.Origin.Rate.Failed == 0 {
			t.Errorf("%s has no failure rate: keep it with a larger -budget", name)
		}
		if _, err := s.Resolve(s.Seed, server.Knobs(), server.Probes()); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func isKept(s *scenarios.Scenario) bool { return s.Origin != nil && s.Origin.Rate != nil }

// TestKeptFailuresDoNotReturn rechecks the files from simulate keep. It uses fresh seeds, so it depends on no trace.
// The budget must allow enough runs for the rarest failure on a busy machine. A rare one uses it all, for more evidence.
func TestKeptFailuresDoNotReturn(t *testing.T) {
	soak.Only(t)
	for _, name := range scenarios.Found() {
		if s, err := scenarios.Load(name); err == nil && !isKept(s) {
			continue
		}
		t.Run(name, func(t *testing.T) {
			c, err := recheck.Loader{Runner: runner.Scenarios{}}.Load(name)
			if err != nil {
				t.Fatal(err)
			}
			budget := recheck.WallBudget(15 * time.Minute)
			budget.Jobs = runtime.GOMAXPROCS(0) // one job makes too few runs of first-range-moved
			r, err := recheck.Recheck(c, budget, run.Request{Out: t.ArtifactDir()})
			if err != nil {
				t.Fatal(err)
			}
			if !r.PassesAsTest() {
				t.Errorf("%s\n%s\nagain: simulate recheck -budget 15m %s", r.Answer, r.Details(), name)
			}
		})
	}
}
