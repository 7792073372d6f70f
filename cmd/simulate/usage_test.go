package main

import (
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"simulacrum/internal/host/process"
	"simulacrum/simtest/run"
)

// ownProcess returns the process of the test, or skips the test if it cannot be sent signals.
func ownProcess(t *testing.T) *os.Process {
	if err := process.RequireUnix("sending a signal"); err != nil {
		t.Skip(err)
	}
	self, err := os.FindProcess(os.Getpid())
	if err != nil {
		t.Fatal(err)
	}
	return self
}

// Ctrl-C ends a sweep at once, with the table of what was made and the command that goes
// on; that command makes only the rest.
func TestInterruptedSweep(t *testing.T) {
	self := ownProcess(t)
	a, f, out, errs := newApp(t)
	release := make(chan struct{})
	f.before = func(q run.Request) {
		if q.Seed == 4 {
			if err := self.Signal(os.Interrupt); err != nil {
				t.Error(err)
			}
			<-release // a long run
		}
	}
	dir := t.TempDir()
	args := []string{"-scenario", "calm", "-seeds", "1-9", "-jobs", "1", "-out", dir}
	ended := make(chan int)
	go func() { ended <- a.run(args) }()
	select {
	case code := <-ended:
		if code != run.ExitVacuous {
			t.Errorf("exit code %d: %s", code, errs)
		}
	case <-time.After(time.Minute):
		t.Fatal("the sweep goes on")
	}
	close(release)
	for _, want := range []string{"3 runs: vacuous", "interrupted: 6 runs remain; resume the sweep with\nsimulate -scenario calm -seeds 1-9 -out " + dir + "\n"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("nothing says %q in\n%s", want, out)
		}
	}
	b, rest, out, _ := newApp(t)
	if code := b.run(args); code != run.ExitOK || rest.made > 6 || !strings.Contains(out.String(), "9 runs: ok") {
		t.Errorf("exit code %d after %d more runs\n%s", code, rest.made, out)
	}
}

// A shard that its scheduler ends is not taken for one that is complete, though all is well
// so far.
func TestInterruptedShard(t *testing.T) {
	self := ownProcess(t)
	a, f, out, _ := newApp(t)
	f.before = func(q run.Request) {
		if q.Seed == 4 {
			if err := self.Signal(syscall.SIGTERM); err != nil {
				t.Error(err)
			}
			<-t.Context().Done() // a long run
		}
	}
	code := a.run([]string{"-scenario", "calm", "-seeds", "1-9", "-jobs", "1", "-shard", "0/1", "-out", t.TempDir()})
	if code != run.ExitStopped || !strings.HasPrefix(out.String(), "3 runs: ok") {
		t.Errorf("exit code %d\n%s", code, out)
	}
}

// A folder that cannot be written is found out before the first run.
func TestNoFolderNoRun(t *testing.T) {
	for _, flags := range []string{"-seed 1", "-seed 1 -shrink", "-seeds 1-2"} {
		a, f, _, errs := newApp(t)
		code := a.run(append(strings.Fields(flags), "-out", "/dev/null/x"))
		if code != run.ExitUsage || f.made > 0 || !strings.Contains(errs.String(), "with -out") {
			t.Errorf("%s: exit code %d after %d runs: %s", flags, code, f.made, errs)
		}
	}
}

// The version is told under each name by which people ask.
func TestVersion(t *testing.T) {
	for _, name := range []string{"version", "-version", "--version"} {
		a, _, out, _ := newApp(t)
		if code := a.run([]string{name}); code != run.ExitOK || !strings.HasPrefix(out.String(), "simulate ") || !strings.Contains(out.String(), "go1.") {
			t.Errorf("%s: exit code %d, %q", name, code, out)
		}
	}
}

// The help of the first day names every subcommand, and leaves the flags to the others.
func TestFirstHelpIsShort(t *testing.T) {
	text := printedBy(t, "help")
	for _, c := range commands {
		if c.doc != "" && !strings.Contains(text, " "+c.name) {
			t.Errorf("the help does not name %s", c.name)
		}
	}
	if lines := strings.Count(text, "\n"); lines > 40 || strings.Contains(text, "-shard") {
		t.Errorf("the help has %d lines:\n%s", lines, text)
	}
}

// The full help goes to stdout under each name by which people ask for it, and lists every subcommand.
func TestHelp(t *testing.T) {
	for _, name := range []string{"help run", "-help", "-h", "--help"} {
		a, _, out, errs := newApp(t)
		if code := a.run(strings.Fields(name)); code != run.ExitOK || errs.Len() > 0 {
			t.Errorf("%s: exit code %d, stderr %q", name, code, errs)
		}
		for _, c := range commands {
			if c.doc != "" && !strings.Contains(out.String(), "simulate "+c.name+" ") {
				t.Errorf("%s does not list %s:\n%s", name, c.name, out)
			}
		}
		if !strings.Contains(out.String(), "\n  -scenario name\n") {
			t.Errorf("%s lists no flags:\n%s", name, out)
		}
	}
}
