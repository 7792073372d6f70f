package simtest

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"simulacrum/sim/env"
	"simulacrum/simtest/run"
)

// probedCounter is a counter whose node reaches the probe "boot" twice, and "never" not at all.
func probedCounter() *System {
	s := calmCounter(true)
	node := s.Node
	s.Probes = append(s.Probes, "boot", "never")
	s.Node = func(t env.Task, e env.Env) error {
		e.Probe("boot")
		e.Probe("boot")
		return node(t, e)
	}
	return s
}

func TestRequiredCounts(t *testing.T) {
	for _, c := range []struct {
		require string
		exit    int
		summary string
	}{
		{"boot = 2", run.ExitOK, `"boot": 2 of the required 2`},
		{"boot = 3", run.ExitVacuous, `too few events: "boot": 2 of the required 3`},
		{"boot = 1\nnever = 1", run.ExitVacuous, `too few events: "never": 0 of the required 1`},
	} {
		file := tempFile(t, "s.toml", "[require]\n"+c.require+"\n")
		r := runSystem(t, probedCounter(), run.Request{Scenario: file})
		if r.Exit != c.exit || !slices.ContainsFunc(r.Verdicts, func(v run.Verdict) bool { return v.Check == "require" && v.Summary == c.summary }) {
			t.Errorf("%q: exit %d, want %d: %v", c.require, r.Exit, c.exit, r.Verdicts)
		}
	}
}

func TestInvalidRequirements(t *testing.T) {
	for line, want := range map[string]string{
		"splits = 1":  `unknown probe or event "splits"`,
		`"a b" = 1`:   `unknown probe or event "a b"`,
		"never = 0":   "at least 1",
		`never = "x"`: "must be an integer",
	} {
		file := tempFile(t, "s.toml", "doc = \"a b\"\n[require]\nboot = 1\n"+line+"\n")
		err := Systems{probedCounter()}.Check(run.Request{Scenario: file, Seed: 1})
		var usage *run.UsageError
		if !errors.As(err, &usage) || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), fmt.Sprintf("%s:4", file)) {
			t.Errorf("%s: got %v, want a usage error in line 4 with %q", line, err, want)
		}
	}
}
