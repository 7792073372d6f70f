package experiment

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
	"simulacrum/simtest"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

var (
	knobLatency = &env.Knob{Name: "latency", Default: 10, Min: 1, Max: 1000, Doc: "of a request, in ms"}
	knobStall   = &env.Knob{Name: "stall", Max: 10, Doc: "seconds that a request at T+4s takes"}
	knobCorrupt = &env.Knob{Name: "corrupt", Max: 1, Doc: "1: the check fails"}
)

// toySystem has clients whose requests take exactly as long as the knobs say.
func toySystem() *simtest.System {
	client := func(t env.Task, c *simtest.Client) error {
		for elapsed := time.Duration(0); !c.Done(); {
			took := time.Duration(c.Knob(knobLatency)) * time.Millisecond
			if elapsed == 4*time.Second {
				took = max(took, time.Duration(c.Knob(knobStall))*time.Second)
			}
			op := c.Begin("n1", history.Action{F: history.Write, Key: "k", Arg: history.Int(1)})
			if err := t.Sleep(took); err != nil {
				return err
			}
			if c.Knob(knobCorrupt) == 1 && elapsed == 0 {
				c.Failed(op, errors.New("corrupt"))
			} else {
				c.OK(op)
			}
			elapsed += took
		}
		return nil
	}
	check := func(h *history.History) []checker.Verdict {
		if slices.ContainsFunc(h.Ops, func(op history.Op) bool { return op.Err == "corrupt" }) {
			return []checker.Verdict{{Check: "toy", Valid: checker.Violation, Summary: "corrupt"}}
		}
		return nil
	}
	return &simtest.System{Name: "toy", Knobs: []*env.Knob{knobLatency, knobStall, knobCorrupt}, Client: client, Check: check, CheckOnce: true,
		Node: func(env.Task, env.Env) error { return nil }}
}

const toyScenario = `duration = "10s"
[[topology.region]]
name = "east"
nodes = 3
clients = 1
[faults]
families = []
from = "2s"
to = "3s"
[knobs]
perturb = false
[knobs.set]
`

func write(t *testing.T, name, text string) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o777), os.WriteFile(name, []byte(text), 0o666)); err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, name string) string {
	t.Helper()
	data, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// simulate runs a subcommand on the toy system, checks its exit code, and returns what it printed.
func simulate(t *testing.T, wantExit int, line string) (stdout, stderr string) {
	t.Helper()
	var out, errs bytes.Buffer
	c := &Commands{Console: &output.Console{Out: &out, Err: &errs, Now: time.Now}, Runner: simtest.Systems{toySystem()},
		Build: func() (string, error) { return "test", nil }, BuiltIn: fstest.MapFS{"speed.toml": {Data: []byte(toyExperiment)}}}
	args, command := strings.Fields(line), c.Experiment
	if args[0] == "compare" {
		command = c.Compare
	} else if args[0] == "survive" {
		c.Runner, command = simtest.Systems{replicatedSystem()}, c.Survive
	}
	if exit := command(args[1:]); exit != wantExit {
		t.Fatalf("%s: exit code %d, want %d\n%s%s", line, exit, wantExit, &out, &errs)
	}
	return out.String(), errs.String()
}

func simulateJSON(t *testing.T, wantExit int, line string) (r report) {
	t.Helper()
	out, _ := simulate(t, wantExit, line+" -json")
	if err := json.Unmarshal([]byte(out), &r); err != nil {
		t.Fatalf("%v in\n%s", err, out)
	}
	return r
}

// contains checks that a text has each of the parts, ignoring the width of white space.
func contains(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(oneLine(text), part) {
			t.Errorf("%q is missing from\n%s", part, text)
		}
	}
}

func TestCompare(t *testing.T) {
	soak.Slow(t)
	t.Chdir(t.TempDir())
	write(t, "a.toml", toyScenario)
	write(t, "b.toml", toyScenario+"latency = 20\nstall = 2\n")
	out, errs := simulate(t, run.ExitOK, "compare -jobs 1 a.toml b.toml -seeds 1-2")
	contains(t, out, "a vs b: 4 runs: ok same workload, no faults", "knobs.set.latency - 20", "p50 10.0 ± 0.0 ms 20.0 ± 0.0 ms +100 %",
		"throughput 100 ± 0 op/s 37.6 ± 0.0 op/s -62 %", "availability 100.00 ± 0.00 % 75.00 ± 0.00 % -25.0 points",
		"longest-outage 0 ± 0 s 2.00 ± 0.00 s", "errors 0 ± 0 0 ± 0 ~", "from T+2s to T+10s")
	if errs != "" {
		t.Errorf("stderr: %s", errs)
	}
	contains(t, read(t, "simulate-out/compare-a-b/results.csv"), "b,p99,p99,,,,ms,2,20,0")

	if r := simulateJSON(t, run.ExitOK, "compare a.toml b.toml -seeds 1-3"); r.Reused != 4 || r.Runs != 6 {
		t.Errorf("a third seed: %d of %d runs were reused", r.Reused, r.Runs)
	}
	if r := simulateJSON(t, run.ExitOK, "compare a.toml b.toml -seeds 1-1 -warmup 7s"); r.Reused != 0 || r.Rows[0].Estimates[1].Mean != 50 {
		t.Errorf("another warm-up: %d runs were reused, and %s is %v", r.Reused, r.Rows[0].Name, r.Rows[0].Estimates[1].Mean)
	}
}

func TestCompareReportsDifferentConditions(t *testing.T) {
	soak.Slow(t)
	t.Chdir(t.TempDir())
	planned := strings.Replace(toyScenario, "families = []", `families = []`+"\n"+`plan = ["at T+2s crash n1 for 1s"]`, 1)
	drawn := strings.Replace(toyScenario, "families = []", `families = ["process"]`, 1)
	write(t, "plan.txt", "at T+2s crash n1 for 1s\n")
	for _, c := range []struct {
		name, a, b, flags    string
		sameWorkload, faults bool
	}{
		{"equal", planned, planned, "", true, true},
		{"clients", toyScenario, strings.Replace(toyScenario, "clients = 1", "clients = 2", 1), "", false, true},
		{"duration", toyScenario, strings.Replace(toyScenario, "10s", "11s", 1), "", false, true},
		{"plan", toyScenario, planned, "", true, false},
		{"healing", planned, strings.Replace(planned, `to = "3s"`, `to = "2.5s"`, 1), "", true, false},
		{"drawn", drawn, strings.Replace(drawn, "nodes = 3", "nodes = 7", 1), "", true, false},
		{"plan flag", drawn, strings.Replace(drawn, "nodes = 3", "nodes = 7", 1), " -plan plan.txt", true, true},
	} {
		write(t, "old/s.toml", c.a)
		write(t, "new/s.toml", c.b)
		line := "compare old/s.toml new/s.toml -jobs 0" + c.flags // parity needs no runs
		if p := simulateJSON(t, run.ExitVacuous, line).Parity; p.SameWorkload != c.sameWorkload || p.SameFaults != c.faults {
			t.Errorf("%s: %+v", c.name, p)
		}
		out, errs := simulate(t, run.ExitVacuous, line)
		if want := !c.sameWorkload || !c.faults; strings.Contains(out, "DIFFERENT") != want || strings.Contains(errs, "DIFFERENT") != want {
			t.Errorf("%s printed\n%s%s", c.name, out, errs)
		}
	}
}

func TestCompareJudgesRuns(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "old/toy.toml", toyScenario+"corrupt = 1\n")
	write(t, "new/toy.toml", toyScenario+"corrupt = 1\nlatency = 20\n")
	out, _ := simulate(t, run.ExitSafety, "compare old/toy.toml new/toy.toml -seeds 1-1")
	contains(t, out, "safety violation: toy: corrupt simulate -scenario new/toy.toml -seed 1", "include runs that failed")
	if reports, _ := filepath.Glob("simulate-out/toy*/index.html"); len(reports) != 2 {
		t.Errorf("scenarios of one name must have separate reports: %v", reports)
	}
}

const waiveClosedLoop = "waive = [\"closed-loop\"]\n"

func TestCompareShowsObjectives(t *testing.T) {
	soak.Slow(t)
	t.Chdir(t.TempDir())
	const slo = "[slo]\nlongest-outage = \"1s\"\n[[slo.latency]]\nshare = \"50%\"\nwithin = \"1s\"\n"
	write(t, "a.toml", waiveClosedLoop+toyScenario+slo)
	write(t, "b.toml", waiveClosedLoop+toyScenario+"stall = 2\n"+slo)
	write(t, "c.toml", toyScenario)
	out, _ := simulate(t, run.ExitLiveness, "compare a.toml b.toml c.toml -seeds 1-2")
	contains(t, out, "[slo] a b c objectives met MISSED -")
	contains(t, read(t, "simulate-out/compare-a-b-c/index.html"), `<section id="objectives">`, "MISSED")
}

func TestMissedPublishedFigureIsNotGreen(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "base.toml", toyScenario)
	const experiment = `name = "e"
base = "base.toml"
vary = [{ name = "latency", key = "knobs.set.latency", values = [100, 200] }]
measure = [{ metric = "p50" }]
quick = { only = { latency = ["100"] } }
[[published]]
measure = "p50"
figure = "about 90 ms"
source = "a paper"
`
	for bounds, want := range map[string][2]string{
		"max = 100": {"1 run: ok -quick runs 1 of 2 variants (latency = 100)", `class="verdict ok"`},
		"max = 99":  {"1 run: ok, but it misses 1 of 1 published figure", `class="verdict unknown"`},
		"":          {"1 run: ok, but 1 of 1 published figure could not be judged", `class="verdict unknown"`},
	} {
		write(t, "e.toml", experiment+bounds)
		out, _ := simulate(t, run.ExitOK, "experiment e.toml -quick")
		contains(t, out, want[0])
		contains(t, read(t, "simulate-out/experiment-e-quick/index.html"), want[1], "-quick runs 1 of 2 variants")
	}
}

func TestCompareShards(t *testing.T) {
	soak.Slow(t)
	t.Chdir(t.TempDir())
	write(t, "a.toml", toyScenario)
	write(t, "b.toml", toyScenario+"latency = 20\n")
	const line = "compare a.toml b.toml -seeds 1-3"
	if r := simulateJSON(t, run.ExitOK, line+" -shard 0/2"); r.Runs != 3 || len(r.Rows)+len(r.Files) > 0 {
		t.Errorf("a shard: %+v", r)
	}
	if r := simulateJSON(t, run.ExitVacuous, line+" -jobs 0"); !slices.Equal(r.Seeds, []uint64{1}) || r.NotRun != 3 {
		t.Errorf("only seed 1 has both sides, but the seeds are %v", r.Seeds)
	}
	if r := simulateJSON(t, run.ExitOK, line); r.Reused != 3 || len(r.Seeds) != 3 {
		t.Errorf("%d runs were reused for the seeds %v", r.Reused, r.Seeds)
	}
	out, _ := simulate(t, run.ExitOK, line+" -shard 0/6 -warmup 700ms")
	contains(t, out, "measured from T+700ms on")
}

func TestUsageErrors(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "a.toml", toyScenario)
	write(t, "r.toml", replicatedScenario)
	for line, want := range map[string]string{
		"compare a.toml":                   "2 to 8 scenarios",
		"compare a.toml a.toml":            "given twice",
		"compare a.toml b.toml":            "b.toml",
		"compare a.toml toy -warmup 10s":   "leaves nothing",
		"compare a.toml toy -warmup -1s":   "negative",
		"compare a.toml toy -seeds 1-5000": "the limit is 9999",
		"compare a.toml toy -seeds 3":      "not a range",
		"compare a.toml toy -quick":        "simulate help compare",
		"survive":                          "1 to 8 scenarios",
		"survive r.toml -for 29s":          "use at least -for 30s",
		"survive r.toml -rate 0":           "a whole number from 1",
		"survive r.toml -rate 5":           "-rate needs an open loop",
		"experiment":                       "one name or file",
		"experiment speed -list":           "one name or file",
		"experiment sped":                  "use one of speed",
	} {
		_, errs := simulate(t, run.ExitUsage, line)
		contains(t, errs, want)
	}
}

func TestSLO(t *testing.T) {
	soak.Slow(t)
	t.Chdir(t.TempDir())
	const latency = "[[slo.latency]]\nwithin = \"10ms\"\n"
	for _, c := range []struct {
		slo  string
		exit int
		want string
	}{
		{`availability = "79.9%"`, run.ExitOK, "available 79.9799% of the time for all clients"}, // from the first answer, at 10 ms
		{`availability = "80%"`, run.ExitLiveness, "objective: 80%"},
		{`longest-outage = "2s"`, run.ExitOK, "longest outage 2s"},
		{`longest-outage = "0s"`, run.ExitLiveness, "longest outage 2s"},
		{"warmup = \"6s\"\nlongest-outage = \"0s\"", run.ExitOK, "longest outage 0s"},
		{latency + `share = "99.8%"`, run.ExitOK, "99.875% of 800 requests from all clients"},
		{latency + `share = "99.9%"`, run.ExitLiveness, "99.875% of 800 requests"},
		{"warmup = \"6s\"\n" + latency + "share = \"100%\"\noperation = \"w\"\nregion = \"east\"", run.ExitOK, `100% of 400 "w" requests from east`},
		{"warmup = \"6s\"\n" + latency + "share = \"100%\"\noperation = \"write\"", run.ExitVacuous, `operations: ["w"]`},
		{latency + "share = \"100%\"\nfrom = \"6s\"\nto = \"7s\"", run.ExitOK, "100% of 100 requests from all clients between T+6s and T+7s"},
		{latency + "share = \"1%\"\nfrom = \"4.5s\"\nto = \"5.5s\"", run.ExitLiveness, "no requests from all clients between T+4.5s and T+5.5s were answered"},
		{latency + "share = \"1%\"\nto = \"11s\"", run.ExitUsage, "s.toml:18: to"},
		{latency + "share = \"1%\"\nfrom = \"10s\"", run.ExitUsage, "s.toml:18: from"},
		{"", run.ExitUsage, "s.toml:14: [slo] has no objective"},
		{`availabilty = "9%"`, run.ExitUsage, "s.toml:15: unknown key slo.availabilty: [slo] accepts"},
		{`availability = "101%"`, run.ExitUsage, "s.toml:15: availability"},
		{"availability = \"9%\"\nwarmup = \"10s\"", run.ExitUsage, "s.toml:16: warmup"},
		{latency, run.ExitUsage, "set the share"},
		{latency + "share = \"9%\"\nregion = \"west\"", run.ExitUsage, "s.toml:18: region"},
	} {
		write(t, "s.toml", toyScenario+"stall = 2\n[slo]\n"+c.slo)
		runner, q := simtest.Systems{toySystem()}, run.Request{Scenario: "s.toml", Seed: 1, Waive: checker.Waivers{checker.ClosedLoop.Name}}
		if c.exit == run.ExitUsage {
			if err := runner.Check(q); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("%s: %v, want %q", c.slo, err, c.want)
			}
			continue
		}
		d, err := run.Describe(runner, q) // the objectives must survive pinning
		if err != nil {
			t.Fatal(err)
		}
		write(t, "s.toml", d.Pinned)
		r, err := run.Once(runner, q, false)
		if err != nil {
			t.Fatal(err)
		}
		if !slices.ContainsFunc(r.Verdicts, func(v run.Verdict) bool { return v.Check == "slo" && strings.Contains(v.Summary, c.want) }) || r.Exit != c.exit {
			t.Errorf("%s: exit code %d with %+v", c.slo, r.Exit, r.Verdicts)
		}
	}
	if d, err := run.Describe(simtest.Systems{toySystem()}, run.Request{Scenario: "toy", Seed: 1}); err != nil || strings.Contains(d.Pinned, "slo]") {
		t.Errorf("a scenario without objectives is pinned as\n%s%v", d.Pinned, err)
	}
}
