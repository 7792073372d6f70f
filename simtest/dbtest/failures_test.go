package dbtest_test

import (
	"database/sql"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"pgregory.net/rapid"

	"simulacrum/internal/host/soak"
	"simulacrum/scenarios/runner"
	"simulacrum/simtest/dbtest"
	"simulacrum/simtest/fault"
	"simulacrum/simtest/run"
)

const childVariable = "DBTEST_CHILD"

// failingOutput runs a test that must fail in a child process, and returns its output.
func failingOutput(t *testing.T, test func(*testing.T), args ...string) string {
	if os.Getenv(childVariable) != "" {
		test(t)
		t.SkipNow()
	}
	pattern := "^" + strings.ReplaceAll(t.Name(), "/", "$/^") + "$"
	cmd := exec.Command(os.Args[0], append([]string{"-test.run=" + pattern, "-test.timeout=3m", "-rapid.seed=1", "-rapid.checks=20", "-rapid.shrinktime=0s"}, args...)...)
	cmd.Dir = t.TempDir()
	cmd.Env = append(os.Environ(), childVariable+"=1", "TMPDIR="+cmd.Dir)
	out, _ := cmd.CombinedOutput()
	if code := cmd.ProcessState.ExitCode(); code != 1 || regexp.MustCompile("cannot store|DATA RACE").Match(out) {
		t.Fatalf("exit code %d, want an orderly failure:\n%s", code, out)
	}
	t.Logf("%s", out)
	return strings.ReplaceAll(string(out), `failfile="`, `failfile="`+cmd.Dir+"/")
}

func checkOf(property func(*rapid.T, *dbtest.Cluster)) func(*testing.T) {
	cfg := counter
	cfg.TimeLimit, cfg.Always = 70*time.Second, []string{"SELECT n >= 0 FROM counter"}
	return func(t *testing.T) { dbtest.Check(t, cfg, property) }
}

func runOf(test func(*testing.T, *dbtest.Cluster)) func(*testing.T) {
	cfg := counter
	cfg.TimeLimit = 20 * time.Second
	return func(t *testing.T) { dbtest.Run(t, cfg, test) }
}

func configOf(cfg dbtest.Config) func(*testing.T) {
	return func(t *testing.T) { dbtest.Check(t, cfg, func(*rapid.T, *dbtest.Cluster) {}) }
}

// lockCounter leaves a transaction open that has written the counter.
func lockCounter(c *dbtest.Cluster) {
	tx, _ := c.DB(east).Begin()
	tx.Exec(increment)
}

var (
	executions int
	firstCase  *dbtest.Cluster
)

var failures = []struct {
	name, want string
	test       func(*testing.T)
}{
	{"no statement", "vacuous: no case ran a statement", checkOf(func(_ *rapid.T, c *dbtest.Cluster) { c.DB(east).Ping() })},
	{"setup error", `Config.Setup: .*syntax`, configOf(dbtest.Config{Setup: script("CREATE")})},
	{"setup panic", `Config.Setup: panic: boom.*failures_test.go`, configOf(dbtest.Config{Setup: func(*sql.DB) error { panic("boom") }})},
	{"isolation", `invalid Config: .*read-committed`, configOf(dbtest.Config{Isolation: "dirty"})},
	{"knob", `invalid Config: .*nope`, configOf(dbtest.Config{Knobs: map[string]int64{"nope": 1}})},
	{"invariant without table", `"always" reached no verdict`, configOf(dbtest.Config{Setup: counter.Setup, Always: []string{"SELECT true FROM missing"}})},
	{"region", `unknown region "mars": use one of us-east`, runOf(func(_ *testing.T, c *dbtest.Cluster) { c.DB("mars") })},
	{"target", `cannot happen: unknown target`, runOf(func(_ *testing.T, c *dbtest.Cluster) {
		c.Inject(fault.Fault{Kind: fault.Crash, Target: fault.Node("n4")})
	})},
	{"fault after the end", `fault.Crash.* never had an effect`, runOf(func(t *testing.T, c *dbtest.Cluster) {
		c.Inject(fault.Fault{Kind: fault.Crash, Target: fault.Node("n2"), After: time.Hour})
		mustExec(t, c.DB(east), increment)
	})},
	{"no commit to lose", `LostCommitResponse} never had an effect`, checkOf(func(t *rapid.T, c *dbtest.Cluster) {
		c.Inject(fault.Fault{Kind: fault.LostCommitResponse})
		mustExec(t, c.DB(east), "SELECT 1")
	})},
	{"one fault of a kind is too late", `After: 3600.* never had an effect`, checkOf(func(t *rapid.T, c *dbtest.Cluster) {
		c.Inject(fault.Fault{Kind: fault.Pause, Target: fault.Node("n2"), For: time.Millisecond})
		c.Inject(fault.Fault{Kind: fault.Pause, Target: fault.Node("n2"), After: time.Hour})
		mustExec(t, c.DB(east), "SELECT 1")
	})},
	{"invariant on no rows", `vacuous: not tested.*never returned a row`, func(t *testing.T) {
		cfg := dbtest.Config{Setup: counter.Setup, Always: []string{"SELECT n > 0 FROM counter WHERE id + n < 0"}}
		dbtest.Run(t, cfg, func(t *testing.T, c *dbtest.Cluster) { mustExec(t, c.DB(east), increment) })
	}},
	{"fault after the work", `vacuous: .*fault.Crash.* never had an effect on the application`, runOf(func(t *testing.T, c *dbtest.Cluster) {
		mustExec(t, c.DB(east), increment)
		c.Inject(fault.Fault{Kind: fault.Crash, Target: fault.Node("n1")})
		time.Sleep(time.Second)
	})},
	{"any fault after the work", `vacuous: no fault reached`, checkOf(func(t *rapid.T, c *dbtest.Cluster) {
		mustExec(t, c.DB(east), increment)
		c.Inject(c.Faults().Draw(t, "fault"))
	})},
	{"writes that fail", `writes never committed.* 0 +1 +0  INSERT INTO counter.*never succeeded: 23505.* 1 +0 +0  SELECT`, runOf(func(t *testing.T, c *dbtest.Cluster) {
		c.DB(east).Exec("INSERT INTO counter VALUES (1, 0)")
		mustExec(t, c.DB(east), "SELECT 1")
	})},
	{"lost update across transactions", `lost update.*separate transactions.*Config.AcceptRaces`, func(t *testing.T) {
		dbtest.Run(t, dbtest.Config{Setup: counter.Setup}, loseUpdate)
	}},
	{"fault in the setup", `setup runs without faults`, configOf(dbtest.Config{SetupCluster: func(c *dbtest.Cluster) error {
		c.Inject(fault.Fault{Kind: fault.DropIdle})
		return nil
	}})},
	{"broken invariant", `"always" failed.*SET n = -1`, checkOf(func(t *rapid.T, c *dbtest.Cluster) {
		mustExec(t, c.DB(east), "UPDATE counter SET n = -1")
	})},
	{"goroutine", `goroutines are still running.*failures_test.go`, checkOf(func(*rapid.T, *dbtest.Cluster) { go func() { select {} }() })},
	{"goroutine after a failure", `failed after 0 tests: first`, checkOf(func(t *rapid.T, _ *dbtest.Cluster) {
		go func() { select {} }()
		t.Fatal("first")
	})},
	{"rows", `still in use`, runOf(func(_ *testing.T, c *dbtest.Cluster) { c.DB(east).Query("SELECT 1") })},
	{"pgx rows", `still in use`, runOf(func(t *testing.T, c *dbtest.Cluster) { c.Pool(east).Query(t.Context(), "SELECT 1") })},
	{"transaction", `still in use`, runOf(func(_ *testing.T, c *dbtest.Cluster) { lockCounter(c) })},
	{"endless query", `has not ended after 20s.*Exec.*failures_test.go`, runOf(func(_ *testing.T, c *dbtest.Cluster) {
		lockCounter(c)
		c.DB(east).Exec(increment)
	})},
	{"endless wait", `has not ended.*failures_test.go.*simulate view`, checkOf(func(*rapid.T, *dbtest.Cluster) { select {} })},
	{"sleep under a mutex", `mutex is never released.*sync.Mutex.Lock]:\s+\S+ at \S+failures_test.go`, checkOf(func(t *rapid.T, c *dbtest.Cluster) {
		var mu sync.Mutex
		call := func() {
			mu.Lock()
			defer mu.Unlock()
			time.Sleep(time.Second)
		}
		c.Concurrently(t, call, call)
	})},
	{"panic in a call", `call 2 of Concurrently panicked: boom\s+\S+ at \S+failures_test.go`, checkOf(func(t *rapid.T, c *dbtest.Cluster) {
		c.Concurrently(t, func() {}, func() { panic("boom") })
	})},
	{"fatal in a call that holds a lock", `failed after 0 tests: first`, checkOf(func(t *rapid.T, c *dbtest.Cluster) {
		lockCounter(c)
		c.Concurrently(t, func() { t.Fatal("first") }, func() { c.DB(east).Exec(increment) })
	})},
	{"fatal in a call of Run", `first.*simulate view`, runOf(func(t *testing.T, c *dbtest.Cluster) {
		c.Concurrently(t, func() { t.Fatal("first") })
		panic("the test has continued")
	})},
	{"nested calls", `already running`, runOf(func(t *testing.T, c *dbtest.Cluster) { c.Concurrently(t, func() { c.Concurrently(t) }) })},
	{"nested test", `inside a synctest bubble`, runOf(func(t *testing.T, _ *dbtest.Cluster) { dbtest.Run(t, counter, nil) })},
	{"old cluster", `used after its case`, checkOf(func(_ *rapid.T, c *dbtest.Cluster) {
		if firstCase == nil {
			firstCase = c
		}
		firstCase.DB(east)
	})},
	{"state between cases", `does not repeat.*cause is a value.*first difference.*SELECT \$1.*failures_test.go`, checkOf(func(t *rapid.T, c *dbtest.Cluster) {
		executions++
		mustExec(t, c.DB(east), "SELECT $1::int", executions)
		t.Fail()
	})},
}

func TestFailures(t *testing.T) {
	soak.Slow(t)
	for _, f := range failures {
		t.Run(f.name, func(t *testing.T) {
			t.Parallel()
			if out := failingOutput(t, f.test); !regexp.MustCompile("(?s)" + f.want).MatchString(out) {
				t.Errorf("the output does not match %q", f.want)
			}
		})
	}
}

func TestChannelFromOutside(t *testing.T) {
	soak.Slow(t)
	if !soak.Enabled() {
		t.Skip("waits 10s")
	}
	outer := make(chan struct{})
	if out := failingOutput(t, runOf(func(*testing.T, *dbtest.Cluster) { <-outer })); !strings.Contains(out, "channel from outside") {
		t.Error("the output does not name the cause")
	}
}

func TestBusyLoop(t *testing.T) {
	soak.Only(t) // it waits 10s
	out := failingOutput(t, runOf(func(*testing.T, *dbtest.Cluster) {
		for end := time.Now().Add(time.Second); time.Now().Before(end); {
		}
	}))
	if !regexp.MustCompile(`(?s)busy loop.*TestBusyLoop.* at \S+failures_test.go`).MatchString(out) {
		t.Error("the output does not name the loop")
	}
}

func TestRetriesWithoutWaiting(t *testing.T) {
	soak.Only(t) // it runs 10,000 statements
	out := failingOutput(t, runOf(func(_ *testing.T, c *dbtest.Cluster) {
		for end := time.Now().Add(15 * time.Second); time.Now().Before(end); {
			c.DB(east).Exec("SELEC")
		}
	}))
	if !regexp.MustCompile(`(?s)busy loop has retried "SELEC".*42601.*failures_test.go`).MatchString(out) {
		t.Error("the output does not name the loop")
	}
}

func TestShrinkingKeepsTheFailure(t *testing.T) {
	soak.Slow(t)
	cfg := dbtest.Config{Setup: counter.Setup, Seed: 1, Always: []string{"SELECT n <> 1 FROM counter", "SELECT n <> 2 FROM counter"}}
	for name, test := range map[string]struct {
		want string
		fail func(t *rapid.T, c *dbtest.Cluster, large bool)
	}{
		"call": {`the case failed: large\s+\S+ at \S+failures_test.go`, func(t *rapid.T, c *dbtest.Cluster, large bool) {
			c.Concurrently(t, func() {
				if large {
					t.Fatal("large")
				}
				t.Fatal("small")
			})
		}},
		"invariant": {`failures_test.go:\d+: dbtest: the case failed: .*n <> 2`, func(t *rapid.T, c *dbtest.Cluster, large bool) {
			mustExec(t, c.DB(east), "UPDATE counter SET n = CASE WHEN $1 THEN 2 ELSE 1 END", large)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			found := false // the small failure appears only after the large one
			out := failingOutput(t, func(t *testing.T) {
				dbtest.Check(t, cfg, func(t *rapid.T, c *dbtest.Cluster) {
					large := rapid.Bool().Draw(t, "large")
					found = found || large
					if found {
						test.fail(t, c, large)
					}
				})
			}, "-rapid.shrinktime=1m")
			if !regexp.MustCompile(test.want).MatchString(out) {
				t.Errorf("the output does not match %q", test.want)
			}
		})
	}
}

// The property asserts nothing, so only the simulator's checks can find the lost update.
func TestFailureIsExplainedAndRepeats(t *testing.T) {
	soak.Slow(t)
	test := checkOf(func(t *rapid.T, c *dbtest.Cluster) {
		call := func() {
			var n int
			tx, _ := c.DB(east).Begin()
			tx.QueryRow("SELECT n FROM counter WHERE id = 1").Scan(&n)
			tx.Exec("UPDATE counter SET n = $1 WHERE id = 1", n+1)
			tx.Commit()
		}
		c.Concurrently(t, call, call)
	})
	find := func(out, pattern string) string {
		m := regexp.MustCompile(pattern).FindStringSubmatch(out)
		if m == nil {
			t.Fatalf("the output does not match %q", pattern)
		}
		return m[1]
	}
	out := failingOutput(t, test, "-rapid.shrinktime=1m")
	find(out, `(?s)(lost update).*SELECT n FROM counter.*UPDATE counter.*in Config.AcceptRaces`)
	find(out, `order of statements: (\[\]int\{\})`)
	trace := find(out, `trace (\w+)`)
	again := failingOutput(t, test, "-rapid.failfile="+find(out, `failfile="(.*?)"`))
	if got := find(again, `trace (\w+)`); got != trace {
		t.Errorf("the fail file gives the trace %s, want %s", got, trace)
	}
	q := run.Request{Scenario: find(out, `simulate -scenario (\S+)`)}
	_, q.Seed = runner.Scenarios{}.Recorded(q.Scenario)
	result, err := runner.Scenarios{}.Run(q)
	if err != nil {
		t.Fatal(err)
	}
	if result.Trace != trace || result.Exit != run.ExitSafety {
		t.Errorf("the replay has the trace %s and the exit code %d, want %s and a violation", result.Trace, result.Exit, trace)
	}
}
