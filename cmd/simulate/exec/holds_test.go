//go:build unix

package exec

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"simulacrum/internal/app/race"
	"simulacrum/internal/soak"
	"simulacrum/scenarios/outside"
	"simulacrum/scenarios/runner"
	"simulacrum/simtest/live"
	"simulacrum/simtest/run"
)

// headStart is how long runRequests waits for a statement that may be held.
const headStart = 100 * time.Millisecond

// runRequests runs each request on its own connection, and starts the next when it has ended or is
// held. Only a statement that begins with * is taken for held, and only if HOLDS is set, so a slow
// machine cannot make requests overlap elsewhere.
//
// In a statement, $ is the request's last result. The statement "on time" fails a request that was
// held, "in order" one that a later request has passed, and "current" such a one if its result is 0.
func runRequests(requests []string) error {
	ctx := context.Background()
	conns, errs := make([]*pgconn.PgConn, len(requests)), make([]error, len(requests))
	for i := range conns {
		conns[i], errs[i] = pgconn.Connect(ctx, "")
		if errs[i] != nil {
			return errs[i]
		}
		defer conns[i].Close(ctx)
	}
	var running sync.WaitGroup
	var lastEnded atomic.Int64
	for i, request := range requests {
		turn, startNext := context.WithCancel(ctx)
		running.Go(func() {
			defer startNext()
			defer lastEnded.Store(int64(i))
			last := ""
			for sql := range strings.SplitSeq(request, "; ") {
				switch passed := lastEnded.Load() > int64(i); {
				case sql == "on time" && turn.Err() != nil, sql == "in order" && passed, sql == "current" && passed && last == "0":
					errs[i] = errors.Join(errs[i], errors.New("not ok 1 "+sql))
				case sql != "on time" && sql != "in order" && sql != "current":
					r := execMarked(conns[i], strings.ReplaceAll(sql, "$", last), startNext)
					errs[i] = errors.Join(errs[i], r.Err)
					if len(r.Rows) > 0 {
						last = string(r.Rows[0][0])
					}
				}
			}
		})
		<-turn.Done()
	}
	running.Wait()
	return errors.Join(errs...)
}

// execMarked runs a statement of runRequests, and calls onHeld if it seems to be held.
func execMarked(c *pgconn.PgConn, sql string, onHeld func()) *pgconn.Result {
	sql, marked := strings.CutPrefix(sql, "*")
	if marked && os.Getenv("HOLDS") != "" {
		defer time.AfterFunc(headStart, onHeld).Stop()
	}
	return c.ExecParams(context.Background(), sql, nil, nil, nil, nil).Read()
}

// requests returns a shell command that creates the tables t and u, and calls runRequests.
func requests(all ...string) string {
	return script(createTable+"; CREATE TABLE u (n int)") + " && " + strings.Replace(script(all...), " script ", " requests ", 1)
}

// afterBaseline returns a shell command that sets HOLDS in all runs but the first, which has no faults.
func afterBaseline(t *testing.T, command string) string {
	return "mkdir " + run.Quote(filepath.Join(t.TempDir(), "baseline")) + " 2>/dev/null || export HOLDS=1; " + command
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
	{"one bug at two places", "[ $SIMULATE_SEED = 3 ] && HOLDS=; " + requests(checkThenGo, checkThenGo) + " && " + script("assert SELECT n = 1 FROM t"),
		[]string{"-each-race", "-seeds=1-3"}, run.ExitSafety, []string{"1 finding in 2 runs\n"}},
	{"hold that only time ends", requests("BEGIN; SELECT n FROM t; *INSERT INTO u SELECT n FROM t; COMMIT", addOne, "SELECT pg_sleep(0.3); "+addOne) + " && " + script("assert SELECT n < 2 FROM u"),
		[]string{"-each-race", "-seeds=1-1", "-pairs=0"}, run.ExitSafety, []string{"for exactly 2s"}},
	{"pair", requests("BEGIN; INSERT INTO u VALUES (1); *COMMIT", "BEGIN; SELECT count(*) FROM u; UPDATE t SET n = (SELECT count(*) FROM u) - $; COMMIT") + " && " + script("assert SELECT n = 0 FROM t"),
		[]string{"-each-race", "-seeds=2-2"}, run.ExitSafety, []string{`then before "UPDATE t`}},
	{"invariant that fails in a variant", requests("BEGIN; SELECT n FROM t; *INSERT INTO u SELECT n FROM t; COMMIT", addOne, "SELECT pg_sleep(0.3); "+addOne),
		[]string{"-each-race", "-seeds=1-1", "-pairs=0", "-always=SELECT 2 / (2 - n) > 0 FROM u"}, run.ExitUnknown, []string{"division by zero"}},
	{"accepted", requests(overwrite), []string{"-each-race", "-seeds=3-3", "-accept=UPDATE t"}, run.ExitOK, nil},
	{"doubtful", requests("BEGIN; SELECT n FROM t; UPDATE t SET n = n + 1 WHERE n < 5; COMMIT"), []string{"-each-race", "-seeds=3-3"}, run.ExitOK, []string{"1 doubtful race not counted"}},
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
			code, printed := execOnOneNode(t, t.TempDir(), afterBaseline(t, c.command), c.flags...)
			expect(t, code, c.code, printed, slices.Clone(c.want)...)
		}
		onServer := func(t *testing.T) {
			code, printed := startServer(t).exec(t, afterBaseline(t, c.command), c.flags...)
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
	code, printed := execOnOneNode(t, dir, afterBaseline(t, requests(overwrite, overwrite, "SELECT 1")), "-each-race", "-seeds=1-1", untilOvertaken)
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

func TestDiagnoseHold(t *testing.T) {
	hold := []outside.FaultSpec{{Action: outside.Hold}}
	fails := func(tests ...string) evidence { return evidence{faults: hold, failed: true, busy: true, tests: tests} }
	timesOut := func(tests ...string) evidence {
		e := fails(tests...)
		e.testTimedOut = true
		return e
	}
	passes := evidence{faults: hold}
	for _, c := range []struct {
		name                   string
		first, control, repeat evidence
		want                   run.Class
	}{
		{"one connection", evidence{faults: hold, failed: true}, passes, fails(), run.ClassDelay},
		{"order of locks", evidence{faults: hold, failed: true, busy: true, beforeLock: true}, passes, fails(), run.ClassDelay},
		{"read before the lock", evidence{faults: hold, failed: true, busy: true, beforeLock: true, raced: true}, passes, fails(), run.ClassFinding},
		{"same test", fails("a"), fails("a"), fails("a"), run.ClassDelay},
		{"one more test", fails("a", "b"), fails("a"), fails("a", "b"), run.ClassFinding},
		{"a test that timed out disturbs the next", timesOut("a", "b"), timesOut("a"), timesOut("a", "b"), run.ClassDelay},
		{"a test hangs only if it is overtaken", timesOut("a"), passes, timesOut("a"), run.ClassFinding},
		{"flaky", fails("a"), passes, passes, run.ClassUnexplained},
		{"two flaky tests", fails("a"), passes, fails("b"), run.ClassUnexplained},
		{"tests without names", fails(), passes, fails(), run.ClassFinding},
		{"flaky beside a delay", fails("a", "b"), fails("a"), fails("a"), run.ClassUnexplained},
		{"control misses the hold", fails("a"), evidence{}, fails("a"), run.ClassUnexplained},
	} {
		got, err := diagnose(c.first, func(folder string, _ []outside.FaultSpec) (evidence, error) {
			return map[string]evidence{controlFolder: c.control, repeatFolder: c.repeat}[folder], nil
		})
		if err != nil || got.class != c.want {
			t.Errorf("%s: got %v, %v; want %s", c.name, got, err, c.want)
		}
	}
	long := fails("a")
	long.delay = outside.DefaultHold
	raced := long
	raced.raced = true
	for _, c := range []struct {
		name         string
		first, brief evidence
		want         run.Class
	}{
		{"a test waits for a fixed time", long, passes, run.ClassUnexplained},
		{"a brief hold suffices", long, fails("a"), run.ClassFinding},
		{"the brief run misses the hold", long, evidence{}, run.ClassFinding},
		{"a known race needs a long hold", raced, passes, run.ClassFinding},
	} {
		got, err := diagnose(c.first, func(folder string, faults []outside.FaultSpec) (evidence, error) {
			if (folder == briefFolder) != (faults[0].Hold.Limit == briefHold) {
				t.Errorf("%s: the run %q has the faults %v", c.name, folder, faults)
			}
			return map[string]evidence{controlFolder: passes, briefFolder: c.brief, repeatFolder: c.first}[folder], nil
		})
		if err != nil || got.class != c.want {
			t.Errorf("%s: got %v, %v; want %s", c.name, got, err, c.want)
		}
	}
	hangs := evidence{faults: hold, timedOut: true, busy: true}
	for _, control := range []evidence{hangs, passes} {
		got, err := hangsFromDelay(hangs, func(string, []outside.FaultSpec) (evidence, error) { return control, nil })
		if err != nil || got != control.timedOut {
			t.Errorf("with the control run %+v: got %v, %v", control, got, err)
		}
	}
}

func TestDiagnoseLateRequest(t *testing.T) {
	hold, start := []outside.FaultSpec{{Action: outside.Hold}}, []race.Place{{Statement: "SELECT"}}
	fails := func(tests ...string) evidence {
		return evidence{faults: hold, failed: true, busy: true, tests: tests, starts: start, delay: outside.DefaultHold}
	}
	passes, interrupts, raced := evidence{faults: hold}, fails("a"), fails("a")
	interrupts.starts = nil
	raced.raced = true
	for _, c := range []struct {
		name        string
		late, brief evidence
		want        run.Class
	}{
		{"a test sleeps", fails("a"), passes, run.ClassDelay},
		{"nothing orders the statements", fails("a"), fails("a"), run.ClassFinding},
		{"only an interruption fails", passes, passes, run.ClassUnexplained},
		{"another test sleeps", fails("b"), passes, run.ClassUnexplained},
		{"the late run interrupts requests too", interrupts, passes, run.ClassUnexplained},
		{"the late run has a race", raced, passes, run.ClassUnexplained},
	} {
		got, err := diagnose(fails("a"), func(folder string, faults []outside.FaultSpec) (evidence, error) {
			if folder == briefFolder && c.want == run.ClassDelay && faults[0].Hold.Limit != instantHold {
				t.Errorf("%s: the brief run has the faults %v", c.name, faults)
			}
			return map[string]evidence{controlFolder: passes, lateFolder + "1": c.late, briefFolder: c.brief, repeatFolder: fails("a")}[folder], nil
		})
		if err != nil || got.class != c.want {
			t.Errorf("%s: got %v, %v; want %s", c.name, got, err, c.want)
		}
	}
}

func TestNamesOfFailedTests(t *testing.T) {
	for line, want := range map[string]string{
		"FAIL: test_pay (tests.Shop.test_pay)":    "test_pay",
		"FAILED (failures=2)":                     "",
		"FAILED tests/shop.py::test_pay - assert": "tests/shop.py::test_pay",
		"Shop::PayTest#test_pay [pay_test.rb:7]:": "Shop::PayTest#test_pay",
		"test shop::pay ... FAILED":               "shop::pay",
		" FAIL  shop.test.ts > pays":              "shop.test.ts > pays",
	} {
		got := ""
		if m := commonFailedTest.FindStringSubmatch(line); m != nil {
			got = strings.Join(m[1:], "")
		}
		if got != want {
			t.Errorf("%q: got %q, want %q", line, got, want)
		}
	}
}

func TestEnvironmentLacksWhatDriversRefuse(t *testing.T) {
	got, err := environment([]string{"PGGSSENCMODE=require", "PGSERVICE=shop"}, "postgres://root@127.0.0.1:9/d", 1, nil)
	const want = "DATABASE_URL=postgresql://root@127.0.0.1:9/d PGHOST=127.0.0.1 PGPORT=9 PGUSER=root PGDATABASE=d PGSSLMODE=disable SIMULATE_SEED=1"
	if err != nil || strings.Join(got, " ") != want {
		t.Errorf("got %q, %v", got, err)
	}
}
