package program

import (
	"fmt"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/internal/base/modpath"
	"simulacrum/internal/host/soak"
	"simulacrum/simtest/internal/guest"
	"simulacrum/simtest/program/build"
	"simulacrum/simtest/run"
)

func TestLimitsAreNotViolations(t *testing.T) {
	soak.Slow(t)
	for _, c := range []struct {
		needs   string
		exit    int
		summary string
	}{
		{"heap", run.ExitUnknown, "4 GiB of address space (the heap cannot grow)"},
		{"slice", run.ExitUnknown, "4 GiB of address space"},
		{"mapping", run.ExitUnknown, "/data grows beyond the first"},
		{"subprocess", run.ExitUnknown, "needs a subprocess (/no/such/helper)"},
		{"call", run.ExitUnknown, "not simulated (syscall.Getrusage)"},
		{"flag", run.ExitUnknown, "open with the flags 0x410002"},
		{"option", run.ExitUnknown, "socket option 18 of level 1"},
		{"chmod", run.ExitUnknown, "fchmod"},
		{"queue", run.ExitUnknown, "portable has portable code in place of queue_linux.go (syscall.Mkfifo is not simulated)"},
		{"usage", run.ExitUnknown, "usage has portable code in place of usage_linux.go"},
		{"usage", run.ExitUnknown, "unsupported operation; a limit of the simulator"}, // the program's error leads
		{"sum", run.ExitUnknown, "sum has portable code in place of sum_amd64.go"},
		{"kernel file", run.ExitUnknown, "a file of the Linux kernel (/proc/self/smaps)"},
		// Portable code has run, but these failures have not passed through it.
		{"file after usage", run.ExitSafety, "usage_linux.go"},
		{"usage elsewhere", run.ExitSafety, "usage_linux.go"},
		{"old usage", run.ExitSafety, "usage_linux.go"},
		{"prepared", run.ExitSafety, "queue_linux.go"},
		{"no usage", run.ExitSafety, "usage_linux.go"},
		{"no sum", run.ExitSafety, "sum_amd64.go"},
		{"nothing", run.ExitSafety, "did not get a system call"},
	} {
		r := runFile(t, failingFile(tool("needs", c.needs)))
		if r.Exit != c.exit || !strings.Contains(verdictOf(t, r, limitsCheck).Summary, c.summary) {
			t.Errorf("%s: exit code %d, want %d and %q: %+v", c.needs, r.Exit, c.exit, c.summary, r.Verdicts)
		}
	}
}

// Portable code that only inspects the machine is named, but does not excuse a failure under faults.
// Portable code that has not run is not named.
func TestInspectingSubstituteExcusesNoFault(t *testing.T) {
	soak.Slow(t)
	r := runFile(t, failingFile(tool("needs", "no usage"), "at T+1s pause n1 for 100ms"))
	named := verdictOf(t, r, limitsCheck).Summary
	if r.Exit != run.ExitSafety || !strings.Contains(named, "usage_linux.go") || strings.Contains(named, "queue_linux.go") {
		t.Errorf("exit code %d: %+v", r.Exit, r.Verdicts)
	}
}

func TestKernelFiles(t *testing.T) {
	soak.Slow(t)
	r := once(t, alone(t, tool("needs", "kernel")), 1)
	if text := output(t, r); !regexp.MustCompile(`0::/\|max 100000\|0(-\d+)?\|true true true`).MatchString(text) {
		t.Error(text)
	}
	if slices.ContainsFunc(r.Verdicts, func(v run.Verdict) bool { return v.Check == limitsCheck }) {
		t.Errorf("a limit is reported: %+v", r.Verdicts)
	}
}

func TestLookupsAnswerAtOnce(t *testing.T) {
	soak.Slow(t)
	if text := output(t, once(t, alone(t, tool("needs", "names")), 1)); !strings.Contains(text, "true true true true [127.0.0.1] true") {
		t.Error(text)
	}
}

func TestFailedRunListsPowerLosses(t *testing.T) {
	soak.Slow(t)
	power := Faults{Families: []string{}, Plan: []string{"at T+1s power-loss n1 for 100ms times=4 every=1s"}}
	s := machines(t, 1, power, "mapped-store")
	r := once(t, s, 1)
	for seed := uint64(2); r.Exit == run.ExitOK && seed <= 10; seed++ {
		r = once(t, s, seed)
	}
	if notes := strings.Join(r.Notes, "\n"); r.Exit != run.ExitSafety || !strings.Contains(notes, "power loss on n1 at T+") || !strings.Contains(notes, "/data lost bytes") {
		t.Errorf("exit code %d, notes:\n%s", r.Exit, notes)
	}
}

func TestTestsThatReachLimits(t *testing.T) {
	soak.Slow(t)
	module := filepath.Join(t.TempDir(), "tests.wasm")
	dir, err := build.Program{Package: "./testdata/limited", Output: module}.BuildTests()
	if err != nil {
		t.Fatal(err)
	}
	testBlame(t, module, dir)
	portable := "TestPortableFails needs code that only Linux runs: " + modpath.Path +
		"/simtest/program/testdata/portable has portable code in place of queue_linux.go (syscall.Mkfifo is not simulated)"
	const table, panics = "TestTable/runs_(sh) needs a subprocess (no-such-helper)", "TestPanics needs a subprocess (no-such-helper)"
	for _, c := range []struct {
		flag    string
		status  int
		blocked []string
		prints  string
	}{
		{"-test.skip=TestTable/bug|TestPortable|TestBlame", 0, []string{table, panics}, " b_linux_test.go:9: here\n--- PASS: TestLinuxOnly"},
		{"-test.run=TestTable", 1, []string{table}, "--- FAIL: TestTable/runs"}, // another run might miss the bug
		{"-test.run=TestPortable", 0, []string{portable}, "--- PASS: TestPortableCopes"},
		{"-test.run=TestCopes|TestReadsModule", 0, nil, "--- PASS: TestReadsModule"},
	} {
		tests, err := LoadTests(Program{Module: module, Args: []string{"-test.v", c.flag}}, dir, time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		r, err := tests.Run(1)
		if err != nil {
			t.Fatal(err)
		}
		if noted := strings.Contains(fmt.Sprint(r.TestNotes), "no-such-setup"); noted != (c.status != 0) {
			t.Errorf("%s: the notes are %v", c.flag, r.TestNotes)
		}
		var blocked []string
		if r.Exit == run.ExitUnknown {
			blocked = verdictOf(t, r.Result, limitsCheck).Details
		}
		if r.Status != c.status || !slices.Equal(blocked, c.blocked) || !strings.Contains(string(r.Output), c.prints) {
			t.Errorf("%s: status %d, blocked %q\n%s", c.flag, r.Status, blocked, r.Output)
		}
	}
}

// testBlame checks which failures of testdata/limited count as caused by portable code.
func testBlame(t *testing.T, module, dir string) {
	for _, c := range []struct{ test, suspect, blamed, note string }{
		{"TestBlameStack", "sum", "sum has portable code", "TestBlameStack failed: panic: runtime error: index out of range"},
		{"TestBlameResult", "usage", "usage has portable code", "unsupported operation"},
		{"TestBlameNone", "sum", "", ""},
	} {
		tests, err := LoadTests(Program{Module: module, Args: []string{"-test.run=" + c.test}}, dir, time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		r, err := tests.Run(1)
		if err != nil {
			t.Fatal(err)
		}
		details := strings.Join(verdictOf(t, r.Result, limitsCheck).Details, "")
		isBlamed := r.Exit == run.ExitUnknown && r.Status == 0
		if isBlamed != (c.blamed != "") || !strings.Contains(details, c.blamed) || !strings.Contains(fmt.Sprint(r.TestNotes), c.note) {
			t.Errorf("%s: exit code %d, status %d, details %q, notes %v", c.test, r.Exit, r.Status, details, r.TestNotes)
		}
		if !slices.Equal(r.ToCompare, []string{c.test}) || len(r.Portable) != 1 || path.Base(r.Portable[0]) != c.suspect {
			t.Errorf("%s: the tests to compare are %q, for %q", c.test, r.ToCompare, r.Portable)
		}
	}
}

func TestStackDoesNotQuoteKernelFile(t *testing.T) {
	limit := guest.Limit{Kind: guest.LimitKernelFile, Detail: "/proc"}
	if quotesLimit("fatal: no peers; runtime/proc.go:290", limit) || !quotesLimit("stat /proc: no such file; runtime/proc.go:290", limit) {
		t.Error("only the second failure names /proc")
	}
}
