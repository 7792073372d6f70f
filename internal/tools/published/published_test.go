package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/simtest/run"
)

func write(t *testing.T, folder, name, text string) string {
	t.Helper()
	if err := os.MkdirAll(folder, 0o777); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(folder, name)
	if err := os.WriteFile(file, []byte(text), 0o666); err != nil {
		t.Fatal(err)
	}
	return file
}

func serving(versions ...string) *versionChooser {
	return &versionChooser{
		served: func(_, v string) bool { return slices.Contains(versions, v) },
		listed: func(string) ([]string, error) { return slices.Clone(versions), nil },
	}
}

func TestChooseVersions(t *testing.T) {
	c := serving("v1.0.0", "v1.0.3", "v1.0.5-rc.1", "v1.0.6", "v1.1.0", "v1.2.0")
	for _, want := range [][4]string{
		{"1.0.0", "1.0.6", "v1.0.0", "v1.0.6"},
		{"1.0.1", "1.0.2", "v1.0.0", "v1.0.3"},
		{"1.0.1", "1.0.4", "v1.0.3", "v1.0.6"},
		{"1.0.7", "open", "v1.0.6", ""},
		{"1.2.0", "open", "v1.1.0", ""}, // later than the scenario's
		{"1.1.0", "1.2.0", "v1.1.0", ""},
		{"0.9.0", "1.0.0", "", ""},
	} {
		buggy, fixed, err := c.choose(bug{buggy: want[0], fixed: want[1]}, &system{newest: "v1.1.0"})
		if buggy != want[2] || fixed != want[3] || (err != nil) != (buggy == "") {
			t.Errorf("%q: got %q, %q, %v", want, buggy, fixed, err)
		}
	}
}

// fakeSimulator takes a minute for a batch. In v1.0.0, seeds 3 and 11 lose a write, and only the
// second logs a truncation. Seed 5 has a stale read in every version.
func fakeSimulator(t *testing.T, batches *int) simulator {
	return func(args ...string) (results []run.Result, _ time.Duration, _ error) {
		flag := func(name string) string { return args[slices.Index(args, name)+1] }
		var first, last uint64
		if n, _ := fmt.Sscanf(flag("-seeds"), "%d-%d", &first, &last); n != 2 {
			if flag("-seed") == "11" {
				write(t, filepath.Join(flag("-out"), "run"), "n2.log", "truncated")
			}
			write(t, filepath.Join(flag("-out"), "run"), "n1.log", "started")
			return make([]run.Result, 1), time.Hour, nil
		}
		*batches++
		for seed := first; seed <= last; seed++ {
			r := run.Result{Seed: seed}
			if (seed == 3 || seed == 11) && flag("-from") == "v1.0.0" {
				r.Verdicts = []run.Verdict{{Check: "set", Verdict: run.WordViolation, Summary: "lost"}}
			} else if seed == 5 {
				r.Verdicts = []run.Verdict{{Check: "register", Verdict: run.WordViolation, Summary: "stale"}}
			}
			results = append(results, r)
		}
		return results, time.Minute, nil
	}
}

func TestMeasureAndContinue(t *testing.T) {
	folder, batches := t.TempDir(), 0
	systems := map[string]*system{"kv": {Scenario: write(t, folder, "kv.toml", ""), newest: "v1.0.2", Bugs: map[string]*evidence{
		"1": {Report: []*regexp.Regexp{regexp.MustCompile("set: lost")}, Log: regexp.MustCompile("truncated")},
		"2": {Report: []*regexp.Regexp{regexp.MustCompile("stale")}},
	}}}
	bugs, err := readList(write(t, folder, "bugs.tsv", "# comment\nissue\tsystem\tbuggy\tfixed\n1\tkv\t1.0.0\t1.0.1\n2\tkv\t1.0.0\t1.0.2\n3\tkv\t1.0.0\topen\n"))
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		budget  time.Duration
		batches int
		want    []string
	}{
		{time.Minute, 2, []string{"kv 1 v1.0.0 not in 8 seeds, 1.0 min", "0 of 3 bugs", "kv 2 does not count"}},
		{3 * time.Minute, 6, []string{"kv 1 v1.0.0 seed 11, 2.0 min v1.0.2 for 1.0.1 not in 24 seeds", "kv 3 v1.0.0 no evidence defined", "1 of 3 bugs"}},
		{0, 6, []string{"1 of 3 bugs", "1.0 min set: lost [3 11]"}},
	} {
		m := &measurement{simulator: fakeSimulator(t, &batches), folder: folder, budget: step.budget, sweeps: map[string]*sweep{}}
		var out strings.Builder
		if ok := m.report(&out, m.measure(bugs, systems, serving("v1.0.0", "v1.0.2"))); ok || batches != step.batches {
			t.Errorf("budget %v: ok is %t after %d batches, want false after %d", step.budget, ok, batches, step.batches)
		}
		for _, want := range step.want {
			if !strings.Contains(strings.Join(strings.Fields(out.String()), " "), want) {
				t.Errorf("budget %v: no %q in\n%s", step.budget, want, &out)
			}
		}
	}
}

func TestSequence(t *testing.T) {
	e := evidence{Sequence: &sequence{
		Lines:  []*regexp.Regexp{regexp.MustCompile("^{node}: restored"), regexp.MustCompile("^c1: {node} is stale")},
		Unless: regexp.MustCompile("^{node}: compacted"),
		Within: 2 * time.Second,
	}}
	for _, c := range []struct {
		name, n1, n2 string
		want         bool
	}{
		{name: "in order", n1: "T+9.5s  compacted", n2: "T+1s  restored\nT+9s  restored", want: true},
		{name: "other node", n1: "T+9s  restored"},
		{name: "too early", n2: "T+7s  restored"},
		{name: "after the symptom", n2: "T+11s  restored"},
		{name: "other cause", n2: "T+9s  restored\nT+9.5s  compacted"},
	} {
		if got := e.matchesLogs(map[string]string{"n1": c.n1, "n2": c.n2, "c1": "T+10s  n2 is stale"}); got != c.want {
			t.Errorf("%s: got %t", c.name, got)
		}
	}
}

func TestBadLists(t *testing.T) {
	for _, text := range []string{"", "etcd\t1\t3.5.2\t3.5.3\n", "system\tissue\tbuggy\tfixed\netcd 1 3.5.2 3.5.3\n"} {
		if _, err := readList(write(t, t.TempDir(), "bugs.tsv", text)); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}

func TestSystemsFile(t *testing.T) {
	t.Chdir("../../..")
	if _, err := readSystems("internal/tools/published/systems.toml"); err != nil {
		t.Error(err)
	}
}
