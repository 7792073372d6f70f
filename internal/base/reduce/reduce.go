// Package reduce shortens the inputs of failing tests, such as the statements of a script.
package reduce

import "slices"

// List removes ever smaller chunks from a list, keeps each removal that accept allows, and returns
// the remainder. It does not modify list, and accept may keep its argument.
func List[T any](list []T, accept func(shorter []T) bool) []T {
	Current(func() []T { return list }, func(shorter []T) {
		if accept(shorter) {
			list = shorter
		}
	})
	return list
}

// Current is like List for a list that the caller keeps, and which try may shorten even further.
// It starts at the end, because later statements of a script depend on earlier ones.
func Current[T any](current func() []T, try func(shorter []T)) {
	for size := len(current()); size > 0; size /= 2 {
		for end := len(current()); end > 0; end = min(end-size, len(current())) {
			list := current()
			try(slices.Concat(list[:max(0, end-size)], list[end:]))
		}
	}
}

// Until is like List, but returns its best result so far once stop returns true.
func Until[T any](list []T, accept func(shorter []T) bool, stop func() bool) []T {
	current := func() []T {
		if stop() {
			return nil
		}
		return list
	}
	Current(current, func(shorter []T) {
		if accept(shorter) {
			list = shorter
		}
	})
	return list
}
