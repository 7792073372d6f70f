package gotest

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

// binary is a package that is compiled once for many runs of the command.
type binary struct{ module, dir string }

func newTester(t *testing.T, args string) (*tester, *bytes.Buffer) {
	t.Helper()
	o, err := parse(strings.Fields(args))
	if err != nil {
		t.Fatal(err)
	}
	out := &bytes.Buffer{}
	return &tester{options: o, console: &output.Console{Out: out, Err: out}}, out
}

func compile(t *testing.T, flags, pkg string) (b binary) {
	t.Helper()
	builder, _ := newTester(t, flags)
	b.module = filepath.Join(t.TempDir(), "tests.wasm")
	var err error
	if b.dir, err = builder.build(pkg, b.module); err != nil {
		t.Fatal(err)
	}
	return b
}

// expect runs the binary, by default with seed 1, and returns its output. In the pattern, a dot
// matches newlines too. Failing seeds are stored beside the binary.
func (b binary) expect(t *testing.T, args string, exit int, pattern string) string {
	t.Helper()
	command, out := newTester(t, "-seed 1 "+args)
	command.out = filepath.Dir(b.module)
	p := newPrinter(command.options, command.console, "pkg")
	for _, err := range []error{command.sweep(p, b.module, b.dir), p.flush(), command.writeProfile()} {
		if err != nil {
			t.Fatal(err)
		}
	}
	if code := command.end().Exit(); code != exit || !regexp.MustCompile("(?s)"+pattern).Match(out.Bytes()) {
		t.Errorf("simulate test %s: exit code %d, want %d and output that matches %s:\n%s", args, code, exit, pattern, out)
	}
	return out.String()
}

func TestVerdicts(t *testing.T) {
	soak.Slow(t)
	b := compile(t, "-cover", "./testdata/verdicts")
	t.Run("skips", func(t *testing.T) {
		b.expect(t, "-run SkipsItself", run.ExitVacuous, `no test ran`)
		b.expect(t, "-run SkipsItself|EndsLate", run.ExitOK, `^ok`)
		b.expect(t, "-args run-nothing", run.ExitVacuous, `no test ran`)
		b.expect(t, "-run QuotesTimeout -args discard-result", run.ExitSafety, `(?m)^note: seed 1: TestQuotesTimeout failed`)
	})
	t.Run("schedule", b.testSchedule)
	t.Run("machine", b.testMachine)
	t.Run("environment", b.testEnvironment)
	t.Run("host", b.testHost)
	t.Run("doubts", b.testDoubts)
	t.Run("leaks", func(t *testing.T) {
		b.expect(t, "-run OneLeak -seeds 1-2", run.ExitOK, `^note: seed 1: a goroutine .* blocked for ever.*\[chan send, for ever\].*fetch.go:9\nok  \tpkg\t0\.0`)
		b.expect(t, "-run OneLeak -leaks", run.ExitSafety, `--- FAIL: goroutines: .*fetch.go:9 is blocked for ever`)
		b.expect(t, "-run OneLeak -leaks -allow-leak fetch", run.ExitOK, `^ok`)
		b.expect(t, "-run FifteenLeaks", run.ExitOK, `^note: seed 1: 15 goroutines`)
		b.expect(t, "-run HundredLeaks", run.ExitSafety, `100 goroutines .* are blocked for ever`)
		b.expect(t, "-run EndsLate -leaks", run.ExitOK, `^ok`)
		b.expect(t, "-run ForgetsTicker -leaks", run.ExitSafety, `still alive.*\[chan receive\]`)
		b.expect(t, "-run ForgetsBusyLoop", run.ExitOK, `^note: .*still alive`)
		b.expect(t, "-run ExitsEarly", run.ExitOK, `^note: .*not checked: exit status 0`)
		b.expect(t, "-run ExitsEarly -leaks", run.ExitSafety, `still alive`)
		b.expect(t, "-run ForgetsWatchdog", run.ExitOK, `^note: .*panic: too slow`)
		b.expect(t, "-run ForgetsWatchdog -leaks", run.ExitSafety, `panic: too slow`)
	})
	t.Run("deadlocks", func(t *testing.T) {
		const cycle = `deadlock: [^\n]*: \d+ waits for \d+ at locks_test.go:\d+, \d+ waits for \d+ at locks_test.go:\d+\n`
		b.expect(t, "-run TestWaits", run.ExitSafety, cycle+`.*locks_test.go:14\n.*locks_test.go:15\n`)
		b.expect(t, "-run DoesNotWait", run.ExitSafety, cycle+`.*locks_test.go:23\n.*locks_test.go:24\n`)
		b.expect(t, "-run ReadsTwice", run.ExitSafety, cycle+`.*\[sync.RWMutex.RLock\].*\[sync.RWMutex.Lock\]`)
		b.expect(t, "-run MutexAsSemaphore|HandsOverReadLock|SlowHandoff|TimerHandoff", run.ExitOK, `^ok`)
		b.expect(t, "-run GivesUp", run.ExitSafety, `note: .*likely deadlock: `)
		b.expect(t, "-run MissingHandoff", run.ExitSafety, `deadlock: `)
	})
	t.Run("time", func(t *testing.T) {
		b.expect(t, "-run Worker|ClockMoves|AllocationsTakeTime -seeds 1-4", run.ExitOK, `^ok`)
		b.expect(t, "-run Hangs -timeout 1h", run.ExitLiveness, `panic: test timed out after 1h0m0s`)
		b.expect(t, "-run Hangs -timeout 0", run.ExitSafety, `all goroutines are asleep`)
		b.expect(t, "-run QuotesTimeout", run.ExitSafety, `--- FAIL: TestQuotesTimeout`)
	})
	t.Run("flags", func(t *testing.T) {
		b.expect(t, "-run NoSuchTest", run.ExitVacuous, `\[no tests to run\]\nno test ran\n$`)
		b.expect(t, "-run QuotesWarning", run.ExitOK, `seeds 1-1\n$`)
		b.expect(t, "-run Parallel", run.ExitOK, `\t1\.\d+s`)
		b.expect(t, "-run Parallel -parallel 2 -count 3", run.ExitOK, `\t6\.\d+s`)
		b.expect(t, "-run QuotesTimeout|Parallel -failfast", run.ExitSafety, `pkg\t0\.\d+s`)
		b.expect(t, "-run ClockMoves -shuffle on -v -seeds 7-8", run.ExitOK, `-test.shuffle 7\n.*-test.shuffle 8\n`)
		b.expect(t, "-list Worker -seeds 1-5", run.ExitOK, `^TestIdleWorker\nTestAllocatingWorker\n[^T]*$`)
	})
	t.Run("coverage", func(t *testing.T) {
		file := filepath.Join(t.TempDir(), "profile")
		b.expect(t, "-run OneLeak -coverprofile "+file, run.ExitOK, `coverage: 85.7% of statements\n$`)
		if profile, err := os.ReadFile(file); !regexp.MustCompile(`(?s)^mode: set\n.*fetch.go:\S+,12\.\d+ 1 0\n`).Match(profile) {
			t.Errorf("the profile is %q, %v", profile, err)
		}
	})
	t.Run("test2json", func(t *testing.T) {
		const pass, end = `"Action":"pass","Package":"pkg","Test"`, `","Package":"pkg","Elapsed":[\d.]+}\n$`
		if out := b.expect(t, "-test2json -run ClockMoves -seeds 1-3", run.ExitOK, `"Action":"pass`+end); strings.Count(out, pass) != 1 {
			t.Errorf("want one result for the test:\n%s", out)
		}
		b.expect(t, "-test2json -run OneLeak -leaks", run.ExitSafety, pass+`.*blocked for ever.*simulate test -seed 1 .*"Action":"fail`+end)
	})
}
