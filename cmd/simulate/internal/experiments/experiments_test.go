package experiments

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/BurntSushi/toml"

	"simulacrum/cluster"
	"simulacrum/internal/host/soak"
	"simulacrum/scenarios/runner"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/experiment"
	"simulacrum/simtest/measure"
	"simulacrum/simtest/run"
	"simulacrum/workloads/driver"
)

// unusedHosts lets variants with real nodes be validated.
type unusedHosts struct{ cluster.HostFactory }

func simulate(t *testing.T, args ...string) (exit int, text string) {
	var out bytes.Buffer
	c := &experiment.Commands{Console: &output.Console{Out: &out, Err: &out, Now: time.Now}, Runner: runner.Scenarios{Hosts: unusedHosts{}},
		Build: func() (string, error) { return "test", nil }, BuiltIn: Files()}
	return c.Experiment(append(args, "-out", t.TempDir())), out.String()
}

// With -jobs 0 every variant is generated and validated, but none is run.
func TestVariantsAreValid(t *testing.T) {
	soak.Slow(t)
	names, err := fs.Glob(Files(), "*.toml")
	if err != nil || len(names) == 0 {
		t.Fatalf("found %v: %v", names, err)
	}
	for _, file := range names {
		for _, quick := range []string{"-quick=false", "-quick"} {
			if exit, text := simulate(t, run.Stem(file), quick, "-jobs=0"); exit != run.ExitVacuous || !strings.HasPrefix(text, run.Stem(file)) {
				t.Errorf("%s %s: exit code %d\n%s", file, quick, exit, text)
			}
		}
	}
}

// Without bounds, the page of an experiment could not show that it misses a figure.
func TestPublishedFiguresHaveBounds(t *testing.T) {
	names, _ := fs.Glob(Files(), "*.toml")
	for _, file := range names {
		var d struct{ Published []struct{ Min, Max *float64 } }
		if _, err := toml.DecodeFS(Files(), file, &d); err != nil {
			t.Fatal(err)
		}
		for i, p := range d.Published {
			if p.Min == nil && p.Max == nil {
				t.Errorf("%s: published figure %d has neither min nor max", file, i+1)
			}
		}
	}
}

// These two cover the YCSB options for indexes and localities. .ci/run has the second, and others.
func TestQuickForms(t *testing.T) {
	soak.Slow(t)
	for _, name := range soak.Size([]string{"parallel-commits"}, []string{"parallel-commits", "localities"}) {
		if exit, text := simulate(t, name, "-quick", "-seeds=1-1"); exit != run.ExitOK {
			t.Errorf("exit code %d\n%s", exit, text)
		}
	}
}

const contended = `name = "contended"
duration = "10s"
workload = { name = "bank", keys = 4 }
[topology]
ranges = 2
region = [{ name = "us-east-1", nodes = 2, clients = 2 }, { name = "us-east-2", nodes = 1, clients = 2 }]
`

func TestMeasuringKeepsTheTrace(t *testing.T) {
	soak.Slow(t)
	q := run.Request{Scenario: filepath.Join(t.TempDir(), "s.toml"), Seed: 1}
	if err := os.WriteFile(q.Scenario, []byte(contended), 0o666); err != nil {
		t.Fatal(err)
	}
	plain, err := run.Once(runner.Scenarios{}, q, false)
	if err != nil {
		t.Fatal(err)
	}
	values := func(warmup time.Duration) map[string]float64 {
		q.Measure = &measure.Options{Warmup: warmup}
		r, err := run.Once(runner.Scenarios{}, q, false)
		if err != nil || r.Trace != plain.Trace || r.Measurements == nil || plain.Measurements != nil {
			t.Fatalf("trace %s without measuring, and with it: %+v, %v", plain.Trace, r, err)
		}
		totals := map[string]float64{}
		for _, v := range r.Measurements.Values {
			if v.Key == (measure.Key{Metric: v.Metric}) {
				totals[v.Metric] = v.Value
			}
		}
		return totals
	}
	whole, late := values(0), values(7300*time.Millisecond)
	for _, m := range measure.Metrics() {
		if _, ok := whole[m.Name]; !ok && m.Name != measure.TpmC && m.Name != measure.Efficiency {
			t.Errorf("%s was not measured", m.Name)
		}
	}
	for _, counter := range []string{measure.Retries, measure.CrossRegionBytes} {
		if late[counter] >= whole[counter] {
			t.Errorf("%s: %v in the whole run, and %v after the warm-up", counter, whole[counter], late[counter])
		}
	}
}

func TestRollbacksAreRecognized(t *testing.T) {
	if got := driver.ErrRollback.Error(); got != measure.RolledBack {
		t.Errorf("workloads record a rollback as %q, but package measure expects %q", got, measure.RolledBack)
	}
}
