package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

// copyReleased changes to a new directory, whose folder "run" is a copy of a released run.
func copyReleased(t *testing.T, name string) {
	dir := t.TempDir()
	if err := os.CopyFS(filepath.Join(dir, "run"), os.DirFS(filepath.Join("testdata/released", name))); err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
}

func expectAnswer(t *testing.T, line string, exit int, part string) {
	t.Helper()
	var out strings.Builder
	c := &output.Console{Out: &out, Err: &out, Now: time.Now}
	if got := dispatch(c, strings.Fields(line), newRuns(c)); got != exit || !strings.Contains(out.String(), part) {
		t.Errorf("simulate %s: exit code %d, want %d and %q:\n%s", line, got, exit, part, &out)
	}
}

func TestRecheckOfReleasedBooking(t *testing.T) {
	soak.Slow(t)
	script, err := os.ReadFile("../../examples/booking/book.sql")
	if err != nil {
		t.Fatal(err)
	}
	copyReleased(t, "224dea1/booking")
	expectAnswer(t, "recheck -jobs 1 run", run.ExitSafety, "run: still there")
	expectAnswer(t, "recheck -scripts . run", run.ExitUsage, "has none of")
	if err := os.WriteFile("book.sql", []byte("BEGIN ISOLATION LEVEL SERIALIZABLE;\n"+string(script)+"COMMIT;\n"), 0o666); err != nil {
		t.Fatal(err)
	}
	expectAnswer(t, "recheck -scripts . -budget 1ms run", run.ExitUnknown, "Changed since the run was stored: book.sql")
}

// The stored run has no copy of a script that was added later, so only the original can fail.
func TestBugMovesToANewScript(t *testing.T) {
	soak.Only(t)
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("../../examples/booking")); err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
	wrap := func(from, to, before, after string) {
		text, err := os.ReadFile(from)
		if err == nil {
			err = os.WriteFile(to, []byte(before+string(text)+after), 0o666)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	expectAnswer(t, "-scenario booking.toml -seeds 1-4", run.ExitSafety, "")
	wrap("book.sql", "gift.sql", "", "")
	wrap("book.sql", "book.sql", "BEGIN ISOLATION LEVEL SERIALIZABLE;\n", "COMMIT;\n")
	expectAnswer(t, "recheck -budget 5m simulate-out", run.ExitOK, ": gone")
	wrap("booking.toml", "booking.toml", "", "[[workload.pgbench.script]]\nfile = \"gift.sql\"\nweight = 9\n")
	expectAnswer(t, "recheck simulate-out", run.ExitSafety, "but the original, booking.toml, has the failure")
}

func TestReplaySaysThatItOmitsTheApplication(t *testing.T) {
	soak.Slow(t)
	copyReleased(t, "224dea1/live")
	const results = `{"verdicts": [{"check": "test", "valid": "violation", "summary": "the balance is wrong"}]}`
	if err := os.WriteFile("run/results.json", []byte(results), 0o666); err != nil {
		t.Fatal(err)
	}
	expectAnswer(t, "-scenario run/scenario.toml", run.ExitUnknown, "test: the balance is wrong\n  A replay sends the recorded requests")
	expectAnswer(t, "recheck run", run.ExitUnknown, "neither the application nor its assertions")
	expectAnswer(t, "keep run", run.ExitUsage, "cannot be kept")
}
