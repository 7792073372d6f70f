package recheck

import (
	"sync"
	"time"

	"simulacrum/checker"
	"simulacrum/internal/host/status"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// Subject is something that can fail and has a run for each seed: a scenario, or a package's tests.
// It is immutable, and Run may be called concurrently.
type Subject interface {
	Sampler
	// Candidates returns the forms of a failing trial's subject among which keep chooses, the smallest
	// first. fails recognizes the failure.
	Candidates(failing *Trial, fails func(*Trial) bool, b Budget) []Subject
	// Store writes the folder q.Out for a trial with a violation, and returns a command that shows it.
	Store(t *Trial, q run.Request) (command string, err error)
	// Encode returns a trial with a violation as a file for the absolute folder dir. The file has the
	// signatures and the rate of failure.
	Encode(t *Trial, failure *spec.Origin, dir string) (string, error)
}

// Trial is one run of a subject.
type Trial struct {
	// Subject repeats the run with Result.Seed.
	Subject Subject
	Result  *run.Result
	// Reached names circumstances besides those that follow from Result.
	Reached []string
	// Skipped names the checks that chose not to run. If one has failed before, the run is undecided.
	Skipped []string

	details *runDetails // nil unless a scenario ran to its end
}

// Case is a stored run.
type Case struct {
	// Source is the file or folder, and Name the scenario's name.
	Source, Name string
	Subject      Subject
	Seed         uint64
	// Origin is nil if an earlier release has not recorded it.
	Origin *spec.Origin
	// Original is the user's test with its present files, which Origin.Original names. It is nil if
	// that is unknown or cannot be read.
	Original Sampler
	// Pinned names the settings in which Subject does not follow Original.
	Pinned []string

	notes []string
	// tolerances names the edited settings of the original by which the failed check accepts more.
	tolerances []string
	// originalErr is the reason why the original cannot be read.
	originalErr error
	// hasOwnScripts is set if the user has edited the scripts within the stored file.
	hasOwnScripts bool
	// former has the stored scripts if Subject has newer ones, and is otherwise nil.
	former *scenario
	// siblings are the other stored runs of a sweep that have the same failure.
	siblings []*Case
}

// fails reports whether a trial has the stored failure. If that is unknown, any violation does.
func (c *Case) fails(t *Trial) bool {
	if c.Origin == nil {
		return t.Result.Violated()
	}
	return t.Result.FailsLike(c.Origin)
}

// Budget limits the runs for one case.
type Budget struct {
	// Jobs is the number of concurrent runs. Results depend on it only through the time that runs take.
	Jobs int
	// No run starts once Clock has reached Deadline.
	Clock    func() time.Duration
	Deadline time.Duration
	// Interrupted ends the budget when it is closed. It may be nil.
	Interrupted <-chan struct{}
}

// WallBudget returns a budget of wall time for one job.
func WallBudget(d time.Duration) Budget {
	start := time.Now()
	return Budget{Jobs: 1, Clock: func() time.Duration { return time.Since(start) }, Deadline: d}
}

func (b Budget) hasTime() bool {
	select {
	case <-b.Interrupted:
		return false
	default:
		return b.Clock() < b.Deadline
	}
}

// share returns a budget with a part of the remaining time.
func (b Budget) share(percent time.Duration) Budget {
	now := b.Clock()
	b.Deadline = now + (b.Deadline-now)/100*percent
	return b
}

// modestShare is share, but limited to enough, or to a third of that share if this is more. It leaves a
// large budget to the phases that need it.
func (b Budget) modestShare(percent, enough time.Duration) Budget {
	now, whole := b.Clock(), b.share(percent)
	b.Deadline = min(whole.Deadline, now+max(enough, (whole.Deadline-now)/3))
	return b
}

// Each phase has seeds of its own, far from those that users sweep.
const (
	narrowingSeeds = 1_000_000_000_000
	choosingSeeds  = 2_000_000_000_000
	measuringSeeds = 3_000_000_000_000
	searchSeeds    = 4_000_000_000_000
	sweepSeeds     = 5_000_000_000_000
)

// roundSize is the number of runs that are planned together, from the results of earlier rounds.
const roundSize = 16

// job is a planned run. done gets its result, and reports whether the phase continues.
type job struct {
	subject Sampler
	seed    uint64
	done    func(*Trial, error) bool
}

// runJobs makes up to limit runs, until one ends the phase or the time is up. It calls plan and done on
// the calling goroutine, in an order that does not depend on b.Jobs.
func (b Budget) runJobs(phase string, limit int, plan func(i int) job) {
	step := status.Begin(phase)
	defer step.End()
	var round []job
	for made := 0; made < limit && b.hasTime(); {
		if len(round) == 0 {
			for i := made; i < min(made+roundSize, limit); i++ {
				round = append(round, plan(i))
			}
		}
		batch := round[:min(len(round), b.Jobs)]
		trials, errs := make([]*Trial, len(batch)), make([]error, len(batch))
		var wg sync.WaitGroup
		for i, j := range batch {
			wg.Go(func() { trials[i], errs[i] = j.subject.Run(j.seed) })
		}
		wg.Wait()
		for i, j := range batch {
			if !j.done(trials[i], errs[i]) {
				return
			}
		}
		round = round[len(batch):]
		made += len(batch)
		step.SetText(phase + ": " + checker.Plural(made, "run"))
	}
}
