package scenarios

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"simulacrum/checker/history"
	"simulacrum/cluster"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/measure"
	runs "simulacrum/simtest/run"
)

const loadBase = `name = "load"
duration = "15s"
topology = { ranges = 1, region = [{ name = "us-east", zones = ["a", "b", "c"], nodes = 1, clients = 3 }] }
`

func prepareLoad(t *testing.T, keys string) *harness.Setup {
	t.Helper()
	s, err := Parse(loadBase + keys)
	if err != nil {
		t.Fatal(err)
	}
	if again, err := Parse(s.String()); err != nil || again.String() != s.String() {
		t.Fatalf("the scenario does not parse back: %v\n%s", err, s)
	}
	setup, err := Database{}.Prepare(s.Spec(), runs.Request{Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	return setup
}

// measureLoad runs a scenario and returns its metrics from T+5s on.
func measureLoad(t *testing.T, keys string) (map[string]float64, *history.History) {
	t.Helper()
	o, err := harness.Execute(prepareLoad(t, keys), harness.Options{Measure: &measure.Options{Warmup: 5 * time.Second}})
	if err != nil {
		t.Fatal(err)
	}
	totals := map[string]float64{}
	for _, v := range o.Measurements.Values {
		if v.Key == (measure.Key{Metric: v.Metric}) {
			totals[v.Metric] = v.Value
		}
	}
	return totals, o.History
}

// A stall of 2 s in 10 s delays a fifth of the requests, although only three were in flight.
func TestOpenLoopShowsStall(t *testing.T) {
	soak.Slow(t)
	m, _ := measureLoad(t, `faults = { from = "8s", to = "11s", plan = ["at T+8s pause n1,n2,n3 for 2s"] }
workload = { name = "register", open-loop = { rate = 50 } }`)
	if m[measure.P90] < 700 || m[measure.P50] > 100 || m[measure.Throughput] < 45 || m[measure.Throughput] > 55 {
		t.Errorf("%v", m)
	}
}

// Three clients cannot keep up with the ramp. Every request is answered or counted as an error.
func TestOpenLoopRamp(t *testing.T) {
	soak.Slow(t)
	m, h := measureLoad(t, `faults = { from = "0s", to = "0s" }
network = { between-zones = "40ms" }
workload = { name = "register", client-timeout = "2s", open-loop = { rate = 10, ramp-to = 190, ramp-time = "10s" } }`)
	var halves [2]int
	for _, op := range h.Ops {
		if half := (op.Intended() - 5e9) / 5e9; op.Intended() >= 5e9 && half < 2 {
			halves[half]++
		}
	}
	if halves[0] < 240 || halves[0] > 310 || halves[1] < 670 || halves[1] > 780 || m[measure.Errors] < 200 {
		t.Errorf("%v requests arrived, want about 275 and 725; %v", halves, m)
	}
}

func TestHardwareChargesAllWork(t *testing.T) {
	soak.Slow(t)
	r, err := harness.Start(prepareLoad(t, `faults = { from = "0s", to = "0s" }
hardware = { machine = "small" }
knobs.set = { "sql.client.protocol" = 2 }
workload = { name = "ycsb", fixture = true, think = "500ms" }`), harness.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	r.Work()
	c, layersOf := r.Deployment.Target().(*cluster.Cluster), map[env.Class]int{}
	for _, l := range cluster.Layers() {
		for _, class := range l.Classes {
			layersOf[class]++
		}
	}
	for class := range env.Classes() {
		free := class == env.ClassSwitch // only a shared core has context switches
		if n1 := c.Machine("n1"); (n1.CPUTime(class) == 0) != free || layersOf[class] != 1 || n1.Config().Cores != 2 {
			t.Errorf("class %d: %v on %d cores, in %d layers", class, n1.CPUTime(class), n1.Config().Cores, layersOf[class])
		}
	}
}

func TestLoadErrors(t *testing.T) {
	for keys, want := range map[string]string{
		`hardware = { machine = "huge" }`:                        "unknown machine type",
		`hardware = { cores = 2, shared = true }`:                "remove cores",
		`hardware = { sync = "2s" }`:                             "use up to",
		`hardware = { cores = 1000 }`:                            "use 1 to 256",
		`hardware = { speed = "0.01%" }`:                         "speed =",
		`workload = { name = "tpcc", open-loop = { rate = 5 } }`: "has no open loop",
		`workload.open-loop = { ramp-to = 5 }`:                   "rate = 0",
		`workload.open-loop = { rate = 5, ramp-to = 9 }`:         "a ramp needs",
		`workload.open-loop = { rate = 5, start = "1m" }`:        "before the end",
	} {
		if _, err := Parse(loadBase + keys); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", keys, err, want)
		}
	}
}

// Spans follow SQL statements through a connection that earlier operations opened.
func TestSpans(t *testing.T) {
	soak.Slow(t)
	const keys = `faults = { from = "0s", to = "0s" }
workload = { name = "ycsb", fixture = true, think = "500ms", ycsb.workload = "a" }`
	dir := t.TempDir()
	plain, err := harness.Execute(prepareLoad(t, keys), harness.Options{})
	if err != nil {
		t.Fatal(err)
	}
	traced, err := harness.Execute(prepareLoad(t, keys), harness.Options{Spans: "30-45", CopyTo: dir})
	if err != nil {
		t.Fatal(err)
	}
	if a, b := harness.Summarize(runs.Request{}, plain).Trace, harness.Summarize(runs.Request{}, traced).Trace; a != b {
		t.Errorf("spans changed the trace from %s to %s", a, b)
	}
	data, err := os.ReadFile(filepath.Join(dir, "spans.json"))
	var file struct{ TraceEvents []struct{ Name, Ph string } }
	if err != nil || json.Unmarshal(data, &file) != nil {
		t.Fatalf("%v: %s", err, data)
	}
	spans := map[string]int{}
	for _, e := range file.TraceEvents {
		if e.Ph == "X" {
			spans[strings.Fields(e.Name)[0]]++
		}
	}
	if spans["op"] != 16 || spans["proposal"] == 0 {
		t.Errorf("want 16 operations and a wait for Raft: %v", spans)
	}
	if _, err := harness.Execute(prepareLoad(t, keys), harness.Options{Spans: "0-1000"}); err == nil {
		t.Error("more than 1,000 operations were accepted")
	}
}
