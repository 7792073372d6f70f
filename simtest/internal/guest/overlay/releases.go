package overlay

import (
	"go/version"
	"slices"
	"strings"
)

// The releases of Go whose standard libraries the edits were compared with. CONTRIBUTING.md says how
// to add one.
const (
	go126 = "go1.26"
	go127 = "go1.27"
)

// Releases returns the releases of Go that can build guests, oldest first.
func Releases() []string { return []string{go126, go127} }

// Toolchain returns the version of Go that builds guests if the user's cannot. The go command can
// download it.
func Toolchain() string { return "go1.27.3" }

// Knows reports whether a version of Go, such as "go1.27.3", belongs to one of the Releases. The
// edits may well apply to another release, but its runtime could bypass them unnoticed.
func Knows(goVersion string) bool { return slices.Contains(Releases(), releaseOf(goVersion)) }

// Experiments returns what GOEXPERIMENT must contain for a guest. With allocators for single sizes,
// the compiler bypasses mallocgc, where a goroutine is preempted and charged for its time.
func Experiments() string { return "nosizespecializedmalloc" }

// releaseOf returns the release of a version, or "". Some builds of Go add words to their version.
func releaseOf(goVersion string) string {
	first, _, _ := strings.Cut(goVersion, " ")
	return version.Lang(first)
}

// nearestRelease returns the release whose edits a version gets. An unknown one is taken for the newest.
func nearestRelease(goVersion string) string {
	if Knows(goVersion) {
		return releaseOf(goVersion)
	}
	return slices.MaxFunc(Releases(), version.Compare)
}
