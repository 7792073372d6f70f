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
	entered   []string // the mutants whose functions it calls; it cannot kill others
}

// isKill reports whether the result of the test with a mutant, and with a time limit, kills that. On a
// busy machine the test may have been slow without the mutant, but processor time still shows a loop.
func (t timedTest) isKill(r testResult, limit time.Duration) bool {
	if !r.hung {
		return r.failed
	}
	return hangFactor*t.wall <= limit || hangFactor*max(t.cpu, minTestCPU) <= r.cpu
}

// testResult is the outcome of one test's process.
type testResult struct {
	failed, hung bool
	executed     bool // the mutated code ran
	wall, cpu    time.Duration
	entered      []string // of a run without a mutant
}

// suiteOf returns the tests of a package. On first use it compiles them, and times them without a
// mutant.
func (l *Lab) suiteOf(pkg string) (*suite, error) {
	if s := l.suites[pkg]; s != nil {
		return s, nil
	}
	s := &suite{bin: filepath.Join(l.scratch, fmt.Sprintf("tests-%d", len(l.suites))), dir: filepath.Join(l.switchedSource(), pkg)}
	names, err := s.build(l.scratch)
	if err != nil {
		return nil, fmt.Errorf("tests of %s: %w", pkg, err)
	}
	l.say("%s: timing %d tests without a mutant", pkg, len(names))
	for _, name := range names {
		r, err := s.run(name, "", l.Timeout)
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
		r.entered = strings.Fields(string(ids))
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

// runSuite runs the tests of a package that call the mutated function, until one fails. A test that
// fails without executing the mutated code is flaky, and does not count.
func (l *Lab) runSuite(s *Score, pkg string) error {
	suite, err := l.suiteOf(pkg)
	if err != nil {
		return err
	}
	for _, t := range suite.tests {
		if !slices.Contains(t.entered, s.ID) {
			continue
		}
		limit := min(l.Timeout, 2*hangFactor*t.wall+minTestLimit)
		r, err := suite.run(t.name, s.ID, limit)
		if err != nil {
			return err
		}
		s.TestCPU += r.cpu
		if !r.executed {
			continue
		}
		s.ExecutingTests++
		if t.isKill(r, limit) {
			s.Failed = append(s.Failed, FailedTest{Package: pkg, Name: t.name, Hung: r.hung})
			return nil
		}
		if r.hung {
			s.SlowTests = append(s.SlowTests, t.name)
		}
	}
	return nil
}
