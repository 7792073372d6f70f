package sweep

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"simulacrum/internal/base/fairshare"
	"simulacrum/simtest/cli/flags"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/internal/analysis"
	"simulacrum/simtest/run"
)

// sweeping is the state that the workers of one sweep share.
type sweeping struct {
	console  *output.Console
	runner   run.Runner
	opts     *flags.Options
	build    string
	trials   *trials
	keys     *fingerprinter
	deadline time.Time
	progress *progress
	search   *search // nil without -search

	descriptions map[string]run.Description // see describe
	commentary   analysis.Commentary

	mu       sync.Mutex
	results  results
	reused   int
	shrunk   map[trial]*run.Result // the results of shrunk failures
	streamed streamedLines
	shares   *fairshare.Queue // nil if trials run in their order
	next     int
	limit    int           // the turn at which workers stop
	again    []*run.Result // failures to make again
	stopped  bool          // by Ctrl-C: what still runs counts no more
	err      error

	failedFast bool // -fail-fast has seen a failure: runs that are under way still count
}

// Run makes all runs that are asked for, prints their results, and returns the exit code. build names
// the program's build: results of another are not used. An error means that the sweep itself could
// not continue. However it ends, the file of -junit agrees with its exit code.
func Run(c *output.Console, runner run.Runner, o *flags.Options, build string) (code int, err error) {
	if err := checkJUnit(o.JUnit); err != nil {
		return 0, err
	}
	var suites []junitSuite
	defer func() { err = errors.Join(err, writeJUnit(o.JUnit, suites, code, err)) }()
	s, err := open(c, runner, o, build)
	if err != nil {
		return 0, err
	}
	defer func() { // network file systems report lost writes when a file is closed
		err = errors.Join(err, s.results.Close())
	}()
	if o.Jobs == 0 {
		sum := s.judged()
		suites = s.junitSuites(sum)
		return sum.Exit, s.printProgress(sum)
	}
	c.Warn(s.inputWarnings()...)
	code, suites, err = s.run()
	return code, err
}

// describe returns the description of a scenario. It asks the runner only once, since that builds guests.
func (s *sweeping) describe(scenario string) run.Description {
	d, known := s.descriptions[scenario]
	if !known {
		q := s.opts.Request
		q.Scenario, q.Seed = scenario, s.opts.First
		d, _ = run.Describe(s.runner, q) // the runs report a mistake, and a runner need not be a Describer
		s.descriptions[scenario] = d
	}
	return d
}

// inputWarnings returns the warnings about the sweep's scenarios that are known before any run.
func (s *sweeping) inputWarnings() (warnings []string) {
	for _, scenario := range s.opts.Scenarios {
		for _, warning := range s.describe(scenario).Warnings {
			warnings = append(warnings, scenario+": "+strings.TrimSpace(warning))
		}
	}
	return warnings
}

// run makes the missing runs and prints the summary of all. It returns the exit code, and the results
// for -junit.
func (s *sweeping) run() (int, []junitSuite, error) {
	c, o, start := s.console, s.opts, s.console.Now()
	s.makeMissing()
	s.mu.Lock() // against runs that go on after Ctrl-C
	defer s.mu.Unlock()
	if s.err != nil {
		return 0, nil, s.err
	}
	sum := s.judged()
	sum.Wall = int64(c.Now().Sub(start))
	sum.Build = s.currentBuild()
	tell := s.print
	if o.JSON {
		tell = s.printLines
	}
	err := errors.Join(s.writeCoverage(sum), s.writePage(sum), tell(sum))
	s.tellGitHub(sum)
	account := s.account(sum)
	account.Stopped = s.stopped && s.trials.sharded
	return account.Exit(), s.junitSuites(sum), err
}

// makeMissing makes the runs that have no result, and then the reports of failures that lack one.
func (s *sweeping) makeMissing() {
	if s.opts.FailFast {
		s.failedFast = s.groupedSummary().Exit != run.ExitOK
	}
	if s.opts.Budget > 0 {
		s.deadline = s.console.Now().Add(s.opts.Budget)
	}
	s.progress = newProgress(s.console, s.trials.size(), s.reused)
	if s.search != nil {
		s.searchRounds()
	} else {
		s.limit, s.shares = s.trials.turns(), s.shareBudget()
		s.workAll(s.work)
	}
	s.progress.end()
	if s.search == nil && !s.opts.Real && !s.trials.sharded && !s.stopped && s.err == nil {
		s.again = s.unreported()
		s.workAll(s.report)
	}
}

// judged returns the summary with its exit code. The caller holds s.mu if there are workers.
func (s *sweeping) judged() *summary {
	sum := s.groupedSummary()
	sum.judge(!s.trials.sharded)
	sum.Exit = s.account(sum).Exit()
	sum.Outcome = run.Outcomes[sum.Exit]
	if s.opts.Real {
		sum.Traces = run.NoTrace
	}
	sum.Reused, sum.NotRun = s.reused, s.trials.size()-s.results.made()
	if s.search != nil {
		sum.Search = &s.search.searchSummary
	}
	return sum
}

// open reads what is kept of the sweep, and makes ready to keep more of it.
func open(c *output.Console, runner run.Runner, o *flags.Options, build string) (*sweeping, error) {
	s := &sweeping{console: c, runner: runner, opts: o, build: build, keys: &fingerprinter{runner: runner, twice: o.Twice}, shrunk: map[trial]*run.Result{}}
	s.descriptions = map[string]run.Description{}
	if o.Search {
		s.search, s.keys.search = newSearch(o.Scenarios), fmt.Sprintf("search from %d in rounds of %d\n", o.First, o.Round)
	}
	var err error
	if s.trials, err = trialsOf(o); err != nil {
		return nil, err
	}
	for i, name := range o.Scenarios {
		q := o.Request
		q.Scenario, q.Seed = name, o.First
		if s.trials.prints[i], err = s.keys.of(q); err != nil {
			return nil, err
		}
	}
	for _, scenario := range o.Scenarios {
		s.describe(scenario) // so that workers only read the map
	}
	s.trials.grouped = s.groupedScenarios()
	if err := s.readCommentary(); err != nil {
		return nil, err
	}
	f, err := openFolder(o, build)
	if err != nil {
		return nil, err
	}
	var out *file
	if o.Jobs > 0 {
		if out, err = f.output(s.trials.blocked); err != nil {
			return nil, err
		}
	}
	if s.trials.blocked {
		var j *journal
		if out != nil && !s.trials.sharded {
			j = newJournal(f)
		}
		s.results = newBlocks(s.trials, out, j)
	} else {
		s.results = newSingly(s.trials, out)
	}
	err = f.read(func(l *line, file string) {
		if l.Shrunk && l.Trial != nil && l.Result != nil {
			s.shrunk[*l.Trial] = l.Result
		} else {
			s.results.read(l, file)
		}
	})
	if err == nil {
		err = s.results.ready()
	}
	if err != nil {
		return nil, errors.Join(err, s.results.Close())
	}
	s.reused = s.results.made()
	return s, nil
}

// workAll returns when the workers have done all, or at once after Ctrl-C: the user wants the
// table, and not to wait for the runs that are under way.
func (s *sweeping) workAll(work func()) {
	interrupted, restore := output.Interrupted()
	defer restore()
	var wg sync.WaitGroup
	for range s.opts.Jobs {
		wg.Go(work)
	}
	done := make(chan struct{})
	go func() {
		wg.Wait()
		close(done)
	}()
	select {
	case <-done:
	case <-interrupted:
		s.mu.Lock()
		s.stopped = true
		s.mu.Unlock()
	}
}

// shareBudget returns the queue that divides the budget among the scenarios. It returns nil without
// a budget, and for a shard of blocks, which stores only the blocks that it completes.
func (s *sweeping) shareBudget() *fairshare.Queue {
	if s.opts.Budget == 0 || s.trials.blocked && s.trials.sharded {
		return nil
	}
	return fairshare.New(len(s.trials.scenarios), s.trials.turns(), func(scenario, turn int) bool {
		t, ok := s.trials.at(turn)
		return ok && t.Scenario == s.trials.scenarios[scenario] && !s.results.has(t)
	})
}

// take returns the next trial that has no result, or false if the worker should stop.
func (s *sweeping) take() (trial, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	isLate := !s.deadline.IsZero() && !s.console.Now().Before(s.deadline)
	if s.err != nil || s.stopped || s.failedFast || isLate || s.results.made() == s.trials.size() {
		return trial{}, false
	}
	if s.shares != nil {
		if turn, ok := s.shares.Next(); ok {
			return s.trials.at(turn)
		}
		return trial{}, false
	}
	for s.next < s.limit {
		s.next++
		if t, ok := s.trials.at(s.next - 1); ok && !s.results.has(t) && !s.isOthers(s.next-1) {
			return t, true
		}
	}
	return trial{}, false
}

func (s *sweeping) work() {
	for {
		t, ok := s.take()
		if !ok {
			return
		}
		r, err := s.makeFirst(t)
		s.mu.Lock()
		if s.stopped {
			s.mu.Unlock()
			return
		}
		if err == nil && s.shares != nil {
			s.shares.Done(slices.Index(s.trials.scenarios, t.Scenario), time.Duration(r.Wall))
		}
		if err == nil {
			err = s.results.put(t, r, r.Unwritten == "") // without its files: the next sweep may be able to write them
			s.progress.done(r)
			s.failedFast = s.failedFast || s.opts.FailFast && s.isNewFailure(r)
		}
		if err == nil {
			err = s.stream(t, r)
		}
		if err != nil && s.err == nil {
			s.err = err
		}
		s.mu.Unlock()
	}
}

// makeFirst makes the run of a trial that has no result. A search reports every failure, since
// only its stored scenario can repeat it, and so does -real, whose runs cannot be repeated.
func (s *sweeping) makeFirst(t trial) (*run.Result, error) {
	if s.search == nil {
		return s.make(t, nil, s.firstReport(t))
	}
	c := s.search.corpora[t.Scenario]
	r, err := s.make(t, c.lineage(t), fullReport)
	if err == nil {
		r.Features = c.rare(r.Features)
	}
	return r, err
}

// make executes one run and verifies that its inputs are unchanged. Only a failure writes a report.
func (s *sweeping) make(t trial, lineage *run.Lineage, report reportKind) (*run.Result, error) {
	q := s.request(t, lineage)
	q.Failures = true
	q.Features = s.search != nil
	q.Brief = report == briefReport
	if report == noReport {
		q.Out = ""
	}
	r, err := run.Once(s.runner, q, s.opts.Twice)
	if err == nil {
		r.Timeline = nil // it is large, and the run's folder has it
		r.Lineage, q.Lineage = lineage, nil
		err = s.storeBlocks(r)
	}
	if err != nil || r.Unwritten != "" {
		return r, err
	}
	if changed, err := s.keys.hasChanged(q, t.Options); err != nil {
		return nil, err
	} else if changed {
		return nil, &run.UsageError{File: t.Scenario, What: "the scenario or one of its files was changed while the sweep ran", Remedy: "restart the sweep; results from before the change are not reused"}
	}
	return r, nil
}

// unreported returns the failures that need a report and have none: the examples of the findings, and the
// failures that the last line and the annotations name. Shards and blocks write no reports, since each takes 2 MB.
func (s *sweeping) unreported() []*run.Result {
	sum := s.groupedSummary()
	list := s.pageExamples(sum)
	for _, r := range shown(slices.DeleteFunc(s.newFailures(sum), s.trials.isGrouped)) {
		if !slices.Contains(list, r) {
			list = append(list, r)
		}
	}
	return slices.DeleteFunc(list, func(r *run.Result) bool { return s.results.reported(s.trialOf(r)) })
}

func (s *sweeping) trialOf(r *run.Result) trial {
	return trial{r.Scenario, r.Seed, s.trials.print(r.Scenario)}
}

// report makes failures again for their reports. Another trace than the one that was kept is
// a failure of its own.
func (s *sweeping) report() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for len(s.again) > 0 && !s.stopped && s.err == nil {
		was := s.again[0]
		s.again = s.again[1:]
		t := s.trialOf(was)
		s.mu.Unlock()
		r, err := s.make(t, nil, fullReport)
		s.mu.Lock()
		if s.stopped {
			return
		}
		if err == nil {
			if differ(was, r) {
				r.Difference = fmt.Sprintf("the sweep stored trace %s, but the repeated run has trace %s", was.Trace, r.Trace)
				r.Judge()
			}
			err = s.results.repeat(t, r)
		}
		if err != nil && s.err == nil {
			s.err = err
		}
	}
}
