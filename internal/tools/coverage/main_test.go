package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/internal/tools/coverage/decision"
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
	report := func(rare, common string) string {
		return "each change db/rows/rows.go:14: Write: condition " + common + " writes " +
			"branches that no scenario of the table executes db/rows/rows.go:12: Write: condition " + rare
	}
	unpatched, patched := report("spill()", "seed > 0"), report("!spill()", "seed >= 0")
	// The estimate precedes the build, so it also counts the scenario that all leaves out.
	expect(t, "-diff -", 0, "about 12s of processor time", "4 runs of 2 scenarios", "2 of 2 scenarios is missing", "not applied", unpatched, "to sweep: writes")

	// This insertion follows the unexecuted branch, although the diff puts it inside.
	const insertion = "--- a/db/rows/rows.go\n+++ b/db/rows/rows.go\n@@ -12,2 +12,4 @@\n \t\treturn spill()\n+\t}\n+\tif seed == 2 {\n \t}\n"
	must(t, os.WriteFile("insertion.patch", []byte(insertion), 0o666))
	expect(t, "-diff insertion.patch", 0, "rows.go:14: Write: statement return seed > 0 writes")

	// Only the scenario that executes the changed function is measured again.
	edit(t, rowsFile, "return spill()", "return !spill()")
	edit(t, rowsFile, "seed > 0", "seed >= 0")
	expect(t, "-diff -", 0, "table needs", "!about 8s", "1 of 2 scenarios", patched, "!not applied")
	expect(t, "-diff HEAD", 0, patched, "!stale")

	// The old row is valid again, although its lines have moved.
	output(t, "git", "checkout", rowsFile)
	edit(t, rowsFile, "\tif seed", "\t// A comment.\n\tif seed")
	expect(t, "-diff -", 0, "rows.go:15: Write: condition seed > 0 writes", "!stale")

	// All runs of writes execute the head of the if, but none its body.
	edit(t, rowsFile, "seed > limit", "seed > limit+1")
	expect(t, "-diff HEAD", 0, "no scenario of the table executes db/rows/rows.go:12: Write: condition seed > limit+1")
	edit(t, rowsFile, "limit+1", "limit")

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
	expect(t, "-diff -", 0, "rows.go:14: Write: condition seed > 0 writes", "rows.go:12: Write: condition spill() writes", "!stale")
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

// writeBug writes a past bug that replaces one line of rowsFile.
func writeBug(t *testing.T, id, header string, line int, replacement string) {
	t.Helper()
	text, err := os.ReadFile(rowsFile)
	must(t, err)
	diff := fmt.Sprintf("--- a/%s\n+++ b/%[1]s\n@@ -%d +%[2]d @@\n-%s\n+%s\n", rowsFile, line, strings.Split(string(text), "\n")[line-1], replacement)
	must(t, os.MkdirAll(table.PastBugsFolder, 0o777))
	must(t, os.WriteFile(filepath.Join(table.PastBugsFolder, id+".patch"), []byte("id: "+id+"\n"+header+"\n"+diff), 0o666))
}

func TestPastBugs(t *testing.T) {
	soak.Slow(t)
	enterFakeModule(t)
	expect(t, "-bugs -seeds 1-2", 2, "has no *.patch file")
	writeBug(t, "constant", "", 4, "const limit = 1")
	expect(t, "-bugs -seeds 1-2", 2, "constant.patch: no probe follows")
	writeBug(t, "constant", "probe: rows.go\n", 4, "const limit = 1")
	expect(t, "-bugs -seeds 1-2", 2, "constant.patch:2:", "is no probe")

	writeBug(t, "constant", "probe: db/rows/rows.go:Write: if seed when seed > 1 && seed <= limit\n", 4, "const limit = 1")
	writeBug(t, "large", "", 11, "if false {")
	writeBug(t, "read", "", 7, "return true")
	writeBug(t, "tool", "probe: none: only a tool calls it\n", 18, "return false")
	// The two scenarios run at the same time, and neither gets the probes of the other.
	expect(t, "-bugs -seeds 1-3", 0, "constant condition 2 writes large condition 0 - read condition 0 -", "reach tool: only a tool calls it",
		"never fired large db/rows/rows.go:11: Write: condition seed > limit read", "1 of 3 past bugs fired in 6 runs")
	// A sweep that is resumed without this command is logged too.
	output(t, "simulate-out/coverage/simulate", "-scenario", "writes", "-seed", "50")
	logFile, err := decision.EnableLog("simulate-out/coverage/simulate")
	must(t, err)
	if log, err := decision.ReadLog(logFile); err != nil || len(log) != 7 {
		t.Errorf("the log has %v, %v; want 7 runs", log, err)
	}
	// Repeated runs count once, and the exit code is that of the sweep.
	expect(t, "-bugs -seeds 2-20", 3, "violation", "constant condition 12 writes", "read condition 1 reads", "in 24 runs")
}

func TestUsage(t *testing.T) {
	enterFakeModule(t)
	edit(t, rowsFile, "seed > 0", "true")
	for args, message := range map[string]string{
		"stray":               "unexpected argument",
		"-jobs 0":             "at least 1",
		"-diff - -seeds 1-2":  "cannot be combined",
		"-diff - -since HEAD": "cannot be combined",
		"-added HEAD -diff -": "cannot be combined",
		"-bugs":               "needs the seeds",
		"-bugs -diff -":       "cannot be combined",
		"-seeds 2-1":          "invalid value",
		"-diff missing":       "names no file",
		"-since missing":      "not a commit",
		"-diff go.mod":        "no unified diff",
		"-diff -":             "neither applies",
	} {
		expect(t, args, 2, message)
	}
}
