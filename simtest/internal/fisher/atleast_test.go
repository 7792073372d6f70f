package fisher

import (
	"math"
	"testing"
)

// Fisher's lady tastes eight cups, and picks the four that had the milk first.
func TestAtLeast(t *testing.T) {
	for hits, want := range map[int]float64{4: 1.0 / 70, 3: 17.0 / 70, 0: 1} {
		if got := AtLeast(hits, 4, 4, 8); math.Abs(got-want) > 1e-9 {
			t.Errorf("%d hits: got %v, want %v", hits, got, want)
		}
	}
}
