// Package promise records the Go API that releases keep: the import paths of docs/modules.md, and
// the names that the README, the manual or the examples have shown.
//
// Its test only has to compile. A line of it changes only together with an entry in CHANGELOG.md.
package promise
