package explain

import (
	"cmp"
	"fmt"
	"os"
	"time"

	"simulacrum/checker"
	"simulacrum/internal/verdict/report"
	"simulacrum/simtest/cli/flags"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
	"simulacrum/simtest/shrink"
	"simulacrum/simtest/spec"
)

const (
	defaultBudget = 3 * time.Minute
	// shrinkPercent and faultsPercent are the parts of the budget after which those steps end. The
	// futures get the rest, including what the earlier steps did not need.
	shrinkPercent, faultsPercent = 30, 50
	// reportRuns is about how many repetitions of the reduced run its report costs.
	reportRuns = 4
	// explainedSuffix is added to the name of a run's folder for that of its reduced form.
	explainedSuffix = "-explained"
)

// explainer holds what all steps share.
type explainer struct {
	preparer    harness.Preparer
	system      harness.System
	source      *harness.Setup // of the whole run, which knows where its files came from
	request     run.Request
	isStored    bool        // the request's folder is that of a stored run, which must stay as it is
	goal        shrink.Goal // the finding to explain
	jobs        int
	console     *output.Console
	progress    *progress
	interrupted <-chan struct{}
}

// Run makes the run that the options name. If it has a violation, Run reduces and explains it, and
// reports the reduced run with the explanation. It returns the exit code.
func Run(c *output.Console, runner run.Runner, o *flags.Options) (int, error) {
	preparer, ok := runner.(harness.Preparer)
	if !ok {
		return 0, &run.UsageError{What: "-explain needs a runner that implements harness.Preparer", Remedy: "use -shrink"}
	}
	q := o.OneRun(runner)
	if err := run.CheckFolder(o.Out); err != nil {
		return 0, err
	}
	interrupted, stop := output.Interrupted()
	defer stop()
	e := &explainer{
		preparer: preparer, request: q, jobs: o.Jobs, console: c, interrupted: interrupted, isStored: o.Stored != "",
		progress: &progress{console: c, start: c.Now(), budget: cmp.Or(o.Budget, defaultBudget)},
	}
	q, result, err := e.explain()
	e.progress.clear()
	if err != nil {
		return 0, err
	}
	if result.Explanation == nil {
		fmt.Fprintf(c.Err, "simulate: nothing to explain: -explain needs a violation, and the outcome is %q\n", result.Outcome)
	}
	return c.Tell(q, result, false, o.JSON)
}

// explain returns the run to report, and its result.
func (e *explainer) explain() (q run.Request, result *run.Result, err error) {
	q = e.request
	if _, e.system, err = e.preparer.Prepare(q); err != nil {
		return q, nil, err
	}
	e.progress.begin("the original run")
	whole, err := e.runRequest(q, harness.Options{})
	if err != nil || whole.outcome == nil {
		return q, whole.result, err
	}
	if !whole.result.Violated() {
		if e.isStored {
			return q, whole.result, nil
		}
		return e.conclude(q, whole, e.console.Now().Sub(e.progress.start))
	}
	e.goal = shrink.GoalOf(whole.result, whole.outcome.Setup.Known(q))

	firstWall, diagnosis := e.console.Now().Sub(e.progress.start), e.diagnose(whole)
	if diagnosis.Script != nil {
		whole.outcome.Explanation = &report.Explanation{Blocks: diagnosis.Blocks, Script: diagnosis.Script}
		q.Out = e.scriptFolder()
		return e.conclude(q, whole, firstWall)
	}

	e.source = whole.outcome.Setup
	x := &report.Explanation{}
	e.progress.begin("shrinking (step 1 of 3)")
	r := e.newReducer(whole, e.deadline(shrinkPercent))
	pinned := r.Least()
	r.shrink()
	e.progress.begin("leaving out faults (step 2 of 3)")
	x.Faults = r.testFaults(e.deadline(faultsPercent))

	started, least := e.console.Now(), r.Least()
	q, subject, err := e.runReduced(least)
	if err == nil && !e.failsAlike(subject) { // its whole run fails more gravely than its prefix
		least, x.Faults = pinned, nil
		q, subject, err = e.runReduced(pinned)
	}
	if err != nil {
		return q, nil, err
	} else if !e.failsAlike(subject) {
		return q, nil, fmt.Errorf("%s does not fail like the run that it was pinned from: try -check-determinism", q.Scenario)
	}
	wall := e.console.Now().Sub(started)
	x.Blocks = append(x.Blocks, e.describeReduction(q, pinned, least, !r.stoppedEarly))
	x.Blocks = append(x.Blocks, diagnosis.Blocks...)

	e.progress.begin("forking futures (step 3 of 3)")
	f := e.newForker(q, subject)
	if f.machines = diagnosis.Machines; f.horizon > 0 {
		clearLateFaults(x.Faults, f.horizon)
	}
	if err = f.explainContradiction(x); err == nil {
		err = f.explainPowerLosses(x)
	}
	if err == nil {
		err = f.explain(x, e.deadline(100).Add(-reportRuns*wall))
	}
	if err != nil {
		return q, nil, err
	}
	e.progress.begin("writing the report")
	subject.outcome.Explanation = x
	return e.conclude(q, subject, wall)
}

// scriptFolder returns the folder for the report of a violation that a script reproduces without the run.
func (e *explainer) scriptFolder() string {
	if e.isStored {
		return e.request.Out + explainedSuffix
	}
	return e.request.Out
}

// deadline returns the time at which a percentage of the budget is used up.
func (e *explainer) deadline(percent time.Duration) time.Time {
	return e.progress.start.Add(e.progress.budget / 100 * percent)
}

// hasTime reports whether the deadline is still ahead and the user has not pressed Ctrl-C.
func (e *explainer) hasTime(deadline time.Time) bool {
	select {
	case <-e.interrupted:
		return false
	default:
		return e.console.Now().Before(deadline)
	}
}

// runReduced writes a scenario beside the original run's folder and executes it from that file, so
// that the explanation's event numbers are those of the command that it prints. It then adds the origin.
func (e *explainer) runReduced(s *spec.Scenario) (run.Request, trial, error) {
	from := e.request
	out := from.Out + explainedSuffix
	q := run.Request{Scenario: out + ".toml", Seed: s.Seed, Out: out, Into: from.Into, Program: from.Program, Reference: from.Reference, Known: from.Known}
	s = s.Clone()
	s.WaiveCutFaults() // the shrinker has shortened the window, and not the user
	if err := writeScenario(q.Scenario, s); err != nil {
		return q, trial{}, err
	}
	t, err := e.runRequest(q, harness.Options{})
	if err != nil || t.outcome == nil {
		return q, t, err
	}
	t.outcome.Setup.Scripts = e.source.Scripts
	t.outcome.Setup.Original = e.source.Original
	s.Origin = t.outcome.Origin(q, t.result)
	return q, t, writeScenario(q.Scenario, s)
}

func writeScenario(file string, s *spec.Scenario) error {
	if err := os.WriteFile(file, []byte(s.String()), 0o666); err != nil {
		return &run.UsageError{What: err.Error(), Remedy: "name a folder that can be written with -out"}
	}
	return nil
}

func (e *explainer) describeReduction(q run.Request, whole, least *spec.Scenario, complete bool) report.TextBlock {
	text := fmt.Sprintf("Of %s, seed %d, %s, on %s.", e.request.Scenario, e.request.Seed,
		shrink.Describe(whole, least), checker.Plural(len(least.Places().Nodes), "node"))
	if len(least.Faults.Plan) == 0 {
		text += " The violation needs no fault."
	}
	if !complete {
		text += " Shrinking stopped early; a larger -budget may remove more."
	}
	return report.TextBlock{Title: "Reduced run", Text: text + " All times and events below are those of this run.", Code: q.Again()}
}

// conclude writes a trial's folder and returns its full result.
func (e *explainer) conclude(q run.Request, t trial, wall time.Duration) (run.Request, *run.Result, error) {
	result, err := run.Once(runnerFunc{run: func(q run.Request) (*run.Result, error) {
		t.outcome.Options.Watchdog = q.Watchdog
		return harness.Conclude(q, t.outcome, wall), nil
	}}, q, false)
	return q, result, err
}
