// Package runner makes runs of the scenarios in this module and of scenario files: it is
// the run.Runner of the command, and the common way to build and run a scenario.
//
// Resolve turns a run.Request into a scenario with every draw made; mistakes in a
// scenario or plan are usage errors with file, line and remedy.
package runner
