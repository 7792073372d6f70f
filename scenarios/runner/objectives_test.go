package runner

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/checker/history"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/verdict/guarantee/guaranteetest"
	"simulacrum/scenarios"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/measure"
	"simulacrum/simtest/run"
)

// twoRegions has all replicas in us-east-1, and clients in us-east-2 too. The text before it may
// set top-level keys, and the text after it may add tables.
const twoRegions = `name = "small"
checks.liveness = "8s"
[topology]
ranges = 1
constraints = ["region=us-east-1"]
region = [{ name = "us-east-1", zones = ["a", "b", "c"], nodes = 1, clients = 2 }, { name = "us-east-2", nodes = 1, clients = 1 }]
`

func requestFor(t *testing.T, text string) run.Request {
	t.Helper()
	file := filepath.Join(t.TempDir(), "small.toml")
	if err := os.WriteFile(file, []byte(text), 0o666); err != nil {
		t.Fatal(err)
	}
	return run.Request{Scenario: file, Seed: 1}
}

func TestObjectives(t *testing.T) {
	soak.Slow(t)
	const latency = "[[slo.latency]]\nshare = \"50%\"\nwithin = \"1s\"\n"
	for _, c := range []struct {
		name, keys, slo string
		exit            int
		summary, warns  string
	}{
		{name: "the window covers the plan", keys: `faults.plan = ["at T+6s crash region:us-east-1 for 12s"]`, slo: `longest-outage = "11s"`,
			exit: run.ExitLiveness, summary: "for all clients (objective: 11s)", warns: "no request succeeded under the faults"},
		{name: "a written window cuts it", keys: `faults = { to = "8s", plan = ["at T+6s crash region:us-east-1 for 12s"] }`, slo: `longest-outage = "11s"`,
			exit: run.ExitVacuous, summary: "longest outage", warns: "it lasts 2s instead of 12s"},
		{name: "the boot is no outage", slo: `availability = "100%"`, summary: "also met for each of us-east-1, us-east-2"},
		{name: "a fault during the boot is one", keys: `faults.plan = ["at T+1s crash all for 7s"]`, slo: `longest-outage = "6s"`,
			exit: run.ExitLiveness, summary: "for all clients", warns: "tested only the start-up"},
		{name: "a system that never serves", keys: `faults.plan = ["at T+0s crash all for 20s"]`, slo: `availability = "1%"`,
			exit: run.ExitLiveness, summary: "never served", warns: "tested only the start-up"},
		{name: "a region is cut off", keys: `faults.plan = ["at T+6s partition isolate region:us-east-2 for 6s"]`, slo: `availability = "99%"`,
			exit: run.ExitLiveness, summary: "of the time for clients in us-east-2"},
		{name: "a closed loop", slo: latency, exit: run.ExitUnknown, summary: "from all clients"},
		{name: "a waived closed loop", keys: `waive = ["closed-loop"]`, slo: latency, summary: "from all clients", warns: "closed loop"},
		{name: "an open loop", keys: "workload.open-loop.rate = 10", slo: latency, summary: "from all clients"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r, err := Scenarios{}.Run(requestFor(t, "duration = \"20s\"\n"+c.keys+"\n"+twoRegions+"[slo]\n"+c.slo))
			if err != nil {
				t.Fatal(err)
			}
			v := r.Verdicts[slices.IndexFunc(r.Verdicts, func(v run.Verdict) bool { return v.Check == harness.SLOCheck })]
			if r.Exit != c.exit || (v.Exit() == run.ExitLiveness) != (c.exit == run.ExitLiveness) || v.Exit() == run.ExitVacuous || !strings.Contains(v.Summary, c.summary) {
				t.Errorf("exit %d with %+v, want %d and %q", r.Exit, v, c.exit, c.summary)
			}
			if c.name == "a region is cut off" {
				guaranteetest.WantViolated(t, r.Guarantees, "Service objectives")
			}
			if warnings := strings.Join(r.Warnings, "\n"); !strings.Contains(warnings, c.warns) || (warnings == "") != (c.warns == "") {
				t.Errorf("warnings %q, want %q", warnings, c.warns)
			}
			if c.exit == run.ExitVacuous && (r.Faults[0].Lasted != int64(2*time.Second) || r.Faults[0].Cut == "") {
				t.Errorf("the cut fault is reported as %+v", r.Faults[0])
			}
		})
	}
}

func TestKindThatCannotBeDrawn(t *testing.T) {
	soak.Slow(t)
	r, err := Scenarios{}.Run(requestFor(t, `duration = "8s"
faults = { families = ["process", "topology"], kinds = ["pause", "add-node"] }
`+twoRegions))
	if err != nil {
		t.Fatal(err)
	}
	isUnmet := func(ob run.Obligation) bool {
		return ob.Status == run.StatusUnmet && strings.Contains(ob.Text, "add-node")
	}
	if r.Exit != run.ExitVacuous || !slices.ContainsFunc(r.Obligations, isUnmet) {
		t.Errorf("exit %d with %v", r.Exit, r.Obligations)
	}
}

func TestOnlyTheWorkloadIsMeasured(t *testing.T) {
	soak.Slow(t)
	setup, _, err := Scenarios{}.Prepare(requestFor(t, `duration = "12s"
workload = { name = "ycsb", think = "50ms", ycsb = { workload = "b", fields = 1 } }
`+twoRegions+"[[slo.latency]]\nshare = \"50%\"\nwithin = \"1s\"\n"))
	if err != nil {
		t.Fatal(err)
	}
	o, err := harness.Execute(setup, harness.Options{Measure: &measure.Options{}})
	if err != nil {
		t.Fatal(err)
	}
	purposes, requests := map[history.Purpose]bool{}, 0
	for _, op := range o.History.Ops {
		purposes[op.Purpose] = true
		if op.Kind != "" && op.Call >= int64(o.Measurements.FirstAnswer) && op.Call < int64(12*time.Second) { // YCSB names its own requests
			requests++
		}
	}
	if len(purposes) != 4 {
		t.Errorf("the run has only operations with the purposes %v", purposes)
	}
	for _, v := range o.Verdicts {
		if want := fmt.Sprintf("of %d requests from all clients", requests); v.Check == harness.SLOCheck && !strings.Contains(v.Summary, want) {
			t.Errorf("got %q, want %q", v.Summary, want)
		}
	}
	for _, v := range o.Measurements.Values {
		if !slices.Contains([]string{"", "read", "update"}, v.Operation) {
			t.Fatalf("the metrics include the operation %q", v.Operation)
		}
	}
}

func TestScriptsRunInAnOpenLoop(t *testing.T) {
	q := requestFor(t, `duration = "20s"
workload = { name = "pgbench", open-loop.rate = 10, pgbench.script = [{ file = "one.sql", text = "SELECT 1;" }] }
`+twoRegions)
	r, err := Scenarios{}.Run(q)
	if err != nil {
		t.Fatal(err)
	}
	i := slices.IndexFunc(r.Operations, func(c run.OpCount) bool { return c.Kind == "one.sql" })
	if r.Exit != run.ExitOK || i < 0 || r.Operations[i].OK < 120 || r.Operations[i].OK > 210 {
		t.Errorf("exit %d with %+v, want about 10 requests per second from T+5s", r.Exit, r.Operations)
	}
}

func TestIgnoredValuesAreReported(t *testing.T) {
	for keys, want := range map[string]string{
		"duration = \"20s\"\nfaults.plan = [\"at T+6s crash n1 for 30s\"]": `duration = "20s" was extended to 44s`,
		`faults.max-down = 1`: "faults.max-down has no effect",
		`faults = { families = ["clock"], from = "9s", to = "9s" }`:              "no faults are drawn",
		`faults = { families = ["clock"], probes = true, expect = "available" }`: "faults.probes has no effect",
		`faults.forks = ["T+2m:7"]`:                                              "comes after the duration",
		`knobs.only = ["sql."]`:                                                  "without perturb",
		`clocks = { spread = "5%", offsets = ["0s", "0s", "0s", "0s"] }`:         "clocks.spread has no effect",
		"clocks.spread = \"99%\"\nknobs.set.\"rpc.offset_check\" = 1":            "is limited to",
		`vary.min-nodes = 5`:                                                     "adds no nodes",
		`network.between-zones = "0s"`:                                           "network.between-zones is 0",
		`hardware.cores = 0`:                                                     "hardware.cores is 0",
		`workload.ycsb.records = 5`:                                              `workload.ycsb has no effect on the workload "mixed"`,
		`workload = { name = "ycsb", keys = 50 }`:                                "workload.keys has no effect",
		`workload = { name = "tpcc", tpcc.remote = 0 }`:                          "use -1 for none",
		`workload.open-loop = { rate = 5, start = "0s" }`:                        "open-loop.start is 0",
		`workload = { think = "7ms", open-loop.rate = 5 }`:                       "think has no effect",
		`workload.open-loop = { rate = 5, ramp-to = 9, ramp-time = "2m" }`:       "does not reach ramp-to",
		`pace = { burst-size = 2, bursts = ["2m"] }`:                             "pace.bursts has times after",
	} {
		d, err := Scenarios{}.Describe(requestFor(t, keys+"\n"+twoRegions))
		if err != nil || len(d.Warnings) > 1 || !strings.Contains(strings.Join(d.Warnings, ""), want) {
			t.Errorf("%s: warnings %q, error %v; want %q", keys, d.Warnings, err, want)
		}
	}
}

func TestBuiltInScenariosRunAsWritten(t *testing.T) {
	soak.Slow(t)
	for _, name := range scenarios.List() {
		if d, err := (Scenarios{}).Describe(run.Request{Scenario: name, Seed: 1}); err != nil || len(d.Warnings) > 0 {
			t.Errorf("%s: warnings %q, error %v", name, d.Warnings, err)
		}
	}
}

// The window grows for a new fault of -plan, but not for the plan.txt of one of the scenario's runs.
func TestPlanFlagCoversOnlyNewFaults(t *testing.T) {
	const cut = "at T+6s crash n1 for 12s"
	q := requestFor(t, fmt.Sprintf("faults = { to = \"8s\", plan = [%q] }\n", cut)+twoRegions)
	q.Plan = filepath.Join(t.TempDir(), "plan.txt")
	for plan, want := range map[string]time.Duration{cut: 8 * time.Second, "at T+6s crash n2 for 12s": 18 * time.Second} {
		if err := os.WriteFile(q.Plan, []byte(plan), 0o666); err != nil {
			t.Fatal(err)
		}
		if setup, _, err := (Scenarios{}).Prepare(q); err != nil || setup.Healed != want {
			t.Errorf("%s: error %v, or the faults do not heal at %v", plan, err, want)
		}
	}
}

func TestDrawnPlanIsCutAlikeInItsReplay(t *testing.T) {
	cut := 0
	// The first seeds have all shapes of plans. A fault that is cut short is rare.
	for seed := uint64(0); seed < 12 || cut == 0 && seed < 200; seed++ {
		q := run.Request{Scenario: "disks", Seed: seed + 1}
		drawn, _, err := Scenarios{}.Prepare(q)
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range drawn.Plan.Faults {
			if f.At.Probe == "" && f.Cut(drawn.Topology, f.At.T, drawn.Healed) != "" {
				cut++
			}
		}
		q.Plan = filepath.Join(t.TempDir(), "plan.txt")
		if err := os.WriteFile(q.Plan, []byte(drawn.Plan.String()), 0o666); err != nil {
			t.Fatal(err)
		}
		replay, _, err := Scenarios{}.Prepare(q)
		if err != nil || replay.Healed != drawn.Healed {
			t.Fatalf("%s: error %v, or the faults do not heal at %v", q.Again(), err, drawn.Healed)
		}
		if got, want := replay.Pin(replay.Network).String(), drawn.Pin(drawn.Network).String(); got != want {
			t.Errorf("%s: the replay is\n%s\nwant\n%s", q.Again(), got, want)
		}
	}
	if cut == 0 {
		t.Error("no seed drew a fault that the window cuts short")
	}
}
