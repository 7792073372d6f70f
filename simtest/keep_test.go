package simtest

import (
	"os"
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/soak"
	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/simtest/run"
)

// racySystem returns a node whose two tasks enter a short critical section at random times, without a lock.
func racySystem(fixed bool) *System {
	s := revision{fixed: true}.system()
	s.Duration = 30 * time.Second
	s.Plan, _ = nemesis.ParsePlan("at T+10s pause c1 for 10ms drawn")
	s.Client = func(t env.Task, c *Client) error {
		for !c.Done() && t.Sleep(time.Second) == nil {
			c.OK(c.Begin("n1", history.Action{F: history.Write, Key: "x", Arg: history.Int(1)}))
		}
		return nil
	}
	s.Check = func(*history.History) []checker.Verdict {
		return []checker.Verdict{{Check: "values", Valid: checker.OK}}
	}
	s.Node = func(t env.Task, e env.Env) error {
		inside := false
		for _, name := range []string{"a", "b"} {
			rng := e.Rand(name)
			e.Go("worker", func(t env.Task) {
				for t.Sleep(time.Duration(rng.Int64N(int64(2*time.Second)))) == nil {
					if inside && !fixed {
						panic("both tasks are inside")
					}
					inside = true
					t.Sleep(time.Millisecond)
					inside = false
				}
			})
		}
		return nil
	}
	return s
}

// One run in twenty has the race. Pausing the client does not change that, but a hold in the critical section does.
func TestKeepWidensARace(t *testing.T) {
	soak.Slow(t)
	buggy := racySystem(false)
	storeFailureOf(t, buggy)
	expectOf(t, buggy, "keep -jobs 1 -budget 3s -o kept.toml run", run.ExitOK, "kept as")
	if text, _ := os.ReadFile("kept.toml"); !strings.Contains(string(text), "wait: worker/sleep") {
		t.Errorf("the failures do not depend on a hold:\n%s", text)
	}
	expectOf(t, racySystem(true), "recheck kept.toml", run.ExitOK, "gone")
}

func TestKeptRunsStopAfterTheViolation(t *testing.T) {
	soak.Slow(t)
	long := func(v revision) *System {
		s := v.system()
		s.Duration = time.Minute
		return s
	}
	storeFailureOf(t, long(revision{}))
	expectOf(t, long(revision{}), keepCommand, run.ExitOK, "kept as")
	if text, _ := os.ReadFile("kept.toml"); !strings.Contains(string(text), `flags = ["-until=`) {
		t.Fatalf("the kept runs are whole:\n%s", text)
	}
	expectOf(t, long(revision{}), "recheck kept.toml", run.ExitSafety, "The trace is unchanged")
	expectOf(t, long(revision{stream: "b"}), "recheck kept.toml", run.ExitSafety, "view -until ")
	expectOf(t, long(revision{fixed: true}), "recheck kept.toml", run.ExitOK, "gone")
	expectOf(t, long(revision{blind: true}), "recheck kept.toml", run.ExitUnknown, "check: values")
	expectOf(t, long(revision{givesUp: true}), "recheck kept.toml", run.ExitUnknown, "the search gave up")
	expectOf(t, expectsEnd(long(revision{fixed: true})), "recheck kept.toml", run.ExitUnknown, "passes as a whole")
	editFile(t, "kept.toml", strings.NewReplacer("-until=", "-until=-").Replace)
	expectOf(t, long(revision{}), "recheck kept.toml", run.ExitUsage, "is not after the start")
}

// expectsEnd makes the check of a system fail on every truncated history.
func expectsEnd(s *System) *System {
	check := s.Check
	s.Check = func(h *history.History) []checker.Verdict {
		if h.Truncated {
			return []checker.Verdict{{Check: "values", Valid: checker.Violation, Summary: "a value is corrupt"}}
		}
		return check(h)
	}
	return s
}

func TestRunsStayWholeIfACheckExpectsTheirEnd(t *testing.T) {
	soak.Slow(t)
	long := func(v revision) *System {
		s := expectsEnd(v.system())
		s.Duration = 5 * time.Second
		return s
	}
	storeFailureOf(t, long(revision{}))
	expectOf(t, long(revision{}), keepCommand, run.ExitOK, "kept as")
	expectOf(t, long(revision{fixed: true}), "recheck kept.toml", run.ExitOK, "gone")
}
