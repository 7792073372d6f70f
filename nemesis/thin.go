package nemesis

import "slices"

// Thin leaves out what it can of a list, such as the faults of a plan, while what is left still fails: all of it at once, then halves, and
// single items in the end. The last list for which fails said true is the result; the caller keeps it.
func Thin[T any](all []T, fails func(rest []T) bool) {
	for size := len(all); size > 0; size /= 2 {
		for from := 0; from < len(all); {
			rest := slices.Concat(all[:from], all[min(from+size, len(all)):])
			if fails(rest) {
				all = rest
			} else {
				from += size
			}
		}
	}
}
