package experiment

import (
	"math"
	"testing"

	"simulacrum/simtest/measure"
)

func TestStudentT(t *testing.T) {
	for degrees, want := range map[int]float64{1: 12.706, 4: 2.776, 11: 2.201, 20: 2.086, 30: 2.042, 120: 1.980} {
		if got := studentT(degrees); math.Abs(got-want) > 0.001 {
			t.Errorf("studentT(%d) = %v, want %v", degrees, got, want)
		}
	}
}

func TestEstimate(t *testing.T) {
	// The standard deviation is 1.5811, so the margin is 2.776 * 1.5811 / sqrt(5).
	if e := (sample{1, 2, math.NaN(), 3, 4, 5}).estimate(); e.N != 5 || e.Mean != 3 || math.Abs(*e.Margin-1.963) > 0.001 {
		t.Errorf("got %+v with margin %v", e, *e.Margin)
	}
	if e := (sample{7}).estimate(); e.Mean != 7 || e.Margin != nil {
		t.Errorf("one value: %+v", e)
	}
	if e := (sample{math.NaN()}).estimate(); e != nil {
		t.Errorf("no value: %+v", e)
	}
}

func TestChangeIsPairedBySeed(t *testing.T) {
	base := sample{10, 50, 90}
	if c := (sample{11, 51, 91.1}).changeFrom(base); !c.Significant {
		t.Errorf("a consistent increase is not significant: %+v", c)
	}
	for _, s := range []sample{{91, 51, 11}, base, {11, math.NaN(), math.NaN()}} {
		if c := s.changeFrom(base); c.Significant {
			t.Errorf("%v differs significantly from %v", s, base)
		}
	}
}

func TestMissingValues(t *testing.T) {
	rate, latency := measure.Key{Metric: measure.Throughput, Operation: "scan"}, measure.Key{Metric: measure.P50, Operation: "scan"}
	v := &variant{values: []map[measure.Key]float64{{rate: 4, latency: 4}, {}}}
	if e := v.sample(rate).estimate(); e.N != 2 || e.Mean != 2 {
		t.Errorf("a seed without scans must count as zero throughput: %+v", e)
	}
	if e := v.sample(latency).estimate(); e.N != 1 || e.Mean != 4 {
		t.Errorf("a seed without scans must have no latency: %+v", e)
	}
}
