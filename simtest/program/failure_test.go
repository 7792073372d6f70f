package program

import (
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest/run"
)

// failingFile returns a scenario of one node that runs p, without random faults.
func failingFile(p Program, plan ...string) *File {
	return &File{Name: "failing", Duration: "6s", Program: p, Client: Requests{Read: "GET /{key}", Write: "PUT /{key} {value}"},
		Topology: Topology{Region: []Region{{Name: "here", Nodes: 1, Clients: 2}}}, Faults: Faults{Families: []string{}, Plan: plan}}
}

func runFile(t *testing.T, f *File) *run.Result {
	t.Helper()
	s, err := f.System()
	if err != nil {
		t.Fatal(err)
	}
	return once(t, s, 1)
}

func verdictOf(t *testing.T, r *run.Result, check string) run.Verdict {
	t.Helper()
	for _, v := range r.Verdicts {
		if v.Check == check {
			return v
		}
	}
	t.Fatalf("no verdict of %q: %+v", check, r)
	return run.Verdict{}
}

func TestProgramFailures(t *testing.T) {
	soak.Slow(t)
	const pause = "at T+1s pause n1 for 100ms"
	fatal, refused, panics := tool("fail", "-fatal=log is corrupt"), tool("fail", "-fatal=dial n2: connection refused"), tool("fail", "-panic")
	handler := Program{Package: "./testdata/handler", Ports: []uint16{8080}}
	http2 := handler
	http2.Args = []string{"http2"}
	allowExit := func(p Program, status int) Program { p.AllowExit = []int{status}; return p }
	allowAfter := func(p Program, pattern string) Program {
		p.AllowExitAfter = pattern
		return allowExit(p, 1)
	}
	allowPanic := func(p Program, pattern string) Program { p.AllowPanic = pattern; return p }
	for _, c := range []struct {
		name           string
		file           *File
		summary, frame string // both empty: no violation
	}{
		{"exit", failingFile(fatal), "log is corrupt", ""},
		{"wrong flag", failingFile(tool("fail", "-bogus")), "status 2: flag provided but not defined: -bogus", ""},
		{"allowed exit", failingFile(allowExit(fatal, 1)), "", ""},
		{"allowed last line", failingFile(allowAfter(fatal, "corrupt")), "", ""},
		{"another last line is allowed", failingFile(allowAfter(fatal, "shutting down")), "extend allow-exit-after", ""},
		{"another status is allowed", failingFile(allowExit(fatal, 3)), "exited with status 1", ""},
		{"unrelated fault", failingFile(fatal, pause), "exited with status 1", ""},
		{"network error after a fault", failingFile(refused, pause), "", ""},
		{"network error without a fault", failingFile(refused), "connection refused", ""},
		{"panic", failingFile(panics), "panic: index out of order", "main.checkInvariant fail.go:"},
		{"panic is not an allowed exit", failingFile(allowExit(panics, 2)), "panic: index out of order", ""},
		{"allowed panic", failingFile(allowPanic(panics, "out of order")), "", ""},
		{"handler", failingFile(handler), "an HTTP handler panicked: no such tenant", "main.brokenHandler main.go:"},
		{"handler of HTTP/2", failingFile(http2), "an HTTP handler panicked: no such tenant", "runHandler"},
		{"allowed panic of a handler", failingFile(allowPanic(handler, "tenant")), "", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := runFile(t, c.file)
			v := verdictOf(t, r, "panics")
			details := strings.Join(v.Details, "\n")
			if (v.Exit() == run.ExitSafety) != (c.summary != "") || !strings.Contains(v.Summary, c.summary) ||
				!strings.Contains(details, c.frame) || strings.Contains(details, "simtest/program.") || r.Internal != "" {
				t.Errorf("%+v\n%s", v, r.Internal)
			}
		})
	}
}

func TestRuntimeFailure(t *testing.T) {
	for _, c := range []struct{ output, message, stack string }{
		{"ready\npanic: boom\n\ngoroutine 1 [running]:\nmain.main()\n\ngoroutine 2 [select]:\n", "panic: boom", "goroutine 1 [running]:\nmain.main()"},
		{"fatal error: all goroutines are asleep - deadlock!\n\ngoroutine 1 [select]:", "fatal error: all goroutines are asleep - deadlock!", "goroutine 1 [select]:"},
		{"panic: is a word\n", "", ""},
		{"log.Fatal\n", "", ""},
	} {
		if message, stack := runtimeFailure(c.output); message != c.message || stack != c.stack {
			t.Errorf("%q: got %q and %q", c.output, message, stack)
		}
	}
}

// A response that the scenario declares to have no effect is a failure, not an open write.
func TestNoEffect(t *testing.T) {
	soak.Slow(t)
	for _, pattern := range []string{"", "^503 not the leader"} {
		f := failingFile(tool("fail", "-writes=reject"))
		f.Client.NoEffect = pattern
		var writes run.OpCount
		for _, n := range runFile(t, f).Operations {
			if n.Kind == "w" {
				writes = n
			}
		}
		if writes.OK == 0 || (writes.Failed > 0) != (pattern != "") || (writes.Info > 0) != (pattern == "") {
			t.Errorf("no-effect = %q: %+v", pattern, writes)
		}
	}
}

// A corrupt value is a violation and not a failed read, and a redirected write is not acknowledged.
func TestResponsesAreClassified(t *testing.T) {
	soak.Slow(t)
	r := runFile(t, failingFile(tool("fail", "-writes=corrupt")))
	if v := verdictOf(t, r, "register"); v.Exit() != run.ExitSafety || !strings.Contains(strings.Join(v.Details, "\n"), `the response held "\x00\x00"`) {
		t.Errorf("corrupt values: %+v", v)
	}
	if r := runFile(t, failingFile(tool("fail", "-writes=redirect"))); r.Exit != run.ExitOK {
		t.Errorf("redirected writes: %+v", r.Verdicts)
	}
}

// With revisions, a store is caught whose values are right and whose order of writes is not.
func TestRevisions(t *testing.T) {
	soak.Slow(t)
	for _, c := range []struct {
		writes, revision string
		exit             int
	}{
		{"", `revision (\d+)`, run.ExitOK},
		{"renumber", "", run.ExitOK},
		{"renumber", `revision (\d+)`, run.ExitSafety},
		{"", `version=(\d+)`, run.ExitLiveness},
	} {
		f := failingFile(tool("fail", "-writes="+c.writes))
		f.Client.Revision = c.revision
		if r := runFile(t, f); r.Exit != c.exit {
			t.Errorf("%+v: exit code %d: %+v", c, r.Exit, r.Verdicts)
		}
	}
}
