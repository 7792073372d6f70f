package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/internal/tools/coverage/table"
)

// expect runs the command, whose output must contain each part, apart from spacing.
func expect(t *testing.T, args string, code int, parts ...string) {
	t.Helper()
	var out strings.Builder
	got := run(strings.Fields(args), &out, &out)
	for _, part := range parts {
		if got != code || !strings.Contains(strings.Join(strings.Fields(out.String()), " "), part) {
			t.Fatalf("%s: exit code %d; want %d and %q in\n%s", args, got, code, part, &out)
		}
	}
}

func TestUsage(t *testing.T) {
	expect(t, "main", 2, "name a commit with -base")
	expect(t, "-budget 0s", 2, "must be positive")
	expect(t, "", 2, "in the root of the module")
}

func TestBugBesideARefactoring(t *testing.T) {
	soak.Only(t) // it builds the database
	soak.Needs(t, "git")
	if _, err := os.Stat("../../../.git"); err != nil {
		t.Skip("this copy of the module is not a git repository")
	}
	dir := t.TempDir()
	if _, err := table.Output("../../..", "git", "clone", "-q", ".", dir); err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
	expect(t, "", 7, "no code of a run differs")
	expect(t, "-base missing", 2, "not a commit")
	for _, edit := range [][3]string{
		{"db/rpc/link.go", "min(n.backoffMin<<min(failures, 20), n.backoffMax)", "min(n.backoffMax, n.backoffMin<<min(failures, 20))"},
		{"db/replica/leadersupport.go", "return r.bound.epoch != 0 && r.cfg", "return false && r.cfg"},
	} {
		text, err := os.ReadFile(edit[0])
		if err != nil || !strings.Contains(string(text), edit[1]) {
			t.Fatalf("%v: %v", edit, err)
		}
		if err := os.WriteFile(edit[0], []byte(strings.Replace(string(text), edit[1], edit[2], 1)), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	expect(t, "-out "+filepath.Join(dir, "out"), 3, "2 hunks since HEAD, and one program has both", "Replica.isBound The run was shrunk", "CHANGED", "Repeat it with")
}
