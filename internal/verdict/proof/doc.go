// Package proof completes the first example of a violation, so that a reader can verify it without
// the rest of the history. It tests a set of operations by running the check on them again.
//
// Removing operations can itself make a history invalid: a read loses its write. So a set counts as
// a proof only if it also fails when those writes may have happened, or if it gives the very finding
// that the whole history gave.
//
// Complete serves recorded histories. The other functions serve runs and change only the text,
// because a run locates a violation, and recognizes it in other runs, by its Ops and Figures.
// Work is counted in operations, so the text is the same on every machine.
package proof
