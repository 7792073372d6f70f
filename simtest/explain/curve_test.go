package explain

import (
	"testing"

	"pgregory.net/rapid"

	"simulacrum/checker/report"
)

// Wherever the share of failing futures jumps, the search brackets the jump closely.
func TestSearchFindsStep(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		last := rapid.Uint64Range(2, 500_000).Draw(t, "last")
		step, base := rapid.Uint64Range(2, last).Draw(t, "step"), rapid.IntRange(0, 6).Draw(t, "base")
		c, complete := searchCurve(last, rapid.Bool().Draw(t, "nearEnd"), func(event uint64) report.CurvePoint {
			if event >= step {
				return report.CurvePoint{Event: event, Failed: 8, Total: 8}
			}
			return report.CurvePoint{Event: event, Failed: base, Total: 8}
		})
		from, to, ok := c.window()
		if !ok || !complete || c[from].Event >= step || c[to].Event < step || c[to].Event-c[from].Event > minGap {
			t.Fatalf("window %d-%d (%t, complete %t) of %v", from, to, ok, complete, c)
		}
	})
}

func TestWindow(t *testing.T) {
	for _, tc := range []struct {
		name     string
		failed   []int // of 8, at the events 100, 200, ...
		from, to int
		ok       bool
	}{
		{"flat", []int{7, 8, 7, 8}, 0, 0, false},
		{"a dip is noise", []int{4, 0, 4, 3, 8}, 3, 4, true},
		{"the larger of two steps", []int{0, 2, 2, 8}, 2, 3, true},
		{"a small rise ends at certainty", []int{5, 7, 7, 8, 8}, 2, 3, true},
		{"gradual", []int{0, 2, 4, 6, 8}, 0, 2, true},
	} {
		var c curve
		for i, failed := range tc.failed {
			c = append(c, report.CurvePoint{Event: uint64(100 * (i + 1)), Failed: failed, Total: 8})
		}
		if from, to, ok := c.window(); from != tc.from || to != tc.to || ok != tc.ok {
			t.Errorf("%s: got %d-%d %t, want %d-%d %t", tc.name, from, to, ok, tc.from, tc.to, tc.ok)
		}
	}
}
