package simtest

import (
	"encoding/binary"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"simulacrum/checker/history"
	_ "simulacrum/internal/host/roomy"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
	"simulacrum/simtest/run"
)

// counter is a register on one node. It is right if it syncs what it writes before it answers.
func counter(syncs bool) *System {
	node := func(t env.Task, e env.Env) error {
		value := make([]byte, 8)
		if b, err := ReadFile(e.FS(), "value"); err != nil {
			return err
		} else if b != nil {
			copy(value, b)
		}
		one := &env.Semaphore{Free: 1}
		NewCalls(e, func(t env.Task, _ string, b []byte) ([]byte, error) {
			one.Acquire(t, "turn", -1)
			defer one.Release()
			if len(b) > 0 {
				if syncs {
					if err := WriteFile(e.FS(), "value", b); err != nil {
						e.Fatal(err)
					}
				}
				value = b
			}
			return value, nil
		})
		return nil
	}
	client := func(t env.Task, c *Client) error {
		calls, rng := NewCalls(c, nil), c.Rand("client")
		for !c.Done() {
			do, b := history.Action{F: history.Read, Key: "x"}, []byte(nil)
			if rng.IntN(2) == 0 {
				n := rng.Int64N(1 << 60)
				do, b = history.Action{F: history.Write, Key: "x", Arg: history.Int(n)}, binary.BigEndian.AppendUint64(nil, uint64(n))
			}
			op := c.Begin("n1", do)
			b, err := calls.Call(t, "n1", b, time.Second)
			if err != nil {
				c.Unknown(op, err)
			} else {
				if n := int64(binary.BigEndian.Uint64(b)); do.F == history.Read && n != 0 {
					op.Actions[0].Result = history.Int(n)
				} else if do.F == history.Read {
					op.Actions[0].Result = history.NoKey()
				}
				c.OK(op)
			}
			t.Sleep(time.Duration(rng.Int64N(int64(50 * time.Millisecond))))
		}
		return nil
	}
	return &System{Name: "counter", Doc: "a register on one node", Node: node, Client: client, Regions: []Region{{Name: "here", Nodes: 1, Clients: 3}}, Duration: 20 * time.Second}
}

// TestRight claims that nothing is found in a system that is right, in any of the ways to test it.
func TestRight(t *testing.T) {
	Run(t, counter(true), 1, 10)
	t.Run("drawn", func(t *testing.T) {
		soak.QuickChecks(t, 20)
		Check(t, counter(true))
	})
}

// TestWrong claims that a system which forgets is found out, that the run shrinks, and that what is left replays from its file to the same trace.
func TestWrong(t *testing.T) {
	all := Systems{counter(false)}
	for seed := uint64(1); seed <= 10; seed++ {
		q := run.Request{Scenario: "counter", Seed: seed}
		r, err := all.Run(q)
		if err != nil {
			t.Fatal(err)
		}
		if r.Exit != run.ExitSafety {
			continue
		}
		if again, _ := all.Run(q); again.Trace != r.Trace {
			t.Errorf("the traces of two runs of seed %d are %s and %s", seed, r.Trace, again.Trace)
		}
		least, err := all.Shrink(q, func() bool { return true }, func(r *run.Result) bool { return r.Exit == run.ExitSafety })
		if err != nil {
			t.Fatal(err)
		}
		file := filepath.Join(t.TempDir(), "least.toml")
		if err := os.WriteFile(file, []byte(least.Text), 0o666); err != nil {
			t.Fatal(err)
		}
		small, err := all.Run(run.Request{Scenario: file, Seed: seed})
		if err != nil {
			t.Fatal(err)
		}
		if small.Exit != run.ExitSafety || len(small.Faults) != 1 {
			t.Errorf("%s: its run ends with %d\n%s", least.Story, small.Exit, least.Text)
		}
		why, err := all.Run(run.Request{Scenario: file, Seed: seed, Why: 100, Record: &run.Window{To: 101}})
		if err != nil || len(why.Why) < 2 {
			t.Errorf("event 100 has the causes %q, %v", why.Why, err)
		}
		return
	}
	t.Error("no seed finds a system that forgets what it acknowledged")
}

// TestFailureIsTold claims that a failing run fails its test, with the line that makes it again and a report.
func TestFailureIsTold(t *testing.T) {
	soak.Slow(t)
	if os.Getenv("SIMTEST_WRONG") != "" {
		Run(t, counter(false), 1, 10)
		return
	}
	cmd := exec.Command(os.Args[0], "-test.run=^TestFailureIsTold$", "-test.artifacts", "-test.outputdir="+t.TempDir())
	cmd.Env = append(os.Environ(), "SIMTEST_WRONG=1")
	out, err := cmd.CombinedOutput()
	if err == nil {
		t.Fatalf("it passes:\n%s", out)
	}
	for _, want := range []string{"safety violation: register: not linearizable", "again: go test -run 'TestFailureIsTold$/seed_"} {
		if !strings.Contains(string(out), want) {
			t.Errorf("the output lacks %q:\n%s", want, out)
		}
	}
	_, rest, _ := strings.Cut(string(out), "report: ")
	page, _, _ := strings.Cut(rest, "\n")
	if _, err := os.Stat(page); err != nil {
		t.Error(err)
	}
}

// TestBadInput claims that what a person can mend is a usage error that says how.
func TestBadInput(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) string {
		name = filepath.Join(dir, name)
		if err := os.WriteFile(name, []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
		return name
	}
	const head = "system = \"counter\"\nseed = 1\nclients = 1\n"
	noNode := counter(true)
	noNode.Name, noNode.Node = "idle", nil
	all := Systems{counter(true), noNode}
	for _, c := range []struct {
		q    run.Request
		want string
	}{
		{run.Request{Scenario: "other"}, "use one of counter, idle"},
		{run.Request{Scenario: "idle"}, "needs both a Node and a Client"},
		{run.Request{Scenario: filepath.Join(dir, "none.toml")}, "no such file"},
		{run.Request{Scenario: write("unit.toml", head+"duration = \"30\"")}, "with its unit"},
		{run.Request{Scenario: write("key.toml", head+"duration = \"30s\"\nnodes = 3")}, "unknown key nodes"},
		{run.Request{Scenario: write("who.toml", head+"duration = \"30s\"\nfaults = [\"at T+3s crash n7 for 2s\"]")}, "n7"},
		{run.Request{Scenario: "counter", Plan: write("plan.txt", "at T+3s crsh n1 for 2s")}, "crsh"},
	} {
		_, err := all.Run(c.q)
		var usage *run.UsageError
		if !errors.As(err, &usage) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", c.q.Again(), err, c.want)
		}
	}
}
