package hunt

import (
	"errors"
	"math"
	"slices"

	"simulacrum/internal/tools/change/trial"
	"simulacrum/simtest/run"
)

const (
	// maxBuilds limits the hunks that are left out in turn, if each needs a build.
	maxBuilds = 8
	// soloRounds is in how many futures each remaining hunk may show that it fails alone.
	soloRounds = 4
)

// findHunks sets the smallest set of hunks that a failure needs.
func (h *hunt) findHunks(f *Failure) error {
	failsWith := func(x trial.Trial, kept []int) (bool, error) {
		r, err := h.Lab.Run(trial.Request{Trial: x, Old: slices.DeleteFunc(h.base(), func(hunk int) bool {
			return slices.Contains(kept, hunk) || !h.Change.Hunks[hunk].CanLeaveOut()
		})})
		if errors.Is(err, ErrNoProgram) {
			return false, nil
		}
		return err == nil && r.Failed() && r.FailsLike(f.Result), err
	}
	// A function that was never called has had no effect. A run that broke down does not say which were.
	isKnown := h.Lab.Switches() && f.Result.Problem == ""
	f.Hunks = slices.DeleteFunc(h.base(), func(hunk int) bool {
		return !h.Change.Hunks[hunk].CanLeaveOut() || isKnown && !slices.Contains(f.Result.Entered, hunk)
	})
	for i, hunk := range slices.Clone(f.Hunks) {
		if len(f.Hunks) == 1 || i == maxBuilds && !h.Lab.Switches() {
			break
		}
		rest := slices.DeleteFunc(slices.Clone(f.Hunks), func(other int) bool { return other == hunk })
		fails, err := failsWith(f.Trial, rest)
		if err != nil {
			return err
		}
		if fails {
			f.Hunks = rest
		}
	}
	if len(f.Hunks) < 2 || !h.Lab.Switches() {
		return nil
	}
	// A harmless hunk is still needed if it only shifts the run. The same scenario and faults probably fail
	// again without it, in some other future.
	for round := range uint64(soloRounds) {
		x := f.Trial
		if round > 0 {
			x.Fork = &run.Fork{Event: 1, Seed: round}
		}
		for _, hunk := range f.Hunks {
			if fails, err := failsWith(x, []int{hunk}); fails || err != nil {
				f.Hunks = []int{hunk}
				return err
			}
		}
	}
	return nil
}

// findHunksOfRegression sets the hunks without which two futures are nearer to the base than to the change.
func (h *hunt) findHunksOfRegression(g *Regression) error {
	suspects := slices.DeleteFunc(g.triggered, func(hunk int) bool { return !h.Change.Hunks[hunk].CanLeaveOut() })
	if len(suspects) == 1 {
		g.Hunks = suspects
		return nil
	}
	if !h.Lab.Switches() {
		suspects = suspects[:min(len(suspects), maxBuilds)]
	}
	for _, hunk := range suspects {
		recovers := true
		for n := 0; n < 2 && recovers; n++ {
			r, err := h.Lab.Run(trial.Request{Trial: g.future(n), Old: []int{hunk}})
			if err != nil && !errors.Is(err, ErrNoProgram) {
				return err
			}
			if recovers = err == nil && r.Problem == ""; recovers {
				value := g.Measure.of(r.Service)
				recovers = math.Abs(value-median(g.Base)) < math.Abs(value-median(g.Changed))
			}
		}
		if recovers {
			g.Hunks = append(g.Hunks, hunk)
		}
	}
	return nil
}
