package simtest

import (
	"os"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"simulacrum/checker/history"
	"simulacrum/internal/host/soak"
	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/simtest/run"
)

// lateSystem returns a system whose client starts after a delay, and reads a corrupt value in the given
// round. Each round takes a second. There is no round 0.
func lateSystem(delay time.Duration, round int) *System {
	s := revision{}.system()
	s.Duration = 20 * time.Second
	s.Client = func(t env.Task, c *Client) error {
		t.Sleep(delay)
		for i := 1; !c.Done(); i++ {
			c.OK(c.Begin("n1", history.Action{F: history.Write, Key: "x", Arg: history.Int(1)}))
			op := c.Begin("n1", history.Action{F: history.Read, Key: "x"})
			op.Actions[0].Result = history.Int(1)
			if i == round {
				op.Actions[0].Result = history.Int(2)
			}
			c.OK(op)
			t.Sleep(time.Second)
		}
		return nil
	}
	return s
}

// keepFromFile changes to a new directory, and keeps the failure of the first seed of test.toml after shrinking it.
func keepFromFile(t *testing.T, s *System, text string) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("test.toml", []byte(text), 0o666); err != nil {
		t.Fatal(err)
	}
	shrunk, err := Systems{s}.Shrink(run.Request{Scenario: "test.toml", Seed: 1}, func() bool { return true }, (*run.Result).Violated)
	if err == nil {
		err = os.WriteFile("shrunk.toml", []byte(shrunk.Text), 0o666)
	}
	if err != nil {
		t.Fatal(err)
	}
	expectOf(t, s, "keep -jobs 1 -o kept/kept.toml shrunk.toml", run.ExitOK, "The original, test.toml, failed on 20 of 20")
}

func TestGoneNeedsASweepOfTheOriginal(t *testing.T) {
	soak.Slow(t)
	const recheck = "recheck -jobs 1 kept/kept.toml"
	fixed := lateSystem(0, 0)
	keepFromFile(t, lateSystem(0, 1), `duration = "20s"`)
	expectOf(t, lateSystem(0, 18), recheck, run.ExitSafety, "but the original, test.toml, has the failure")
	expectOf(t, lateSystem(10*time.Second, 1), recheck, run.ExitSafety, "no longer has this failure, but run 2 near it has")
	expectOf(t, fixed, recheck, run.ExitOK, "whatever the original says: clocks.offsets, duration")
	expectOf(t, fixed, recheck+" -budget 1ns", run.ExitUnknown, "The budget ended first")

	editFile(t, "test.toml", func(string) string { return `duration = "40s"` })
	expectOf(t, lateSystem(0, 35), recheck, run.ExitSafety, "ignores these edits of test.toml: duration")

	if err := os.Remove("test.toml"); err != nil {
		t.Fatal(err)
	}
	expectOf(t, fixed, recheck, run.ExitUnknown, "was not swept: the file is missing")

	// Earlier releases recorded no original.
	editFile(t, "kept/kept.toml", func(text string) string { return text[:strings.Index(text, "[origin.pace]")] })
	expectOf(t, fixed, recheck, run.ExitUnknown, "only the reduced form is shown to pass")
	Replay(t, fixed, "kept/kept.toml")
}

func TestFixMayBeASetting(t *testing.T) {
	soak.Slow(t)
	s, isFixed := lateSystem(0, 1), &env.Knob{Name: "fixed", Doc: "removes the bug", Max: 1}
	s.Knobs = []*env.Knob{isFixed}
	s.Client = func(t env.Task, c *Client) error { return lateSystem(0, 1-int(c.Knob(isFixed))).Client(t, c) }
	keepFromFile(t, s, "[knobs]\nperturb = false\n")
	editFile(t, "test.toml", func(text string) string { return text + "set = {fixed = 1}" })
	expectOf(t, s, "recheck -jobs 1 kept/kept.toml", run.ExitOK, "all runs use its values: knobs.set")
}

func TestFaultBeforeTheFirstWriteIsNoEvidence(t *testing.T) {
	soak.Slow(t)
	crashing := func(delay time.Duration, round int) *System {
		s := lateSystem(delay, round)
		s.Plan, _ = nemesis.ParsePlan("at T+1500ms crash n1 for 100ms")
		return s
	}
	keepFromFile(t, crashing(0, 4), `duration = "8s"`)
	expectOf(t, crashing(0, 0), "recheck -jobs 1 kept/kept.toml", run.ExitOK, "gone")
	expectOf(t, crashing(2*time.Second, 0), "recheck -jobs 1 kept/kept.toml", run.ExitUnknown, "order: an acknowledged write, then crash, then a read of that key")
}

// The cases that Check draws are not those of the system's scenario, so that is not their original.
func TestFailureOfCheckHasNoOriginal(t *testing.T) {
	soak.Slow(t)
	buggy, fixed := lateSystem(0, 1), lateSystem(0, 0)
	writeFound(t, buggy, rapid.Custom(buggy.drawScenario).Example(1))
	t.Chdir(t.ArtifactDir())
	expectOf(t, buggy, "keep -jobs 1 -o kept.toml found.toml", run.ExitOK, "never call it gone")
	expectOf(t, fixed, "recheck -jobs 1 kept.toml", run.ExitUnknown, "only the reduced form is shown to pass")
	Replay(t, fixed, "kept.toml")
}
