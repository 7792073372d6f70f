package live

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/internal/app/alwaysjudge"
	"simulacrum/scenarios"
	"simulacrum/simtest/run"
)

// ForTest starts a session that ends with the test, and is judged then: any verdict but ok fails the test. A test that fails prints the line that
// replays its session, whose files stay in Config.Dir, or in a new folder for temporary files if that is empty.
func ForTest(t testing.TB, cfg Config) *Session {
	t.Helper()
	own := cfg.Dir == ""
	if own {
		var err error
		if cfg.Dir, err = os.MkdirTemp("", "simulate-"); err != nil {
			t.Fatal(err)
		}
	}
	s, err := Start(cfg)
	if err != nil {
		os.RemoveAll(cfg.Dir)
		t.Fatal(err)
	}
	t.Cleanup(func() {
		res, err := s.Stop()
		if err != nil {
			t.Error(err)
		} else {
			reportViolations(t, res)
		}
		if !t.Failed() {
			if own {
				os.RemoveAll(cfg.Dir)
			}
			return
		}
		if c := s.Cut(); c != nil {
			t.Log(describe(c))
		}
		t.Logf("the session again, event for event: simulate -scenario %s", filepath.Join(cfg.Dir, ScenarioFile))
	})
	return s
}

// reportViolations fails the test for each verdict that is not ok, and logs what the session did not test.
func reportViolations(t testing.TB, res *scenarios.Result) {
	// Tests share their Config, so an invariant on data that this one leaves alone only warns.
	obligations := res.Outcome().Obligations()
	onlyUntouched := !slices.ContainsFunc(obligations, func(ob run.Obligation) bool {
		return ob.Status == run.StatusUnmet && !alwaysjudge.IsUntouched(ob.Evidence)
	})
	for _, v := range res.Verdicts {
		if v.Check == run.ObligationsCheck && v.Valid == checker.Vacuous && onlyUntouched {
			continue
		}
		// A test that has skipped itself claims nothing, so it may have done too little.
		if v.Valid == checker.OK || v.Valid != checker.Violation && t.Skipped() {
			continue
		}
		text := v.Check + ": " + v.Summary
		if v.Valid != checker.Violation {
			text = v.Valid.String() + ": " + text
		}
		if len(v.Details) > 0 && v.Details[0] != v.Summary {
			text += "\n" + v.Details[0]
		}
		t.Error(text)
	}
	for _, ob := range obligations {
		if ob.Status == run.StatusNotThisRun || alwaysjudge.IsUntouched(ob.Evidence) {
			t.Log("not tested:", ob)
		}
	}
	for _, text := range slices.Concat(res.Remarks().Warnings(res.Scenario.Waive), res.Remarks().Details()) {
		t.Log(text)
	}
	if suspects := res.Suspects(); t.Failed() && suspects != "" {
		t.Log("possible causes:\n" + suspects)
	}
}

// describe names the commit at which a connection was cut.
func describe(c *scenarios.Commit) string {
	what := "This commit had no effect, and its connection was cut:"
	if c.Done {
		what = "This commit took effect, and its answer was lost:"
	}
	return what + "\n  " + strings.Join(c.Statements, "\n  ")
}

// Cut is the last commit at which a connection was cut, by a fault such as "cut after commit 3"; nil: there was none.
func (s *Session) Cut() (c *scenarios.Commit) {
	if s.between(func() { c = s.v.Cut() }) != nil {
		c = s.v.Cut() // the simulation is over, and nothing changes any more
	}
	return c
}
