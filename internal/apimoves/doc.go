// Apimoves removes from apidiff's list of incompatible changes those that are only moves.
//
// When a type moves to another package and leaves an alias behind, programs keep compiling, but
// apidiff reports the type and every signature that mentions it, and does not compare its
// members. Apimoves compares these declarations with the aliases resolved:
//
//	apidiff -m -incompatible old new | apimoves OLD-CHECKOUT NEW-CHECKOUT
//
// It prints the lines that a move does not explain, and the members that a moved type has lost.
package main
