package runner

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest/run"
)

func TestRequiredRangeEvents(t *testing.T) {
	soak.Slow(t)
	request := func(text string) run.Request {
		file := filepath.Join(t.TempDir(), "s.toml")
		const head = "name = \"s\"\nduration = \"10s\"\n[[topology.region]]\nname = \"a\"\nnodes = 3\nclients = 1\n"
		if err := os.WriteFile(file, []byte(head+text), 0o666); err != nil {
			t.Fatal(err)
		}
		return run.Request{Scenario: file, Seed: 1}
	}
	r, err := Scenarios{}.Run(request("[require]\nmerges = 2\n\"replica: lease acquired\" = 1\n"))
	if err != nil {
		t.Fatal(err)
	}
	const want = `too few events: "merges": 0 of the required 2`
	if r.Exit != run.ExitVacuous || !slices.ContainsFunc(r.Verdicts, func(v run.Verdict) bool { return v.Summary == want }) {
		t.Errorf("exit %d: %v", r.Exit, r.Verdicts)
	}
	r, err = Scenarios{}.Run(request("[faults]\nplan = [\"at T+6s split r3\"]\n[require]\nsplits = 1\n"))
	if err != nil {
		t.Fatal(err)
	}
	if !slices.ContainsFunc(r.Verdicts, func(v run.Verdict) bool { return v.Check == "require" && v.Exit() == run.ExitOK }) {
		t.Errorf("the split was not counted: %v", r.Verdicts)
	}
	err = Scenarios{}.Check(request("[checks]\ninvariants = false\n[require]\nsplits = 1\n"))
	if err == nil || !strings.Contains(err.Error(), "s.toml:10") || !strings.Contains(err.Error(), "invariants = false") {
		t.Errorf("without invariants: %v", err)
	}
}
