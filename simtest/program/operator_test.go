package program

import (
	"slices"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest/internal/guest"
	"simulacrum/simtest/run"
)

const memberProgram = `duration = "4s"
[program]
package = "TESTDATA/member"
args = ["{name}"]
ports = [8080]
`

func TestOperatorOfGuests(t *testing.T) {
	soak.Slow(t)
	r := once(t, mustLoad(t, memberProgram+`join-args = ["{number}", "{members NAME}"]
[client]
read = "GET /kv/{key}"
write = "PUT /kv/{key} {value}"
think = "500ms"
[[topology.region]]
name = "local"
nodes = 3
spares = 1
clients = 1
[operator]
package = "TESTDATA/member"
args = ["calls", "{spares NAME}"]
listen = 8080
[lookups]
id = { request = "GET /members", match = '{node}=(\d+)' }
[roles]
leader = { request = "GET /name", match = "n2" }
first = { log = 'started with \[n1' }
[operations]
add-node = { request = "POST /add/{node}", via = "role:first" }
decommission = { request = "POST /remove/{id}", via = "role:leader", already = "no such member" }
compact = { call = "POST /compact/{node}" }
[replicas]
request = "GET /state"
match = '(?P<group>\w) (?P<position>\d+) (?P<digest>\w+)'
[faults]
families = []
plan = ["at T+1s decommission n3", "at T+2s add-node n4", "at T+2s operate role:leader name=compact"]
`), 1)
	for _, c := range [][2]string{
		{"n1", "POST /add/n4"}, {"n4", "started with [n4 4 n1,n2,n4]"}, {"n4", "GET /kv/k"},
		{"operator", "started with [calls n4]"}, {"operator", "POST /compact/n2"}, {"operator", "decommission n3: failed: status 504"},
	} {
		if log := logOf(t, r, c[0]); !strings.Contains(log, c[1]) {
			t.Errorf("the log of %s lacks %q:\n%s", c[0], c[1], log)
		}
	}
	diverged := func(v run.Verdict) bool { return strings.Contains(v.Summary, `first at position 2 of "b"`) }
	if !slices.ContainsFunc(r.Verdicts, diverged) {
		t.Errorf("no divergence in %+v", r.Verdicts)
	}
	stored, err := Load(fileOf(t, r, run.PinnedFile))
	if err != nil {
		t.Fatal(err)
	}
	if again := once(t, stored, 1); again.Trace != r.Trace {
		t.Errorf("the stored run has the trace %s, want %s", again.Trace, r.Trace)
	}
}

func TestRequiredOperationGetsTheLivenessBound(t *testing.T) {
	soak.Slow(t)
	for takes, want := range map[string]bool{"3s": false, "6s": true} {
		r := once(t, mustLoad(t, memberProgram+`[client]
read = "GET /kv/{key}"
write = "PUT /kv/{key} {value}"
think = "500ms"
[operations]
compact = { request = "POST /sleep/`+takes+`", must-succeed = true }
[checks]
liveness = "5s"
[faults]
families = []
`), 1)
		failed := slices.ContainsFunc(r.Verdicts, func(v run.Verdict) bool { return strings.Contains(v.Summary, "did not succeed") })
		if failed != want {
			t.Errorf("an operation of %s: failed is %t, want %t\n%s", takes, failed, want, logOf(t, r, "operator"))
		}
	}
}

func TestOperatorMistakes(t *testing.T) {
	const operation = "[operations.x]\nrequest = 'POST /x'\n"
	for text, want := range map[string]string{
		operation + "vai = 'node'":                       "accepts request, call",
		operation + "via = 'role:leader'":                "declare the role",
		operation + "after = 'x'":                        "does not depend on this one",
		operation + "start-first = true":                 "is for add-node",
		operation + "match = '{id}'":                     "unknown placeholder {id}",
		operation + "[operator]\nprotocol = 'line'":      "a line has no status",
		"[operations.x]\ncall = 'POST /x'":               "a call needs a program",
		"[operations.x]\nrequest = '/x'":                 "write a method",
		"[replicas]":                                     "set either request",
		"[replicas]\nrequest = 'GET /'\nmatch = '(.)'":   "needs the groups",
		"[roles]\nleader = {}":                           "set one of log",
		"[faults]\nfamilies = ['operations']":            "declares no operations",
		"[faults]\nplan = ['at T+1s operate n1 name=x']": `no operation "x"`,
		"[faults]\ndamage = ['[']":                       "use a shell pattern",
	} {
		if _, err := loadText(t, memberProgram+text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\ngot %v, want %q", text, err, want)
		}
	}
}

func TestFunctionSets(t *testing.T) {
	s := &functionSelector{focus: []string{"codec."}, active: map[string]bool{}, onPath: map[string]bool{}}
	s.learn(guest.Goroutine{Creator: "x.io/raft.New r.go:1", Frames: []string{"os.(*File).Sync f.go:1", "x.io/wal.Save w.go:1"}})
	s.learn(guest.Goroutine{Frames: []string{"net.(*conn).Read n.go:1", "x.io/codec.Decode c.go:1", "x.io/raft.send r.go:2"}})
	for set, want := range map[functionSet]string{ioPaths: "wal.Save raft.send", activePackages: "wal.Save raft.send raft.tick", focused: "codec.Decode"} {
		s.set = set
		got := slices.DeleteFunc(strings.Fields("wal.Save raft.send raft.tick codec.Decode"), func(name string) bool {
			return !s.selects(function{name: "x.io/" + name, pkg: packageOf("x.io/" + name), library: true})
		})
		if strings.Join(got, " ") != want {
			t.Errorf("set %d has %v, want %s", set, got, want)
		}
	}
}
