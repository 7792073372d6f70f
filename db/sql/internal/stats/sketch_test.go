package stats

import (
	"encoding/binary"
	"math"
	"testing"
)

// TestSketch: the estimate is within 6 % of any number of different values, however often each was added.
func TestSketch(t *testing.T) {
	for _, n := range []int{0, 1, 10, 1000, 10_000, 100_000, 1_000_000} {
		var s Sketch
		for i := range 2 * n {
			s.Add(binary.BigEndian.AppendUint64(nil, uint64(i%max(n, 1))))
		}
		if got := s.Count(); math.Abs(float64(got-int64(n))) > 0.06*float64(n) {
			t.Errorf("%d values are estimated as %d", n, got)
		}
	}
}
