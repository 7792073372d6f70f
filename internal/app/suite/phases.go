package suite

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"sync"

	"simulacrum/checker"
	"simulacrum/internal/app/outside"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
	"simulacrum/simtest/sweep"
)

// Run runs a command without faults and then once for each seed, prints the results, and returns the
// exit code. args are those of simulate exec, for the hints on how to repeat a run. Canceling signaled
// kills the commands that are running.
func Run(signaled context.Context, c *output.Console, config Config, args []string) int {
	// Results are never reused, because the suite may have changed.
	dir, err := run.NewFolder(filepath.Join(config.Sweep.Out, "exec"))
	if err != nil {
		return c.Done(err)
	}
	ctx, cancel := context.WithCancel(signaled)
	r := &suiteRunner{planner: planner{Config: &config}, ctx: ctx, console: c, args: args, dir: dir, reported: make(chan struct{})}
	r.upgradedPast = sync.OnceValues(r.recordUpgradedSetup)
	code, err := r.runPhases()
	close(r.reported)
	cancel()
	r.running.Lock() // waits until the commands of unfinished runs have been killed
	defer r.running.Unlock()
	if r.server != nil {
		if closeErr := r.server.Close(); closeErr != nil {
			fmt.Fprintf(c.Err, "simulate: %v; the next command with -upstream removes what is left\n", closeErr)
			code = cmp.Or(code, run.ExitInternal)
		}
	}
	// A failure stands even if the sweep was interrupted, but a pass would claim runs that were not made.
	hasFailure := err == nil && code != run.ExitOK && code != run.ExitVacuous
	if signaled.Err() != nil && !hasFailure {
		fmt.Fprintln(c.Err, "simulate: interrupted")
		return c.Exit(run.Account{Stopped: true})
	}
	return c.End(code, err)
}

// runPhases runs the setup, the suite without faults, and the sweep.
func (r *suiteRunner) runPhases() (int, error) {
	if r.Upstream != "" {
		if err := r.openServer(); err != nil {
			return 0, err
		}
	}
	if r.SetupCommand != "" {
		if err := r.runSetup(); err != nil {
			return 0, err
		}
	}
	if r.failed == nil {
		if err := r.runWithoutFaults(); err != nil {
			return 0, err
		}
	}
	o := r.Sweep
	if r.failed != nil {
		o.First, o.Last = 1, 1
	} else if err := r.chooseSeeds(&o.First, &o.Last); err != nil {
		return 0, err
	}
	o.Scenarios, o.Out, o.Program = []string{r.phase}, r.dir, r.console.Name()
	return sweep.Run(r.console, r, &o, "exec")
}

// runSetup runs the command of -setup and keeps its recording or its data.
func (r *suiteRunner) runSetup() error {
	r.phase = phaseSetup
	s, err := r.newSetupTrial().run(r.ctx)
	if err != nil {
		return err
	}
	if r.server == nil {
		if r.past, err = outside.Read(filepath.Join(s.dir, LogFile)); err != nil {
			return err
		}
	}
	if s.Connections == 0 && !slices.ContainsFunc(r.past, func(in outside.Input) bool { return in.Kind == outside.Open }) {
		s.makeVacuous("the setup command never connected to the cluster; it must use DATABASE_URL or the PG* variables")
	}
	return r.concludePhase(s, "the setup did not pass, so the suite was not run")
}

// runWithoutFaults runs the suite and counts the statements and commits at which faults can be injected.
func (r *suiteRunner) runWithoutFaults() error {
	r.phase = phaseNoFaults
	s, err := r.runSuite(1, nil)
	if err == nil {
		err = r.rerunSerializable(s)
	}
	if err != nil {
		return err
	}
	r.counts, r.nodes, r.known = s.counts, s.Nodes, &s.failures
	found := fmt.Sprintf("%s and %s are eligible for faults", checker.Plural(int(s.counts.Statements), "statement"), checker.Plural(int(s.counts.Commits), "commit"))
	runs, enumerates := r.enumerated()
	if r.EachCommit && runs > r.commitSeeds() {
		found += fmt.Sprintf("; seeds %d-%d cut before and after each different statement of a transaction", r.commitSeeds()+1, runs)
	}
	if r.EachRace {
		found = fmt.Sprintf("a connection can be held at %s between reads and writes, and at %d more", checker.Plural(len(s.counts.Holds()), "place"), len(s.counts.FurtherHolds()))
		if runs > 0 {
			found += fmt.Sprintf("; of %d seeds, seed %d replays requests against each other", runs, r.replaySeed())
		}
	}
	if len(r.usableKinds()) == 0 || enumerates && runs == 0 {
		s.makeVacuous(found + "; check that the command uses DATABASE_URL or the PG* variables, that it commits, and any -match, -skip and -ddl")
	}
	message := "the suite does not pass even without faults, so none were injected"
	if checker.Worst(s.Verdicts...) == checker.Vacuous {
		message = "the suite passes without faults, but that run is vacuous, so none were injected"
	}
	if s.commandFailed() && r.FailedTest == nil {
		message += "; -known-failures ignores the tests that fail"
	}
	if err := r.concludePhase(s, message); err != nil || r.failed != nil {
		return err
	}
	if n := len(r.known.tests); n > 0 {
		fmt.Fprintf(r.console.Err, "the suite has %s without faults; %s\n", checker.Plural(n, "known failure"), found)
	} else {
		fmt.Fprintf(r.console.Err, "the suite passes without faults; %s\n", found)
	}
	r.phase = r.faultPhase()
	return nil
}

// faultPhase returns the phase that follows the run without faults.
func (c *Config) faultPhase() string {
	switch {
	case c.EachCommit:
		return phaseEachCommit
	case c.EachRace:
		return phaseEachRace
	}
	return phaseFaults
}

// makeVacuous adds a verdict that the session tested nothing, unless its command has failed.
func (s *session) makeVacuous(why string) {
	if s.Verdicts[0].Valid == checker.OK {
		s.Verdicts = append(s.Verdicts, checker.Verdict{Check: checkInjected, Valid: checker.Vacuous, Summary: why})
	}
}

// concludePhase judges a run without faults. If it did not pass, the sweep will report only that run.
func (r *suiteRunner) concludePhase(s *session, message string) error {
	if r.server != nil && s.Connections == 0 {
		fmt.Fprintln(r.console.Err, "simulate: WARNING: the command never connected to its copy. If it has an address of its own, it may have changed that database")
	}
	res, err := r.conclude(s)
	if err == nil && res.Exit != run.ExitOK {
		r.failed = res
		if r.server == nil && s.commandFailed() {
			message += "; if it needs more of PostgreSQL than is simulated, use -upstream local"
		}
		fmt.Fprintln(r.console.Err, "simulate:", message)
	}
	return err
}

// enumerated returns the number of runs of -each-commit or -each-race, if one of them is given.
func (r *suiteRunner) enumerated() (runs uint64, ok bool) {
	if r.EachRace {
		places := uint64(len(r.counts.Holds()) + len(r.counts.FurtherHolds()))
		return places + min(places, 1), true // see replaySeed
	}
	return r.commitSeeds() + uint64(len(r.counts.StatementCuts())), r.EachCommit
}

// Enumerates implements sweep.Enumerator.
func (r *suiteRunner) Enumerates() bool { return r.EachCommit || r.EachRace }

// chooseSeeds sets the seeds if -seeds was not given, and checks them against the number of commits or places.
func (r *suiteRunner) chooseSeeds(first, last *uint64) error {
	runs, enumerates := r.enumerated()
	point := "commit"
	if r.EachRace {
		point = "place"
	}
	switch given := r.Sweep.Sweep; {
	case enumerates && given && *first > runs:
		return &run.UsageError{What: fmt.Sprintf("the suite has no %s for seed %d", point, *first), Remedy: fmt.Sprintf("use seeds within 1-%d", runs)}
	case enumerates && given:
		*last = min(*last, runs)
		if chosen := *last - *first + 1; chosen < runs {
			fmt.Fprintf(r.console.Err, "-seeds selects %d of the %d runs that test every %s\n", chosen, runs, point)
		}
	case enumerates && runs > sweep.MaxLiveRuns:
		return &run.UsageError{What: fmt.Sprintf("the suite's %ss need %d runs, and the limit is %d", point, runs, sweep.MaxLiveRuns), Remedy: "select " + point + "s with -match or -skip, or runs with -seeds"}
	case enumerates:
		*first, *last = 1, runs
	case given:
	case r.Fixed != nil:
		*first, *last = 1, 1
	default:
		*first, *last = 1, DefaultSeeds
	}
	return nil
}
