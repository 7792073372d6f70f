// Package fisher applies Fisher's exact test to counts of runs.
package fisher

import (
	"math"
	"sort"
)

// Confidence is that of every statement that a failure is gone.
const Confidence = 0.99

// PassesNeeded returns how many runs must pass to show that a rate has dropped, if failed of runs
// failed before, or math.MaxInt if none did. It uses Fisher's exact test: at an unchanged rate, the
// chance that all failures are among the former runs must be at most 1 - Confidence.
func PassesNeeded(failed, runs int) int {
	if failed <= 0 {
		return math.MaxInt
	}
	// A single failure needs the most passes, which bounds the search.
	return sort.Search(int(float64(runs)/(1-Confidence)), func(passes int) bool {
		chance := 1.0
		for i := 0; i < failed && chance > 1-Confidence; i++ {
			chance *= float64(runs-i) / float64(runs+passes-i)
		}
		return chance <= 1-Confidence
	})
}

// AtLeast returns the chance that at least hits of a random sample of runs have a property, which
// marked of all runs have. That is the one-sided p-value of Fisher's exact test.
func AtLeast(hits, sample, marked, all int) (chance float64) {
	for k := max(hits, sample-(all-marked)); k <= min(sample, marked); k++ {
		chance += math.Exp(logChoose(marked, k) + logChoose(all-marked, sample-k) - logChoose(all, sample))
	}
	return chance
}

// logChoose returns the logarithm of the binomial coefficient.
func logChoose(n, k int) float64 {
	logFactorial := func(n int) float64 {
		log, _ := math.Lgamma(float64(n + 1))
		return log
	}
	return logFactorial(n) - logFactorial(k) - logFactorial(n-k)
}
