// Package explain implements -explain, which leads from a failing run to its cause. It works for
// every system on the harness, and learns everything by making more runs:
//
//	reduce.go   shrinks the scenario
//	faults.go   compares futures with and without each remaining fault
//	futures.go  forks other futures of the reduced run, at the events that simtest/internal/decisive chooses
//	events.go   lists the events of the decisive window, and what power losses discarded
//
// A step that runs out of time reports what it has, and says so. Otherwise the explanation is a
// function of the scenario, the seed and the build.
package explain
