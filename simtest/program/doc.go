// Package program tests ordinary Go programs in the simulator, compiled and otherwise as they are: each node of a
// simtest.System runs one.
//
//	scenario with [program] ──> File ──> simtest.System ──┬─ nodes: the program, as a guest (package sim/guest)
//	                                                      └─ clients: requests as the scenario says,
//	                                                         a program of the user's, or a function in Go
//
// From Go:
//
//	sys, err := program.Load("kv.toml")            // or a File that is filled in
//	simtest.Run(t, sys, 1, 20)
//
// Fault model: that of package simtest/world. A program that exits is restarted a second
// later. A panic, a deadlock or a failure status is a violation, unless a fault explains it or
// the scenario allows it.
package program
