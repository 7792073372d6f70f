package simtest

import (
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/checker/history"
	"simulacrum/internal/verdict/guarantee/guaranteetest"
	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/simtest/run"
	"simulacrum/simtest/world"
)

// operated returns three idle nodes and a spare, with an operator and no faults but the plan.
func operated(t *testing.T, o Operator, plan string) *System {
	t.Helper()
	p, err := nemesis.ParsePlan(plan)
	if err != nil {
		t.Fatal(err)
	}
	return &System{
		Name: "operated", Duration: 8 * time.Second, Recovery: time.Second, Operator: &o, Plan: p, Faults: []nemesis.Family{},
		Regions: []Region{{Nodes: 3, Spares: 1, Clients: 1}},
		Node:    func(env.Task, env.Env) error { return nil },
		Client: func(t env.Task, c *Client) error {
			for n := int64(1); t.Sleep(200*time.Millisecond) == nil && !c.Done(); n++ {
				c.OK(c.Begin("n1", history.Action{F: history.Write, Key: "k", Arg: history.Int(n)}))
				c.OK(c.Begin("n1", history.Action{F: history.Read, Key: "k", Result: history.Int(n)}))
			}
			return nil
		},
	}
}

// expectVerdict runs a system, and checks its exit code and that some verdict has a text.
func expectVerdict(t *testing.T, s *System, exit int, text string) *run.Result {
	t.Helper()
	r, err := Systems{s}.Run(run.Request{Scenario: s.Name, Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	if r.Exit != exit || !slices.ContainsFunc(r.Verdicts, func(v run.Verdict) bool { return strings.Contains(v.Summary, text) }) {
		t.Errorf("got exit %d, want %d and %q in %+v", r.Exit, exit, text, r.Verdicts)
	}
	return r
}

func TestReplicaChecks(t *testing.T) {
	type states = []ReplicaState
	usual := states{{Position: 9, Digest: "c"}, {Position: 5, Digest: "b"}, {Position: 2, Digest: "a"}}
	for _, c := range []struct {
		name, plan string
		n3         states // nil: it does not respond
		copies     int
		exit       int
		text       string
	}{
		{name: "equal", n3: usual, text: "equal digests at 3 positions"},
		{name: "diverged", n3: states{{Position: 9, Digest: "x"}, {Position: 5, Digest: "y"}}, exit: run.ExitSafety, text: "first at position 5"},
		{name: "other epoch", n3: states{{Position: 9, Epoch: "1", Digest: "x"}}, exit: run.ExitUnknown, text: "were not all compared"},
		{name: "lagging", n3: usual[1:], exit: run.ExitLiveness, text: "n3 is at position 5"},
		{name: "silent", exit: run.ExitLiveness, text: "does not report"},
		{name: "removed", plan: "at T+1s decommission n3", text: "2 members reached"},
		{name: "destroyed", plan: "at T+1s lose-disk n3", text: "2 members reached"},
		{name: "missing", n3: states{}, exit: run.ExitLiveness, text: "n3 has none"},
		{name: "enough copies", n3: states{}, copies: 2, text: "3 members reached"},
	} {
		t.Run(c.name, func(t *testing.T) {
			state := func(_ env.Task, _ *Client, node string) (states, error) {
				switch {
				case node != "n3":
					return usual, nil
				case c.n3 == nil:
					return nil, env.ErrRefused
				}
				return c.n3, nil
			}
			expectVerdict(t, operated(t, Operator{Replicas: &Replicas{State: state, Copies: c.copies}}, c.plan), c.exit, c.text)
		})
	}
}

func equalState(env.Task, *Client, string) ([]ReplicaState, error) {
	return []ReplicaState{{Position: 1, Digest: "a"}}, nil
}

func TestReplicasWithoutEvidenceDoNotPass(t *testing.T) {
	refused := func(env.Task, *Client, string) ([]ReplicaState, error) { return nil, env.ErrRefused }
	expectVerdict(t, operated(t, Operator{Replicas: &Replicas{State: refused}}, ""), run.ExitVacuous, "no node ever reported")
	hangs := func(t env.Task, _ *Client, _ string) error { return t.Sleep(time.Hour) }
	expectVerdict(t, operated(t, Operator{Replicas: &Replicas{State: equalState, Read: hangs}}, ""), run.ExitUnknown, "did not finish")
}

func TestFinalReadsReachEachMember(t *testing.T) {
	staleOnSpare := func(_ env.Task, c *Client, node string) error {
		if node == "n4" {
			c.OK(c.Begin(node, history.Action{F: history.Read, Key: "k", Result: history.Int(1)}))
		}
		return nil
	}
	o := Operator{Replicas: &Replicas{State: equalState, Read: staleOnSpare}}
	expectVerdict(t, operated(t, o, ""), run.ExitOK, "")
	expectVerdict(t, operated(t, o, "at T+1s add-node n4"), run.ExitSafety, "")
}

func TestMemberChangesAreRetriedAndOrdered(t *testing.T) {
	var calls []string
	logged := func(name string, failures int) func(env.Task, *Client, string, string) error {
		return func(_ env.Task, c *Client, _, _ string) error {
			calls = append(calls, name+" "+strings.Join(c.Members(), ""))
			failures--
			if failures >= 0 {
				return env.ErrTimeout
			}
			return nil
		}
	}
	r := expectVerdict(t, operated(t, Operator{Operations: []Operation{
		{Name: "add-node", Do: logged("add", 1)}, {Name: "promote", After: "add-node", Do: logged("promote", 0)},
		{Name: "decommission", Do: logged("remove", 0)}, {Name: "leader-transfer", Do: logged("transfer", 0)},
	}}, `at T+1s decommission n2 drawn
		at T+2s add-node n4
		at T+2.1s operate n4 name=promote
		at T+3s operate n1 name=promote drawn
		at T+4s decommission n1 drawn
		at T+5s leader-transfer all`), run.ExitOK, "4 of 5 attempts")
	if want := []string{"add n1n2n3", "add n1n2n3", "promote n1n2n3n4", "remove n1n2n3n4", "transfer n2n3n4"}; !slices.Equal(calls, want) {
		t.Errorf("got %q, want %q", calls, want)
	}
	for i, want := range []int64{0, 1, 1, 0, 1, 1} {
		if r.Faults[i].Effects != want {
			t.Errorf("%+v: want %d effects", r.Faults[i], want)
		}
	}
}

func TestOperationMustSucceed(t *testing.T) {
	stuck := func(env.Task, *Client, string, string) error { return errors.New("stuck") }
	for name, plan := range map[string]string{"compact": "", "add-node": "at T+1s add-node n4 drawn"} {
		o := Operator{Operations: []Operation{{Name: name, Do: stuck}}}
		expectVerdict(t, operated(t, o, plan), run.ExitOK, "")
		o.Operations[0].MustSucceed = true
		r := expectVerdict(t, operated(t, o, plan), run.ExitLiveness, name+" did not succeed")
		guaranteetest.WantViolated(t, r.Guarantees, "Administrative operations")
	}
}

// The damage survives healing and a power loss, and spares the files that do not match.
func TestFileDamageStays(t *testing.T) {
	const content = "0123456789"
	for _, damage := range []string{"flipped", "truncated", "emptied", "removed"} {
		s := operated(t, Operator{}, "at T+1s disk-stall n2 for 1s drawn\nat T+1.5s file-damage n2 for 1s files=*.blk damage="+damage+"\nat T+4s power-loss all for 1s")
		var changed []string
		s.Node = func(_ env.Task, e env.Env) error {
			if _, err := e.FS().Stat("a.idx"); err != nil {
				return errors.Join(WriteFile(e.FS(), "a.blk", []byte(content)), WriteFile(e.FS(), "a.idx", []byte(content)))
			}
			for _, name := range []string{"a.blk", "a.idx"} {
				var data []byte
				if f, err := e.FS().Open(name); err == nil {
					data, _ = io.ReadAll(f)
				}
				if string(data) != content {
					changed = append(changed, e.Name()+" "+name)
				}
			}
			return nil
		}
		expectVerdict(t, s, run.ExitOK, "")
		if !slices.Equal(changed, []string{"n2 a.blk", "n2 a.blk"}) {
			t.Errorf("%s: the restarts found changes in %q", damage, changed)
		}
	}
}

// A node that accepts the leadership and cannot hand it over is found, whichever it is.
func TestEachNodeMustTransferLeadership(t *testing.T) {
	for stuck, exit := range map[string]int{"": run.ExitOK, "n2": run.ExitLiveness, "n3": run.ExitLiveness} {
		transfer := func(_ env.Task, c *Client, node, via string) error {
			if via == stuck || via == node {
				return errors.New("refused")
			}
			world.AnnounceRole(c, node, "leader")
			return nil
		}
		s := operated(t, Operator{Operations: []Operation{{Name: "leader-transfer", Via: "role:leader", Do: transfer, MustSucceed: true}}}, "")
		expectVerdict(t, withLeader(s, "n1"), exit, "")
	}
}

// withLeader has one node announce the role leader, and each node reach the probe "tick" once, in order.
func withLeader(s *System, leader string) *System {
	s.Probes = []env.Probe{"role: leader", "tick"}
	s.Node = func(_ env.Task, e env.Env) error {
		if e.Name() == leader {
			e.Probe("role: leader")
		}
		e.After(time.Duration(e.Name()[1]-'0')*time.Second, "tick", func() { e.Probe("tick") })
		return nil
	}
	return s
}

func TestTriggerAsRole(t *testing.T) {
	var target string
	compact := func(_ env.Task, _ *Client, node, _ string) error {
		target = node
		return nil
	}
	s := operated(t, Operator{Operations: []Operation{{Name: "compact", Do: compact}}}, `at probe "tick" any #1 as leader operate name=compact`)
	expectVerdict(t, withLeader(s, "n2"), run.ExitOK, "")
	if target != "n2" {
		t.Errorf("the operation went to %q", target)
	}
}

func TestClientsStayDownDuringFinalChecks(t *testing.T) {
	slowRead := func(t env.Task, _ *Client, _ string) error { return t.Sleep(time.Second) }
	s := operated(t, Operator{Replicas: &Replicas{State: equalState, Read: slowRead}}, "")
	work := s.Client
	s.Client = func(task env.Task, c *Client) error {
		if c.Done() {
			t.Error("a client was restarted")
		}
		return work(task, c)
	}
	expectVerdict(t, s, run.ExitOK, "")
}

// n3 catches up only with a write after healing, so exactly the seeds without one fail.
func TestSomeSeedsStopAtHealing(t *testing.T) {
	state := func(_ env.Task, c *Client, node string) ([]ReplicaState, error) {
		isLate := func(op history.Op) bool { return op.Call > int64(c.run.Healed) }
		if node == "n3" && !slices.ContainsFunc(c.run.Recorder.History().Ops, isLate) {
			return []ReplicaState{{Digest: "empty"}}, nil
		}
		return equalState(nil, c, node)
	}
	s := operated(t, Operator{Replicas: &Replicas{State: state}}, "at T+1s pause n3 for 1s drawn")
	s.Probe = func(_ env.Task, c *Client, key string) error {
		c.OK(c.Begin("n1", history.Action{F: history.Write, Key: key, Arg: history.Int(1000)}))
		return nil
	}
	exits := map[int]int{}
	for seed := range uint64(12) {
		r, err := Systems{s}.Run(run.Request{Scenario: s.Name, Seed: seed + 1})
		if err != nil {
			t.Fatal(err)
		}
		exits[r.Exit]++
	}
	if len(exits) != 2 || exits[run.ExitOK] == 0 || exits[run.ExitLiveness] == 0 {
		t.Errorf("runs by exit code: %v", exits)
	}
}
