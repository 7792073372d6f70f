//go:build unix

package exec

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest/run"
)

const createTable = "do CREATE TABLE t (id serial PRIMARY KEY, n int); INSERT INTO t (n) VALUES (0)"

// script returns a shell command that calls runScript of testdata/testsuite.
func script(steps ...string) string {
	line := "testsuite script"
	for _, step := range steps {
		line += " " + run.Quote(step)
	}
	return line
}

// execOnOneNode runs a shell command as the suite, on the cheapest cluster.
func execOnOneNode(t *testing.T, dir, command string, flags ...string) (code int, printed string) {
	t.Helper()
	file := filepath.Join(dir, "one.toml")
	if err := os.WriteFile(file, []byte(strings.NewReplacer(`, "b", "c"`, "", "ranges = 1", "ranges = 1\nreplicas = 1").Replace(smallCluster)+"[checks]\ninvariants = false\nliveness = \"1s\"\n"), 0o666); err != nil {
		t.Fatal(err)
	}
	return simulateExec(t, dir, append(flags, "-scenario", file, "-jobs", "1", "--", "sh", "-c", command)...)
}

func TestFindingsAndErrorsAreGrouped(t *testing.T) {
	soak.Slow(t)
	dir := t.TempDir()
	code, printed := execOnOneNode(t, dir, script(createTable, "do INSERT INTO t (n) VALUES (0)", "ignore UPDATE t SET n = 1", "assert SELECT sum(n) = 2 FROM t"), "-each-commit")
	const totals = "1 finding in 1 run; an injected error reached the caller in 2 runs"
	expect(t, code, run.ExitSafety, printed, totals, "1,2", "seed 4: safety violation: command: the command fails only if the interrupted commit was rolled back",
		`-fault 'cut before commit 1 of "UPDATE t #`)
	if strings.Contains(printed, "seed 2:") {
		t.Errorf("an equal failure is printed again:\n%s", printed)
	}
	if page, _ := os.ReadFile(filepath.Join(dir, "exec", "each-commit-1", "index.html")); len(page) == 0 || strings.Contains(string(page), "Violated: ") {
		t.Error("the page of an error that reached the caller is missing, or names a violated guarantee")
	}
	page, _ := os.ReadFile(filepath.Join(dir, "exec", "index.html"))
	expect(t, 0, 0, string(page), totals, "1 × finding", "2 × error reached the caller", "Analysis of the application ", "5.1 Failed test", "Latency and faults")
}

func TestVerdictsOnData(t *testing.T) {
	soak.Slow(t)
	const increment, lost = "UPDATE t SET n = n + 1", "-fault=cut after commit 1"
	const upsert = "retry INSERT INTO t (n) VALUES (1) ON CONFLICT (id) DO UPDATE SET n = 1"
	const balanced = "SELECT n < 2 FROM t"
	for _, c := range []struct {
		name, command string
		flags         []string
		code          int
		want          string
	}{
		{"migration", script(createTable), []string{lost, "-findings", "-ddl", "-check=true"}, run.ExitOK, "ok; no findings; an injected error reached the caller in 1 run"},
		{"only errors", script(createTable), []string{lost, "-findings", "-ddl"}, run.ExitVacuous, "a result other than an injected error"},
		{"duplicate", script(createTable, upsert), []string{"-fault=error 40003 after commit 1", "-findings", "-isolation=read-committed"}, run.ExitSafety, "inserted further rows"},
		{"duplicate without -findings", script(createTable, "retry "+increment), []string{lost}, run.ExitSafety, "applied its change to the same rows again"},
		{"always", script(createTable, "retry "+increment, "do DROP TABLE t"), []string{lost, "-accept=twice: UPDATE t", "-always", balanced}, run.ExitSafety, "an invariant is broken: " + balanced},
		{"check", script(createTable, "do "+increment, "do UPDATE t SET n = 0"), []string{lost, "-findings", "-check", script("assert SELECT n = 0 FROM t")}, run.ExitSafety, "-check fails: UPDATE t"},
		{"check gets no faults", script(createTable, "do "+increment), []string{"-fault=cut after commit 2", "-check", script("do " + increment)}, run.ExitVacuous, "and 1 commit are"},
		{"retry of too much", script(createTable) + "; for i in 1 2; do " + script("do "+increment, "do INSERT INTO t (n) VALUES (0)") + " && break; done; " + script("assert "+balanced),
			[]string{`-fault=error 40001 before commit 1 of "INSERT t"`, "-findings"}, run.ExitSafety, "the program retried"},
		{"swallowed", script(createTable, "ignore "+increment, "assert SELECT n = 1 FROM t"), []string{"-fault=error 40001 before commit 1", "-findings"}, run.ExitUnknown, "neither retried nor printed"},
		{"known failure", script(createTable, "retry DELETE FROM t", "assert SELECT false"), []string{lost, "-details", `-known-failures=FAILED (\w+)`}, run.ExitOK, "fail without faults: assert"},
		{"bad invariant", "true", []string{"-always=DELETE FROM t"}, run.ExitUsage, "an invariant is one query"},
		{"bad accept", "true", []string{"-accept=("}, run.ExitUsage, "missing closing )"},
	} {
		if !soak.Enabled() && slices.Contains([]string{"duplicate without -findings", "known failure", "only errors", "check gets no faults", "retry of too much", "swallowed"}, c.name) {
			continue
		}
		t.Run(c.name, func(t *testing.T) {
			code, printed := execOnOneNode(t, t.TempDir(), c.command, c.flags...)
			expect(t, code, c.code, printed, c.want)
		})
	}
}

// The rules are tested in package txnlog. These suites cover the rows of the simulated database, and the
// further runs.
func TestRetriesAreJudgedByEvidence(t *testing.T) {
	soak.Slow(t)
	const insert, lost = "INSERT INTO t (n) VALUES (1)", "-fault=cut after commit 1"
	const hidden = "UPDATE t SET n = abs(n + 1)"
	event := script("ignore " + insert)
	// eventInRuns inserts once more in the given runs, which it counts from 1.
	eventInRuns := func(runs string) string {
		return fmt.Sprintf("%s; echo >>runs; case $(grep -c '' runs) in %s) %[1]s;; esac", event, runs)
	}
	for _, c := range []struct {
		name, command string
		flags         []string
		code          int
		want          string
	}{
		{"hidden increment", script("retry " + hidden), []string{lost}, run.ExitSafety, "applied its change"},
		{"lookup", script("do "+insert) + " || " + script("assert SELECT count(*) = 2 FROM t"), []string{"-fault=cut before commit 1"}, run.ExitSafety, "(error reached the caller)"},
		{"staged row", script("retry " + insert + "; DELETE FROM t"), []string{lost, "-findings"}, run.ExitOK, ": ok"},
		{"first run differs", eventInRuns("2|3"), []string{lost, "-findings", "-details"}, run.ExitOK, "varies without faults"},
		{"runs vary", eventInRuns("2|5"), []string{lost, "-findings"}, run.ExitUnknown, "seed the suite's random numbers"},
		{"DDL without effect", script("retry CREATE TABLE IF NOT EXISTS t (); " + insert), []string{"-each-commit", "-findings"}, run.ExitSafety, "-ddl -fault"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if slices.Contains(c.flags, "-findings") {
				soak.Only(t)
			}
			dir := t.TempDir()
			code, printed := execOnOneNode(t, dir, "cd "+run.Quote(dir)+"; "+script(createTable)+"; "+c.command, c.flags...)
			expect(t, code, c.code, printed, c.want)
		})
	}
}

// The run without faults has seed 1, so these suites commit something else with seed 2, including
// an update that finds no rows. A fault at any step with "do" would fail them.
func TestCommitsAreFoundByName(t *testing.T) {
	soak.Slow(t)
	const insert, update = "retry INSERT INTO t (n) VALUES (1)", "retry UPDATE t SET n = 1"
	for want, steps := range map[string][]string{
		`"fault":"cut before commit 1 of \"UPDATE t #`: {createTable, "do DELETE FROM t", "do UPDATE t SET n = 2", "do INSERT INTO t (n) VALUES (0)", update},
		"placed by number instead":                     {createTable, insert},
	} {
		command := fmt.Sprintf("if [ $SIMULATE_SEED = 1 ]; then %s; else %s; fi", script(createTable, update), script(steps...))
		code, printed := execOnOneNode(t, t.TempDir(), command, "-each-commit", "-seeds=2-2", "-isolation=read-committed", "-json")
		expect(t, code, run.ExitOK, printed, want)
	}
}
