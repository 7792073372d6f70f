package driver

import (
	"math/rand/v2"
	"testing"
	"time"
)

// Think times have the mean that was asked for.
func TestExponential(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	var sum time.Duration
	const n = 100_000
	for range n {
		sum += Exponential(r, 100*time.Millisecond)
	}
	if mean := sum / n; mean < 98*time.Millisecond || mean > 102*time.Millisecond {
		t.Errorf("mean %v", mean)
	}
}
