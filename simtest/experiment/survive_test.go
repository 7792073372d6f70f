package experiment

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/host/soak"
	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/simtest"
	"simulacrum/simtest/cli/flags"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/measure"
	"simulacrum/simtest/run"
	"simulacrum/simtest/sweep"
)

var (
	knobReplicas = &env.Knob{Name: "replicas", Default: 3, Min: 1, Max: 3, Doc: "nodes that have the data, from n1 on"}
	knobSharded  = &env.Knob{Name: "sharded", Max: 1, Doc: "1: every fifth request is for n3 alone"}
	knobLossy    = &env.Knob{Name: "lossy", Max: 1, Doc: "1: the check takes a failed request for lost data"}
)

// replicatedSystem serves a request if one of the nodes with its data answers.
func replicatedSystem() *simtest.System {
	node := func(_ env.Task, e env.Env) error {
		simtest.NewCalls(e, func(env.Task, string, []byte) ([]byte, error) { return nil, nil })
		return nil
	}
	client := func(t env.Task, c *simtest.Client) error {
		calls := simtest.NewCalls(c, nil)
		for i := 1; !c.Done() && t.Sleep(500*time.Millisecond) == nil; i++ {
			nodes := c.Nodes[:c.Knob(knobReplicas)]
			if c.Knob(knobSharded) == 1 && i%5 == 0 {
				nodes = c.Nodes[2:]
			}
			op := c.Begin("", history.Action{F: history.Write, Key: "k", Arg: history.Int(1)})
			if slices.ContainsFunc(nodes, func(n string) bool { _, err := calls.Call(t, n, nil, 300*time.Millisecond); return err == nil }) {
				c.OK(op)
			} else {
				c.Failed(op, fmt.Errorf("lossy=%d", c.Knob(knobLossy)))
			}
		}
		return nil
	}
	check := func(h *history.History) []checker.Verdict {
		if slices.ContainsFunc(h.Ops, func(op history.Op) bool { return op.Err == "lossy=1" }) {
			return []checker.Verdict{{Check: "toy", Valid: checker.Violation, Summary: "a write was lost"}}
		}
		return nil
	}
	return &simtest.System{Name: "replicated", Knobs: []*env.Knob{knobReplicas, knobSharded, knobLossy}, Node: node, Client: client, Check: check, CheckOnce: true}
}

// Its own fault would fail every run, so survive must not inject it.
const replicatedScenario = `system = "replicated"
name = "replicated"
topology.region = [{ name = "us-east-1", zones = ["a", "b"], nodes = 1, clients = 1 }, { name = "us-east-2", nodes = 1, clients = 1 }]
faults = { families = [], plan = ["at T+1s crash all for 40s"] }
[knobs]
perturb = false
[knobs.set]
`

func surviveJSON(t *testing.T, wantExit int, line string) (s survival) {
	t.Helper()
	out, _ := simulate(t, wantExit, line+" -json")
	if err := json.Unmarshal([]byte(out), &s); err != nil {
		t.Fatalf("%v in\n%s", err, out)
	}
	return s
}

func TestSurvive(t *testing.T) {
	soak.Slow(t)
	t.Chdir(t.TempDir())
	write(t, "spread.toml", replicatedScenario)
	write(t, "home.toml", replicatedScenario+"replicas = 2\n")
	write(t, "sharded.toml", replicatedScenario+"sharded = 1\n")
	out, _ := simulate(t, run.ExitLiveness, "survive spread.toml home.toml sharded.toml")
	contains(t, out, "spread: survives all 12 failures", "warning: home: its clients run a closed loop",
		"home: does not survive 3 of 12 failures: region us-east-1 crashed, region us-east-1 cut off, region us-east-1 destroyed",
		"home: survive injects its own failures, and leaves out faults.plan",
		// The other requests succeed, so there is no outage.
		"sharded: does not survive 3 of 12 failures: region us-east-2 crashed, region us-east-2 cut off, region us-east-2 destroyed",
		"failure objectives outage data us-east-1 us-east-2 objectives", "no failure met 0.0 s kept",
		"simulate -scenario simulate-out/survive-spread-home-sharded/home-region-n1-crashed.toml -seed 1")
	contains(t, read(t, "simulate-out/survive-spread-home-sharded/index.html"), `class="verdict violation"`, "every failure: 1 of 3", `href="../home-region-n1-crashed-1`)
}

func TestSurviveReportsLostData(t *testing.T) {
	soak.Slow(t)
	t.Chdir(t.TempDir())
	write(t, "a.toml", replicatedScenario+"replicas = 2\nlossy = 1\n")
	s := surviveJSON(t, run.ExitSafety, "survive a.toml")
	for _, row := range s.Rows {
		cell, lost := row.Cells[0], row.Place == "us-east-1"
		if (cell.Data == dataViolation) != lost || (*cell.Outage > 29) != lost || (cell.Regions[1].P90 == nil) != lost {
			t.Errorf("%s: %+v", row.Name, cell)
		}
	}
}

func TestSurviveShardsAndResumes(t *testing.T) {
	soak.Slow(t)
	t.Chdir(t.TempDir())
	write(t, "a.toml", replicatedScenario)
	const line = "survive a.toml -seeds 1-2"
	if s := surviveJSON(t, run.ExitOK, line+" -shard 0/2"); s.Runs != 13 || len(s.Rows)+len(s.Files) > 0 || s.Layouts[0].Survives {
		t.Errorf("a shard: %+v", s)
	}
	out, _ := simulate(t, run.ExitOK, line+" -shard 0/2")
	contains(t, out, "closed loop", "This was shard 0/2")
	if s := surviveJSON(t, run.ExitVacuous, line+" -jobs 0"); s.NotRun != 13 || s.Layouts[0].Survives {
		t.Errorf("with missing runs: %+v", s.Layouts[0])
	}
	if s := surviveJSON(t, run.ExitOK, line); s.Reused != 13 || s.Runs != 26 || !s.Layouts[0].Survives {
		t.Errorf("resumed: %+v", s)
	}
}

func TestFailuresOf(t *testing.T) {
	small := nemesis.Topology{Nodes: []nemesis.Place{{Name: "n1", Region: "x", Zone: "a"}, {Name: "n2", Region: "x", Zone: "b"}}}
	large := nemesis.Topology{Nodes: []nemesis.Place{{Name: "n1", Region: "x", Zone: "a"}, {Name: "n2", Region: "x", Zone: "a"}}}
	var got []string
	for _, f := range failuresOf([]nemesis.Topology{small, large}) {
		if f.Mode == modeCrashed {
			got = append(got, f.Level+" "+f.Place)
		}
	}
	if want := []string{"node n1 in x/a", "node n2 in x/a", "zone x/a", "zone x/b", "region x"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestSurviveNamesDestroyedData(t *testing.T) {
	soak.Slow(t)
	t.Chdir(t.TempDir())
	write(t, "a.toml", `system = "replicated"
name = "a"
topology.region = [{ name = "east", nodes = 3, clients = 1 }]
knobs.perturb = false`)
	out, _ := simulate(t, run.ExitSafety, "survive a.toml")
	contains(t, out, "LOST", "a, region east destroyed: all data")
	contains(t, read(t, "simulate-out/survive-a/index.html"), "a, region east destroyed: all data")
	for _, row := range surviveJSON(t, run.ExitSafety, "survive a.toml").Rows {
		if lost := row.Cells[0].Lost; (len(lost) > 0) != (row.Mode == modeDestroyed) {
			t.Errorf("%s lost %q", row.Name, lost)
		}
	}
}

func TestInconclusiveRunsMeetNothing(t *testing.T) {
	met, happened := run.Verdict{Check: harness.SLOCheck, Verdict: run.WordOK}, []run.Obligation{{Kind: "fault", Evidence: run.Met("")}}
	for name, r := range map[string]*run.Result{
		"vacuous":           {Obligations: happened, Verdicts: []run.Verdict{met, {Verdict: run.WordVacuous, Liveness: true}}},
		"unknown":           {Obligations: happened, Verdicts: []run.Verdict{met, {Verdict: run.WordUnknown}}},
		"not deterministic": {Obligations: happened, Verdicts: []run.Verdict{met}, Difference: "event 7"},
		"no effect":         {Obligations: []run.Obligation{{Kind: "fault", Evidence: run.NotThisRun("", "")}}, Verdicts: []run.Verdict{met}},
	} {
		r.Judge()
		cell := &survivalCell{Nodes: []string{"n1"}}
		s := &survival{Layouts: []*layout{{}}, Rows: []*survivalRow{{failure: failure{Mode: modeCrashed}, Cells: []*survivalCell{cell}}}}
		s.addResults(&sweep.Collection{Exit: r.Exit, Results: []*run.Result{r}}, &flags.Options{})
		if s.Exit == run.ExitOK || s.Layouts[0].Survives || cell.Objectives.Met > 0 || cell.Data == dataKept {
			t.Errorf("%s: exit %d, %s, %+v", name, s.Exit, s.Layouts[0].Summary, cell)
		}
		r.Measurements = &measure.Set{}
		compared := &report{Variants: []*variant{{}}}
		compared.addResults(&sweep.Collection{Exit: r.Exit, Results: []*run.Result{r}}, &flags.Options{})
		if compared.Exit == run.ExitOK || compared.Variants[0].Objectives.Met > 0 {
			t.Errorf("%s: a comparison is %s, with objectives %s", name, compared.Outcome, compared.Variants[0].Objectives)
		}
	}
}

func TestUnfinishedShardOfSurviveIsVacuous(t *testing.T) {
	var s survival
	s.addResults(&sweep.Collection{NotRun: 1}, &flags.Options{Shards: 2})
	if s.Exit != run.ExitVacuous {
		t.Errorf("exit code %d, want %d", s.Exit, run.ExitVacuous)
	}
}
