package gotest

import (
	"fmt"
	"regexp"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest/run"
)

// testSchedule checks that looking closer changes nothing. b has coverage counters.
func (b binary) testSchedule(t *testing.T) {
	plain := compile(t, "", "./testdata/verdicts")
	decisions, seen := regexp.MustCompile(`order \[.*\] \S+s\.`), map[string]bool{}
	for seed := range soak.Size(4, 40) {
		args := fmt.Sprintf("-run TestOrder -env LOGS=0 -seed %d -pauses=%t ", seed+1, seed%4 == 3)
		want := decisions.FindString(plain.expect(t, args, run.ExitSafety, decisions.String()))
		if seen[want] {
			t.Errorf("two seeds have the same %s", want)
		}
		seen[want] = true
		for _, closer := range []string{"-v", "-env LOGS=1", "-env LOGS=1 -args -test.v=test2json"} {
			plain.expect(t, args+closer, run.ExitSafety, regexp.QuoteMeta(want))
		}
		b.expect(t, args+"-env LOGS=1 -v", run.ExitSafety, regexp.QuoteMeta(want))
	}
	afterOne := decisions.FindString(b.expect(t, "-run TestProcessors|TestOrder", run.ExitSafety, decisions.String()))
	b.expect(t, "-run TestProcessors|NoCollection|TestOrder", run.ExitSafety, regexp.QuoteMeta(afterOne))
	b.expect(t, "-run FailsBeforeItsEnd", run.ExitSafety, `switches.*goroutine \d+ \[sleep\] \S+TestFailsBeforeItsEnd schedule_test.go:60\nFAIL`)
	b.expect(t, "-run BugInStringMethod -seeds 1-100", run.ExitSafety, `lost an update.*\[preempted\] \S+String schedule_test.go`)
	b.expect(t, "-run LogsTooLate -leaks -seeds 1-2000", run.ExitSafety, `Log in goroutine after`)
	b.expect(t, "-run SpinsQuietly", run.ExitSafety, `--- FAIL: TestSpinsQuietly`)
}

func (b binary) testMachine(t *testing.T) {
	b.expect(t, "-run TestProcessors -v -seeds 1-16", run.ExitOK, `processors 2 2 5.*processors 4 4 5|processors 4 4 5.*processors 2 2 5`)
	b.expect(t, "-run TestProcessors -v -env GOMAXPROCS=7", run.ExitOK, `processors \d+ 7 5`)
	b.expect(t, "-run NoCollection -seeds 1-100", run.ExitSafety, `collected.*extra garbage collections`)
	b.expect(t, "-run NoCollection -seeds 1-12 -env GOGC=off", run.ExitOK, `^ok`)
	b.expect(t, "-run SortedNames -seeds 1-100", run.ExitSafety, `not sorted.*unsorted directories`)
	b.expect(t, "-run IdleMachine -seeds 1-40", run.ExitSafety, `it was paused.*use -pauses=false`)
	b.expect(t, "-run IdleMachine -seeds 1-12 -pauses=false", run.ExitOK, `^ok`)
	b.expect(t, "-run NeedsProc", run.ExitUnknown, `TestNeedsProc needs a file of the Linux kernel \(/proc/self/fd\)`)
}

func (b binary) testEnvironment(t *testing.T) {
	t.Setenv("SLOW_TESTS", "a b")
	b.expect(t, "-run Gated -seeds 1-10", run.ExitOK,
		`^note: [^:]*: TestGatedByProcessor: depends on runtime.GOOS[^\n]*\n`+
			`note: [^:]*: TestGatedByHelper, TestGatedByInitializer: [^\n]*add -env SLOW_TESTS\nok .* \[5 skipped\]\n$`)
	b.expect(t, "-run GatedByHelper -json", run.ExitVacuous, `"skipped_tests":\["TestGatedByHelper"\]`)
	b.expect(t, "-run GatedByHelper -env SLOW_TESTS -env HOME=/a -env HOME=/b", run.ExitSafety,
		`ran in /b\n.*simulate test .* -env='SLOW_TESTS=a b' -env=HOME=/b pkg\n$`)
}
