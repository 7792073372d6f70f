package recheck

import (
	"math"
	"testing"

	"pgregory.net/rapid"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest/internal/fisher"
	"simulacrum/simtest/spec"
)

func TestLowerBoundMatchesClosedForms(t *testing.T) {
	for _, n := range []int{1, 7, 5000} {
		if got, want := lowerBound(n, n), math.Pow(risk, 1/float64(n)); math.Abs(got/want-1) > 1e-6 {
			t.Errorf("%d of %d: %v, want %v", n, n, got, want)
		}
		if got, want := lowerBound(1, n), 1-math.Pow(1-risk, 1/float64(n)); math.Abs(got/want-1) > 1e-6 {
			t.Errorf("1 of %d: %v, want %v", n, got, want)
		}
	}
}

// The test sums the chance of a wrong answer over all results that a measurement can have.
func TestWrongGoneIsRarerThanStated(t *testing.T) {
	soak.QuickChecks(t, 100)
	rapid.Check(t, func(t *rapid.T) {
		rate, n := rapid.Float64Range(0.001, 0.999).Draw(t, "rate"), rapid.IntRange(1, 120).Draw(t, "measured runs")
		wrong := 0.0
		for k := 1; k <= n; k++ {
			wrong += (chanceOfFewer(k+1, n, rate) - chanceOfFewer(k, n, rate)) * math.Pow(1-rate, float64(passesNeeded(k, n)))
		}
		if wrong > 1-fisher.Confidence {
			t.Fatalf("gone is wrong with the probability %v", wrong)
		}
	})
}

func TestWaiverUsesTheRateAmongAllRuns(t *testing.T) {
	o := &spec.Origin{Rate: &spec.Rate{Runs: 400, Reached: 40, Failed: 40, EachRun: []string{"probe: a"}}}
	for waived, want := range map[bool]int{false: 40, true: 400} {
		if e := newEvidence(o, o.Rate, func(string) bool { return waived }); e.among != want {
			t.Errorf("waived %v: the rate is of %d runs, want %d", waived, e.among, want)
		}
	}
}

func TestTooFewPassesAreNoAnswer(t *testing.T) {
	e := newEvidence(&spec.Origin{}, &spec.Rate{Runs: 400, Reached: 100, Failed: 20}, nil)
	runs, counted := passesNeeded(20, 400), passesNeeded(20, 100)
	for counts, want := range map[[2]int]bool{{runs, counted}: true, {runs - 1, counted}: false, {runs, counted - 1}: false} {
		e.runs, e.counted = counts[0], counts[1]
		if e.refutesRate() != want {
			t.Errorf("want %t: %s", want, e.describe())
		}
	}
}

func TestPassesNeededIsFishersTest(t *testing.T) {
	// The chance that 2 of 2 failures precede m passes is 1 / C(m+2, 2), which is below 1 % from m = 13 on.
	for _, c := range [][3]int{{2, 2, 13}, {1, 10, 990}, {10, 10, 3}, {2, 100, 896}, {1, 1000, maxRuns + 1}, {0, 10, maxRuns + 1}} {
		if got := passesNeeded(c[0], c[1]); got != c[2] {
			t.Errorf("%d of %d: %d passes, want %d", c[0], c[1], got, c[2])
		}
	}
}
