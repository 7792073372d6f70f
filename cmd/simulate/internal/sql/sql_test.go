package sql

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"simulacrum/internal/host/soak"
	"simulacrum/internal/host/suites"
	"simulacrum/simtest/cli/output"
)

// simulate runs the subcommand and returns what it printed, errors behind the rest, and its exit code.
func simulate(in string, args ...string) (string, int) {
	var out, err bytes.Buffer
	code := Main(&output.Console{In: strings.NewReader(in), Out: &out, Err: &err}, args)
	return out.String() + err.String(), code
}

// TestSessions runs the dialogues of testdata: each is a script, and what it prints. All run twice: a script prints the same each time.
func TestSessions(t *testing.T) {
	soak.Slow(t)
	datadriven.Walk(t, "testdata/sessions", func(t *testing.T, path string) {
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			args := strings.Fields(strings.Join(strings.Split(d.Cmd, "_"), " "))[1:]
			got, _ := simulate(d.Input, args...)
			if again, _ := simulate(d.Input, args...); again != got {
				t.Errorf("%s: the second time it prints\n%s", d.Pos, again)
			}
			return got
		})
	})
}

func TestExitCodes(t *testing.T) {
	soak.Slow(t)
	script := filepath.Join(t.TempDir(), "a.sql")
	if err := os.WriteFile(script, []byte("SELECT 1;\n\\echo done\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	logic := filepath.Join(t.TempDir(), "a.test")
	if err := os.WriteFile(logic, []byte("# LogicTest: local\n\nquery I\nSELECT 1\n----\n1\n\nquery I\nSELECT 1\n----\n2\n\nstatement ok\nCREATE RULE a\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		args string
		code int
		want string
	}{
		{"-e SELECT+1", 0, "(1 row)"},
		{"-dialect postgresql -e SELECT+pg_typeof(1::int)", 0, "integer"},
		{"-dialect mysql", 2, "unknown dialect"},
		{"-e SELECT+x", 3, `column "x" does not exist`},
		{script, 0, "done\n"},
		{"-help", 0, "usage: simulate sql"},
		{"-nothing", 2, "flag provided but not defined"},
		{"-scenario nowhere", 2, "simulate -list"},
		{"-seed 0", 2, "0 is no seed"},
		{"no-such-file.sql", 2, "no such file"},
		{"-test", 2, "-test needs files"},
		{"-splits", 2, "-splits is for -test"},
		{"-nodes 101", 2, "there cannot be 101 nodes"},
		{"-nodes 1 -e SELECT+1", 0, "(1 row)"},
		{"-test " + logic, 3, "total: 1 passed, 1 failed, 1 unsupported\n"},
	} {
		var args []string
		for _, a := range strings.Fields(c.args) {
			args = append(args, strings.ReplaceAll(a, "+", " "))
		}
		if got, code := simulate("", args...); code != c.code || !strings.Contains(got, c.want) {
			t.Errorf("simulate sql %s: exit code %d, want %d, and %q:\n%s", c.args, code, c.code, c.want, got)
		}
	}
}

// Public records pass on one node, and on nine while their tables' ranges divide and move. docs/sql.md says how to run all of them.
func TestPublicRecordsAcrossRanges(t *testing.T) {
	soak.Slow(t)
	file := suites.Path(t, "sql/sqllogictest/index/random/1000/slt_good_4.test")
	for _, args := range [][]string{{"-nodes", "1"}, {"-nodes", "9", "-splits"}} {
		got, code := simulate("", append(append([]string{"-test"}, args...), file)...)
		if code != 0 || !strings.HasSuffix(got, "total: 1032 passed, 0 failed, 0 unsupported\n") {
			t.Errorf("%v: exit code %d\n%s", args, code, got)
		}
		if ranges := regexp.MustCompile(`up to \d\d ranges`).MatchString(got); ranges != (len(args) == 3) {
			t.Errorf("%v: the tables had too few ranges, or divided unasked\n%s", args, got)
		}
	}
}
