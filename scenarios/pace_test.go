package scenarios

import (
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/db/server"
	"simulacrum/internal/host/soak"
	"simulacrum/simtest/spec"
)

// A seed that draws a small cluster, bursts and an early stop records all that in its scenario.
func TestVariedRunIsPinned(t *testing.T) {
	soak.Slow(t)
	s, err := Load("append")
	if err != nil {
		t.Fatal(err)
	}
	const seed = 1
	run := func(s *Scenario) *Result {
		r, err := s.Resolve(seed, server.Knobs(), server.Probes())
		if err != nil {
			t.Fatal(err)
		}
		res, err := Run(r, Options{})
		if err != nil {
			t.Fatal(err)
		}
		return res
	}
	res := run(s)
	if len(res.Topology.Nodes) >= 9 || res.Duration >= time.Duration(s.Duration) || res.Duration < res.Healed+shortTail {
		t.Errorf("%d nodes; healed at %v, stopped at %v", len(res.Topology.Nodes), res.Healed, res.Duration)
	}
	if i := slices.IndexFunc(res.Verdicts, func(v checker.Verdict) bool { return v.Valid != checker.OK }); i >= 0 {
		t.Error(res.Verdicts[i])
	}
	for _, f := range res.Plan.Faults {
		precedes := func(at spec.Duration) bool { return (f.At.T - time.Duration(at)).Abs() < 65*time.Millisecond }
		if f.At.Probe == "" && !slices.ContainsFunc(res.Scenario.Pace.Bursts, precedes) {
			t.Errorf("no burst precedes %s", f)
		}
	}
	text := res.Pin().String()
	pinned, err := Parse(text)
	if err != nil || strings.Contains(text, "[vary]") {
		t.Fatalf("%v\n%s", err, text)
	}
	if again := run(pinned); again.Hash != res.Hash {
		t.Errorf("the pinned scenario gives another run:\n%s", text)
	}
}

func TestPaceErrors(t *testing.T) {
	const topology = "\n[[topology.region]]\nname = \"a\"\nnodes = 3\nclients = 2\n"
	for _, c := range []struct{ text, want string }{
		{"[pace]\nbursts = [\"1s\"]", "burst-size = 0"},
		{"[pace]\nburst-size = 2\nbursts = [\"2s\", \"1s\"]", "must ascend"},
		{"[pace]\nburst-size = 2\n[workload]\nthink = \"0s\"", "never pause"},
		{"[vary]\npace = true\n[workload]\nname = \"tpcc\"", "has no bursts"},
		{"[vary]\nmin-nodes = -1", "min-nodes = -1"},
		{"[vary]\nnodes = 3", "accepts min-nodes, min-clients, distances, window, dense, choices, pace, tail, start, layout"},
	} {
		if _, err := Parse("name = \"x\"\n" + c.text + topology); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q: got %v, want an error with %q", c.text, err, c.want)
		}
	}
}
