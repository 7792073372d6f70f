package program

import (
	"bytes"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest"
	"simulacrum/simtest/cli"
	terminal "simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

// callsSystem returns a one-machine system that runs the "calls" command of testdata/tool.
func callsSystem(t *testing.T, cover bool, plan ...string) *simtest.System {
	t.Helper()
	f := &File{
		Name: "calls", Duration: "4s", Program: Program{Package: "./testdata/tool", Args: []string{"calls"}, Cover: cover},
		Topology: Topology{Region: []Region{{Name: "here", Nodes: 1}}}, Faults: Faults{Families: []string{}, Plan: plan},
	}
	s, err := f.System()
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// copied runs a system with -copy, and returns the contents of the copied files by their names.
func copied(t *testing.T, s *simtest.System, source string) (*run.Result, map[string]string) {
	t.Helper()
	out, files := t.TempDir(), map[string]string{}
	r, err := simtest.Systems{s}.Run(run.Request{Scenario: s.Name, Seed: 1, Out: out, Copy: source})
	if err != nil {
		t.Fatal(err)
	}
	disk := os.DirFS(filepath.Join(out, "disk-n1"))
	err = fs.WalkDir(disk, ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			var text []byte
			text, err = fs.ReadFile(disk, name)
			files[name] = string(text)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return r, files
}

func TestCopyFiles(t *testing.T) {
	soak.Slow(t)
	s := callsSystem(t, false)
	for source, want := range map[string]map[string]string{
		"n1":             {"data/before": "descending", "data/after": "1000", "database": ""},
		"n1:/data":       {"data/before": "descending", "data/after": "1000"},
		"n1:data/before": {"data/before": "descending"},
	} {
		if _, got := copied(t, s, source); !maps.Equal(got, want) {
			t.Errorf("-copy %s: got %q, want %q", source, got, want)
		}
	}
	if _, err := (simtest.Systems{s}).Run(run.Request{Scenario: s.Name, Seed: 1, Copy: "n2"}); err == nil || !strings.Contains(err.Error(), `no machine "n2"`) {
		t.Errorf("-copy n2: %v", err)
	}
}

// Each call is one visit, however often the stack grows or the goroutine resumes in the function.
func TestFaultsAtFunctions(t *testing.T) {
	soak.Slow(t)
	plan := func(descent int) []string {
		return []string{
			fmt.Sprintf(`at func "main.descend" n1 #%d crash for 100ms`, descent),
			`at func "main.leaf" n1 #2 crash`, `at func "main.largeFrame[...]" n1 #4 crash`,
		}
	}
	r := once(t, callsSystem(t, false, plan(1001)...), 1)
	for i, visits := range []int{1000, 1, 3} {
		if want := fmt.Sprintf("n1 reached the probe %d times", visits); r.Faults[i].Nothing != want {
			t.Errorf("%+v, want %q", r.Faults[i], want)
		}
	}
	r, files := copied(t, callsSystem(t, false, plan(1000)...), "n1")
	if r.Faults[0].Effects != 1 || !maps.Equal(files, map[string]string{"data/before": "descending"}) {
		t.Errorf("the crash in the last call left %q: %+v", files, r.Faults)
	}
	for _, p := range loaded.programs {
		for _, v := range p.variants {
			if v.program.Native() != p.Native() {
				t.Error("a program with breakpoints needs the slow engine")
			}
		}
	}
	s := callsSystem(t, false, `at func "main.ascend" crash`)
	if err := (simtest.Systems{s}).Check(run.Request{Scenario: s.Name, Seed: 1}); err == nil || !strings.Contains(err.Error(), "no program has this function") {
		t.Errorf("an unknown function: %v", err)
	}
}

// The profile of a sweep has what a killed process executed, and what a living one did. It is the
// same when the sweep is made of stored results.
func TestCoverageOfSweep(t *testing.T) {
	soak.Slow(t)
	s, out := callsSystem(t, true, "at T+500ms crash n1 for 100ms"), t.TempDir()
	source, err := os.ReadFile("testdata/tool/calls.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, says := range []string{`coverage: \d+ of \d+ statements`, "2 results were reused"} {
		var stdout bytes.Buffer
		console := &terminal.Console{Out: &stdout, Err: &stdout, Now: time.Now}
		runs := &cli.Runs{Console: console, Runner: simtest.Systems{s}, Build: func() (string, error) { return "test", nil }}
		if code := runs.Main([]string{"-seeds", "1-2", "-out", out}); code != run.ExitOK || !regexp.MustCompile(says).Match(stdout.Bytes()) {
			t.Fatalf("exit code %d, want %q:\n%s", code, says, &stdout)
		}
		file := filepath.Join(out, run.CoverageFile)
		profile, err := os.ReadFile(file)
		if err != nil || !bytes.HasPrefix(profile, []byte("mode: set\n")) {
			t.Fatalf("%v: %.100s", err, profile)
		}
		for statement, count := range map[string]int{"time.Sleep(time.Second)": 1, `if os.Mkdir("/data"`: 1, "if n == 1 {": 0} {
			line := 1 + bytes.Count(source[:bytes.Index(source, []byte(statement))], []byte("\n"))
			block := fmt.Sprintf(`(?m)^simulacrum/simtest/program/testdata/tool/calls.go:\d+\.\d+,(%d|%d)\.\d+ \d+ %d$`, line, line+1, count)
			if !regexp.MustCompile(block).Match(profile) {
				t.Errorf("%s does not have the count %d:\n%s", statement, count, regexp.MustCompile(`.*calls.go.*\n`).FindAll(profile, -1))
			}
		}
		if restarted := regexp.MustCompile(`calls.go:\d+\.\d+,\d+\.\d+ 2 1\n`); !restarted.Match(profile) {
			t.Error("the block of the restarted process, which still runs, is not covered")
		}
		if err := os.Remove(file); err != nil {
			t.Fatal(err)
		}
	}
	crashed, calm := once(t, s, 1).Coverage, once(t, callsSystem(t, true), 1).Coverage
	both := crashed.Union(calm).Features()
	want := slices.Compact(slices.Sorted(slices.Values(slices.Concat(crashed.Features(), calm.Features()))))
	if !slices.Equal(both, want) || len(both) == len(crashed.Features()) || len(both) == len(calm.Features()) {
		t.Errorf("runs with %d and %d features have %d together, want %d", len(crashed.Features()), len(calm.Features()), len(both), len(want))
	}
}
