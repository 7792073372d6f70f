package minimal

import "slices"

// Subset returns a subsequence of items for which holds is true, given that it is true for all of
// them. It prefers later items. If holds is monotone, no item of the result can be removed.
// Once stop returns true, Subset returns the smallest subsequence that it has found.
func Subset[T any](items []T, holds func([]T) bool, stop func() bool) []T {
	for size := len(items); size > 0; size /= 2 {
		for from := 0; from < len(items); {
			if stop() {
				return items
			}
			without := slices.Concat(items[:from], items[min(from+size, len(items)):])
			if holds(without) {
				items = without
			} else {
				from += size
			}
		}
	}
	return items
}
