package scenarios

import (
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/db/server"
	"simulacrum/internal/host/soak"
)

// The first commit that breaks an invariant is named with what led to it, and the run is the same as without any invariant.
func TestBrokenInvariantIsTraced(t *testing.T) {
	soak.Slow(t)
	run := func(always ...string) *Result {
		s := shortened(t, "sql-emails")
		s.Always, s.Faults.Families, s.Knobs.Perturb = always, []string{}, false
		if !soak.Enabled() {
			s.Topology.Regions = s.Topology.Regions[:1]
			s.Topology.Regions[0].Clients = 2
			s.Workload.Think *= 4
		}
		r, err := s.Resolve(2, server.Knobs(), server.Probes())
		if err != nil {
			t.Fatal(err)
		}
		res, err := Run(r, Options{})
		if err != nil {
			t.Fatal(err)
		}
		return res
	}
	plain, judged := run(), run("SELECT count(*) < 3 FROM users", "SELECT count(*) = count(DISTINCT email) FROM users", "SELECT true FROM nowhere")
	if plain.Hash != judged.Hash || plain.Events != judged.Events {
		t.Errorf("the trace is %x after %d events, and %x after %d with invariants", plain.Hash, plain.Events, judged.Hash, judged.Events)
	}
	for _, v := range plain.Verdicts {
		if v.Valid != checker.OK {
			t.Error(v)
		}
	}
	for _, v := range judged.Verdicts {
		if v.Check != "always" {
			continue
		}
		told := strings.Join(v.Details, "\n")
		for _, want := range []string{"SELECT count(*) < 3 FROM users\ngives f after the commit", "+ /users/primary/", "Its client: op ", "Its statement: INSERT INTO users"} {
			if !strings.Contains(told, want) {
				t.Errorf("the verdict does not say %q:\n%s", want, told)
			}
		}
		if v.Valid != checker.Violation || v.Event == 0 || strings.Contains(told, "DISTINCT") {
			t.Error(v)
		}
		return
	}
	t.Error("there is no verdict on the invariants")
}
