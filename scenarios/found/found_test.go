package found

import (
	"os"
	"testing"

	"simulacrum/checker"
	"simulacrum/db/server"
	_ "simulacrum/internal/roomy"
	"simulacrum/scenarios"
)

// Runs that once found a bug find it no more.
func TestFoundStaysFixed(t *testing.T) {
	for _, name := range scenarios.Found() {
		t.Run(name, func(t *testing.T) { mustPass(t, name) })
	}
}

// In both runs the set-up and the faults leave little time. In the second, lock waiters also fill
// the 16 call slots of a server.
func TestSlowRunsAreNotVacuous(t *testing.T) {
	for _, name := range []string{"tpcc-70001", "schema-changes-80004"} {
		file := "../../../shared/data/findings/" + name + ".toml"
		if _, err := os.Stat(file); err != nil {
			t.Skipf("the shared data is absent: %v", err)
		}
		t.Run(name, func(t *testing.T) { mustPass(t, file) })
	}
}

// mustPass makes the run that a scenario records, in parallel with other tests.
func mustPass(t *testing.T, scenario string) {
	t.Parallel()
	s, err := scenarios.Load(scenario)
	if err != nil {
		t.Fatal(err)
	}
	if s.Seed == 0 {
		t.Error("it does not say which seed found the bug")
	}
	r, err := s.Resolve(s.Seed, server.Knobs(), server.Probes())
	if err != nil {
		t.Fatal(err)
	}
	res, err := scenarios.Run(r, scenarios.Options{})
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range res.Verdicts {
		if v.Valid != checker.OK {
			t.Error(v)
		}
	}
}
