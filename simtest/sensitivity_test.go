package simtest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/sim/env"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

// writers returns a system whose clients each write a key, and then read it if reads is set.
func writers(reads bool) *System {
	client := func(t env.Task, c *Client) error {
		for rng := c.Rand("values"); !c.Done(); t.Sleep(200 * time.Millisecond) {
			value := history.Int(rng.Int64N(1e12))
			c.OK(c.Begin("n1", history.Action{F: history.Write, Key: c.Name(), Arg: value}))
			if t.Sleep(time.Millisecond) == nil && reads {
				c.OK(c.Begin("n1", history.Action{F: history.Read, Key: c.Name(), Result: value}))
			}
		}
		return nil
	}
	return &System{Name: "writers", Duration: 3 * time.Second, Node: func(env.Task, env.Env) error { return nil }, Client: client}
}

func TestSensitivity(t *testing.T) {
	blind := writers(true)
	blind.Check = func(*history.History) []checker.Verdict { return []checker.Verdict{{Check: "mine", Valid: checker.OK}} }
	for _, c := range []struct {
		system *System
		exit   int
		says   string
	}{
		{writers(true), run.ExitOK, "% of the acknowledged writes"},
		{writers(false), run.ExitVacuous, "needs a successful read"},
		{blind, run.ExitUnknown, "accepted every corrupted history"},
	} {
		q := run.Request{Scenario: c.system.Name, Seed: 1, Out: filepath.Join(t.TempDir(), "run")}
		r, err := Systems{c.system}.Run(q)
		if err != nil {
			t.Fatal(err)
		}
		var summary strings.Builder
		if err := (&output.Console{Out: &summary, Details: true}).Run(q, r, true); err != nil || r.Exit != c.exit || !strings.Contains(summary.String(), c.says) {
			t.Errorf("want exit code %d and %q, got %v\n%s", c.exit, c.says, err, &summary)
		}
		if page, err := os.ReadFile(filepath.Join(q.Out, "index.html")); !strings.Contains(string(page), c.says) {
			t.Errorf("the report lacks %q: %v", c.says, err)
		}
	}
}

func TestCheckOnce(t *testing.T) {
	s, calls := writers(true), 0
	s.CheckOnce = true
	s.Check = func(*history.History) []checker.Verdict {
		calls++
		return nil
	}
	if _, err := (Systems{s}).Run(run.Request{Scenario: s.Name, Seed: 1}); err != nil || calls != 1 {
		t.Errorf("%d calls: %v", calls, err)
	}
}
