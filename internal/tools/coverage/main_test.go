package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"simulacrum/internal/soak"
	"simulacrum/internal/tools/coverage/table"
)

const (
	rowsFile = "db/rows/rows.go"
	bugPatch = "--- a/db/rows/rows.go\n+++ b/db/rows/rows.go\n@@ -12,3 +12,3 @@\n" +
		"-\t\treturn spill()\n+\t\treturn !spill()\n \t}\n-\treturn seed > 0\n+\treturn seed >= 0\n"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func output(t *testing.T, program string, args ...string) string {
	t.Helper()
	out, err := table.Output(".", program, args...)
	must(t, err)
	return strings.TrimSpace(string(out))
}

// enterFakeModule changes to a repository with a copy of testdata/fake, and gives it an empty table.
func enterFakeModule(t *testing.T) {
	soak.Needs(t, "git")
	dir := t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS("testdata/fake")))
	t.Setenv("GOCACHE", output(t, "go", "env", "GOCACHE"))
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	if cache, _ := os.UserCacheDir(); cache != os.Getenv("XDG_CACHE_HOME") {
		t.Skip("this system's cache folder does not follow XDG_CACHE_HOME")
	}
	t.Chdir(dir)
	must(t, os.Rename("module.txt", "go.mod"))
	output(t, "git", "init")
	output(t, "git", "add", ".")
	output(t, "git", "-c", "user.name=test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false", "commit", "-m", "base")
}

func edit(t *testing.T, file, old, replacement string) {
	t.Helper()
	text, err := os.ReadFile(file)
	must(t, err)
	must(t, os.WriteFile(file, []byte(strings.Replace(string(text), old, replacement, 1)), 0o666))
}

// expect runs the command with bugPatch as its input. Apart from spacing, the output must contain
// each part, except those that start with "!", which it must not contain.
func expect(t *testing.T, args string, code int, parts ...string) {
	t.Helper()
	var out strings.Builder
	if got := run(strings.Fields(args), strings.NewReader(bugPatch), &out, &out); got != code {
		t.Fatalf("%s: exit code %d, want %d\n%s", args, got, code, &out)
	}
	text := strings.Join(strings.Fields(out.String()), " ")
	for _, part := range parts {
		if words, absent := strings.CutPrefix(part, "!"); strings.Contains(text, words) == absent {
			t.Errorf("%s: want %q in\n%s", args, part, &out)
		}
	}
}

func TestDiffAndRenewal(t *testing.T) {
	soak.Slow(t)
	enterFakeModule(t)
	const report = "executed db/rows/rows.go:14: Write: writes executed by no scenario db/rows/rows.go:12: Write"
	// The estimate precedes the build, so it also counts the scenario that all leaves out.
	expect(t, "-diff -", 0, "about 12s of processor time", "4 runs of 2 scenarios", "2 of 2 scenarios is missing", "not applied", report, "to sweep: writes")
	expect(t, "-diff - -budget 1m", 3, "violation", "!stale", "!table needs")
	expect(t, "-diff HEAD -budget 1m", 7, "no scenario to sweep")

	// This insertion follows the unexecuted branch, although the diff puts it inside.
	const insertion = "--- a/db/rows/rows.go\n+++ b/db/rows/rows.go\n@@ -12,2 +12,4 @@\n \t\treturn spill()\n+\t}\n+\tif seed == 2 {\n \t}\n"
	must(t, os.WriteFile("insertion.patch", []byte(insertion), 0o666))
	expect(t, "-diff insertion.patch", 0, "rows.go:13: Write: writes")

	// Only the scenario that executes the changed function is measured again.
	edit(t, rowsFile, "return spill()", "return !spill()")
	edit(t, rowsFile, "seed > 0", "seed >= 0")
	expect(t, "-diff -", 0, "table needs", "!about 8s", "1 of 2 scenarios", report, "!not applied")
	expect(t, "-diff HEAD", 0, report, "!stale")

	// The old row is valid again, although its lines have moved.
	output(t, "git", "checkout", rowsFile)
	edit(t, rowsFile, "\tif seed", "\t// A comment.\n\tif seed")
	expect(t, "-diff -", 0, "rows.go:15: Write: writes", "!stale")

	edit(t, "scenarios/files/reads.toml", "reads", "other reads")
	expect(t, "", 0, "1 of 2 scenarios", "rows.go:18: spill")
	// The nemesis has no counters, so any change of its code concerns all scenarios.
	edit(t, "nemesis/faults.go", "return 1", "return 2")
	expect(t, "", 0, "2 of 2 scenarios")
	edit(t, rowsFile, "limit = 100", "limit = 1")
	expect(t, "-diff HEAD", 0, "2 of 2 scenarios", "no counters db/rows/rows.go:4", "to sweep: writes,reads")
}

func TestSweepGivesVerdictFiguresAndTable(t *testing.T) {
	soak.Slow(t)
	enterFakeModule(t)
	must(t, os.WriteFile("db/rows/new.go", []byte("package rows\n\nfunc unused() { spill() }\n"), 0o666))
	must(t, os.WriteFile("db/unlinked.go", []byte("package db\n\nfunc unlinked() { println() }\n"), 0o666))
	expect(t, "-seeds 99-101 -since HEAD -details", 0, "probes never reached rare", "83.3 % 5 of 6 db/rows", "6 runs of 2 scenarios",
		"1 of 1 files newer than HEAD are below 85 % 0.0 % 0 of 1 db/rows/new.go", "not compiled into simulate: db/unlinked.go")
	expect(t, "-seeds 13-13", 3, "50.0 % 3 of 6 db/rows", "violation")
	// The table keeps the larger sweep.
	expect(t, "-diff -", 0, "rows.go:12,14: Write: writes", "!stale")
	expect(t, "-scenario none", 2, `"none" is unknown`)
}

func TestAddedFunctions(t *testing.T) {
	soak.Slow(t)
	enterFakeModule(t)
	edit(t, rowsFile, "seed != 13", "used()")
	// spill only moves to the new file.
	edit(t, rowsFile, "func spill", "func used")
	must(t, os.WriteFile("db/rows/new.go", []byte("package rows\n\nfunc unused() {}\n\nfunc spill() bool { return true }\n"), 0o666))
	expect(t, "-added HEAD -out marked", 0, "since HEAD: 2")
	output(t, "marked/simulate", "-scenario", "all")
	left, err := filepath.Glob("marked/simulate.unexecuted/*")
	if err != nil || len(left) != 1 || output(t, "cat", left...) != "db/rows/new.go:3: unused" {
		t.Errorf("markers %q, %v; want only that of unused", left, err)
	}
}

func TestUsage(t *testing.T) {
	enterFakeModule(t)
	edit(t, rowsFile, "seed > 0", "true")
	for args, message := range map[string]string{
		"stray":               "unexpected argument",
		"-jobs 0":             "at least 1",
		"-budget 1m":          "needs -diff",
		"-diff - -seeds 1-2":  "needs a -budget",
		"-diff - -since HEAD": "cannot be combined",
		"-added HEAD -diff -": "cannot be combined",
		"-seeds 2-1":          "invalid value",
		"-diff missing":       "names no file",
		"-since missing":      "not a commit",
		"-diff go.mod":        "no unified diff",
		"-diff -":             "neither applies",
	} {
		expect(t, args, 2, message)
	}
}
