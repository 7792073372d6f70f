package experiment

import (
	"math"
	"slices"

	"gonum.org/v1/gonum/mathext"
)

// estimate is the mean of a measure over seeds.
type estimate struct {
	N    int     `json:"n"` // seeds that have a value
	Mean float64 `json:"mean"`
	// Margin is half the width of the mean's 95 % confidence interval, or nil for a single seed.
	Margin *float64 `json:"ci95,omitempty"`
	// Max is the largest value, if the measure asks for it. It then replaces the mean in reports.
	Max *float64 `json:"max,omitempty"`
	// Change compares the measure with that of the first scenario of a comparison.
	Change *change `json:"change,omitempty"`
}

// shown returns the value that is reported and judged, with its margin or nil.
func (e *estimate) shown() (value float64, margin *float64) {
	if e.Max != nil {
		return *e.Max, nil
	}
	return e.Mean, e.Margin
}

// change is the mean of the differences between two variants, seed by seed.
type change struct {
	Mean   float64  `json:"mean"`
	Margin *float64 `json:"ci95,omitempty"`
	// Significant is set if the confidence interval excludes zero.
	Significant bool `json:"significant"`
}

// sample has one value for each seed. NaN stands for a seed without a value.
type sample []float64

// estimate returns the mean with Student's confidence interval, or nil if no seed has a value.
func (s sample) estimate() *estimate {
	var n, mean, squares float64 // Welford's algorithm, which is exact for equal values
	for _, v := range s {
		if math.IsNaN(v) {
			continue
		}
		n++
		delta := v - mean
		mean += delta / n
		squares += delta * (v - mean)
	}
	if n == 0 {
		return nil
	}
	e := &estimate{N: int(n), Mean: mean}
	if n > 1 {
		e.Margin = new(studentT(e.N-1) * math.Sqrt(squares/(n-1)/n))
	}
	return e
}

// largest returns the largest value of a sample that has at least one.
func (s sample) largest() float64 { return slices.Max(slices.DeleteFunc(slices.Clone(s), math.IsNaN)) }

// changeFrom returns the paired difference from base, or nil if no seed has both values.
func (s sample) changeFrom(base sample) *change {
	differences := make(sample, len(s))
	for i := range s {
		differences[i] = s[i] - base[i]
	}
	e := differences.estimate()
	if e == nil {
		return nil
	}
	return &change{Mean: e.Mean, Margin: e.Margin, Significant: e.Margin != nil && math.Abs(e.Mean) > *e.Margin}
}

// studentT returns the 97.5th percentile of Student's t distribution. Package distuv has it too, but
// takes five seconds to compile.
func studentT(degrees int) float64 {
	n := float64(degrees)
	x := mathext.InvRegIncBeta(n/2, 0.5, 0.05) // both tails together are I(n/(n+t²); n/2, 1/2)
	return math.Sqrt(n * (1 - x) / x)
}
