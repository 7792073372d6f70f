//go:build unix

package exec

import (
	"path/filepath"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/internal/verdict/guarantee/guaranteetest"
	"simulacrum/scenarios/runner"
	"simulacrum/simtest/run"
)

func TestEachRaceFindsLostUpdate(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	dir := t.TempDir()
	code, printed := simulateExec(t, dir, walletArgs("twice", "-each-race", "-seeds", "1-1", untilOvertaken)...)
	expect(t, code, run.ExitSafety, printed, "held at 2 places", "lost update: SELECT amount FROM deposits WHERE id = ?; UPDATE deposits SET amount = ?",
		"UPDATE deposits SET amount = 6", "Under SERIALIZABLE the race disappears", "1 transaction ended with 40001")

	replay, err := runner.Scenarios{}.Run(run.Request{Scenario: filepath.Join(dir, "exec", "each-race-1", "scenario.toml"), Seed: 1})
	if err != nil || replay.Exit != run.ExitSafety || len(replay.Notes) > 0 {
		t.Fatalf("the recording does not repeat the race: %+v, %v", replay, err)
	}
	guaranteetest.WantViolated(t, replay.Guarantees, "Freedom from races")
	code, printed = simulateExec(t, dir, walletArgs("twice", "-each-race", "-seeds", "1-1", "-pairs", "0", "-accept", "UPDATE deposits")...)
	expect(t, code, run.ExitOK, printed)
}

func TestHoldsAreVacuousWithoutConcurrency(t *testing.T) {
	soak.Slow(t)
	code, printed := simulateExec(t, t.TempDir(), walletArgs("idempotent", "-each-race", "-hold", "50ms", "-seeds", "1-1")...)
	expect(t, code, run.ExitVacuous, printed, "which no run had", "no other connection was active: a race before the commit of INSERT INTO deposits")
}

func TestSuiteGetsTheLevelsOfPostgreSQL(t *testing.T) {
	soak.Slow(t)
	args := walletArgs("idempotent", "-details", "-fault", "cut before commit 1")
	if code, printed := simulateExec(t, t.TempDir(), args...); code != run.ExitOK || strings.Contains(printed, "upgraded") {
		t.Errorf("exit code %d:\n%s", code, printed)
	}
	code, printed := simulateExec(t, t.TempDir(), append([]string{"-isolation", "upgraded"}, args...)...)
	expect(t, code, run.ExitOK, printed, "upgraded to SERIALIZABLE")
}
