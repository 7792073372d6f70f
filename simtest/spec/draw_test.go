package spec

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	_ "simulacrum/internal/host/soak" // seeds rapid
	"simulacrum/sim/env"
)

func TestDrawKnobStaysWithinBounds(t *testing.T) {
	value := rapid.OneOf(rapid.Int64(), rapid.SampledFrom([]int64{math.MinInt64, -1, 0, 1, math.MaxInt64}))
	rapid.Check(t, func(t *rapid.T) {
		sorted := slices.Sorted(slices.Values(rapid.SliceOfN(value, 3, 3).Draw(t, "bounds")))
		k := &env.Knob{Min: sorted[0], Default: sorted[1], Max: sorted[2]}
		rng, seen := rand.New(rand.NewPCG(1, 2)), map[int64]bool{}
		for range 300 {
			v := DrawKnob(rng, k)
			if seen[v] = true; v < k.Min || v > k.Max {
				t.Fatalf("drew %d for %+v", v, k)
			}
		}
		if !seen[k.Min] || !seen[k.Default] || !seen[k.Max] {
			t.Fatalf("a bound or the default of %+v was never drawn", k)
		}
	})
}

// Adding a knob must not change what a seed draws for the others.
func TestKnobsAreDrawnIndependently(t *testing.T) {
	s := &Scenario{Knobs: Knobs{Perturb: true}}
	old, added := &env.Knob{Name: "z", Default: 50, Min: 1, Max: 1000}, &env.Knob{Name: "a", Default: 5, Min: 1, Max: 9}
	for seed := range uint64(50) {
		alone, both := s.Resolve(seed, "test"), s.Resolve(seed, "test")
		if alone.DrawKnobs([]*env.Knob{old}, DrawKnob) != nil || both.DrawKnobs([]*env.Knob{added, old}, DrawKnob) != nil {
			t.Fatal("valid knobs were refused")
		}
		if rest := slices.DeleteFunc(both.Knobs, func(k KnobValue) bool { return k.Name == added.Name }); !slices.Equal(alone.Knobs, rest) {
			t.Fatalf("seed %d: %v became %v", seed, alone.Knobs, rest)
		}
	}
}

func TestOffsetsSpanTheSpread(t *testing.T) {
	s := &Scenario{Clocks: Clocks{MaxOffset: Duration(time.Second), Spread: Whole / 2}}
	s.Topology.Regions = []Region{{Name: "r", Zones: []string{"a"}, Nodes: 50}}
	for _, test := range []struct {
		limit Percent
		want  time.Duration
	}{{Whole, 500 * time.Millisecond}, {Whole / 10, 100 * time.Millisecond}} {
		r := s.Resolve(1, "test")
		r.DrawOffsets(test.limit)
		if got := slices.Max(r.Offsets) - slices.Min(r.Offsets); got != test.want {
			t.Errorf("limit %v: clocks are %v apart, want %v", test.limit, got, test.want)
		}
	}
}
