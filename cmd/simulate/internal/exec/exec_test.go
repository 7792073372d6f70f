//go:build unix

package exec

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"simulacrum/internal/app/inject"
	_ "simulacrum/internal/host/roomy"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/host/source"
	"simulacrum/internal/verdict/guarantee/guaranteetest"
	"simulacrum/scenarios/runner"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

// TestMain builds testdata/testsuite, and puts it in PATH.
func TestMain(m *testing.M) {
	if os.Getenv(requestVariable) != "" { // see inDBTest
		m.Run()
		return
	}
	dir, err := os.MkdirTemp("", "testsuite")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(dir)
	if err := source.BuildCommand(".", "./testdata/testsuite", filepath.Join(dir, "testsuite")); err != nil {
		panic(err)
	}
	os.Setenv("PATH", dir+string(filepath.ListSeparator)+os.Getenv("PATH"))
	defer serveHolds()()
	m.Run()
}

const smallCluster = `name = "small"
[workload]
name = "idle"
[topology]
ranges = 1
[[topology.region]]
name = "here"
zones = ["a", "b", "c"]
nodes = 1
clients = 1
`

// simulateExec runs the subcommand on a small cluster, with dir as its working folder.
func simulateExec(t *testing.T, dir string, args ...string) (code int, printed string) {
	t.Helper()
	scenario := filepath.Join(dir, "small.toml")
	if err := os.WriteFile(scenario, []byte(smallCluster), 0o666); err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	code = Main(&output.Console{Out: &out, Err: &out, Now: time.Now}, append([]string{"-scenario", scenario, "-out", dir, "-jobs", "2"}, args...))
	return code, out.String()
}

func walletArgs(mode string, flags ...string) []string {
	return append(flags, "-setup", "testsuite wallet migrate", "--", "testsuite", "wallet", mode)
}

func expect(t *testing.T, code, wantCode int, printed string, want ...string) {
	t.Helper()
	missing := slices.DeleteFunc(want, func(s string) bool { return strings.Contains(printed, s) })
	if code != wantCode || len(missing) > 0 {
		t.Errorf("exit code %d, want %d; missing %q in:\n%s", code, wantCode, missing, printed)
	}
}

func TestEachCommitFindsDoubleDeposit(t *testing.T) {
	soak.Slow(t)
	dir := t.TempDir()
	junit, recording := filepath.Join(dir, "junit.xml"), filepath.Join(dir, "exec", "each-commit-1", "scenario.toml")
	code, printed := simulateExec(t, dir, walletArgs("naive", "-each-commit", "-junit", junit)...)
	explanation := []string{"the balance is 25", "cut after commit 1 of ", "the transaction committed", "committed twice", "INSERT INTO deposits SELECT 1, 10", "simulate -scenario " + recording}
	expect(t, code, run.ExitSafety, printed, append([]string{"1 commit are eligible", "failed in 1 of 2 runs"}, explanation...)...)
	xml, _ := os.ReadFile(junit)
	expect(t, 0, 0, string(xml), append([]string{`tests="2" failures="1"`}, explanation...)...)

	// The same folder again: no result is reused, and no recording is overwritten.
	code, printed = simulateExec(t, dir, walletArgs("idempotent", "-each-commit")...)
	expect(t, code, run.ExitOK, printed, "2 runs: ok")

	var stored struct{ Result run.Result }
	lines, _ := os.ReadFile(filepath.Join(dir, "exec", "sweep-exec.jsonl"))
	for line := range strings.Lines(string(lines)) {
		if err := json.Unmarshal([]byte(line), &stored); err != nil || stored.Result.Seed == 1 {
			break
		}
	}
	replay, err := runner.Scenarios{}.Run(run.Request{Scenario: recording, Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	if replay.Exit != run.ExitSafety || !slices.ContainsFunc(replay.Verdicts, func(v run.Verdict) bool { return v.Check == inject.CheckDuplicates && v.Verdict == run.WordViolation }) {
		t.Errorf("the replay does not find the duplicate: %+v", replay.Verdicts)
	}
	guaranteetest.WantViolated(t, stored.Result.Guarantees, "No duplicate commits, Own tests")
	if replay.Trace != stored.Result.Trace || len(replay.Faults) != 1 || replay.Faults[0].Kind != "cut" || replay.Faults[0].Effects != 1 {
		t.Errorf("the replay has trace %s and faults %v; the run had trace %s and one cut", replay.Trace, replay.Faults, stored.Result.Trace)
	}
}

func TestRandomFaults(t *testing.T) {
	soak.Slow(t)
	code, printed := simulateExec(t, t.TempDir(), walletArgs("idempotent", "-seeds", "1-4", "-match", "deposits")...)
	expect(t, code, run.ExitOK, printed, "4 runs: ok")
}

func TestRunsThatTestNothing(t *testing.T) {
	soak.Slow(t)
	for _, c := range []struct {
		args []string
		code int
		want string
	}{
		{[]string{"sh", "-c", "echo broken; exit 1"}, run.ExitSafety, "does not pass even without faults"},
		{[]string{"sh", "-c", script("do CREATE EXTENSION cube")}, run.ExitSafety, "-upstream local runs the suite on a real PostgreSQL"},
		{[]string{"-setup", "echo broken; exit 1", "true"}, run.ExitSafety, "the setup did not pass"},
		{[]string{"sh", "-c", `test -z "$PGGSSENCMODE"`}, run.ExitVacuous, "uses DATABASE_URL"},
		{walletArgs("naive", "-each-commit", "-skip", "INSERT"), run.ExitVacuous, "0 commits"},
		{walletArgs("naive", "-fault", "error 40003 after commit 9"), run.ExitVacuous, "never reached a fault"},
		{[]string{"true"}, run.ExitVacuous, "the suite passes without faults"},
		{nil, run.ExitUsage, "the command is missing"},
		{[]string{"./no-such-command"}, run.ExitUsage, "no-such-command"},
		{[]string{"-each-commit", "-faults", "cut", "true"}, run.ExitUsage, "exclude each other"},
		{[]string{"-faults", "meteor", "true"}, run.ExitUsage, "unknown kind"},
		{[]string{"-fault", "crash n9 for 1s at statement 1", "true"}, run.ExitUsage, "n9"},
		{[]string{"-scenario", "bank", "true"}, run.ExitUsage, "only describes a cluster"},
		{[]string{"-pairs", "1", "true"}, run.ExitUsage, "-pairs is for -each-race"},
		{[]string{"-dialect", "mysql", "true"}, run.ExitUsage, "unknown dialect"},
	} {
		code, printed := simulateExec(t, t.TempDir(), c.args...)
		expect(t, code, c.code, printed, c.want)
	}
}

// A timeout and a signal both kill the processes that the command has started.
func TestChildrenAreKilled(t *testing.T) {
	soak.Slow(t)
	for _, c := range []struct {
		timeout, then string
		code          int
	}{
		{"1s", "", run.ExitLiveness},
		{"1m", fmt.Sprintf("kill -INT %d;", os.Getpid()), run.ExitStopped},
	} {
		// On a busy machine the timeout can expire before the command has a child, which tests nothing.
		for started := false; !started && !t.Failed(); {
			started = expectChildKilled(t, c.timeout, c.then, c.code)
		}
	}
}

// expectChildKilled runs a command that starts a child and then runs the shell code then. It checks
// that the child does not survive, and reports whether it had started.
func expectChildKilled(t *testing.T, timeout, then string, wantCode int) (started bool) {
	dir := t.TempDir()
	// The child keeps the pipe open for as long as it lives.
	pipe := filepath.Join(dir, "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	reader, err := syscall.Open(pipe, syscall.O_RDONLY|syscall.O_NONBLOCK|syscall.O_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer syscall.Close(reader)
	script := fmt.Sprintf(`exec 3>%s; trap '' TERM; sleep 60 & trap - TERM; echo started >&3; %s wait`, run.Quote(pipe), then)
	code, printed := simulateExec(t, dir, "-timeout", timeout, "sh", "-c", script)
	expect(t, code, wantCode, printed)
	// A read returns 0 once the pipe has no writer, and fails with EAGAIN until then.
	for limit := time.Now().Add(20 * time.Second); time.Now().Before(limit); time.Sleep(time.Millisecond) {
		n, _ := syscall.Read(reader, make([]byte, 16))
		if n == 0 {
			return started
		}
		started = started || n > 0
	}
	t.Errorf("with -timeout %s the command's child is still running", timeout)
	return true
}

// A fault that is injected must not hide another that never is.
func TestEveryGivenFaultMustHappen(t *testing.T) {
	soak.Slow(t)
	code, printed := simulateExec(t, t.TempDir(), walletArgs("idempotent", "-fault", "cut after commit 1", "-fault", "error 40001 at statement 99")...)
	expect(t, code, run.ExitVacuous, printed, "needs the fault `error 40001 at statement 99`")
}
