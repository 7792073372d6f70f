//go:build unix

package exec

import (
	"path/filepath"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/scenarios/runner"
	"simulacrum/simtest/run"
)

// Both databases count only commits of the suite that change what an invariant reads, and inserts that
// are rolled back if it forbids every row.
func TestEvidenceOfInvariants(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	setup := script("do CREATE TABLE acc (id int PRIMARY KEY, bal int, seen int)", "do CREATE TABLE tags (id int PRIMARY KEY)",
		"do CREATE VIEW visits AS SELECT sum(seen) AS total FROM acc",
		"do CREATE FUNCTION valid() RETURNS bool LANGUAGE sql AS 'SELECT total IS NULL OR total >= 0 FROM visits'",
		"do INSERT INTO acc VALUES (1, 5, 0), (2, 5, 0)", "do INSERT INTO tags VALUES (1)")
	visit := "retry UPDATE acc SET seen = seen + 1, bal = bal WHERE id = 1"
	suite := script(visit, "retry BEGIN; DELETE FROM tags; INSERT INTO tags VALUES (1); COMMIT")
	flags := []string{"-setup", setup, "-fault=error 40001 before commit 1", "-always=SELECT count(*) < 2 FROM tags", "-always=SELECT valid()",
		"-always=SELECT bal = 5 FROM acc", "-always=SELECT seen < bal FROM acc", "-always=SELECT seen = 0 FROM acc WHERE id = 2"}
	for _, name := range []string{"simulated", "upstream"} {
		t.Run(name, func(t *testing.T) {
			want := []string{
				"not tested: invariant `SELECT bal = 5 FROM acc`: no commit changed what it reads of acc.bal",
				"partly tested: invariant `SELECT seen < bal FROM acc`: no commit changed what it reads of acc.bal\n",
			}
			exec := func(t *testing.T, command string, flags ...string) (int, string) {
				return simulateExec(t, t.TempDir(), append(flags, "--", "sh", "-c", command)...)
			}
			if name == "upstream" {
				exec = startServer(t).exec
			} else {
				want = append(want, "not tested: invariant `SELECT seen = 0 FROM acc WHERE id = 2`")
			}
			code, printed := exec(t, suite, flags...)
			if n := strings.Count(printed, "tested: invariant"); n != len(want) {
				t.Errorf("%d warnings, want %d:\n%s", n, len(want), printed)
			}
			expect(t, code, run.ExitOK, printed, want...)

			code, printed = exec(t, script(visit), "-setup", setup, "-always=SELECT count(*) < 2 FROM tags", "-seeds=1-1", "-check", script("do DELETE FROM tags"))
			expect(t, code, run.ExitVacuous, printed, "no commit changed the tables")

			code, printed = exec(t, script(visit), "-setup", setup, "-always=SELECT true FROM acc WHERE seen = 0", "-seeds=1-1")
			expect(t, code, run.ExitVacuous, printed, "it can only return true")

			// The transaction has arithmetic, but its second commit changes nothing.
			once := script("retry UPDATE acc SET bal = 0; UPDATE acc SET bal = bal + 1")
			code, printed = exec(t, once, "-setup", setup, "-details", "-fault=cut after commit 1")
			expect(t, code, run.ExitOK, printed, "wrote the same rows again")

			rolledBack := script("do CREATE TABLE audit (n int)", "retry BEGIN; INSERT INTO audit VALUES (1); ROLLBACK")
			code, printed = exec(t, rolledBack, "-always=SELECT count(*) = 0 FROM audit", "-ddl", "-fault=drop idle connections after commit 1")
			expect(t, code, run.ExitOK, printed, "its table stayed empty")
		})
	}
}

// The first runs with faults outlast the budget, so the others are skipped.
func TestSkippedCommitsAreNoPass(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	command := script(createTable, "retry DELETE FROM t") + "; sleep 0.2"
	code, printed := simulateExec(t, t.TempDir(), "-each-commit", "-ddl", "-findings", "-budget=100ms", "sh", "-c", command)
	expect(t, code, run.ExitVacuous, printed, "were not made")
}

// The invariant does not hold during the set-up, which the recording includes.
func TestReplayOfAFailedCommandIsUnknown(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	dir := t.TempDir()
	code, printed := simulateExec(t, dir, "-setup", script("do CREATE TABLE t (n int)", "do INSERT INTO t VALUES (1)"), "-always=SELECT sum(n) > 0 FROM t",
		"sh", "-c", script("do UPDATE t SET n = 2", "assert SELECT false"))
	expect(t, code, run.ExitSafety, printed)
	replay, err := runner.Scenarios{}.Run(run.Request{Scenario: filepath.Join(dir, "exec", "no-faults-1", "scenario.toml"), Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	expect(t, replay.Exit, run.ExitUnknown, replay.Replay, "failed when it was stored")
}
