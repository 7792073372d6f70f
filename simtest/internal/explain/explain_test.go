package explain_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/verdict/report"
	"simulacrum/sim/env"
	"simulacrum/simtest"
	"simulacrum/simtest/cli"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
	"simulacrum/simtest/world"
)

const (
	probeWrite   env.Probe = "write received"
	probeDropped env.Probe = "write dropped"
)

// register is a register on one node that keeps its value in a file. It drops one in dropOneIn
// writes (0: none), and syncs the others if syncs is set.
func register(dropOneIn int, syncs bool) *simtest.System {
	node := func(_ env.Task, e env.Env) error {
		value, err := simtest.ReadFile(e.FS(), "value")
		turn := &env.Semaphore{Free: 1}
		simtest.NewCalls(e, func(t env.Task, _ string, request []byte) ([]byte, error) {
			turn.Acquire(t, "turn", -1)
			defer turn.Release()
			if len(request) == 0 {
				return value, nil
			}
			if e.Probe(probeWrite); dropOneIn > 0 && e.Rand("drop").IntN(dropOneIn) == 0 {
				e.Probe(probeDropped)
				return nil, nil
			}
			if value = request; syncs {
				return nil, simtest.WriteFile(e.FS(), "value", value)
			}
			f, err := e.FS().Create("value", vfs.WriteCategoryUnspecified)
			if err != nil {
				return nil, err
			}
			defer f.Close()
			_, err = f.Write(value)
			return nil, err
		})
		return err
	}
	return &simtest.System{
		Name: "register", Node: node, Client: client, Probes: []env.Probe{probeWrite, probeDropped},
		Regions: []simtest.Region{{Name: "here", Nodes: 1, Clients: 1}}, Duration: 6 * time.Second,
	}
}

// client alternates between a write and a read, and repeats each until it succeeds.
func client(t env.Task, c *simtest.Client) error {
	calls := simtest.NewCalls(c, nil)
	for n := int64(1); !c.Done(); t.Sleep(100 * time.Millisecond) {
		action, request := history.Action{F: history.Read, Key: "x"}, ""
		if n%2 == 1 {
			action, request = history.Action{F: history.Write, Key: "x", Arg: history.Int(n)}, fmt.Sprint(n)
		}
		op := c.Begin("n1", action)
		response, err := calls.Call(t, "n1", []byte(request), time.Second)
		if err != nil {
			c.Unknown(op, err)
			continue
		}
		if v, err := strconv.ParseInt(string(response), 10, 64); err == nil {
			op.Actions[0].Result = history.Int(v)
		} else if request == "" {
			op.Actions[0].Result = history.NoKey()
		}
		c.OK(op)
		n++
	}
	return nil
}

// command runs the command line on a system. Each look at the clock advances it by a millisecond.
func command(t *testing.T, s *simtest.System, args ...string) (stdout, stderr string, exit int) {
	var out, errs bytes.Buffer
	now := time.Unix(0, 0)
	c := &output.Console{Out: &out, Err: &errs, Live: true, Now: func() time.Time { now = now.Add(time.Millisecond); return now }}
	exit = (&cli.Runs{Console: c, Runner: simtest.Systems{s}}).Main(append(args, "-out", t.TempDir()))
	return out.String(), errs.String(), exit
}

func resultOf(t *testing.T, s *simtest.System, args ...string) *run.Result {
	t.Helper()
	stdout, stderr, _ := command(t, s, append(args, "-json")...)
	var r run.Result
	if err := json.Unmarshal([]byte(stdout), &r); err != nil {
		t.Fatalf("%v\n%s%s", err, stdout, stderr)
	}
	return &r
}

// failingRun returns the flags of the first run with the given faults that has a violation.
func failingRun(t *testing.T, s *simtest.System, plan string) []string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "plan.txt")
	if err := os.WriteFile(file, []byte(plan), 0o600); err != nil {
		t.Fatal(err)
	}
	for seed := range uint64(40) {
		if r, err := (simtest.Systems{s}).Run(run.Request{Scenario: s.Name, Seed: seed + 1, Plan: file}); err != nil {
			t.Fatal(err)
		} else if r.Exit == run.ExitSafety {
			return []string{"-seed", fmt.Sprint(seed + 1), "-plan", file}
		}
	}
	t.Fatal("no seed fails")
	return nil
}

// A rare dropped write is found as the decisive event, and the fault is dropped.
func TestRareBug(t *testing.T) {
	soak.Slow(t)
	s := register(150, true)
	r := resultOf(t, s, append(failingRun(t, s, "at T+1s disk-slow n1 for 1s factor=2\n"), "-explain", "-jobs", "1")...)
	x := r.Explanation
	if r.Exit != run.ExitSafety || x == nil || x.Curve == nil || len(r.Faults) > 0 {
		t.Fatalf("exit %d, faults %v, explanation %+v", r.Exit, r.Faults, x)
	}
	drops := func(e report.Event) bool { return strings.Contains(strings.Join(e.Notes, "\n"), string(probeDropped)) }
	if !slices.ContainsFunc(x.Curve.Events, drops) {
		t.Errorf("the decisive window does not contain the dropped write: %+v", x.Curve)
	}
	if width := time.Duration(x.Curve.To - x.Curve.From); width > 250*time.Millisecond {
		t.Errorf("the window of %v spans more than two operations: %v", width, x.Curve.Points)
	}
	if page, err := os.ReadFile(r.Files[0]); err != nil || !bytes.Contains(page, []byte("When it became inevitable")) {
		t.Errorf("the report lacks the explanation (%v)", err)
	}
	// The printed command repeats the explained run, and the suggested -why ends at the wrong read.
	event := r.Verdicts[slices.IndexFunc(r.Verdicts, func(v run.Verdict) bool { return v.Event > 0 })].Event
	again := resultOf(t, s, "-scenario", r.Scenario, "-why", fmt.Sprint(event))
	if again.Trace != r.Trace || !strings.Contains(again.Why[len(again.Why)-1], "ok r x") {
		t.Errorf("trace %s, want %s; causes %q", again.Trace, r.Trace, again.Why)
	}
}

// If every future has some violation, the window is that of the reported one.
func TestFrequentBug(t *testing.T) {
	soak.Slow(t)
	s := register(1, true)
	x := resultOf(t, s, "-explain", "-jobs", "1").Explanation
	first := x.Curve.Points[0]
	if first.Failed > 0 || first.Other != first.Total || x.Curve.ToEvent == 0 {
		t.Errorf("%+v", x.Curve)
	}
}

// A node that always panics when it restarts has a window from the fault to the panic.
func TestPredeterminedBug(t *testing.T) {
	s := register(0, true)
	serve := s.Node
	s.Node = func(task env.Task, e env.Env) error {
		if value, _ := simtest.ReadFile(e.FS(), "value"); len(value) > 0 {
			panic("cannot recover")
		}
		return serve(task, e)
	}
	x := resultOf(t, s, append(failingRun(t, s, "at T+2s crash n1 for 100ms\n"), "-explain", "-jobs", "1")...).Explanation
	if from, to := time.Duration(x.Curve.From), time.Duration(x.Curve.To); from != 2*time.Second || to < 2100*time.Millisecond || to > 2200*time.Millisecond {
		t.Errorf("the window is %v to %v: %+v", from, to, x.Blocks)
	}
}

// Of two faults only the power loss is needed, and the explanation names the file that it discarded.
func TestPowerLoss(t *testing.T) {
	soak.Slow(t)
	s := register(0, false)
	args := failingRun(t, s, "at T+1s disk-slow n1 for 1s factor=2\nat T+2.05s power-loss n1 for 20ms\n")
	stdout, stderr, exit := command(t, s, append(args, "-explain", "-jobs", "1")...)
	for _, want := range []string{"1 of 2 faults", "needed      at T+2.05", "(6 of 6 futures fail with it, 0 of 6 without)", "/value ", "no sync of the file", "When it became inevitable"} {
		if !strings.Contains(stdout, want) {
			t.Errorf("the output lacks %q", want)
		}
	}
	if t.Failed() || exit != run.ExitSafety || !strings.Contains(stderr, "forking futures") {
		t.Errorf("exit %d\n%s\n%.200s", exit, stdout, stderr)
	}

	// Without time for more runs, it claims nothing about the faults or the moment.
	x := resultOf(t, s, append(args, "-explain", "-jobs", "1", "-budget", "1ms")...).Explanation
	if len(x.Faults) != 2 || !x.Faults[0].Untested || x.Curve != nil || !strings.Contains(x.Blocks[0].Text, "stopped early") {
		t.Errorf("with no budget: %+v", x)
	}
}

func TestNothingToExplain(t *testing.T) {
	if _, stderr, exit := command(t, register(0, true), "-explain"); exit != run.ExitOK || !strings.Contains(stderr, "nothing to explain") {
		t.Errorf("exit %d: %s", exit, stderr)
	}
}

// A fault that starts after the run has failed is not needed, even if there was no time to drop it.
func TestLateFault(t *testing.T) {
	s := register(0, false)
	args := failingRun(t, s, "at T+1.05s power-loss n1 for 20ms\nat T+3s disk-slow n1 for 1s factor=2\n")
	faults := resultOf(t, s, append(args, "-explain", "-jobs", "1", "-budget", "1ms")...).Explanation.Faults
	if len(faults) != 2 || !faults[0].Untested || faults[1].Untested || faults[1].Needed {
		t.Errorf("%+v", faults)
	}
}

// A scenario with fewer clients is not a reduction if its run has many more events.
func TestReductionDoesNotGrowTheRun(t *testing.T) {
	soak.Slow(t)
	s := register(1, true)
	s.Regions[0].Clients = 2
	serve := s.Node
	s.Node = func(task env.Task, e env.Env) error {
		if len(world.Topology(e).Clients) == 1 {
			e.Go("poll", func(task env.Task) {
				for task.Sleep(10*time.Microsecond) == nil {
				}
			})
		}
		return serve(task, e)
	}
	if r := resultOf(t, s, "-explain", "-jobs", "1"); r.Explanation == nil || r.Clients != 2 {
		t.Errorf("the reduced run has %d clients and %d events", r.Clients, r.Events)
	}
}

// A check of the final state names no event, so the window comes from stopping the clients earlier.
func TestFinalStateViolation(t *testing.T) {
	soak.Slow(t)
	const damagedAt = 3 * time.Second
	s := register(0, true)
	s.Check = func(h *history.History) []checker.Verdict {
		v := checker.Verdict{Check: "final-state", Valid: checker.OK}
		if slices.ContainsFunc(h.Ops, func(op history.Op) bool { return op.Call > int64(damagedAt) }) {
			v.Valid, v.Summary = checker.Violation, "damaged"
		}
		return []checker.Verdict{v}
	}
	x := resultOf(t, s, "-explain", "-jobs", "1").Explanation
	if from, to := time.Duration(x.Curve.From), time.Duration(x.Curve.To); to < damagedAt || to-from > time.Second || from > damagedAt+200*time.Millisecond {
		t.Errorf("the window is %v to %v: %+v", from, to, x.Blocks)
	}
}

// A fault after which the run fails only rarely is not called needed.
func TestUndecidedFault(t *testing.T) {
	soak.Slow(t)
	s := register(0, true)
	serve := s.Node
	s.Node = func(task env.Task, e env.Env) error {
		if value, _ := simtest.ReadFile(e.FS(), "value"); len(value) > 0 && e.Rand("recovery").IntN(16) == 0 {
			panic("cannot recover")
		}
		return serve(task, e)
	}
	faults := resultOf(t, s, append(failingRun(t, s, "at T+1s crash n1 for 100ms\n"), "-explain", "-jobs", "1")...).Explanation.Faults
	if len(faults) != 1 || !faults[0].Undecided || faults[0].Needed || !strings.Contains(faults[0].Note, "0 of 24 without") {
		t.Errorf("%+v", faults)
	}
}

// A violation that cites an event is explained with that event and the restart in between. The
// power loss before both is needed, but what it discarded is irrelevant.
func TestContradiction(t *testing.T) {
	soak.Slow(t)
	s := register(0, false)
	serve := s.Node
	s.Node = func(task env.Task, e env.Env) error {
		starts := world.Shared(e, "starts", func() *[]uint64 { return new([]uint64) })
		for i := range 8 { // so that the power loss is certain to discard something
			if f, err := e.FS().Create(fmt.Sprint("unsynced", i), vfs.WriteCategoryUnspecified); err == nil {
				f.Write([]byte("data"))
				f.Close()
			}
		}
		*starts = append(*starts, world.Simulation(e).Events())
		if e.Log("vote %d", len(*starts)); len(*starts) == 3 {
			panic(fmt.Sprintf("has voted before (event %d)", (*starts)[1]))
		}
		return serve(task, e)
	}
	s.Check = func(*history.History) []checker.Verdict { return nil }
	stdout, _, _ := command(t, s, append(failingRun(t, s, "at T+1s power-loss n1 for 20ms\nat T+2s crash n1 for 20ms\n"), "-explain", "-jobs", "1")...)
	if !regexp.MustCompile(`(?s)that it contradicts.*vote 2.*n1: dies.*n1: starts.*vote 3.*inevitable`).MatchString(stdout) || strings.Contains(stdout, "Discarded") {
		t.Error(stdout)
	}
}
