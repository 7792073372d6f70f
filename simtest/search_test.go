package simtest

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/internal/host/soak"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/sim/space"
	"simulacrum/simtest/cli"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
)

// searchable is a short run of counter with probes, so that runs differ in their features.
func searchable(syncs bool) Systems {
	s := counter(syncs)
	node := s.Node
	s.Duration, s.Recovery, s.Probes = 3*time.Second, 2*time.Second, []env.Probe{"started", "tick"}
	s.Node = func(t env.Task, e env.Env) error {
		e.Probe("started")
		e.Go("ticker", func(t env.Task) {
			for t.Sleep(300*time.Millisecond) == nil {
				e.Probe("tick")
			}
		})
		return node(t, e)
	}
	return Systems{s}
}

type searchResult struct {
	runs    []run.Result
	summary struct {
		Runs, Reused int
		Traces       string
		Search       struct{ Rounds, Of, Corpus int }
	}
}

func runCommand(all Systems, args ...string) (stdout string, exit int) {
	var out strings.Builder
	c := &output.Console{Out: &out, Err: &out, Now: time.Now}
	exit = (&cli.Runs{Console: c, Runner: all, Build: func() (string, error) { return "test", nil }}).Main(args)
	return out.String(), exit
}

func search(t *testing.T, all Systems, dir string, args ...string) (r searchResult) {
	t.Helper()
	text, _ := runCommand(all, append([]string{"-search", "-round", "4", "-json", "-out", dir}, args...)...)
	lines := strings.Split(strings.TrimSpace(text), "\n")
	r.runs = make([]run.Result, len(lines)-1)
	for i := range r.runs {
		if err := json.Unmarshal([]byte(lines[i]), &r.runs[i]); err != nil {
			t.Fatal(err, text)
		}
	}
	if err := json.Unmarshal([]byte(lines[len(lines)-1]), &r.summary); err != nil {
		t.Fatal(err, text)
	}
	return r
}

func TestSearchIsTheSameHoweverItIsDivided(t *testing.T) {
	soak.Slow(t)
	all := searchable(true)
	want := search(t, all, t.TempDir(), "-seeds", "1-14", "-jobs", "1")
	mutated := slices.DeleteFunc(slices.Clone(want.runs), func(r run.Result) bool { return r.Lineage == nil })
	if len(mutated) < 3 || mutated[0].Seed <= 4 || want.summary.Search.Rounds != 4 {
		t.Fatalf("%d of 14 runs are mutations: %+v", len(mutated), want.summary)
	}
	if got := search(t, all, t.TempDir(), "-seeds", "1-14", "-jobs", "3"); got.summary != want.summary {
		t.Errorf("with 3 jobs: %+v, want %+v", got.summary, want.summary)
	}

	dir := t.TempDir()
	search(t, all, dir, "-seeds", "1-6")
	if got := search(t, all, dir, "-seeds", "1-14").summary; got.Reused != 6 || got.Traces != want.summary.Traces || got.Search != want.summary.Search {
		t.Errorf("resumed: %+v, want %+v", got, want.summary)
	}

	dir = t.TempDir()
	if got := search(t, all, dir, "-seeds", "1-14", "-shard", "0/2").summary; got.Runs != 2 || got.Search.Rounds != 0 {
		t.Errorf("the first shard did not stop in the first round: %+v", got)
	}
	for i := range 7 {
		search(t, all, dir, "-seeds", "1-14", "-shard", fmt.Sprintf("%d/2", 1-i%2))
	}
	if got := search(t, all, dir, "-seeds", "1-14").summary; got.Reused != 14 || got.Traces != want.summary.Traces {
		t.Errorf("in shards: %+v, want %+v", got, want.summary)
	}
}

func TestSearchStoresFailuresThatReplayAlone(t *testing.T) {
	soak.Slow(t)
	all, dir := searchable(false), t.TempDir()
	all[0].Faults, all[0].Strength = []nemesis.Family{nemesis.Power}, 1 // so that mutations add power losses
	found := search(t, all, dir, "-seeds", "1-24")
	text, _ := runCommand(all, "-search", "-round", "4", "-seeds", "1-24", "-out", dir)
	replayed := 0
	for _, r := range found.runs {
		if r.Lineage == nil || r.Exit == run.ExitOK {
			continue
		}
		file := r.Files[slices.IndexFunc(r.Files, func(name string) bool { return strings.HasSuffix(name, run.PinnedFile) })]
		if out, exit := runCommand(all, "-scenario", file, "-out", dir); exit != r.Exit || !strings.Contains(out, r.Trace) {
			t.Errorf("seed %d has trace %s and exit code %d, but its scenario gives:\n%s", r.Seed, r.Trace, r.Exit, out)
		}
		isExample := strings.Contains(text, fmt.Sprintf("counter, seed %d:", r.Seed))
		if command := fmt.Sprintf("-scenario %s -seed %d", file, r.Lineage.Seed); isExample && !strings.Contains(text, command) {
			t.Errorf("the sweep does not print %s:\n%s", command, text)
		}
		replayed++
	}
	if replayed == 0 {
		t.Error("no mutation failed")
	}
}

func TestSearchAimsRacesAtRarePoints(t *testing.T) {
	soak.Slow(t)
	s := counter(true)
	node := s.Node
	s.Duration, s.Recovery, s.Faults = 6*time.Second, 2*time.Second, []nemesis.Family{}
	s.Node = func(t env.Task, e env.Env) error {
		e.Go("visitor", func(t env.Task) {
			if t.Sleep(2*time.Second) == nil && e.Rand("visitor").IntN(5) == 0 {
				_ = t.Park("rare", time.Millisecond) // it times out
			}
		})
		return node(t, e)
	}
	file := filepath.Join(t.TempDir(), "rare.toml")
	const text = `name = "rare"
system = "counter"
faults = {families = [], plan = ['at wait "visitor/start" n1 #1 race for 1s event=crash']}
`
	if err := os.WriteFile(file, []byte(text), 0o666); err != nil {
		t.Fatal(err)
	}
	aimed := 0
	for _, r := range search(t, Systems{s}, t.TempDir(), "-scenario", file, "-seeds", "1-60").runs {
		if r.Lineage == nil || len(r.Lineage.Aims) == 0 || len(r.Lineage.Mutations) > 0 {
			continue
		}
		first := r.Lineage.Aims[len(r.Lineage.Aims)-1].Cells[0]
		if !strings.HasSuffix(first.Probe, "/rare") {
			continue
		}
		if !slices.Contains(r.Spaces[0].Axes[0].Values, "wait rare") {
			t.Errorf("seed %d aims at the rare point, but does not reach it", r.Seed)
		}
		aimed += int(r.Spaces[0].Visits["wait rare | crash"])
	}
	if aimed == 0 {
		t.Error("no run has crashed a node at the rare point")
	}
}

func TestCellsAreFeatures(t *testing.T) {
	cells := &space.Space{Name: "cells", Axes: []space.Axis{{Name: "axis", Values: []string{"a"}}}}
	s := counter(true)
	s.Duration, s.Faults = 3*time.Second, []nemesis.Family{}
	s.Node = func(t env.Task, e env.Env) error {
		for i := 0; i < 5 && e.Name() == "n1" && t.Sleep(100*time.Millisecond) == nil; i++ {
			space.Of(e).Counter(cells).Fill("a")
		}
		return nil
	}
	r, err := Systems{s}.Run(run.Request{Scenario: s.Name, Seed: 1, Features: true})
	if err != nil {
		t.Fatal(err)
	}
	var visits []int
	for _, f := range r.Features {
		visits = append(visits, int(f.At.Round(100*time.Millisecond)/(100*time.Millisecond)))
	}
	if !slices.Equal(visits, []int{1, 2, 4}) {
		t.Errorf("the features are at the visits %v, want 1, 2 and 4", visits)
	}
}

func TestShapeKeepsTheVariationAndDrawsTheRest(t *testing.T) {
	file := filepath.Join(t.TempDir(), "varied.toml")
	const text = `name = "varied"
system = "counter"
[vary.choices]
duration = ['duration = "4s"', 'duration = "5s"', 'duration = "6s"', 'duration = "7s"']
`
	if err := os.WriteFile(file, []byte(text), 0o666); err != nil {
		t.Fatal(err)
	}
	prepare := func(seed uint64, l *run.Lineage) *harness.Setup {
		setup, _, err := searchable(true).Prepare(run.Request{Scenario: file, Seed: seed, Lineage: l})
		if err != nil {
			t.Fatal(err)
		}
		return setup
	}
	parent := prepare(1, nil)
	for seed := uint64(2); seed < 10; seed++ {
		child := prepare(seed, &run.Lineage{Seed: seed, Shape: new(uint64(1))})
		if child.Duration != parent.Duration || child.Plan.String() == parent.Plan.String() {
			t.Errorf("seed %d has the duration %v, want %v, and the plan\n%s", seed, child.Duration, parent.Duration, child.Plan)
		}
	}
}

func TestMutationsKeepThePast(t *testing.T) {
	soak.Slow(t)
	const moment = 18 * time.Second // later than the longest lead of a fork
	all := searchable(true)
	all[0].Duration = 30 * time.Second
	events := func(l *run.Lineage) (*harness.Setup, []sim.Event) {
		setup, _, err := all.Prepare(run.Request{Scenario: "counter", Seed: 1, Lineage: l})
		if err != nil {
			t.Fatal(err)
		}
		o, err := harness.Execute(setup, harness.Options{Record: true})
		if err != nil {
			t.Fatal(err)
		}
		return setup, o.Recorded
	}
	original, parent := events(nil)
	forks, faults := 0, 0
	for seed := range soak.Size[uint64](8, 20) {
		setup, child := events(&run.Lineage{Seed: 1, Mutations: []run.Mutation{{Seed: seed, Moment: run.Moment{At: moment, Probe: "tick"}}}})
		from, count := setup.Scenario.Faults.Forks[0].At, &forks
		for _, f := range setup.Plan.Faults {
			if !strings.Contains(original.Plan.String(), f.String()) {
				from, count = min(from, f.At.After), &faults
			}
		}
		same := 0
		for same < min(len(parent), len(child)) && parent[same].Hash == child[same].Hash {
			same++
		}
		if same == len(parent) {
			t.Fatalf("mutation %d repeats its parent", seed)
		}
		if *count++; time.Duration(parent[same].At) < from {
			t.Errorf("mutation %d changes the run at %s, before T+%v", seed, parent[same].At, from)
		}
	}
	if forks == 0 || faults == 0 {
		t.Errorf("%d forks and %d added faults changed the run", forks, faults)
	}
}

func TestLineagesReplaceDrawnOutages(t *testing.T) {
	const given = "at T+1.000s crash n1 for 10ms"
	file := filepath.Join(t.TempDir(), "given.toml")
	text := fmt.Sprintf("name = 'given'\nfaults = {families = ['power'], plan = [%q]}\n", given)
	if err := os.WriteFile(file, []byte(text), 0o666); err != nil {
		t.Fatal(err)
	}
	plan := func(l run.Lineage) []string {
		setup, _, err := searchable(true).Prepare(run.Request{Scenario: file, Lineage: &l})
		if err != nil {
			t.Fatal(err)
		}
		return setup.Scenario.Faults.Plan
	}
	inherited, total := 0, 0
	for seed := range uint64(10) {
		parent := plan(run.Lineage{Seed: seed, Reactive: true})
		if len(parent) < 4 || parent[0] != given || strings.Contains(fmt.Sprint(parent[1:]), "at T+") {
			t.Fatalf("seed %d: want the scenario's fault and reactions, got %q", seed, parent)
		}
		child := plan(run.Lineage{Seed: seed, Reactive: true, Mutations: []run.Mutation{{Seed: seed}}})
		for _, line := range parent {
			if total++; slices.Contains(child, line) {
				inherited++
			}
		}
	}
	if inherited == total || inherited < total/2 {
		t.Errorf("mutations keep %d of %d faults, want most but not all", inherited, total)
	}
}

func TestSystemsWithManyProbesGetMoreReactions(t *testing.T) {
	reactions := func(probes int) int {
		all := searchable(true)
		all[0].Faults = []nemesis.Family{nemesis.Power}
		for i := range probes {
			all[0].Probes = append(all[0].Probes, env.Probe(fmt.Sprint("probe ", i)))
		}
		setup, _, err := all.Prepare(run.Request{Scenario: "counter", Lineage: &run.Lineage{Seed: 1, Reactive: true}})
		if err != nil {
			t.Fatal(err)
		}
		return len(setup.Plan.Faults)
	}
	if few, many := reactions(0), reactions(300); many < 2*few {
		t.Errorf("%d reactions with few probes, and %d with many", few, many)
	}
}
