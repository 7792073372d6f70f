package overlay

import (
	"go/version"
	"strings"
)

// Toolchain returns the version of Go that builds guests if the user's cannot. The go command can
// download it. CONTRIBUTING.md says how to move to another release.
func Toolchain() string { return "go1.27.5" }

// Release returns the release of Go whose standard library the edits were compared with, such as "go1.27".
func Release() string { return version.Lang(Toolchain()) }

// Knows reports whether a version of Go belongs to the Release. The edits may well apply to another
// release, but its runtime could bypass them unnoticed.
func Knows(goVersion string) bool {
	first, _, _ := strings.Cut(goVersion, " ") // some builds of Go add words to their version
	return version.Lang(first) == Release()
}

// Experiments returns what GOEXPERIMENT must contain for a guest. With allocators for single sizes,
// the compiler bypasses mallocgc, where a goroutine is preempted and charged for its time.
func Experiments() string { return "nosizespecializedmalloc" }
