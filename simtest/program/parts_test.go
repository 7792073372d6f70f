package program

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/nemesis"
	"simulacrum/simtest"
	"simulacrum/simtest/run"
)

// loadText loads a scenario in which TESTDATA stands for that folder.
func loadText(t *testing.T, text string) (*simtest.System, error) {
	t.Helper()
	testdata, err := filepath.Abs("testdata")
	if err != nil {
		t.Fatal(err)
	}
	name := filepath.Join(t.TempDir(), "scenario.toml")
	if err := os.WriteFile(name, []byte(strings.ReplaceAll(text, "TESTDATA", testdata)), 0o666); err != nil {
		t.Fatal(err)
	}
	return Load(name)
}

func mustLoad(t *testing.T, text string) *simtest.System {
	t.Helper()
	s, err := loadText(t, text)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// fileOf returns the path of a file that a run wrote.
func fileOf(t *testing.T, r *run.Result, name string) string {
	t.Helper()
	i := slices.IndexFunc(r.Files, func(f string) bool { return filepath.Base(f) == name })
	if i < 0 {
		t.Fatalf("the run wrote no %s: %v", name, r.Files)
	}
	return r.Files[i]
}

func logOf(t *testing.T, r *run.Result, machine string) string {
	t.Helper()
	text, err := os.ReadFile(fileOf(t, r, machine+".log"))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// Clients reach a store through two proxies, which find it by name. A fault hits only the proxies.
func TestSeveralPrograms(t *testing.T) {
	soak.Slow(t)
	r := once(t, mustLoad(t, `duration = "6s"
[[program]]
name = "back"
package = "TESTDATA/tool"
args = ["fail"]
ports = [8080]
[[program]]
name = "front"
count = 2
package = "TESTDATA/tool"
args = ["proxy", "back-1:8080", "{number}", "{peers NAME}", "{nodes:back ADDRESS}"]
ports = [9090]
[client]
program = "front"
read = "GET /{key}"
write = "PUT /{key} {value}"
[faults]
families = []
plan = ["at T+2s crash program:front for 500ms"]
`), 1)
	// The store is in memory, so the run passes only if the crash spared it.
	if r.Exit != run.ExitOK || r.Faults[0].Effects != 2 {
		t.Errorf("%+v\n%+v", r.Verdicts, r.Faults)
	}
	if log := logOf(t, r, "n3"); strings.Count(log, "proxy [back-1:8080 2 n2 10.0.0.1] [10.0.0.2 10.0.0.3]\n") != 2 {
		t.Errorf("n3 wrote:\n%s", log)
	}
	written, err := Load(fileOf(t, r, "scenario.toml"))
	if err != nil {
		t.Fatal(err)
	}
	if again := once(t, written, 1); again.Trace != r.Trace {
		t.Errorf("the scenario that the run wrote has the trace %s, not %s", again.Trace, r.Trace)
	}
}

func TestPlacement(t *testing.T) {
	s := mustLoad(t, `[[program]]
name = "api"
module = "a"
count = 4
[[program]]
name = "db"
module = "b"
count = 2
in = ["east"]
[[topology.region]]
name = "east"
zones = ["a", "b"]
nodes = 2
[[topology.region]]
name = "west"
nodes = 2
`)
	var got []string
	for _, n := range s.Scenario().Places().Nodes {
		got = append(got, n.Program)
	}
	if want := []string{"db", "api", "db", "api", "api", "api"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestMistakesInParts(t *testing.T) {
	const api = "[[program]]\nname = \"api\"\nmodule = \"a\"\n"
	for _, c := range []struct{ text, says string }{
		{api + "[[program]]\nmodule = \"a\"\n", `scenario.toml:4: [[program]] "": set a name`},
		{"[[program]]\nname = \"n1\"\nmodule = \"a\"\n", "must not look like n1"},
		{api + api, "two programs have this name"},
		{api + "cont = 2\n", "scenario.toml:4: unknown key program.cont"},
		{api + "count = -1\n", "use 1 or more"},
		{api + "count = 9223372036854775807\n", "use 1 to"},
		{api + "in = [\"mars\"]\n", `there is no node in "mars"`},
		{api + "[[topology.region]]\nname = \"r\"\nnodes = 2\n", "need 1 nodes, and the topology has 2"},
		{api + "args = [\"{nodes:db NAME}\"]\n", `no [[program]] named "db"`},
		{api + "ports = [80]\n[client]\nprogram = \"db\"\n", "use the name of a [[program]]"},
		{api + "[faults]\nplan = [\"at T+5s crash program:db\"]\n", `there is no "program:db"`},
		{api + "[faults]\nplan = [\"at T+5s upgrade all for 1s\"]\n", "list later versions as upgrades"},
		{api + "[faults]\nfamilies = [\"clock\"]\nkinds = [\"pause\"]\n", `add "process" to families`},
		{api + "[disk]\nnames = \"loose\"\n", "use strict, ordered or drawn"},
		{api + "scheduler = \"fair\"\n", "use one of drawn, uniform"},
		{"[program]\nmodule = \"a\"\ncount = 2\n", "write [[program]]"},
	} {
		if _, err := loadText(t, c.text); err == nil || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s\ngives %v\nand not %q", c.text, err, c.says)
		}
	}
}

// The second version is another program, whose handler panics at the first request.
const upgradable = `duration = "8s"
[program]
package = "TESTDATA/tool"
upgrades = ["TESTDATA/handler"]
args = ["store", "-sync"]
ports = [8080]
[client]
read = "GET /{key}"
write = "PUT /{key} {value}"
[[topology.region]]
name = "here"
nodes = 1
clients = 1
[faults]
`

func TestUpgradeAndRollback(t *testing.T) {
	soak.Slow(t)
	r := once(t, mustLoad(t, upgradable+`families = []
plan = ["at T+2s upgrade n1 for 100ms", "at T+3s upgrade n1 for 100ms", "at T+4s upgrade n1 for 100ms version=1"]`), 1)
	versions := regexp.MustCompile(`T\+\d\.\d|version \d`).FindAllString(strings.Join(regexp.MustCompile(`.*--- version.*`).FindAllString(logOf(t, r, "n1"), -1), "\n"), -1)
	if got := fmt.Sprint(versions); got != "[T+0.0 version 1 T+2.1 version 2 T+4.1 version 1]" {
		t.Errorf("n1 ran %s", got)
	}
	// The first version finds its data again.
	if v := verdictOf(t, r, "panics"); !strings.Contains(v.Summary, "no such tenant") || verdictOf(t, r, "register").Exit() != run.ExitOK {
		t.Errorf("%+v", r.Verdicts)
	}
}

func TestSeedsDrawUpgrades(t *testing.T) {
	soak.Slow(t)
	s := mustLoad(t, upgradable+"families = [\"process\"]\n")
	for seed := uint64(1); seed <= 20; seed++ {
		setup, _, err := simtest.Systems{s}.Prepare(run.Request{Scenario: s.Name, Seed: seed})
		if err != nil {
			t.Fatal(err)
		}
		if !slices.ContainsFunc(setup.Plan.Faults, func(f nemesis.Fault) bool { return f.Kind == nemesis.Upgrade }) {
			t.Errorf("seed %d:\n%s", seed, setup.Plan)
		}
	}
}

// A store that syncs its files and never their folder loses them only if names are strict.
func TestStrictNames(t *testing.T) {
	soak.Slow(t)
	scenario := func(names string) *simtest.System {
		return mustLoad(t, strings.Replace(upgradable, "upgrades", "#", 1)+"families = []\nplan = [\"at T+2s power-loss n1 for 100ms\"]\n[disk]\nnames = \""+names+"\"\n")
	}
	simtest.Run(t, scenario("ordered"), 1, 3)
	if v := found(t, scenario("strict")); v.Check != "register" {
		t.Errorf("%+v", v)
	}
}
