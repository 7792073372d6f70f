package scenarios

import (
	"os"
	"testing"

	"simulacrum/checker"
	"simulacrum/db/server"
)

// In both runs the set-up and the faults leave little time. In the second, lock waiters also fill
// the 16 call slots of a server.
func TestSlowRunsAreNotVacuous(t *testing.T) {
	for _, name := range []string{"tpcc-70001", "schema-changes-80004"} {
		text, err := os.ReadFile("../../shared/data/findings/" + name + ".toml")
		if err != nil {
			t.Skipf("the shared data is absent: %v", err)
		}
		s, err := Parse(string(text))
		if err != nil {
			t.Fatal(err)
		}
		r, err := s.Resolve(s.Seed, server.Knobs(), server.Probes())
		if err != nil {
			t.Fatal(err)
		}
		res, err := Run(r, Options{})
		if err != nil {
			t.Fatal(err)
		}
		for _, v := range res.Verdicts {
			if v.Valid != checker.OK {
				t.Errorf("%s: %s", name, v)
			}
		}
	}
}
