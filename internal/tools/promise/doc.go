// Package promise records the Go API that releases keep: the import paths of
// docs/reference/packages.md, and the names that the README, the manual and the examples show.
//
// Its test only has to compile. A line of it changes only together with an entry in CHANGELOG.md.
package promise
