package simtest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/checker/history"
	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/simtest/run"
)

func runSystem(t *testing.T, s *System, q run.Request) *run.Result {
	t.Helper()
	if q.Seed = 1; q.Scenario == "" {
		q.Scenario = s.Name
	}
	r, err := Systems{s}.Run(q)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func tempFile(t *testing.T, name, text string) string {
	t.Helper()
	name = filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(name, []byte(text), 0o666); err != nil {
		t.Fatal(err)
	}
	return name
}

// calmCounter is a counter without drawn faults.
func calmCounter(syncs bool) *System {
	s := counter(syncs)
	s.Faults, s.Duration = []nemesis.Family{}, 8*time.Second
	return s
}

func TestPanicsAreAttributed(t *testing.T) {
	for want, node := range map[int]func(env.Task, env.Env) error{
		run.ExitSafety: func(env.Task, env.Env) error { _ = strings.Repeat("x", len(os.Args)-1000); return nil },
		// The innermost frame of this panic is in sim/env.
		run.ExitInternal: func(_ env.Task, e env.Env) error { env.Duration(e, &env.Knob{Name: "k"}); return nil },
	} {
		s := calmCounter(true)
		s.Node = node
		if r := runSystem(t, s, run.Request{}); r.Exit != want {
			t.Errorf("exit %d, want %d: %v %s", r.Exit, want, r.Verdicts, r.Internal)
		}
	}
}

func TestPrefixIsJudged(t *testing.T) {
	plan := tempFile(t, "plan.txt", "at T+1s crash n1 for 100ms times=12 every=400ms\n")
	for syncs, want := range map[bool]int{true: run.ExitVacuous, false: run.ExitSafety} {
		if r := runSystem(t, calmCounter(syncs), run.Request{Plan: plan, Until: 7 * time.Second}); r.Exit != want || !r.Cut {
			t.Errorf("syncs %t: exit %d, want %d: %v", syncs, r.Exit, want, r.Verdicts)
		}
	}
}

func TestPlanExtendsTheWindow(t *testing.T) {
	r := runSystem(t, calmCounter(true), run.Request{Plan: tempFile(t, "plan.txt", "at T+20s crash n1 for 1s\n")})
	if r.Exit != run.ExitOK || len(r.Faults) != 1 || r.Faults[0].Effects == 0 {
		t.Errorf("exit %d, faults %v", r.Exit, r.Faults)
	}
}

func TestCommonSectionsApply(t *testing.T) {
	operations := func(text string) (n int64) {
		for _, c := range runSystem(t, calmCounter(true), run.Request{Scenario: tempFile(t, "s.toml", "duration = \"4s\"\n"+text)}).Operations {
			n += c.OK
		}
		return n
	}
	usual := operations("")
	for _, text := range []string{
		"[disk]\nprofile = \"spinning\"\n",
		"[network]\nbetween-regions = \"200ms\"\n[[topology.region]]\nname = \"a\"\nnodes = 1\n[[topology.region]]\nname = \"b\"\nclients = 3\n",
	} {
		if slow := operations(text); slow == 0 || slow > usual*3/4 {
			t.Errorf("%d operations, and %d with\n%s", usual, slow, text)
		}
	}
}

// A file in the format of earlier releases gives the same run as the scenario that it recorded.
func TestLegacyFile(t *testing.T) {
	const fault = "at T+2s crash n1 for 1s"
	want := runSystem(t, counter(true), run.Request{Duration: 8 * time.Second, Plan: tempFile(t, "plan.txt", fault)})
	text := fmt.Sprintf("system = \"counter\"\nseed = 1\nduration = \"8s\"\nclients = 3\nfaults = [%q]\n", fault)
	if got := runSystem(t, counter(true), run.Request{Scenario: tempFile(t, "old.toml", text)}); got.Trace != want.Trace {
		t.Errorf("trace %s, want %s", got.Trace, want.Trace)
	}
}

// A key that clients used only before healing is probed, and judged by what the probe finds.
func TestKeysAreProbed(t *testing.T) {
	for broken, want := range map[bool]int{false: run.ExitOK, true: run.ExitLiveness} {
		read := func(c *Client, key string, fails bool) (err error) {
			op := c.Begin("n1", history.Action{F: history.Read, Key: key})
			if fails {
				err = errors.New("unavailable")
				c.Failed(op, err)
			} else {
				op.Actions[0].Result = history.NoKey()
				c.OK(op)
			}
			return err
		}
		s := calmCounter(true)
		work, probed := s.Client, []string{}
		s.Client = func(task env.Task, c *Client) error { return errors.Join(read(c, "rare", false), work(task, c)) }
		s.Probe = func(_ env.Task, c *Client, key string) error {
			probed = append(probed, key)
			return read(c, key, broken)
		}
		if r := runSystem(t, s, run.Request{}); r.Exit != want || !slices.Equal(slices.Compact(probed), []string{"rare"}) {
			t.Errorf("broken %t: exit %d, want %d; probed %v: %v", broken, r.Exit, want, probed, r.Verdicts)
		}
	}
}

func TestInputsAreListed(t *testing.T) {
	s := calmCounter(true)
	s.Inputs = func() ([]string, error) { return []string{"server.wasm"}, nil }
	q := run.Request{Scenario: tempFile(t, "s.toml", ""), Plan: tempFile(t, "plan.txt", ""), Seed: 1}
	if got, err := run.Inputs(Systems{s}, q); err != nil || !slices.Equal(got, []string{q.Scenario, q.Plan, "server.wasm"}) {
		t.Errorf("inputs %v, %v", got, err)
	}
}
