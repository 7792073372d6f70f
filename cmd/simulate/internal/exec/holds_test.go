//go:build unix

package exec

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/scenarios/runner"
	"simulacrum/simtest/live"
	"simulacrum/simtest/run"
)

// requests returns a shell command that creates the tables t and u, and calls runRequests of
// testdata/testsuite.
func requests(all ...string) string {
	return script(createTable+"; CREATE TABLE u (n int)") + " && " + strings.Replace(script(all...), " script ", " requests ", 1)
}

const (
	overwrite   = "BEGIN; SELECT n FROM t; *UPDATE t SET n = $ + 1; COMMIT"
	addOne      = "UPDATE t SET n = n + 1"
	holdAnswer  = `-fault=hold connections for exactly 2s before response to "SELECT n FROM t"`
	checkThenGo = "BEGIN; SELECT n FROM t; *UPDATE t SET n = n + 1 WHERE $ = 0; *COMMIT"
	lockBoth    = "BEGIN; *SELECT pg_advisory_xact_lock(%d); *SELECT pg_advisory_xact_lock(%d); COMMIT"
	// untilOvertaken is for holds that a commit ends, however slow the machine is.
	untilOvertaken = "-hold=30s"
)

// holdCases begin with those whose results depend least on the speed of the machine.
var holdCases = []struct {
	name, command string
	flags         []string
	code          int
	want          []string
}{
	{"sequential suite", requests(overwrite), []string{"-each-race", "-seeds=3-3"}, run.ExitUnknown, []string{"possible race: SELECT n FROM t; UPDATE t", "+ t (1, 1)"}},
	{"deadlock with DDL", requests("BEGIN; "+addOne+"; *INSERT INTO u VALUES (1); COMMIT", "BEGIN; CREATE INDEX ON u (n); CREATE INDEX ON t (n); COMMIT"),
		[]string{"-each-race", "-seeds=1-1"}, run.ExitSafety, []string{"deadlock: CREATE INDEX ON t (n) | INSERT INTO u VALUES (?)", "c2 waits for c3", "CREATE INDEX ON u (n)"}},
	{"delay", requests("*SELECT n FROM t; on time", addOne), []string{holdAnswer, "-findings"}, run.ExitVacuous, []string{"no findings", "lets no request overtake"}},
	{"lost update", requests(overwrite, overwrite), []string{"-each-race", "-seeds=1-1", untilOvertaken}, run.ExitSafety, []string{"lost update: SELECT n FROM t", "1 transaction ended with 40001"}},
	{"repeated lock", requests(fmt.Sprintf(lockBoth, 1, 2), fmt.Sprintf(lockBoth, 2, 1)),
		[]string{"-each-race", "-seeds=2-2"}, run.ExitSafety, []string{"deadlock: SELECT pg_advisory_xact_lock(?)", `" again`}},
	{"late response beside a delay", requests("*SELECT n FROM t; on time; current", addOne), []string{holdAnswer, "-findings"}, run.ExitSafety, []string{"1 finding", "(response delivered)"}},
	{"order by a sleep", requests("*SELECT n FROM t; in order", addOne), []string{holdAnswer, "-findings"}, run.ExitVacuous, []string{"no findings", "the whole request is late"}},
	{"order of locks", requests("BEGIN; *LOCK TABLE t; in order; COMMIT", "BEGIN; LOCK t; COMMIT"),
		[]string{`-fault=hold connections for exactly 500ms before "LOCK TABLE t"`, "-findings"}, run.ExitVacuous, []string{"no findings", "gets a lock first"}},
	{"one bug at two places", requests(checkThenGo, checkThenGo) + " && " + script("assert SELECT n = 1 FROM t"),
		[]string{"-each-race", "-seeds=1-3"}, run.ExitSafety, []string{"1 finding in 2 runs\n"}},
	{"hold that only time ends", requests("BEGIN; SELECT n FROM t; *INSERT INTO u SELECT n FROM t; COMMIT", addOne, "after the first; "+addOne) + " && " + script("assert SELECT n < 2 FROM u"),
		[]string{"-each-race", "-seeds=1-1", "-pairs=0"}, run.ExitSafety, []string{"for exactly 2s"}},
	{"pair", requests("BEGIN; INSERT INTO u VALUES (1); *COMMIT", "BEGIN; SELECT count(*) FROM u; UPDATE t SET n = (SELECT count(*) FROM u) - $; COMMIT") + " && " + script("assert SELECT n = 0 FROM t"),
		[]string{"-each-race", "-seeds=2-2"}, run.ExitSafety, []string{`then before "UPDATE t`}},
	{"invariant that fails in a variant", requests("BEGIN; SELECT n FROM t; *INSERT INTO u SELECT n FROM t; COMMIT", addOne, "after the first; "+addOne),
		[]string{"-each-race", "-seeds=1-1", "-pairs=0", "-always=SELECT 2 / (2 - n) > 0 FROM u"}, run.ExitUnknown, []string{"division by zero"}},
	{"accepted", requests(overwrite), []string{"-each-race", "-seeds=3-3", "-accept=UPDATE t"}, run.ExitOK, nil},
	{"doubtful", requests("BEGIN; SELECT n FROM t; UPDATE t SET n = n + 1 WHERE n < 5; COMMIT"), []string{"-each-race", "-seeds=3-3", "-details"}, run.ExitOK, []string{"not counted, since"}},
	{"invariant", requests(checkThenGo), []string{"-each-race", "-seeds=3-3", "-always=SELECT n < 2 FROM t"}, run.ExitSafety, []string{"a race breaks an invariant"}},
}

// Both back ends give the same verdicts and explanations. The holds last for seconds, so several cases
// run at the same time, whatever the number of processors.
func TestRacesOnBothBackEnds(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	var running sync.WaitGroup
	for i, c := range holdCases[:soak.Size(4, len(holdCases))] {
		simulated := func(t *testing.T) {
			code, printed := execOnOneNode(t, t.TempDir(), c.command, c.flags...)
			expect(t, code, c.code, printed, slices.Clone(c.want)...)
		}
		onServer := func(t *testing.T) {
			code, printed := startServer(t).exec(t, c.command, c.flags...)
			expect(t, code, c.code, printed, slices.Clone(c.want)...)
		}
		running.Go(func() {
			t.Run(c.name+" upstream", onServer)
			if i < soak.Size(1, len(holdCases)) {
				t.Run(c.name+" simulated", simulated)
			}
		})
		if i%4 == 3 { // more would slow down the requests that are not held
			running.Wait()
		}
	}
	running.Wait()
}

func TestShrinkKeepsTheHold(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	dir := t.TempDir()
	// The sleep takes virtual time. Without the hold, the first request ends during it on any machine.
	late := "SELECT pg_sleep(0.1); " + strings.ReplaceAll(overwrite, "*", "")
	code, printed := execOnOneNode(t, dir, requests(overwrite, late, "SELECT 1"), "-each-race", "-seeds=1-1", untilOvertaken)
	expect(t, code, run.ExitSafety, printed, "lost update")
	q := run.Request{Scenario: filepath.Join(dir, "exec", "each-race-1", live.ScenarioFile), Seed: 1}
	losesUpdate := func(r *run.Result) bool {
		return slices.ContainsFunc(r.Verdicts, func(v run.Verdict) bool { return strings.HasPrefix(v.Summary, "lost update") })
	}
	shrunk, err := runner.Scenarios{}.Shrink(q, func() bool { return true }, losesUpdate)
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(shrunk.Text, `"c4"`) {
		t.Errorf("the unrelated connection is not left out:\n%s", shrunk.Text)
	}
	if err := os.WriteFile(q.Scenario, []byte(shrunk.Text), 0o666); err != nil {
		t.Fatal(err)
	}
	replay, err := runner.Scenarios{}.Run(q)
	if err != nil || !losesUpdate(replay) || len(replay.Faults) != 1 || replay.Faults[0].Effects == 0 {
		t.Errorf("the shrunk recording lacks the race or its hold: %+v, %v", replay, err)
	}
}
