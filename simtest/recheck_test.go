package simtest

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/host/soak"
	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/recheck"
	"simulacrum/simtest/run"
)

// revision is a version of a system that compacts in two runs of three. Its bug then corrupts a value
// half of the time, which a client reads.
type revision struct {
	stream                               string // another one changes all traces
	fixed, neverCompacts, blind, repairs bool
	slow, panics, hasBugProbe, declares  bool
	givesUp                              bool // the check has no result for a corrupt value
}

func (v revision) system() *System {
	s := &System{Name: "toy", Regions: []Region{{Nodes: 1, Clients: 1}}, Faults: []nemesis.Family{}, Duration: time.Second, Probes: []env.Probe{"compacts", "repairs"}}
	if v.hasBugProbe || v.declares {
		s.Probes = append(s.Probes, "skips the lock")
	}
	s.Node = func(env.Task, env.Env) error { return nil }
	s.Client = func(t env.Task, c *Client) error {
		rng, value := c.Rand("client"+v.stream), history.Int(1)
		t.Sleep(time.Duration(1 + rng.IntN(1e6)))
		compacts := rng.IntN(3) > 0 && !v.neverCompacts
		corrupts := compacts && rng.IntN(2) == 0 && !v.fixed
		if compacts {
			c.Probe("compacts")
		}
		if corrupts && v.hasBugProbe {
			c.Probe("skips the lock")
		}
		if corrupts {
			value = history.Int(2)
		}
		for !c.Done() {
			c.OK(c.Begin("n1", history.Action{F: history.Write, Key: "x", Arg: history.Int(1)}))
			op := c.Begin("n1", history.Action{F: history.Read, Key: "x"})
			op.Actions[0].Result = value
			c.OK(op)
			t.Sleep(100 * time.Millisecond)
			if v.slow {
				t.Sleep(time.Minute)
			}
			if v.panics && op.ID > 10 {
				panic("a new bug")
			}
			if corrupts && v.repairs {
				c.Probe("repairs") // after the violation
			}
		}
		return nil
	}
	s.Check, s.CheckOnce = v.check, true
	return s
}

func (v revision) check(h *history.History) []checker.Verdict {
	for _, op := range h.Ops {
		if !v.blind && op.Actions[0].Result.String() == history.Int(2).String() {
			if v.givesUp {
				return []checker.Verdict{{Check: "values", Valid: checker.Unknown, Summary: "the search gave up"}}
			}
			return []checker.Verdict{{Check: "values", Valid: checker.Violation, Summary: "a value is corrupt", Ops: []int{op.ID}}}
		}
	}
	return []checker.Verdict{{Check: "values", Valid: checker.OK, Unjudged: v.blind}}
}

// expect runs a command line, and checks its exit code and a part of its output.
func (v revision) expect(t *testing.T, line string, exit int, part string) {
	t.Helper()
	expectOf(t, v.system(), line, exit, part)
}

func expectOf(t *testing.T, s *System, line string, exit int, part string) {
	t.Helper()
	var out strings.Builder
	all, args := Systems{s}, strings.Fields(line)
	c := recheck.Commands{Console: &output.Console{Out: &out, Err: &out}, Loader: recheck.Loader{Runner: all}}
	text, got := "", 0
	switch args[0] {
	case "keep":
		got = c.Keep(args[1:])
	case "recheck":
		got = c.Recheck(args[1:])
	default:
		text, got = runCommand(all, args...)
	}
	if text = cmp.Or(text, out.String()); got != exit || !strings.Contains(text, part) {
		t.Errorf("%s: exit code %d, want %d and %q:\n%s", line, got, exit, part, text)
	}
}

// storeFailure changes to a new directory, and stores a failing run in its folder "run".
func (v revision) storeFailure(t *testing.T) { storeFailureOf(t, v.system()) }

func storeFailureOf(t *testing.T, s *System) {
	t.Chdir(t.TempDir())
	for seed := range uint64(200) {
		r, err := Systems{s}.Run(run.Request{Scenario: "toy", Seed: seed + 1, Out: "run", Failures: true})
		if err != nil {
			t.Fatal(err)
		}
		if r.Exit == run.ExitSafety {
			return
		}
	}
	t.Fatal("no seed fails")
}

// luckyRevision returns one with the bug in which the seed of a file passes.
func luckyRevision(t *testing.T, file string) revision {
	for i := range 40 {
		v := revision{stream: fmt.Sprint(i)}
		if _, exit := runCommand(Systems{v.system()}, "-scenario", file); exit == run.ExitOK {
			return v
		}
	}
	t.Fatal("the seed always fails")
	return revision{}
}

func editFile(t *testing.T, file string, edit func(string) string) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err == nil {
		err = os.WriteFile(file, []byte(edit(string(text))), 0o666)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func TestReplayComparesWithItsOrigin(t *testing.T) {
	const replay = "-scenario run/scenario.toml"
	revision{}.storeFailure(t)
	lucky, fixed := luckyRevision(t, "run/scenario.toml"), revision{stream: "b", fixed: true}
	lucky.expect(t, replay, run.ExitOK, "this result proves nothing")
	lucky.expect(t, "recheck run", run.ExitSafety, "no longer has this failure, but run")
	revision{}.expect(t, "recheck run", run.ExitSafety, "The trace is unchanged")
	fixed.expect(t, "recheck -budget 20ms run", run.ExitUnknown, "former rate of the failure is unknown")
	fixed.expect(t, "keep -budget 20ms run", run.ExitUnknown, "not kept")

	for _, flag := range []string{"-shrink", "-explain"} {
		revision{}.expect(t, replay+" -budget 50ms -out small"+flag+" "+flag, run.ExitSafety, "")
		files, _ := filepath.Glob("small" + flag + "/*.toml")
		fixed.expect(t, "-scenario "+files[0], run.ExitOK, "build "+run.CurrentBuild("").Executable)
	}

	fixed.expect(t, "-seed 1 -out passed", run.ExitOK, "")
	fixed.expect(t, "recheck passed/toy-1", run.ExitOK, "still passes")
	editFile(t, "passed/toy-1/scenario.toml", strings.NewReplacer(`outcome = "ok"`, `outcome = "unknown"`).Replace)
	fixed.expect(t, "recheck passed", run.ExitUnknown, "cannot tell")

	// Earlier releases recorded the outcome only in results.json.
	editFile(t, "run/scenario.toml", func(text string) string { return text[:strings.Index(text, "[origin]")] })
	lucky.expect(t, replay, run.ExitOK, "values: a value is corrupt")
	editFile(t, "run/results.json", func(string) string { return "" })
	lucky.expect(t, replay, run.ExitOK, "records no outcome")
	lucky.expect(t, "recheck run", run.ExitSafety, "any violation counts")
}

const keepCommand = "keep -jobs 1 -budget 500ms -o kept.toml run"

func TestRecheckAnswers(t *testing.T) {
	soak.Slow(t)
	revision{}.storeFailure(t)
	revision{}.expect(t, keepCommand, run.ExitOK, "kept as kept.toml")
	for _, c := range []struct {
		revision
		exit, bisect int
		text         string
	}{
		{luckyRevision(t, "kept.toml"), run.ExitSafety, 1, "still there"},
		{revision{fixed: true}, run.ExitOK, 0, "kept.toml: gone"},
		{revision{neverCompacts: true}, run.ExitUnknown, 125, "probe: compacts"},
		{revision{fixed: true, slow: true}, run.ExitUnknown, 125, "successful operations"},
		{revision{givesUp: true}, run.ExitUnknown, 125, "the search gave up"},
		{revision{blind: true}, run.ExitUnknown, 125, "check: values"},
		{revision{fixed: true, panics: true}, run.ExitSafety, 125, "another violation"},
	} {
		c.expect(t, "recheck kept.toml", c.exit, c.text)
		if c.exit != run.ExitUnknown || soak.Enabled() { // a stale file takes the most runs
			c.expect(t, "recheck -bisect kept.toml", c.bisect, c.text)
		}
	}
	revision{}.expect(t, "recheck -bisect missing.toml", 128, "missing.toml")
	Replay(t, revision{fixed: true}.system(), "kept.toml")
	file, _ := filepath.Abs("kept.toml")
	t.Setenv("KEPT_FILE", file)
	if out := child(t, "^TestReplayOfAKeptFileFails$"); strings.Count(out, "--- FAIL") != 3 || !strings.Contains(out, "still there") || !strings.Contains(out, "is stale") {
		t.Errorf("Replay must fail for the bug and for a stale file:\n%s", out)
	}
	editFile(t, "kept.toml", strings.NewReplacer("\nfailed = ", "\nfailed = 999").Replace)
	revision{}.expect(t, "recheck kept.toml", run.ExitUsage, "failed <= reached")
}

// TestReplayOfAKeptFileFails is the child process of TestRecheckAnswers.
func TestReplayOfAKeptFileFails(t *testing.T) {
	if file := os.Getenv("KEPT_FILE"); inChild() {
		t.Run("bug", func(t *testing.T) { Replay(t, luckyRevision(t, file).system(), file) })
		t.Run("stale", func(t *testing.T) { Replay(t, revision{neverCompacts: true}.system(), file) })
	}
}

func TestFixMayRemoveAProbe(t *testing.T) {
	soak.Slow(t)
	buggy, unreached := revision{hasBugProbe: true, repairs: true}, revision{fixed: true, declares: true}
	buggy.storeFailure(t)
	buggy.expect(t, keepCommand, run.ExitOK, "kept as")
	revision{fixed: true}.expect(t, "recheck kept.toml", run.ExitOK, "no longer in this build: probe: skips the lock")
	unreached.expect(t, "recheck kept.toml", run.ExitUnknown, "add it to waived")
	editFile(t, "kept.toml", strings.NewReplacer("waived = []", `waived = ["probe: skips the lock"]`).Replace)
	unreached.expect(t, "recheck kept.toml", run.ExitOK, "gone")
}

func TestRecheckUsesTheRateOfASweep(t *testing.T) {
	soak.Slow(t)
	t.Chdir(t.TempDir())
	revision{}.expect(t, "-seeds 1-30 -json -out sweep", run.ExitSafety, `"build":{`)
	failures, _ := filepath.Glob("sweep/toy-*")
	revision{fixed: true}.expect(t, "recheck sweep", run.ExitOK, fmt.Sprintf("Before, %d of 29", len(failures)-1))
	revision{neverCompacts: true}.expect(t, "recheck sweep", run.ExitUnknown, "probe: compacts")
	revision{stream: "b"}.expect(t, "recheck sweep", run.ExitSafety, "more with its signature: still there")

	revision{}.expect(t, "-seeds 1-30 -shard 1/2 -out shards", run.ExitSafety, "")
	revision{fixed: true}.expect(t, "recheck shards", run.ExitUsage, "was not rechecked")
}

func TestOriginAimsFaultsAtRolesAndProbes(t *testing.T) {
	s := revision{panics: true, fixed: true, neverCompacts: true}.system()
	s.Regions[0].Nodes, s.Probes = 3, []env.Probe{"role: leader"}
	s.Node = func(t env.Task, e env.Env) error {
		if t.Sleep(200*time.Millisecond) == nil && e.Name() == "n2" {
			e.Probe("role: leader")
		}
		return nil
	}
	s.Plan, _ = nemesis.ParsePlan("at T+300ms pause n2 for 10ms\nat T+400ms pause n2,n3 for 10ms")
	stored := t.TempDir()
	r, err := Systems{s}.Run(run.Request{Scenario: "toy", Seed: 1, Out: stored})
	if err != nil {
		t.Fatal(err)
	}
	want := []string{`at probe "role: leader" any #1 delay 100ms pause for 10ms`, `at probe "role: leader" any #1 delay 200ms pause role:leader,n3 for 10ms`}
	if !slices.Equal(r.Origin.Aimed, want) {
		t.Errorf("the aimed faults are %q, want %q", r.Origin.Aimed, want)
	}

	// A recheck has recorded the probes, and repeats its run only for the diagram of the report.
	runs, node := 0, s.Node
	s.Node = func(t env.Task, e env.Env) error {
		if e.Name() == "n1" {
			runs++
		}
		return node(t, e)
	}
	out := t.TempDir()
	expectOf(t, s, "recheck -out "+out+" "+stored, run.ExitSafety, "still there")
	files, _ := filepath.Glob(filepath.Join(out, "*", run.PinnedFile))
	if len(files) != 1 {
		t.Fatalf("the stored files are %q", files)
	}
	if text, err := os.ReadFile(files[0]); err != nil || runs > 2 || !strings.Contains(string(text), "pause role:leader,n3") {
		t.Errorf("after %d runs, the stored file is (%v)\n%s", runs, err, text)
	}
}
