package simtest

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
	"simulacrum/simtest/world"
)

// reportOf runs a system with a full report, and returns its result and its page.
func reportOf(t *testing.T, s *System) (*run.Result, string) {
	t.Helper()
	out := t.TempDir()
	r, err := Systems{s}.Run(run.Request{Scenario: s.Name, Seed: 1, Out: out})
	if err != nil || r.Timeline == nil {
		t.Fatalf("%v: no timeline in %+v", err, r)
	}
	page, err := os.ReadFile(filepath.Join(out, "index.html"))
	if err != nil {
		t.Fatal(err)
	}
	return r, string(page)
}

// The replicas apply ten commands a second. From position 35 on, n3 differs.
func TestDivergenceIsNarrowedAndHasATimeline(t *testing.T) {
	state := func(_ env.Task, c *Client, node string) ([]ReplicaState, error) {
		position := uint64(time.Duration(c.run.Sim.Now()) / (100 * time.Millisecond))
		return []ReplicaState{{Position: position, Digest: fmt.Sprint(node == "n3" && position >= 35)}}, nil
	}
	s := operated(t, Operator{Replicas: &Replicas{State: state, Every: time.Second}}, "at T+1s crash n1 for 100ms\nat T+3.2s power-loss n3 for 100ms\nat T+6s crash n3 for 100ms")
	s.Node = func(_ env.Task, e env.Env) error {
		e.Log("every node says this")
		if e.Name() != "n3" {
			return nil
		}
		e.Log("<b>refusing</b> an entry")
		f, err := e.FS().Create("unsynced", "")
		if err == nil {
			_, err = f.Write([]byte("data"))
		}
		return err
	}
	r, page := reportOf(t, s)
	if name := r.Findings[0].Name; name != "Divergent replicas, after a power loss" {
		t.Errorf("the finding is %q", name)
	}
	for _, want := range []string{"the first difference is at position 35", "They last agreed at position 34", "&lt;b&gt;refusing", "Timeline to the earliest"} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %q", want)
		}
	}
	timeline := r.Timeline.String()
	for text, wanted := range map[string]bool{
		"power-loss n3": true, "unsynced": true, "starts": true, "refusing": true,
		"every node says": false, "crash n1": false, "crash n3": false,
	} {
		if strings.Contains(timeline, text) != wanted {
			t.Errorf("%q is wanted: %t, in\n%s", text, wanted, timeline)
		}
	}
}

func TestTimelineHasTheProofWithItsProbes(t *testing.T) {
	s := operated(t, Operator{}, "")
	s.Operator, s.Probes = nil, []env.Probe{"cache hit", env.RolePrefix + "leader"}
	s.Node = func(_ env.Task, e env.Env) error {
		if e.Name() == "n2" {
			e.Probe(env.RolePrefix + "leader")
		}
		return nil
	}
	s.Client = func(t env.Task, c *Client) error {
		for _, action := range []history.Action{{F: history.Write, Key: "k", Arg: history.Int(1)}, {F: history.Read, Key: "k", Result: history.NoKey()}} {
			op := c.Begin("n1", action)
			c.Probe("cache hit")
			t.Sleep(time.Second)
			c.OK(op)
			t.Sleep(time.Second)
		}
		return nil
	}
	r, _ := reportOf(t, s)
	for _, want := range []string{"becomes leader", "calls op 0", "op 1: cache hit", "simtest/causes_test.go:", "ok r k = nothing"} {
		if timeline := r.Timeline.String(); !strings.Contains(timeline, want) {
			t.Errorf("%q is not in\n%s", want, timeline)
		}
	}
}

func TestOutageShowsRepeatedErrors(t *testing.T) {
	state := func(t env.Task, c *Client, node string) ([]ReplicaState, error) {
		if node == "n3" {
			return nil, env.ErrRefused
		}
		return equalState(t, c, node)
	}
	s := operated(t, Operator{Replicas: &Replicas{State: state}}, "")
	s.Node = func(t env.Task, e env.Env) error {
		for n := 0; t.Sleep(time.Second) == nil; n++ {
			world.Write(e, fmt.Appendf(nil, "error: cannot read snapshot %d\nall is well\n", n))
		}
		return nil
	}
	r, _ := reportOf(t, s)
	if timeline := r.Timeline.String(); strings.Count(timeline, "similar lines) error: cannot read snapshot") != 3 {
		t.Errorf("want the error of each node in\n%s", timeline)
	}
}

func TestOutageIsNamedByTheErrorThatOnlyItsNodeRepeats(t *testing.T) {
	outputs := map[string]string{
		"n1": "T+1s  failed to dial\nT+2s  failed to dial\nT+6s  bad snapshot 1: error\nT+7s  bad snapshot 2: error\nT+8s  failed to dial\n" +
			"T+8s  error: n5 is down\nT+9s  error: n5 is down\n",
		"n2": "T+1s  error: n5 is down\n",
	}
	output := func(node string) []byte { return []byte(outputs[node]) }
	if got := errorEvidence("n1", []string{"n1", "n2"}, output, 5e9); got != "with the error bad snapshot error" {
		t.Errorf("got %q", got)
	}
}

// silentMonitor makes a system count as one of guest programs.
type silentMonitor struct{}

func (silentMonitor) Verdicts() []checker.Verdict { return nil }
func (silentMonitor) Goals() []run.EventCount     { return nil }
func (silentMonitor) Stacks() string              { return "" }
func (silentMonitor) Coverage() run.Coverage      { return nil }
func (silentMonitor) Watch(nemesis.Patterns)      {}
func (silentMonitor) Matches(env.Probe) int64     { return 0 }
func (silentMonitor) Conclude(*harness.Outcome)   {}
func (silentMonitor) UnknownReply() string        { return "" }
func (silentMonitor) Doubts() []run.Doubt         { return nil }
func (silentMonitor) MissingNode() string         { return "" }

func TestOutageIsNamedByDamageBeforeErrors(t *testing.T) {
	lagging := func(_ env.Task, _ *Client, node string) ([]ReplicaState, error) {
		if node == "n3" {
			return []ReplicaState{{Position: 1, Digest: "a"}}, nil
		}
		return []ReplicaState{{Position: 2, Digest: "b"}}, nil
	}
	for plan, want := range map[string]string{
		"": ", with the error cannot read snapshot",
		"at T+1s file-damage n3 for 1s files=*.blk damage=flipped": ", after file-damage of *.blk",
	} {
		s := operated(t, Operator{Replicas: &Replicas{State: lagging}}, plan)
		s.Monitor = func(*world.World) Monitor { return silentMonitor{} }
		s.Node = func(t env.Task, e env.Env) error {
			err := WriteFile(e.FS(), "1.blk", []byte("data"))
			for e.Name() == "n3" && t.Sleep(time.Second) == nil {
				world.Write(e, []byte("cannot read snapshot 7\n"))
			}
			return err
		}
		if r := expectVerdict(t, s, run.ExitLiveness, "does not catch up"); !strings.HasSuffix(r.Findings[0].Name, want) {
			t.Errorf("with the plan %q, the finding is %q", plan, r.Findings[0].Name)
		}
	}
}

func TestUnusualGoroutinesComeFirst(t *testing.T) {
	got := unusualFirst("n1: g1\n  idle\nn1: g2\n  dial\nn2: g1\n  idle\nn2: g3\n  stuck", "n2")
	if want := "n2: g3\n  stuck\nn1: g2\n  dial\nn1: g1\n  idle\nn2: g1\n  idle"; got != want {
		t.Errorf("got\n%s", got)
	}
}

func TestFaultsOfItsNodesAreTheEvidenceOfADivergence(t *testing.T) {
	state := func(_ env.Task, c *Client, node string) ([]ReplicaState, error) {
		position := uint64(time.Duration(c.run.Sim.Now()) / time.Second)
		return []ReplicaState{{Position: position, Digest: fmt.Sprint(node == "n3" && position >= 5)}}, nil
	}
	const damage, crash = " for 1s files=*.blk damage=flipped\n", "at T+4.5s crash n3 for 100ms"
	for plan, want := range map[string]string{
		"at T+1s file-damage n3" + damage + crash:     ", after file-damage of *.blk",
		"at T+1s file-damage n1" + damage + crash:     ", after a restart",
		"at T+4.2s power-loss n3 for 100ms\n" + crash: ", after a power loss",
		"at T+1s add-node n4":                         ", after a change of the members",
		"at T+1s power-loss n3 for 100ms\nat T+4.5s crash n1 for 100ms\nat T+6s crash n3 for 100ms": "",
	} {
		s := operated(t, Operator{Replicas: &Replicas{State: state}}, plan)
		s.Node = func(_ env.Task, e env.Env) error { return WriteFile(e.FS(), "1.blk", []byte("data")) }
		if r := expectVerdict(t, s, run.ExitSafety, "position 5"); r.Findings[0].Name != "Divergent replicas"+want {
			t.Errorf("with the plan %q, the finding is %q", plan, r.Findings[0].Name)
		}
	}
}

func TestPanicOfItsNodeIsTheEvidenceOfADivergence(t *testing.T) {
	o := &harness.Outcome{Findings: []sim.Finding{{Machine: "n3", At: sim.Time(2 * time.Second)}}}
	v := &checker.Verdict{Nodes: []string{"n3"}, LastCorrect: int64(time.Second)}
	if got := divergenceEvidence(o, v, 3*time.Second); got != "after a restart" {
		t.Errorf("got %q", got)
	}
}

// n3 differs from T+2s on, but only from T+6s on is it seen at the position of another node.
func TestFaultAfterABurstIsNoEvidenceOfADivergence(t *testing.T) {
	state := func(_ env.Task, c *Client, node string) ([]ReplicaState, error) {
		second := uint64(time.Duration(c.run.Sim.Now()) / time.Second)
		differs := node == "n3" && second >= 2
		if differs && second < 6 {
			return nil, env.ErrRefused
		}
		return []ReplicaState{{Position: second, Digest: fmt.Sprint(differs)}}, nil
	}
	for anomalies, want := range map[int]string{1: "Divergent replicas, after a power loss", 4: "Divergent replicas"} {
		s := operated(t, Operator{Replicas: &Replicas{State: state, Every: time.Second}}, "at T+4.5s power-loss n3 for 100ms")
		s.Client = func(env.Task, *Client) error { return nil }
		s.CheckOnce = true
		s.Check = func(*history.History) []checker.Verdict {
			v := checker.Verdict{Check: "promises", Valid: checker.Violation, Summary: "T+3s c1: Always(\"promise 0\") failed"}
			for i := range anomalies {
				v.Details = append(v.Details, fmt.Sprintf(`T+%gs c1: Always("promise %d") failed`, 3+float64(i)/4, i))
			}
			v.AddAnomaly("failed-program-assertion", int64(3*time.Second))
			return []checker.Verdict{v}
		}
		r := expectVerdict(t, s, run.ExitSafety, "position 6")
		if !slices.ContainsFunc(r.Findings, func(f run.Finding) bool { return f.Name == want }) {
			t.Errorf("with %d anomalies, want %q in %+v", anomalies, want, r.Findings)
		}
	}
}

func TestWaitsOmitTheSimulatorsFrames(t *testing.T) {
	s := operated(t, Operator{}, "")
	s.Operator = nil
	s.Node = func(_ env.Task, e env.Env) error {
		NewCalls(e, func(t env.Task, _ string, _ []byte) ([]byte, error) { return nil, t.Sleep(time.Hour) })
		return nil
	}
	s.Client = func(t env.Task, c *Client) error {
		for calls := NewCalls(c, nil); !c.Done(); {
			op := c.Begin("n1", history.Action{F: history.Read, Key: "k"})
			_, err := calls.Call(t, "n1", nil, 2*time.Second)
			c.Unknown(op, err)
		}
		return nil
	}
	_, page := reportOf(t, s)
	if !strings.Contains(page, "causes_test.go:") || strings.Contains(page, "calls.go:") {
		t.Error("the waits must have the frames of the system, and none of the simulator")
	}
}

func TestStoredRunWarnsOnlyOfWrittenFaultsThatAreCut(t *testing.T) {
	s := operated(t, Operator{}, "")
	for mark, warnings := range map[string]int{"": 1, " drawn": 0} {
		file := filepath.Join(t.TempDir(), "shrunk.toml")
		text := fmt.Sprintf("name = 'operated'\n[faults]\nfrom = '1s'\nto = '2s'\nmarks-drawn = true\nplan = ['at T+1s pause n2 for 5s%s']\n", mark)
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		r, err := Systems{s}.Run(run.Request{Scenario: file, Seed: 1})
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Count(strings.Join(r.Warnings, "\n"), "short"); got != warnings {
			t.Errorf("with the mark %q, the warnings are %q", mark, r.Warnings)
		}
	}
}
