// Package run says what one run of the simulator is asked for and what it gives: a
// Request, a Result, and the exit codes that scripts rely on. Commands and programs
// of other modules share it, with the way to make a run once, or twice to compare.
//
// A Runner makes the runs; package runner has the one that simulates. A panic that
// escapes it becomes an internal error of that run, with its stack, so that a sweep
// goes on.
package run
