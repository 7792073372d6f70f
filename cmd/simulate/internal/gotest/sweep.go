package gotest

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"time"

	"simulacrum/internal/host/status"
	"simulacrum/simtest/program"
	"simulacrum/simtest/run"
	"simulacrum/simtest/sweep"
)

// totals sums up the seeds of one package.
type totals struct {
	runs     int
	exit     int
	tested   bool
	elapsed  time.Duration
	goals    map[string]run.EventCount
	coverage coverage
	skips    *skips
}

func (s *totals) add(r *program.TestRun, exit int) {
	s.runs++
	s.exit, s.tested, s.elapsed = run.Gravest(s.exit, exit), s.tested || !r.NoTests, s.elapsed+r.Elapsed
	s.coverage.add(r.Coverage)
	s.skips.add(r)
	for _, g := range r.Goals {
		g.Count += s.goals[g.Kind].Count
		s.goals[g.Kind] = g
	}
}

// sweep runs the seeds of a package up to the first that fails. A seed that meets a limit of the
// simulator does not end the sweep, since a later one may find a bug in the other tests. Assertions in
// tests that the flags exclude need not hold.
func (t *tester) sweep(p *printer, module, dir string) error {
	// The binary's own time-out comes first, and prints all stacks.
	tests, err := program.LoadTests(t.program(module), dir, t.limit()+settleTime)
	if err != nil {
		return err
	}
	tests.FailOnLeaks, tests.Waive = t.leaks, t.waive
	tests.DrawsPauses = t.drawsPauses
	tests.Tags = t.tags
	if tests.Scratch, err = os.MkdirTemp("", "simulate-native-"); err != nil {
		return err
	}
	defer os.RemoveAll(tests.Scratch)
	sum, last := totals{goals: map[string]run.EventCount{}, skips: newSkips()}, t.seeds.Last
	if t.list != "" {
		last = t.seeds.First
	}
	sources := readPackage(dir)
	step := status.Begin(p.progress(0))
	defer step.End()
	for r, err := range inOrder(t.seeds.First, last, t.jobs, tests.Run) {
		if err != nil {
			return err
		}
		exit := exitOf(r)
		sources.annotate(r)
		p.seed(r, exit)
		sum.add(r, exit)
		step.SetText(p.progress(sum.runs))
		t.coverage.add(r.Coverage)
		t.exit, t.tested = run.Gravest(t.exit, exit), t.tested || sum.tested
		if exit != run.ExitOK && exit != run.ExitUnknown {
			t.store(p, r, module, dir)
			command := t.again(t.console.Name(), p.pkg, r.Seed)
			t.commands = append(t.commands, command)
			p.schedule(r)
			p.skipped(sum.skips)
			p.result(exit, fmt.Sprintf("\t%.3fs\tseed %d, trace %s", r.Elapsed.Seconds(), r.Seed, r.Trace)+sum.skips.summary())
			if t.test2json {
				p.printf("%s\n", command)
			}
			return nil
		}
	}
	line := fmt.Sprintf("\t%.3fs\tseeds %d-%d", sum.elapsed.Seconds(), t.seeds.First, last)
	if t.cover {
		line += "\t" + sum.coverage.summary()
	}
	line += sum.skips.summary()
	if !sum.tested {
		line += " [no tests to run]"
	}
	p.skipped(sum.skips)
	p.result(sum.exit, line)
	for _, name := range slices.Sorted(maps.Keys(sum.goals)) {
		if goal := sum.goals[name]; goal.Count == 0 && t.list == "" {
			if (t.run != "" || t.skip != "") && sources.onlyInExcludedTests(name) {
				p.printf("    the assertion %s is in a test that did not run\n", name)
				continue
			}
			p.printf("    the assertion %s never held\n", name)
			if goal.Always || sum.runs >= sweep.EnoughRuns {
				t.exit = run.Gravest(t.exit, run.ExitVacuous)
			}
		}
	}
	return nil
}

// exitOf returns the exit code of one seed.
func exitOf(r *program.TestRun) int {
	switch {
	case r.Exited && r.Status == 0:
		return r.Exit
	case !r.Exited, r.TimedOut:
		return run.Gravest(r.Exit, run.ExitLiveness)
	}
	return run.Gravest(r.Exit, run.ExitSafety)
}
