// Apimoves prints the changes of the exported API that break programs written against a release.
//
//	apimoves OLD-CHECKOUT... NEW-CHECKOUT
//
// Each line begins with the name of the old checkout's folder. The changes are those of apidiff,
// except for moves. When a type moves to another package and leaves an alias behind, programs keep
// compiling, but apidiff reports the type and every signature that mentions it, and does not compare
// its members. Apimoves compares these declarations with the aliases resolved.
package main
