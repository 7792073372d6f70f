package simtest

import (
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/host/soak"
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

// One run in twenty has the race.
func TestRareRaceIsKeptAndThenGone(t *testing.T) {
	soak.Slow(t)
	buggy := racySystem(false)
	storeFailureOf(t, buggy)
	expectOf(t, buggy, "keep -jobs 1 -budget 3s -o kept.toml run", run.ExitOK, "kept as")
	expectOf(t, buggy, "recheck kept.toml", run.ExitSafety, "still there")
	expectOf(t, racySystem(true), "recheck kept.toml", run.ExitOK, "gone")
}

// latentSystem returns a node that is seldom damaged at T+2s. One of two assertions notices that at T+8s.
// A second bug ends a tenth of all runs in between.
func latentSystem(hasSecondBug bool) *System {
	s := racySystem(true)
	s.Duration, s.Plan = 10*time.Second, nil
	s.Node = func(t env.Task, e env.Env) error {
		rng, damaged := e.Rand("node"), false
		e.Go("worker", func(t env.Task) {
			for tick := 1; t.Sleep(100*time.Millisecond) == nil; tick++ {
				switch {
				case tick == 20:
					damaged = rng.IntN(100) == 0
				case tick == 50 && hasSecondBug && rng.IntN(10) == 0:
					panic("a second bug")
				case tick == 80 && damaged:
					panic([]string{"the index is damaged", "the log is damaged"}[rng.IntN(2)])
				}
			}
		})
		return nil
	}
	return s
}

func TestKeepAddsTheSymptomsOfOneCause(t *testing.T) {
	soak.Slow(t)
	storeFailureOf(t, latentSystem(false))
	expectOf(t, latentSystem(true), "keep -jobs 1 -budget 3s -o kept.toml run", run.ExitOK, "The same cause can also end as safety violation: panics")
	text, _ := os.ReadFile("kept.toml")
	signatures := string(regexp.MustCompile(`(?m)^signatures = .*`).Find(text))
	if !strings.Contains(signatures, "index") || !strings.Contains(signatures, "log") || strings.Contains(signatures, "second") {
		t.Errorf("the file has the %s", signatures)
	}
}

func TestKeptRunsStopAfterTheViolation(t *testing.T) {
	soak.Slow(t)
	long := func(v revision) *System {
		s := v.system()
		s.Duration = 5 * time.Second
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
	s.CheckOnce = true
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
