// Coverage measures which statements of db/sql the simulator's sweeps execute.
//
//	go run ./internal/coverage [-budget 15m] [-scenario all] [-jobs 1]
//
// It builds cmd/simulate with coverage counters, sweeps the scenarios for the budget, and prints
// the share of executed statements in each package and the functions that never ran. Code that
// only tests and debugging use is left out. Run it in the module's root.
//
// Exit codes: 0 the table was printed, whether or not the runs passed; 1 a step failed; 2 usage.
package main
