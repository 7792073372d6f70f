package program

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"simulacrum/simtest/internal/guest"
	"simulacrum/simtest/run"
)

// maxTestReruns limits how often a seed is repeated without the tests that reached a limit. Each
// such test that panics or hangs costs one repetition.
const maxTestReruns = 30

// testLimits relates the limits that a test binary reaches to the results of its tests.
type testLimits struct {
	first  []guest.Limit              // of each test that reached any
	states map[string]guest.TestState // by test; looked up only
	failed []string

	passed int

	withheld    []guest.Limit // the first of each test at which go test is known to differ
	usedSources bool          // the binary has used a file of its module

	substitutes []string // the texts of those that have run
	ran         substitutesRun
	crashedIn   string // the test whose goroutine has printed a panic
	// inherited is the text of a substitute that has acted outside of all tests, and may affect each.
	inherited string
}

// reached implements guest.Config.Limit.
func (t *testLimits) reached(l guest.Limit) {
	i := slices.IndexFunc(t.first, func(o guest.Limit) bool { return o.Test == l.Test })
	if i < 0 {
		t.first = append(t.first, l)
	} else if l.Kind == guest.LimitMemory {
		t.first[i] = l
	}
}

// withhold records that a test did not get something that go test would give it.
func (t *testLimits) withhold(l guest.Limit) {
	if !slices.ContainsFunc(t.withheld, func(o guest.Limit) bool { return o.Test == l.Test }) {
		t.withheld = append(t.withheld, l)
	}
}

// substituteRan implements guest.Config.Substitute. One that handles data counts as a limit, since it can
// make the test fail at any later time.
func (t *testLimits) substituteRan(s guest.Substitute) {
	t.substitutes, t.ran = withName(t.substitutes, s.Text), append(t.ran, s)
	if !s.HandlesData() {
		return
	}
	t.reached(guest.Limit{Kind: guest.LimitLinuxCode, Detail: s.Text, Test: s.Test})
	if s.Test == "" {
		t.inherited = s.Text
	}
}

// blame records a limit for a test whose failure has passed through portable code.
func (t *testLimits) blame(test, stack string, preceding *guest.RecentSubstitute) {
	if s, ok := t.ran.passedThrough(stack, preceding); ok {
		t.reached(guest.Limit{Kind: guest.LimitLinuxCode, Detail: s.Text, Test: test})
	}
}

// setState implements guest.Config.TestState, and records passes and failures. With -test.count, one failure is enough.
func (t *testLimits) setState(test string, state guest.TestState) {
	if t.states == nil {
		t.states = map[string]guest.TestState{}
	}
	if t.states[test] == guest.TestFailed {
		return
	}
	t.states[test] = state
	switch state {
	case guest.TestRunning:
		if t.inherited != "" {
			t.reached(guest.Limit{Kind: guest.LimitLinuxCode, Detail: t.inherited, Test: test})
		}
	case guest.TestPassed:
		t.passed++
	case guest.TestFailed:
		t.failed = append(t.failed, test)
	}
}

// blocking returns the limits of the tests that failed or did not end. A limit outside of all tests
// counts if no test has begun.
func (t *testLimits) blocking() []guest.Limit {
	return slices.DeleteFunc(slices.Clone(t.first), func(l guest.Limit) bool {
		if l.Test == "" {
			return len(t.states) > 0 && l.Kind != guest.LimitMemory
		}
		return t.states[l.Test] == guest.TestPassed || t.states[l.Test] == guest.TestSkipped
	})
}

// explainFailures reports whether each failed test is a blocked test, or its parent or subtest.
func (t *testLimits) explainFailures(blocking []guest.Limit) bool {
	return !slices.ContainsFunc(t.failed, func(test string) bool {
		return !slices.ContainsFunc(blocking, func(l guest.Limit) bool {
			return strings.HasPrefix(test+"/", l.Test+"/") || strings.HasPrefix(l.Test, test+"/")
		})
	})
}

// Run runs the tests with one seed. It is safe for concurrent use.
//
// Tests that fail after they have reached a limit of the simulator get the verdict unknown. They may
// have ended the binary or left goroutines behind, so the result is that of a run without them.
// A test that passes is unknown too, if it lacked a program or a file that the host has.
// A run in which no test passed or failed has NoTests set.
func (ts *Tests) Run(seed uint64) (*TestRun, error) {
	var blocked []guest.Limit
	var failures []TestNote // of the tests that portable code has blocked
	crashes := &crashCalls{}
	for reruns := 0; ; reruns++ {
		limits := &testLimits{}
		flags := withSkips(ts.process.spec.Args, blocked)
		r, err := ts.runWithCrashTests(seed, flags, limits, crashes)
		if err == nil {
			err = ts.compareFileTimes(seed, flags, limits, crashes)
		}
		if err != nil {
			return r, err
		}
		r.restoreDiscardedFailure(limits)
		var blocking []guest.Limit
		if !r.Exited || r.Status != 0 {
			blocking = limits.blocking()
		}
		blocked, failures = append(blocked, blocking...), append(failures, r.failuresAt(blocking)...)
		excused := len(blocking) > 0 && limits.explainFailures(blocking) && !hasIndependentViolation(r.Result)
		if excused && reruns < maxTestReruns && !slices.ContainsFunc(blocking, func(l guest.Limit) bool { return l.Test == "" }) {
			continue
		}
		r.addCompletions(limits, ts.process.spec.Args)
		r.addLimits(blocked, excused)
		r.addUndecided(limits)
		r.TestNotes = append(r.TestNotes, failures...)
		r.addComparisons(blocked, limits)
		for _, text := range limits.substitutes {
			r.TestNotes = append(r.TestNotes, TestNote{Key: text, Text: "in the simulator, " + text})
		}
		for _, l := range limits.first {
			if l.Kind == guest.LimitLinuxCode || slices.Contains(r.Undecided, l.Test) { // it has its note or verdict
				continue
			}
			if limits.states[l.Test] == guest.TestSkipped {
				r.TestNotes = append(r.TestNotes, TestNote{Key: l.Test, Text: fmt.Sprintf("%s skipped itself: it needs %s", l.Test, l)})
			} else if limits.states[l.Test] == guest.TestPassed { // perhaps only because it expects an error
				r.TestNotes = append(r.TestNotes, TestNote{Key: l.Test, Text: fmt.Sprintf("%s passed, although it tried to use %s", l.Test, l)})
			} else if l.Test == "" && (r.Status != 0 || l.Kind == guest.LimitHostFile) { // it may explain a failure, but cannot excuse it
				r.TestNotes = append(r.TestNotes, TestNote{Key: limitsCheck, Text: fmt.Sprintf("TestMain or an initializer needed %s", l)})
			}
		}
		return r, nil
	}
}

// failuresAt returns a note with the error of each test that failed in portable code. The run that
// follows skips those tests, and so lacks their output.
func (r *TestRun) failuresAt(blocking []guest.Limit) (notes []TestNote) {
	for _, l := range blocking {
		if l.Kind != guest.LimitLinuxCode || l.Test == "" {
			continue
		}
		message, _ := runtimeFailure(string(r.Output))
		// The test's log follows its result, or precedes it with -v.
		name := regexp.QuoteMeta(l.Test)
		logged := regexp.MustCompile(`(?:--- FAIL: ` + name + ` .*|=== RUN +` + name + `)\n +(\S+\.go:\d+: .*)`).FindSubmatch(r.Output)
		if logged != nil {
			message = string(logged[1])
		}
		if message != "" {
			notes = append(notes, TestNote{Key: "failure of " + l.Test, Text: fmt.Sprintf("%s failed: %s", l.Test, firstLine(message))})
		}
	}
	return notes
}

// addComparisons lists the failed tests and the portable code that may have caused their failures. Code
// that computes is included even if no failure has passed through it, since a wrong result shows later.
func (r *TestRun) addComparisons(blocked []guest.Limit, limits *testLimits) {
	add := func(test, text string) {
		top, _, _ := strings.Cut(test, "/")
		pkg, _, _ := strings.Cut(text, " ")
		r.ToCompare, r.Portable = withName(r.ToCompare, top), withName(r.Portable, pkg)
	}
	for _, l := range blocked {
		if l.Kind == guest.LimitLinuxCode && l.Test != "" {
			add(l.Test, l.Detail)
		}
	}
	failed := limits.failed
	if limits.crashedIn != "" {
		failed = append(slices.Clip(failed), limits.crashedIn)
	}
	for _, s := range limits.ran {
		for _, test := range failed {
			if s.Kind == guest.SubstituteComputes {
				add(test, s.Text)
			}
		}
	}
}

// addUndecided adds a verdict on each test that passed on another path than under go test. For example,
// it may expect a command to fail, or loop over fixtures of which it found none.
func (r *TestRun) addUndecided(limits *testLimits) {
	for _, l := range limits.withheld {
		if limits.states[l.Test] != guest.TestPassed {
			continue
		}
		r.Undecided = append(r.Undecided, l.Test)
		r.Verdicts = append(r.Verdicts, run.Verdict{Check: "test " + l.Test, Verdict: run.WordUnknown,
			Summary: fmt.Sprintf("it passed without %s, which go test would provide; run it there, and exclude it here with -skip", l)})
		r.Judge()
	}
}

// finalFail matches the line with which m.Run reports a failure. testing.RunTests does not print it.
var finalFail = regexp.MustCompile(`(?m)^\x16?FAIL$`)

// restoreDiscardedFailure sets the status that m.Run returned, if TestMain has replaced it by 0.
func (r *TestRun) restoreDiscardedFailure(limits *testLimits) {
	succeeded := r.Exited && r.Status == 0
	if succeeded && len(limits.failed) > 0 && finalFail.Match(r.Output) {
		r.Status = 1
		text := fmt.Sprintf("%s failed, but the binary exited with status 0; make TestMain use the result of m.Run", limits.failed[0])
		r.TestNotes = append(r.TestNotes, TestNote{Key: "discarded failure", Text: text})
	}
}

// addCompletions compares a successful exit with the results of the tests. The status alone proves
// little, since TestMain may exit before m.Run or discard its result.
func (r *TestRun) addCompletions(limits *testLimits, args []string) {
	if !r.Exited || r.Status != 0 {
		return
	}
	listsTests := slices.ContainsFunc(args, func(arg string) bool {
		pattern, ok := strings.CutPrefix(arg, "-test.list=")
		return ok && pattern != ""
	})
	switch {
	case len(limits.failed) > 0: // not a violation: tests of test helpers use testing.RunTests to fail on purpose
		text := fmt.Sprintf("%s failed, but the binary exited with status 0; check that TestMain uses the result of m.Run", limits.failed[0])
		r.TestNotes = append(r.TestNotes, TestNote{Key: "discarded failure", Text: text})
	case limits.passed == 0 && !listsTests:
		r.NoTests = true
	}
}

// hasIndependentViolation reports whether a run has a violation that a failed test cannot cause.
func hasIndependentViolation(r *run.Result) bool {
	return r.Internal != "" || slices.ContainsFunc(r.Verdicts, func(v run.Verdict) bool { return v.Exit() == run.ExitSafety && v.Check != "goroutines" })
}

// addLimits adds the verdict on the blocked tests. If they have ended this run too, its failure is
// not one of the code under test.
func (r *TestRun) addLimits(blocked []guest.Limit, endedRun bool) {
	if len(blocked) == 0 {
		return
	}
	v := run.Verdict{Check: limitsCheck, Verdict: run.WordUnknown, Summary: "some tests cannot run in the simulator"}
	for _, l := range blocked {
		v.Details = append(v.Details, fmt.Sprintf("%s needs %s", cmp.Or(l.Test, "the test binary"), l))
	}
	if r.NoTests = false; endedRun {
		v.Summary += ", and kept others from running"
		r.Exited, r.Status, r.TimedOut = true, 0, false
	}
	r.Verdicts = append(slices.DeleteFunc(r.Verdicts, func(o run.Verdict) bool { return o.Check == limitsCheck }), v)
	r.Judge()
}

// withSkips returns the arguments of a test binary that also skip the blocked tests.
func withSkips(args []string, blocked []guest.Limit) []string {
	const flag = "-test.skip="
	if len(blocked) == 0 {
		return args
	}
	var patterns, others []string
	for _, l := range blocked {
		patterns = append(patterns, "^"+strings.ReplaceAll(regexp.QuoteMeta(l.Test), "/", "$/^")+"$")
	}
	for _, arg := range args {
		if pattern, ok := strings.CutPrefix(arg, flag); !ok {
			others = append(others, arg)
		} else if pattern != "" {
			patterns = append(patterns, pattern)
		}
	}
	// Package testing uses the first alternative that matches, even if only in part.
	slices.SortStableFunc(patterns, func(a, b string) int { return strings.Count(a, "/") - strings.Count(b, "/") })
	return append([]string{flag + strings.Join(patterns, "|")}, others...)
}
