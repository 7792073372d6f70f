package recheck

import (
	"gonum.org/v1/gonum/mathext"

	"simulacrum/simtest/internal/fisher"
)

const (
	// risk is the chance that the lower bound is too high, and also the chance that undecided runs hide the failure.
	risk = (1 - fisher.Confidence) / 2
	// maxRuns limits the runs of a search.
	maxRuns = 20_000
)

// lowerBound returns the Clopper-Pearson bound on a failure rate: the rate at which so many failures or
// more have the probability risk. It also holds for a sample that stops at a given number of failures.
func lowerBound(failed, runs int) float64 {
	if failed <= 0 {
		return 0
	}
	return mathext.InvRegIncBeta(float64(failed), float64(runs-failed+1), risk)
}

// chanceOfFewer returns the probability of fewer than k failures in n runs at the rate p.
func chanceOfFewer(k, n int, p float64) float64 {
	switch {
	case k <= 0:
		return 0
	case k > n:
		return 1
	}
	return mathext.RegIncBeta(float64(n-k+1), float64(k), 1-p)
}

// passesNeeded is fisher.PassesNeeded, but returns maxRuns + 1 if no search can make that many runs.
func passesNeeded(failed, runs int) int { return min(fisher.PassesNeeded(failed, runs), maxRuns+1) }
