package recheck

import (
	"math"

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
	low, high := 0.0, float64(failed)/float64(runs)
	for range 40 {
		if p := (low + high) / 2; 1-chanceOfFewer(failed, runs, p) < risk {
			low = p
		} else {
			high = p
		}
	}
	return low
}

// chanceOfFewer returns the probability of fewer than k failures in n runs at the rate p.
func chanceOfFewer(k, n int, p float64) (sum float64) {
	logTerm := float64(n) * math.Log1p(-p) // the first terms would underflow without logarithms
	for i := range k {
		sum += math.Exp(logTerm)
		logTerm += math.Log(float64(n-i) / float64(i+1) * p / (1 - p))
	}
	return sum
}

// passesNeeded is fisher.PassesNeeded, but returns maxRuns + 1 if no search can make that many runs.
func passesNeeded(failed, runs int) int { return min(fisher.PassesNeeded(failed, runs), maxRuns+1) }
