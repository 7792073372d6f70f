package shrink

import (
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"simulacrum/internal/host/status"
	"simulacrum/simtest/cli/flags"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

// Run makes a run, and if it fails looks for a smaller scenario that fails alike. It
// reports the run of that, and returns its exit code.
func Run(c *output.Console, runner run.Runner, o *flags.Options) (int, error) {
	q := o.OneRun(runner)
	if err := run.CheckFolder(o.Out); err != nil {
		return 0, err
	}
	q.ShrinkJobs = o.Jobs
	interrupted, stop := output.Interrupted()
	defer stop()
	least, err := leastOf(c, runner, q, o.Stored != "", Until(c, o.Budget, interrupted))
	if err != nil {
		return 0, err
	}
	if least.Result.Exit == run.ExitOK {
		fmt.Fprintln(c.Err, "simulate: nothing to shrink: the run is ok")
	}
	return c.Tell(least.Request, least.Result, false, o.JSON)
}

// Until gives a function that tells whether there is time to go on: it is false once the
// budget of wall time has ended, if there is one, or the channel is closed.
func Until(c *output.Console, budget time.Duration, interrupted <-chan struct{}) (goesOn func() bool) {
	start := c.Now()
	return func() bool {
		select {
		case <-interrupted:
			return false
		default:
			return budget == 0 || c.Now().Sub(start) < budget
		}
	}
}

// Small is the smallest run that was found to fail as another does.
type Small struct {
	Request run.Request
	Result  *run.Result
	Whole   bool // all was tried
}

// Least executes a run and, if it fails, shrinks it while goesOn returns true. It writes the smallest
// scenario beside the run's folder, q.Out, and executes it.
func Least(c *output.Console, runner run.Runner, q run.Request, goesOn func() bool) (*Small, error) {
	return leastOf(c, runner, q, false, goesOn)
}

// leastOf is Least. If isStored is set, it leaves the run's folder as it is.
func leastOf(c *output.Console, runner run.Runner, q run.Request, isStored bool, goesOn func() bool) (*Small, error) {
	first := q
	if isStored {
		first.Out = ""
	}
	whole, err := run.Once(runner, first, false)
	if err != nil {
		return nil, err
	}
	if whole.Exit == run.ExitOK {
		return &Small{q, whole, true}, nil
	}
	description, _ := run.Describe(runner, q) // a runner need not be a Describer
	goal := GoalOf(whole, q.Known.With(description.Known...))
	q.FailsAt = EvidentAt(goal.Finding)
	start, runs := c.Now(), 0
	var mu sync.Mutex
	least, err := runner.Shrink(q, goesOn, func(r *run.Result) bool {
		mu.Lock()
		defer mu.Unlock()
		runs++
		if c.Live {
			status.Draw(c.Err, "shrinking: %d runs, %v", runs, c.Now().Sub(start).Round(time.Second))
		}
		return goal.IsMet(r)
	})
	if c.Live {
		status.Erase(c.Err)
	}
	if err != nil {
		return nil, err
	}
	file := q.Out + "-shrunk.toml"
	if err = os.MkdirAll(filepath.Dir(q.Out), 0o777); err == nil {
		err = os.WriteFile(file, []byte(least.Text), 0o666)
	}
	if err != nil {
		return nil, &run.UsageError{What: err.Error(), Remedy: "name a folder that can be written with -out"}
	}
	small := run.Request{Scenario: file, Seed: q.Seed, Out: q.Out + "-shrunk", Into: q.Into, Program: q.Program, Known: q.Known}
	r, err := run.Once(runner, small, false)
	if err != nil {
		return nil, err
	}
	all := goesOn()
	story := fmt.Sprintf("shrunk from %s, seed %d, by %d runs: %s", q.Scenario, q.Seed, runs, least.Story)
	if !all {
		story += "; stopped before all candidates were tried"
	}
	r.Notes, r.Unreached = append([]string{story}, r.Notes...), nil // little is reached by what is small
	return &Small{small, r, all}, nil
}

// FailedChecks returns the checks that account for a run's exit code.
func FailedChecks(r *run.Result) (checks []string) {
	for _, v := range r.Verdicts {
		if v.Exit() == r.Exit {
			checks = append(checks, v.Check)
		}
	}
	return checks
}
