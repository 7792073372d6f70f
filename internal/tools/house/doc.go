// Package house tests the code base itself: which packages may import which, that simulated code
// is deterministic, that every package has a comment, that probes and knobs in use are declared,
// that files and functions stay small, that no package is more visible than it needs to be, and that the
// references in Markdown files are valid.
//
//	go test ./internal/tools/house
//
// Every rule is a value with its reason and its replacement, and each is proven
// on a fixture or a made-up package to detect what it forbids.
//
// A violation that is known and will be mended by its room stands in debts.txt,
// one a line, so that it neither fails every build nor is forgotten. An entry that
// no longer applies is named by the test's log.
package house
