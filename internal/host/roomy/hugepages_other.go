//go:build !linux || race

package roomy

// useHugePages does nothing on other systems, or under the race detector, which would shadow the
// whole region.
func useHugePages() {}
