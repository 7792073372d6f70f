package sweep

import (
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/simtest/cli/flags"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

// failingGuest fails in one way for odd seeds and in another for even ones. Later seeds are smaller.
type failingGuest struct {
	run.Runner
	full []uint64 // the seeds that were asked for a full report
}

func (*failingGuest) Scenarios() []string                   { return []string{"guest"} }
func (*failingGuest) Catalog() []run.Section                { return nil }
func (*failingGuest) Recorded(name string) (string, uint64) { return name, 0 }

func (*failingGuest) Describe(run.Request) (run.Description, error) {
	return run.Description{GuestBuild: "a build"}, nil
}

func (g *failingGuest) Run(q run.Request) (*run.Result, error) {
	if q.Out != "" && !q.Brief {
		g.full = append(g.full, q.Seed)
	}
	v := run.Verdict{Check: "assertions", Verdict: run.WordViolation, Summary: []string{"stale read", "lost write"}[q.Seed%2]}
	return &run.Result{Scenario: q.Scenario, Seed: q.Seed, Events: 100 - q.Seed, Trace: "0000000000000001", Verdicts: []run.Verdict{v}}, nil
}

func TestEachGroupOfGuestFailuresIsReportedOnce(t *testing.T) {
	o, err := flags.Parse([]string{"-seeds", "1-6", "-jobs", "1", "-out", t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	o.Scenarios = []string{"guest"}
	guest := &failingGuest{}
	for range 2 { // the second sweep reuses the results and the reports
		var out strings.Builder
		code, err := Run(&output.Console{Out: &out, Err: &out, Now: time.Now}, guest, o, "0123456789ab")
		if err != nil || code != run.ExitSafety || !slices.Equal(slices.Sorted(slices.Values(guest.full)), []uint64{5, 6}) {
			t.Fatalf("exit code %d, error %v, full reports of %v", code, err, guest.full)
		}
		if text := out.String(); !strings.Contains(text, "in 3 of 6 runs: seeds 2,4,6") || strings.Contains(text, "guest, seed 3:") {
			t.Error(text)
		}
	}
}
