// Package sampling draws random choices for workloads and generators.
package sampling

import "math/rand/v2"

// Weighted draws an index with a probability in proportion to its weight. It returns 0 if all weights are zero.
func Weighted(r *rand.Rand, weights ...int) int {
	total := 0
	for _, w := range weights {
		total += w
	}
	if total == 0 {
		return 0
	}
	at := r.IntN(total)
	for i, w := range weights {
		if at < w {
			return i
		}
		at -= w
	}
	return 0
}
