// Package hunt searches for the bugs of a change, and leads from each back to its hunks.
//
// The hunks share the budget. Each sweeps the scenarios that have caught bugs near it, and shifts to those whose
// runs trigger it. Some runs are repeated without the hunk. That shows whether it changes anything, from which event
// on, and whether the clients are served worse. Others continue a run from a trigger, with faults aimed at its node.
package hunt

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"simulacrum/internal/tools/change/hunks"
	"simulacrum/internal/tools/change/trial"
	"simulacrum/internal/tools/coverage/table"
	"simulacrum/simtest/run"
)

// Lab makes runs. Its methods are called concurrently.
type Lab interface {
	// Run returns ErrNoProgram if the change does not build without the hunks in q.Old.
	Run(q trial.Request) (*trial.Result, error)
	// Switches reports whether hunks can be left out without another build.
	Switches() bool
}

// ErrNoProgram is returned by Lab.Run.
var ErrNoProgram = errors.New("the change does not build without these hunks")

// Config describes a hunt.
type Config struct {
	Lab       Lab
	Change    *hunks.Change
	Scenarios []trial.Scenario
	Catches   []table.Catch
	// Budget is the processor time of the search. The diagnosis of a failure comes on top.
	Budget time.Duration
	Jobs   int
	Seed   uint64
	// Progress, if set, gets a line after each run.
	Progress func(string)
}

// Outcome is the result of a hunt.
type Outcome struct {
	// Failure and Regression are nil if there is none. The first of either ends the search.
	Failure    *Failure
	Regression *Regression
	// OldFailures fail on the base too.
	OldFailures []Failure
	// Runs counts those of the whole change, Futures those of them that were forked at a trigger, and Unjudged
	// those that were cut, unknown or vacuous.
	Runs, Futures, Unjudged int
	// Compared counts the runs that were repeated with old code, and Differed those that then had another trace.
	Compared, Differed int
	// Reached has for each decision the number of runs that reached it.
	Reached []int
	// Triggering counts the runs of each scenario that triggered the change.
	Triggering map[string]int
	Used       time.Duration
}

// Failure is a run that fails with the change.
type Failure struct {
	trial.Trial
	Result *trial.Result
	// Hunks are those that it needs.
	Hunks []int
}

// hunt is the state of a search. mu guards all but Config.
type hunt struct {
	Config
	mu sync.Mutex
	Outcome
	rng     *rand.Rand
	targets []*target
	stats   []scenarioStats // by scenario
	err     error
}

// Run searches until it finds a failure or a regression, or has used the budget.
func Run(c Config) (*Outcome, error) {
	h := &hunt{Config: c, rng: rand.New(rand.NewPCG(c.Seed, 0))}
	h.Reached, h.Triggering = make([]int, len(c.Change.Decisions)), map[string]int{}
	h.addTargets()
	var wg sync.WaitGroup
	for range c.Jobs {
		wg.Go(func() {
			for task := h.next(); task != nil; task = h.next() {
				if err := task(); err != nil {
					h.update(func() { h.err = err })
				}
			}
		})
	}
	wg.Wait()
	if h.Failure != nil && h.err == nil {
		h.Regression, h.err = nil, h.findHunks(h.Failure)
	}
	if h.Regression != nil && h.err == nil {
		h.err = h.findHunksOfRegression(h.Regression)
	}
	return &h.Outcome, h.err
}

func (h *hunt) update(f func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	f()
}

// base returns all hunks.
func (h *hunt) base() (all []int) {
	for i := range h.Change.Hunks {
		all = append(all, i)
	}
	return all
}

// minRunLimit is the least processor time after which a run is cut.
const minRunLimit = 10 * time.Second

// run makes a run of the search, and charges it to a target.
func (h *hunt) run(t *target, x trial.Trial, old []int) (*trial.Result, error) {
	r, err := h.Lab.Run(trial.Request{Trial: x, Old: old, Limit: max(minRunLimit, h.Budget/20)})
	if err != nil {
		return nil, err
	}
	h.update(func() {
		h.Used, t.spent = h.Used+r.CPU, t.spent+r.CPU
		if x.Fork != nil { // only the futures of a comparison have one
			t.comparing += r.CPU
		}
		if h.Progress != nil {
			h.Progress(fmt.Sprintf("%v of %v, %d runs: %v", h.Used.Round(time.Second), h.Budget, h.Runs, x))
		}
	})
	return r, nil
}

// try makes a run of the whole change, and learns from it.
func (h *hunt) try(t *target, x trial.Trial) error {
	r, err := h.run(t, x, nil)
	if err != nil {
		return err
	}
	if r.Exit == run.ExitUsage {
		return fmt.Errorf("%v: %s", x, r.Problem)
	}
	h.update(func() { h.learn(x, r) })
	if !r.Failed() {
		return nil
	}
	base, err := h.Lab.Run(trial.Request{Trial: x, Old: h.base()})
	if err != nil {
		return err
	}
	h.update(func() {
		switch f := (Failure{Trial: x, Result: r}); {
		case base.Failed() && base.FailsLike(r):
			h.OldFailures = append(h.OldFailures, f)
		// A wrong result is worth more than a wait that another job has found at the same time.
		case h.Failure == nil || r.Exit == run.ExitSafety && h.Failure.Result.Exit != run.ExitSafety:
			h.Failure = &f
		}
	})
	return nil
}

// isTriggered reports whether a run has reached a decision of a hunk. One without decisions counts as reached.
func (h *hunt) isTriggered(hunk int, r *trial.Result) bool {
	return !slices.Contains(h.Change.HunkOf, hunk) || h.visitsOf(hunk, r) > 0
}

// visitsOf counts the visits of a hunk's decisions in a run.
func (h *hunt) visitsOf(hunk int, r *trial.Result) (n int) {
	for _, x := range r.Triggers {
		if h.Change.HunkOf[x.Decision] == hunk {
			n += x.Visits
		}
	}
	return n
}
