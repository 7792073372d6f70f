// Package report writes the folder of a finished run: the page that people open, the
// plan, the run as a scenario with every draw made, and what else there is to keep.
//
// After a violation it has the run made again, recording the events of the operations
// that prove it: the page then tells how each answer came about.
package report
