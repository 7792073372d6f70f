package runner

import (
	"slices"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest/program"
	"simulacrum/simtest/run"
)

func TestRequiredEventsOfApplication(t *testing.T) {
	soak.Slow(t)
	const require = "[require]\n'log matching writing' = 1\n'log matching never written' = 1\n'replica: lease acquired' = 1\n"
	text := strings.Replace(application, `, "SELECT v < 20 FROM kv"`, "", 1) + require
	r, err := program.With(Scenarios{}).Run(run.Request{Scenario: writeApplication(t, text), Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	const want = `too few events: "log matching never written": 0 of the required 1`
	if r.Exit != run.ExitVacuous || !slices.ContainsFunc(r.Verdicts, func(v run.Verdict) bool { return v.Summary == want }) {
		t.Errorf("exit %d: %v", r.Exit, r.Verdicts)
	}
}
