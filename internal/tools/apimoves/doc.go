// Apimoves prints the changes of the exported API that break programs written against a release.
//
//	apimoves SNAPSHOT...
//	apimoves -write SNAPSHOT CHECKOUT
//
// The first form compares the module in the working directory with snapshots of its releases, which
// are in .ci/api. Each line begins with the name of the snapshot. The changes are those of apidiff,
// except for moves. When a type moves to another package and leaves an alias behind, programs keep
// compiling, but apidiff reports the type and every signature that mentions it, and does not compare
// its members. Apimoves compares these declarations with the aliases resolved.
//
// The second form writes the snapshot of a release, such as .ci/api/70660221.txt.gz. The checkout must
// have this module's path. A snapshot has the exported declarations and the types that they name, as
// Go source that zcat shows.
package main
