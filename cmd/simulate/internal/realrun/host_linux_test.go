package realrun

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/cluster"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/node"
	"simulacrum/scenarios"
	"simulacrum/scenarios/runner"
	"simulacrum/sim"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
)

// TestMain lets the test binary stand in for simulate as a child process.
func TestMain(m *testing.M) {
	if len(os.Args) == 3 && os.Args[2] == node.ChildCommand {
		os.Exit(node.ChildMain())
	}
	os.Exit(m.Run())
}

// testRun is a run whose faults the test injects itself.
type testRun struct {
	*harness.Run
	t    *testing.T
	host *host
}

func (r *testRun) NewHost(cfg cluster.HostConfig) (cluster.Host, error) {
	h, err := Hosts{}.NewHost(cfg)
	r.host, _ = h.(*host)
	return h, err
}

func startRun(t *testing.T) *testRun {
	return startScenario(t, `name = "test"
faults = { from = "0s", to = "0s" }
clocks = { max-offset = "200ms", spread = "0%" }
workload = { name = "register", think = "20ms" }
knobs.set = { "raft.tick" = "100ms", "rpc.ping_interval" = "200ms" }
topology = { ranges = 1, region = [{ name = "local", zones = ["a", "b", "c"], nodes = 1, clients = 3 }] }`)
}

func startScenario(t *testing.T, text string) *testRun {
	s, err := scenarios.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	r := &testRun{t: t}
	setup, err := scenarios.Database{Hosts: r}.Prepare(s.Spec(), run.Request{Seed: 1, Real: true})
	if err == nil {
		r.Run, err = harness.Start(setup, harness.Options{})
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(r.Close)
	return r
}

func (r *testRun) await(what string, condition func() bool) {
	r.t.Helper()
	if r.While(r.Sim.Now().Add(time.Minute), func() bool { return !condition() }); !condition() {
		r.t.Fatalf("timed out waiting for %s", what)
	}
}

// wroteSince reports whether a write that was called after a time has succeeded.
func (r *testRun) wroteSince(at sim.Time) bool {
	return slices.ContainsFunc(r.Recorder.History().Ops, func(op history.Op) bool {
		return op.Call > int64(at) && op.Outcome == history.OK && op.Actions[0].F == history.Write
	})
}

// state returns the letter with which Linux describes a process, or "" if it has exited.
func state(pid int) string {
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	_, rest, _ := strings.Cut(string(stat), ") ")
	return strings.Trim(rest[:min(len(rest), 1)], "ZX")
}

func TestFaultsReachTheProcesses(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	r := startRun(t)
	r.await("a write", func() bool { return r.wroteSince(0) })
	target, nodes, pid := r.Deployment.Target(), []string{"n1", "n2", "n3"}, r.host.members["n1"].process.PID()

	cut, since := target.Cut(nodes, nodes, 0), r.Sim.Now()
	if r.Advance(since.Add(500 * time.Millisecond)); r.wroteSince(since) || cut.Count() == 0 {
		t.Errorf("a write succeeded without a network, or the cut stopped nothing (%d frames)", cut.Count())
	}
	cut.Heal()

	target.Pause("n1")
	r.await("SIGSTOP", func() bool { return state(pid) == "T" })
	target.Resume("n1")
	r.await("SIGCONT", func() bool { return state(pid) != "T" })
	if target.Crash("n1"); state(pid) != "" {
		t.Error("the process has survived the crash")
	}
	target.Start("n1")
	r.await("the restart", func() bool { return r.host.members["n1"].address != "" })

	// No fault of the plan explains the exit, so it must become a violation.
	target.StepClock("n2", -time.Minute)
	r.await("the exit of the node with the wrong clock", func() bool { return !target.Alive("n2") })
	target.Stop("n3")
	r.await("a clean stop", func() bool { return !target.Alive("n3") })
	r.Cut = true
	o := r.Judge()
	deaths := o.Verdicts[slices.IndexFunc(o.Verdicts, func(v checker.Verdict) bool { return v.Check == "deaths" })]
	if deaths.Valid != checker.Violation || len(o.Deaths) != 1 || !strings.Contains(o.Deaths[0], "clock is more than") {
		t.Errorf("deaths %q: %s", o.Deaths, deaths.Summary)
	}
	if !slices.ContainsFunc(o.Verdicts, func(v checker.Verdict) bool { return v.Check == "invariants" && v.Unjudged }) {
		t.Error("the invariants are not reported as left out")
	}
}

// The test runs itself in a child process, which kills itself while one of its nodes is stopped.
func TestNothingOutlivesAKilledCommand(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	const variable = "REALRUN_TEST_VICTIM"
	if os.Getenv(variable) != "" {
		r := startRun(t)
		r.Deployment.Target().Pause("n1")
		r.Advance(sim.Time(100 * time.Millisecond))
		fmt.Println(r.host.members["n1"].process.PID(), r.host.members["n2"].process.PID())
		self, _ := os.FindProcess(os.Getpid())
		t.Fatal(self.Kill())
	}
	dir := t.TempDir()
	victim := exec.Command(os.Args[0], "-test.run", t.Name())
	victim.Env = append(os.Environ(), variable+"=1", "TMPDIR="+dir)
	out, _ := victim.Output()
	var stopped, running int
	if _, err := fmt.Sscan(string(out), &stopped, &running); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	for end := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		stores, _ := filepath.Glob(dir + "/*")
		if left := state(stopped) + state(running) + strings.Join(stores, " "); left == "" {
			return
		} else if time.Now().After(end) {
			t.Fatalf("left behind: %s", left)
		}
	}
}

func TestWhatIsLeftOut(t *testing.T) {
	plan := filepath.Join(t.TempDir(), "plan.txt")
	faults := "at T+6s crash n1 for 1s\nat T+8s power-loss n2 for 1s drawn\nat T+9s crash role:leader for 1s drawn\n"
	if err := os.WriteFile(plan, []byte(faults), 0o666); err != nil {
		t.Fatal(err)
	}
	r := runner.Scenarios{Hosts: Hosts{}}
	d, err := r.Describe(run.Request{Scenario: "tpcc", Seed: 1, Plan: plan, Real: true})
	if err != nil || strings.Count(d.Pinned, "at T+") != 1 {
		t.Errorf("%v; want one fault in\n%s", err, d.Pinned)
	}
	for _, text := range []string{"1 aimed at a probe or role, 1 power-loss", "deadlocks, schema", "built-in scenario: checks.programs"} {
		if !strings.Contains(strings.Join(d.Warnings, "\n"), text) {
			t.Errorf("no %q in %q", text, d.Warnings)
		}
	}
	for _, name := range []string{"serial-replay", "domiciling", "two-disks", "sql-alternatives"} {
		if err := r.Check(run.Request{Scenario: name, Seed: 1, Real: true}); !errors.As(err, new(*run.UsageError)) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
