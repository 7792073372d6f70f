// Package lists has the slice functions that generators and workloads need and package slices lacks. They visit
// elements once and in order, so callbacks may draw random numbers.
package lists

import "slices"

// Map returns the result of f for each element.
func Map[T, U any](list []T, f func(T) U) []U {
	out := make([]U, len(list))
	for i, x := range list {
		out[i] = f(x)
	}
	return out
}

// Filter returns a new slice with the elements that keep accepts, or nil if there are none.
func Filter[T any](list []T, keep func(T) bool) []T {
	var out []T
	for _, x := range list {
		if keep(x) {
			out = append(out, x)
		}
	}
	return out
}

// Find returns the first element that matches, or nil.
func Find[T any](list []*T, matches func(*T) bool) *T {
	if i := slices.IndexFunc(list, matches); i >= 0 {
		return list[i]
	}
	return nil
}

// ContainsAll reports whether list contains every element of part.
func ContainsAll[T comparable](list, part []T) bool {
	return !slices.ContainsFunc(part, func(x T) bool { return !slices.Contains(list, x) })
}

// With returns a copy of list in which element i is x.
func With[T any](list []T, i int, x T) []T { return slices.Replace(slices.Clone(list), i, i+1, x) }
