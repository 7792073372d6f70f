package runner

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest/program"
	"simulacrum/simtest/run"
)

const application = `database = true
duration = "10s"
always = ["SELECT v > 0 FROM kv", "SELECT v < 20 FROM kv"]
[checks]
liveness = "3s"
[[topology.region]]
name = "here"
zones = ["a", "b", "c"]
nodes = 1
clients = 2
[[program]]
name = "api"
package = "TOOL"
args = ["sql", "{database}", "probe"]
in = ["here/b"]
ports = [8080]
[client]
read = "GET /{key}"
write = "PUT /{key}?v={value}"
[faults]
from = "5s"
to = "7s"
plan = ['at log "writing" a1 #12 power-loss for 200ms', "at T+6s pause program:database for 100ms"]
`

func writeApplication(t *testing.T, text string) string {
	t.Helper()
	tool, err := filepath.Abs("../../simtest/program/testdata/tool")
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "application.toml")
	if err := os.WriteFile(file, []byte(strings.ReplaceAll(text, "TOOL", tool)), 0o666); err != nil {
		t.Fatal(err)
	}
	return file
}

// A program, its clients and the database run together, and each has its checks and its faults.
func TestProgramUsesDatabase(t *testing.T) {
	soak.Slow(t)
	runner, out := program.With(Scenarios{}), t.TempDir()
	r, err := runner.Run(run.Request{Scenario: writeApplication(t, application), Seed: 1, Out: out})
	if err != nil {
		t.Fatal(err)
	}
	for _, check := range []string{"panics", "invariants", "indexes", "programs", "always", "register", "liveness", "goroutines"} {
		i := slices.IndexFunc(r.Verdicts, func(v run.Verdict) bool { return v.Check == check && !v.Unjudged })
		if i < 0 {
			t.Fatalf("no verdict of %s: %+v", check, r.Verdicts)
		}
		// Clients write ascending values, so only the second invariant breaks.
		if v := r.Verdicts[i]; (v.Verdict != "ok") != (check == "always") || check == "always" && !strings.HasSuffix(v.Summary, "v < 20 FROM kv") {
			t.Errorf("%+v", v)
		}
	}
	if len(r.Faults) != 2 || r.Faults[0].Effects != 3 || r.Faults[1].Effects != 1 {
		t.Errorf("want a pause of three nodes and the power loss of one program: %+v", r.Faults)
	}
	log, err := os.ReadFile(filepath.Join(out, "a1.log"))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"url postgres://root@n2:5432,n1:5432,n3:5432/defaultdb", "dialect postgresql", "echoed true", "connection refused"} {
		if strings.Count(string(log), want) != 2 {
			t.Errorf("want %q from both processes:\n%s", want, log)
		}
	}
	again, err := runner.Run(run.Request{Scenario: filepath.Join(out, run.PinnedFile), Seed: 1})
	if err != nil || again.Trace != r.Trace {
		t.Errorf("the scenario that the run wrote gives another run: %v, %+v", err, again)
	}
}

func TestRaceSearchHoldsPrograms(t *testing.T) {
	soak.Slow(t)
	text, _, _ := strings.Cut(strings.Replace(application, `, "SELECT v < 20 FROM kv"`, "", 1), "plan =")
	file := writeApplication(t, "isolation = 'read-committed'\n"+text+"[races]\nsearch = true\nhold = '200ms'\n")
	r, err := program.With(Scenarios{}).Run(run.Request{Scenario: file, Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	if r.Exit != run.ExitOK || !slices.ContainsFunc(r.Goals, func(g run.EventCount) bool { return g.Check == "races" && g.Count > 0 }) {
		t.Errorf("%s, with the goals %+v: %+v", r.Outcome, r.Goals, r.Verdicts)
	}
}

func TestMistakesInApplications(t *testing.T) {
	soak.Slow(t)
	for _, c := range []struct{ old, new, says string }{
		{"database = true", "database = false", "application.toml:1: database = false"},
		{"[[program]]", "[program]", "write [[program]]"},
		{`name = "api"`, `name = "database"`, "the database or a machine has this name"},
		{`"here/b"`, `"there"`, `there is no node in "there"`},
		{"ports =", "count = 201\nports =", "more than 200"},
		{"[client]", "[workload]\nname = \"bank\"\n[client]", `the workload "bank" cannot run beside programs`},
		{"[client]", "[pace]\nstop-early = true\n[client]", "cannot stop early"},
		{"a1 #12", "a2 #12", `there is no "a2"`},
		{"pause program:database", "upgrade program:api", "none of these nodes runs a program with 2 versions"},
		{application, "[program]\nmodule = \"a\"\nargs = [\"{database}\"]", "add database = true"},
	} {
		q := run.Request{Scenario: writeApplication(t, strings.Replace(application, c.old, c.new, 1)), Seed: 1}
		if err := program.With(Scenarios{}).Check(q); err == nil || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%q: got %v, want %q", c.new, err, c.says)
		}
	}
}
