package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// A hang kills a mutant only if the time limit was at least hangFactor times what the same test or
// run takes without the mutant. Otherwise a busy machine could be the cause.
const hangFactor = 10

// minTestLimit is added to the time limit of every test, for the start of its process.
const minTestLimit = 10 * time.Second

// minLoopLimit takes the place of minTestLimit in a first attempt, which only looks for a loop.
const minLoopLimit = 500 * time.Millisecond

// minTestCPU is the resolution with which some systems measure processor time.
const minTestCPU = 10 * time.Millisecond

// suite is the test binary of one package in the switched build. Each test runs in its own process,
// the fastest first, so that most mutants cost only a few short tests.
type suite struct {
	bin, dir string
	flags    []string
	tests    []timedTest // those that pass without a mutant, by duration
}

type timedTest struct {
	name      string
	wall, cpu time.Duration
	entered   map[string]bool // the mutants that can affect it
}

// isKill reports whether the result of the test with a mutant, and with a time limit, kills that. On a
// busy machine the test may have been slow without the mutant, but processor time still shows a loop.
func (t timedTest) isKill(r testResult, limit time.Duration) bool {
	if !r.hung {
		return r.failed
	}
	return hangFactor*t.wall <= limit || t.loops(r)
}

// loops reports whether the test has used far more processor time than without a mutant.
func (t timedTest) loops(r testResult) bool { return hangFactor*max(t.cpu, minTestCPU) <= r.cpu }

// testResult is the outcome of one test's process.
type testResult struct {
	failed, hung bool
	executed     bool // the mutated code ran
	wall, cpu    time.Duration
	entered      map[string]bool // of a run without a mutant
}

// suiteOf returns the tests of a package. On first use it compiles them, and times them without a
// mutant.
func (l *Lab) suiteOf(pkg string) (*suite, error) {
	if s := l.suites[pkg]; s != nil {
		return s, nil
	}
	if l.testsOverBudget() {
		return nil, errBudget
	}
	s := &suite{bin: filepath.Join(l.scratch, fmt.Sprintf("tests-%d", len(l.suites))), dir: filepath.Join(l.switchedSource(), pkg)}
	names, err := s.build(l.scratch)
	if err != nil {
		return nil, fmt.Errorf("tests of %s: %w", pkg, err)
	}
	l.say("%s: timing %d tests without a mutant", pkg, len(names))
	for _, name := range names {
		r, err := l.runCharged(s, name, "", l.Timeout)
		switch {
		case err != nil:
			return nil, err
		case r.failed || r.hung:
			l.unusable = append(l.unusable, pkg+" "+name)
		default:
			s.tests = append(s.tests, timedTest{name, r.wall, r.cpu, r.entered})
		}
	}
	slices.SortStableFunc(s.tests, func(a, b timedTest) int { return cmp.Compare(a.wall, b.wall) })
	l.suites[pkg] = s
	return s, nil
}

// build compiles the test binary and returns the names of its tests, examples and fuzz targets.
func (s *suite) build(scratch string) (names []string, err error) {
	if err := compileTests(s.dir, scratch, nil, s.bin, "."); err != nil {
		return nil, err
	}
	if s.flags, err = rapidFlags(s.bin); errors.Is(err, os.ErrNotExist) {
		return nil, nil // the package has no tests
	} else if err != nil {
		return nil, err
	}
	list := exec.Command(s.bin, "-test.list=^(Test|Example|Fuzz)")
	list.Dir = s.dir
	out, err := list.Output()
	return strings.Fields(string(out)), err
}

func (s *suite) run(test, mutant string, limit time.Duration) (testResult, error) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	marker, entered := s.bin+".reached", s.bin+".entered"
	cmd := exec.CommandContext(ctx, s.bin, append([]string{"-test.run=^" + test + "$", "-test.failfast"}, s.flags...)...)
	cmd.Dir, cmd.Env = s.dir, switchEnv(mutant, marker)
	if mutant == "" {
		cmd.Env = append(cmd.Env, "MUTANT_ENTERED="+entered)
	}
	start := time.Now()
	err := cmd.Run()
	r := testResult{wall: time.Since(start), executed: os.Remove(marker) == nil, hung: err != nil && ctx.Err() != nil}
	if ids, err := os.ReadFile(entered); err == nil {
		r.entered = map[string]bool{}
		for _, id := range strings.Fields(string(ids)) {
			r.entered[id] = true
		}
		if err := os.Remove(entered); err != nil {
			return r, err
		}
	}
	if state := cmd.ProcessState; state != nil {
		r.cpu, r.failed = state.UserTime()+state.SystemTime(), !r.hung && !state.Success()
	} else if !r.hung {
		return r, err
	}
	return r, nil
}

// testGenerated runs the tests of an automatic mutant's package, and then those of -tests, until one
// kills it.
func (l *Lab) testGenerated(s *Score) error {
	others := slices.DeleteFunc(slices.Clone(l.TestPackages), func(pkg string) bool { return pkg == s.generated.pkg })
	for _, pkg := range append([]string{s.generated.pkg}, others...) {
		if err := l.runSuite(s, pkg); err != nil || len(s.Failed) > 0 {
			return err
		}
	}
	return nil
}

// runSuite runs the tests of a package with a mutant, until one fails.
func (l *Lab) runSuite(s *Score, pkg string) error {
	suite, err := l.suiteOf(pkg)
	if err != nil {
		return err
	}
	for _, t := range suite.tests {
		if err := l.runTest(s, pkg, suite, t); err != nil || len(s.Failed) > 0 {
			return err
		}
	}
	return nil
}

// runTest runs a test with a mutant that can affect it, and adds the result to the score. A test that
// fails without executing the mutated code is flaky, and does not count.
func (l *Lab) runTest(s *Score, pkg string, suite *suite, t timedTest) error {
	if !t.entered[s.ID] {
		return nil
	}
	// Most hangs are loops, which their processor time proves long before the full limit.
	limit := min(l.Timeout, 2*hangFactor*t.wall+minTestLimit)
	r, err := l.runCharged(suite, t.name, s.ID, min(limit, hangFactor*t.wall+minLoopLimit))
	if err == nil && r.hung && !t.loops(r) {
		r, err = l.runCharged(suite, t.name, s.ID, limit)
	}
	if err != nil {
		return err
	}
	s.TestCPU += r.cpu
	if !r.executed {
		return nil
	}
	s.ExecutingTests++
	if t.isKill(r, limit) {
		s.Failed = append(s.Failed, FailedTest{Package: pkg, Name: t.name, Hung: r.hung})
	} else if r.hung {
		s.SlowTests = append(s.SlowTests, t.name)
	}
	return nil
}

// runCharged runs a test and charges its processor time to the budget of -conditions.
func (l *Lab) runCharged(s *suite, test, mutant string, limit time.Duration) (testResult, error) {
	if l.testsOverBudget() {
		return testResult{}, errBudget
	}
	r, err := s.run(test, mutant, limit)
	l.testCPU += r.cpu
	return r, err
}

// testsOverBudget reports whether the tests of -conditions have used the budget. In other modes the
// budget is that of each sweep.
func (l *Lab) testsOverBudget() bool { return l.Conditions && l.testCPU >= l.Budget }
