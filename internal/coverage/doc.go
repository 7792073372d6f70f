// Coverage measures which statements of the database the simulator's sweeps execute: those of
// db/sql, or with -code kv those of the rest of db.
//
//	go run ./internal/coverage [-code sql|kv] [-budget 15m] [-scenario all] [-jobs 1] [-dir DIR [-reuse]] [-blocks]
//
// It builds cmd/simulate with coverage counters and runs the scenarios in shuffled order until the runs
// have used the budget of processor time. It prints the functions that never ran, the probes that
// no run reached, and the share of executed statements in each package. Code of db/sql that only
// tests and debugging use is left out. Run it in the module's root.
//
// With -dir, the binary, the counters and the runs stay in DIR. With -reuse as well, the binary in
// DIR is not built again and new counts are added to the old ones; -budget 0 only prints them.
//
// Exit codes: 0 the table was printed, whether or not the runs passed; 1 a step failed; 2 usage.
package main
