package program

import (
	"bytes"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"
	"weak"

	"simulacrum/internal/host/soak"
	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/simtest"
	"simulacrum/simtest/internal/guest"
	"simulacrum/simtest/run"
)

// tool is testdata/tool, which all tests of a process share, and the processes that they start.
func tool(args ...string) Program {
	p := Program{Package: "./testdata/tool", Args: args, Ports: []uint16{8080}}
	if file := os.Getenv("SIMULACRUM_TOOL"); file != "" {
		p.Package, p.Module = "", file
	}
	return p
}

// elsewhere runs a test in another process.
func elsewhere(t *testing.T, test string, env ...string) (string, error) {
	t.Helper()
	spec := tool()
	p, err := newProcess(&spec, "")
	if err == nil {
		err = p.prepare()
	}
	if err != nil {
		t.Fatal(err)
	}
	file, err := place(&spec)
	if err != nil {
		t.Fatal(err)
	}
	c := exec.Command(os.Args[0], "-test.run=^"+test+"$")
	c.Env = append(append(os.Environ(), "SIMULACRUM_TOOL="+file, "TMPDIR="+t.TempDir()), env...) // it may exit without cleaning up
	out, err := c.CombinedOutput()
	return string(out), err
}

// store is that of testdata/tool on one machine.
func store(t *testing.T, args ...string) *simtest.System {
	t.Helper()
	f := &File{Name: "store", Duration: "20s",
		Program:  tool(append([]string{"store"}, args...)...),
		Client:   Requests{Read: "GET /{key}", Write: "PUT /{key} {value}", Swap: "PUT /{key}?old={expect} {value}"},
		Topology: Topology{Region: []Region{{Name: "here", Nodes: 1, Clients: 3}}},
	}
	s, err := f.System()
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// once makes one run.
func once(t *testing.T, s *simtest.System, seed uint64) *run.Result {
	t.Helper()
	r, err := simtest.Systems{s}.Run(run.Request{Scenario: s.Name, Seed: seed, Out: t.ArtifactDir()})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// A store that syncs survives all faults. One that does not loses writes when the power goes.
func TestStore(t *testing.T) {
	soak.Slow(t)
	simtest.Run(t, store(t, "-sync"), 1, 3)
	simtest.Run(t, store(t, "-open-sync"), 1, 3)
	s := store(t)
	for seed := uint64(1); ; seed++ {
		if once(t, s, seed).Guarantees["Durability"] == "violated" { // only the keys that are written once can prove it
			break
		}
		if seed == 10 {
			t.Fatal("a store that never syncs lost nothing in 10 seeds")
		}
	}
}

// The trace, which has all that programs write, is the same in another process with one thread and a nervous collector.
func TestSameElsewhere(t *testing.T) {
	soak.Slow(t)
	s := store(t, "-sync")
	r := once(t, s, 3)
	if os.Getenv("SIMULACRUM_TRACE") != "" {
		os.Stdout.WriteString("\ntrace " + r.Trace + "\n")
		return
	}
	out, err := elsewhere(t, "TestSameElsewhere", "SIMULACRUM_TRACE=1", "GOMAXPROCS=1", "GOGC=10")
	if err != nil || !strings.Contains(out, "\ntrace "+r.Trace+"\n") {
		t.Errorf("here the trace is %s; elsewhere %v\n%s", r.Trace, err, out)
	}
}

// Swaps write if the key has the value that the client knows, and say so if it has another. Three clients see to both.
func TestSwaps(t *testing.T) {
	soak.Slow(t)
	r := once(t, store(t, "-sync"), 1)
	for _, n := range r.Operations {
		if n.Kind == "cas" && n.OK > 0 && n.Failed > 0 {
			return
		}
	}
	t.Errorf("%+v", r.Operations)
}

// Memory shows a mapped file as it was, and as it is written.
func TestMapped(t *testing.T) {
	soak.Slow(t)
	f := &File{Name: "mapped", Duration: "1s", Program: tool("mapped"), Client: Requests{Read: "GET /{key}", Write: "PUT /{key} {value}"},
		Topology: Topology{Region: []Region{{Name: "here", Nodes: 1, Clients: 1}}}, Faults: Faults{Families: []string{}}}
	s, err := f.System()
	if err != nil {
		t.Fatal(err)
	}
	if text := output(t, once(t, s, 1)); !strings.Contains(text, "mapped well") {
		t.Error(text)
	}
}

// output is what the program on n1 wrote.
func output(t *testing.T, r *run.Result) string { return logOf(t, r, "n1") }

// The report has what each program wrote, with virtual times. A node's clock may be slightly behind.
func TestOutput(t *testing.T) {
	soak.Slow(t)
	if text := output(t, once(t, store(t, "-sync"), 1)); !regexp.MustCompile(`^T\+0.000s  (2026/01/01 00:00:00|2025/12/31 23:59:59) 0 keys\n`).MatchString(text) {
		t.Errorf("%.200s", text)
	}
}

// set is that of testdata/tool, whose clients are programs as well. No fault happens: the bugs are between goroutines.
func set(t *testing.T, bug, duration string) *simtest.System {
	t.Helper()
	client := tool("adder", "{number}")
	f := &File{Name: "set", Duration: duration,
		Program:  tool("set", "-bug", bug),
		Client:   Requests{Package: client.Package, Module: client.Module, Args: client.Args},
		Topology: Topology{Region: []Region{{Name: "here", Nodes: 1, Clients: 2}}},
		Faults:   Faults{Families: []string{}},
		Checks:   Checks{Model: "set-full"},
	}
	s, err := f.System()
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// found is the first verdict of a run against the system, within ten seeds.
func found(t *testing.T, s *simtest.System) run.Verdict {
	t.Helper()
	for seed := uint64(1); seed <= 10; seed++ {
		for _, v := range once(t, s, seed).Verdicts {
			if v.Exit() == run.ExitSafety {
				return v
			}
		}
	}
	t.Fatalf("nothing was found in 10 seeds of %s", s.Text)
	return run.Verdict{}
}

func TestGoroutines(t *testing.T) {
	soak.Slow(t)
	if r := once(t, set(t, "", "3s"), 1); r.Exit != run.ExitOK {
		t.Errorf("without a bug: %v", r.Verdicts)
	}
	if v := found(t, set(t, "lost", "3s")); v.Check != "set-full" {
		t.Errorf("a lost update is found as %v", v)
	}
	if v := found(t, set(t, "deadlock", "8s")); v.Check != "panics" || !strings.Contains(v.Summary, "deadlock: goroutines wait for each other's mutexes") {
		t.Errorf("a deadlock is found as %v", v)
	}
}

// A program that never waits is ended by the guard, with this process: hence another one here.
func TestEndlessLoop(t *testing.T) {
	soak.Slow(t)
	if os.Getenv("SIMULACRUM_SPIN") != "" {
		spin := tool("spin")
		spin.Patience = "1s"
		f := &File{Name: "spin", Program: spin, Client: Requests{Read: "GET /{key}", Write: "PUT /{key} {value}"}}
		s, err := f.System()
		if err != nil {
			t.Fatal(err)
		}
		once(t, s, 1)
		return
	}
	out, err := elsewhere(t, "TestEndlessLoop", "SIMULACRUM_SPIN=1")
	if err == nil || !strings.Contains(out, " has computed for 1s without a wait") {
		t.Errorf("%v\n%s", err, out)
	}
}

// A run is the same in both engines, and Linux on amd64 has the fast one.
func TestEngines(t *testing.T) {
	soak.Slow(t)
	var traces []string
	for _, engine := range []string{"", portableEngine} {
		f := &File{Name: "store", Duration: "10s", Program: tool("store", "-sync"), Client: Requests{Read: "GET /{key}", Write: "PUT /{key} {value}"},
			Topology: Topology{Region: []Region{{Name: "here", Nodes: 1, Clients: 3}}}}
		f.Program.Engine = engine
		s, err := f.System()
		if err != nil {
			t.Fatal(err)
		}
		traces = append(traces, once(t, s, 3).Trace)
		if _, err := newProcess(&f.Program, ""); err != nil {
			t.Fatal(err)
		}
		p, err := load(&f.Program)
		if want := engine == "" && runtime.GOOS == "linux" && runtime.GOARCH == "amd64"; err != nil || p.Native() != want {
			t.Errorf("engine %q: %v, or native is not %v; a new version of Go may write what simtest/internal/guest/native refuses", engine, err, want)
		}
	}
	if traces[0] != traces[1] {
		t.Errorf("the traces are %v", traces)
	}
}

// A peer that keeps a connection to a crashed program does not keep what that program was given.
func TestPeerKeepsNoOutput(t *testing.T) {
	soak.Slow(t)
	s, spec := store(t), tool()
	p, err := newProcess(&spec, "")
	if err == nil {
		err = p.prepare()
	}
	if err != nil {
		t.Fatal(err)
	}
	if s.Plan, err = nemesis.ParsePlan("at T+3s crash n1 for 1s"); err != nil {
		t.Fatal(err)
	}
	s.Faults = []nemesis.Family{}
	var outputs []weak.Pointer[bytes.Buffer]
	s.Node = func(task env.Task, e env.Env) error {
		last := &bytes.Buffer{}
		outputs = append(outputs, weak.Make(last))
		return p.program.Run(task, e, guest.Config{Args: []string{"tool", "store"}, Hosts: hosts(e), Output: func(_ int, text []byte) { last.Write(text) }})
	}
	looked := false
	s.Client = func(task env.Task, c *simtest.Client) error {
		_ = task.Sleep(time.Second)
		conn, err := NewConns(task, c, time.Second).Dial("n1", 8080)
		_ = task.Sleep(10 * time.Second)
		runtime.GC()
		if looked = true; err != nil || len(outputs) != 2 || outputs[0].Value() != nil {
			t.Errorf("%v, or the first of %d incarnations is kept", err, len(outputs))
		}
		runtime.KeepAlive(conn)
		return task.Sleep(time.Hour)
	}
	if once(t, s, 1); !looked {
		t.Error("no client ran")
	}
}
