// Package fisher computes how many passing runs show that a failure is gone.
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
