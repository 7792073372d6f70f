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
	"simulacrum/simtest/run"
)

// clusterFile returns a scenario of three nodes without clients and random faults.
func clusterFile(p Program, plan ...string) *File {
	return &File{Name: "cluster", Duration: "8s", Program: p,
		Topology: Topology{Region: []Region{{Name: "here", Nodes: 3}}}, Faults: Faults{Families: []string{}, Plan: plan}}
}

// startsOf returns the second and the text of each start of "tool cluster" on a node.
func startsOf(t *testing.T, r *run.Result, node string) (starts []string) {
	for _, m := range regexp.MustCompile(`T\+(\d+)\S+  started with (.*)`).FindAllStringSubmatch(logOf(t, r, node), -1) {
		starts = append(starts, m[1]+" "+m[2])
	}
	return starts
}

func TestConditions(t *testing.T) {
	soak.Slow(t)
	p := tool("cluster", "-listen=1s", "{if-first-node {if-first-start init}}", "{if-other-node join={peers NAME}}", "{if-restart again}", "")
	p.Env = []string{"{if-first-node ROLE=seed}"}
	r := runFile(t, clusterFile(p, "at T+900ms crash n1 for 200ms", "at T+3s crash n1,n2 for 100ms"))
	for node, want := range map[string][]string{
		// The first process of n1 ends before it is ready, so the first start is repeated.
		"n1": {`0 ["init" ""] and ROLE=seed`, `1 ["init" ""] and ROLE=seed`, `3 ["again" ""] and ROLE=seed`},
		"n2": {`0 ["join=n1,n3" ""] and ROLE=`, `3 ["join=n1,n3" "again" ""] and ROLE=`},
	} {
		if got := startsOf(t, r, node); !slices.Equal(got, want) {
			t.Errorf("%s started as %q, want %q", node, got, want)
		}
	}

	r = runFile(t, clusterFile(p, "at T+2s replace-node n1 for 1s"))
	if got := startsOf(t, r, "n1"); len(got) != 2 || !strings.HasSuffix(got[1], `["join=n2,n3" ""] and ROLE=`) {
		t.Errorf("around the loss of its disk, n1 started as %q", got)
	}
}

func TestWaitFor(t *testing.T) {
	soak.Slow(t)
	for _, c := range []struct{ waitFor, ready, readyLog, seconds string }{
		{waitForFirst, "", "", "011"},
		{waitForPrevious, "", "", "012"},
		{waitForPrevious, "GET /health", "", "024"},
		{waitForFirst, "", "^healthy", "022"},
	} {
		p := tool("cluster", "-listen=1050ms", "-healthy=2050ms")
		p.WaitFor, p.Ready, p.ReadyLog = c.waitFor, c.ready, c.readyLog
		r, got := runFile(t, clusterFile(p)), ""
		for _, node := range []string{"n1", "n2", "n3"} {
			for _, start := range startsOf(t, r, node) {
				got += start[:1]
			}
		}
		if got != c.seconds || r.Exit != run.ExitOK {
			t.Errorf("%+v: the nodes started in the seconds %q, exit code %d", c, got, r.Exit)
		}
	}
}

func TestStartThatNeverSucceeds(t *testing.T) {
	soak.Slow(t)
	waits := tool("cluster")
	waits.WaitFor, waits.ReadyLog = waitForFirst, "misspelled"
	waitsWithClients := failingFile(waits)
	waitsWithClients.Topology.Region[0].Nodes = 2
	stuck := tool("cluster", "-listen=1s")
	stuck.WaitFor, stuck.Env = waitForPrevious, []string{"LISTEN={if-other-node 127.0.0.1}"}
	stuck.Ready = "GET /health"
	stuckAfterCrash := failingFile(stuck, "at T+1500ms crash n2 for 100ms")
	stuckAfterCrash.Topology.Region[0].Nodes = 3
	early := tool("cluster", "{if-first-node -listen=1500ms}", "{if-other-node -join=n1:8080}")
	rejected := tool(append(early.Args, "-refusal=no leader")...)
	wrong := tool("cluster", "{if-other-node -join=n1:81}")
	for _, c := range []struct {
		name string
		file *File
		exit int
		text string
	}{
		{"never ready", clusterFile(waits), run.ExitVacuous, "it never started, because n1 never became ready"},
		{"never ready, with clients", waitsWithClients, run.ExitUnknown, "n2 still waits for n1 to be ready"},
		{"never ready after a crash", stuckAfterCrash, run.ExitLiveness, "because n2 never became ready"},
		{"early joiner", clusterFile(early), run.ExitOK, "wait-for prevents that"},
		{"rejected joiner", clusterFile(rejected), run.ExitOK, "no leader"},
		{"wrong port", clusterFile(wrong), run.ExitSafety, "connection refused"},
		{"wrong port and a fault", clusterFile(wrong, "at T+2s pause n1 for 10ms"), run.ExitVacuous, "it still exits at each start"},
	} {
		if r := runFile(t, c.file); r.Exit != c.exit || !strings.Contains(fmt.Sprint(r.Verdicts, r.Warnings, r.Remarks), c.text) {
			t.Errorf("%s: exit code %d, want %d and %q: %+v %q", c.name, r.Exit, c.exit, c.text, r.Verdicts, r.Warnings)
		}
	}
}

func loadScenario(t *testing.T, text string) (*run.Result, error) {
	t.Helper()
	dir, err := filepath.Abs("testdata/tool")
	file := filepath.Join(t.TempDir(), "cluster.toml")
	if err == nil {
		err = os.WriteFile(file, []byte(strings.ReplaceAll(text, "TOOL", dir)), 0o666)
	}
	if err != nil {
		t.Fatal(err)
	}
	s, err := Load(file)
	if err != nil {
		return nil, err
	}
	return once(t, s, 1), nil
}

// twoTables is a cluster whose first node has a table of its own.
const twoTables = `duration = "8s"
[[program]]
name = "seed"
package = "TOOL"
args = ["cluster", "-listen=1050ms"]
ports = [8080]
[[program]]
name = "rest"
count = 2
package = "TOOL"
args = ["cluster"]
ports = [8080]
wait-for = "seed"
[faults]
families = []
[client]
read = "GET /{key}"
write = "PUT /{key} {value}"
`

func TestClientsUseAllTablesOfACluster(t *testing.T) {
	soak.Slow(t)
	const warning = "the clients sent no request to n2, n3"
	for _, target := range []string{"", `program = "seed"`} {
		r, err := loadScenario(t, twoTables+target)
		if err != nil {
			t.Fatal(err)
		}
		if warned := strings.Contains(fmt.Sprint(r.Warnings), warning); warned != (target != "") {
			t.Errorf("with %q the warnings are %q", target, r.Warnings)
		}
		if starts := startsOf(t, r, "n3"); len(starts) != 1 || starts[0][0] != '1' {
			t.Errorf("n3 started as %q", starts)
		}
	}
}

func TestStartErrors(t *testing.T) {
	for _, c := range []struct{ old, new, want string }{
		{`wait-for = "seed"`, `wait-for = "sede"`, `use "first-node", "previous-node" or the name`},
		{`name = "seed"`, "name = \"seed\"\nwait-for = \"rest\"", "seed, rest, seed wait for each other"},
		{"ports = [8080]\n[[", "[[", "nothing shows when that is ready"},
		{"count = 2", "ready-log = '('", "ready-log: error parsing"},
		{"count = 2", "ready-log = 'up'\nready = 'GET /'", "keep one"},
		{`["cluster"]`, `["{if-first x}"]`, "must be one of if-first-node, "},
		{`["cluster"]`, `['{nodes {"a":NAME}']`, "no closing brace"},
		{"count = 2", `files = { "/a" = "{if-restart x}" }`, "must be one of if-first-node, if-other-node"},
		{`read = "GET /{key}"`, "protocol = 'redis'\nread = 'GET \"{key}'", "close each quote"},
	} {
		if _, err := loadScenario(t, strings.Replace(twoTables, c.old, c.new, 1)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", c.new, err, c.want)
		}
	}
}

func TestBlocksContainBraces(t *testing.T) {
	got, err := expandBlocks(`{"a": [{nodes {"host": {"name": "NAME"}}}], "b": {if-restart {peers:db x}}}`, func(b block) string {
		return fmt.Sprintf("<%s %s %s>", b.name, b.program, b.text)
	})
	if want := `{"a": [<nodes  {"host": {"name": "NAME"}}>], "b": <if-restart  <peers db x>>}`; got != want || err != nil {
		t.Errorf("got %s, %v; want %s", got, err, want)
	}
}

// A run with a client program outlasts its duration if only that can show that the cluster is dead.
func TestClientProgramRunsUntilLivenessBound(t *testing.T) {
	soak.Slow(t)
	client := tool("adder", "{number}")
	f := failingFile(tool("set"))
	f.Program.Env = []string{"LISTEN={if-restart 127.0.0.1}"}
	f.Client, f.Checks = Requests{Package: client.Package, Module: client.Module, Args: client.Args}, Checks{Model: "set-full"}
	f.Duration, f.Faults.Plan = "2s", []string{"at T+1s crash n1 for 100ms"}
	if v := verdictOf(t, runFile(t, f), "liveness"); v.Exit() != run.ExitLiveness {
		t.Errorf("%+v", v)
	}
}
