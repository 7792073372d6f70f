// Package suite runs the test suite of an application many times under faults, and classifies its
// failures. The suite is a command for Run, which is the search of simulate exec, and a Go function for
// SearchTest, which is that of live.EachCommit and live.EachRace. The database is a simulated cluster,
// which the caller starts through a Simulator, or a copy on a real PostgreSQL.
//
//	-setup, once --> recording --replayed into each new cluster--.
//	                                                             v
//	the suite without faults --> counts of statements and commits --> one run per seed (package sweep)
//
// Each run has a new database, and the suite as a child process. Faults are tied to the
// suite's statements and commits instead of to times, so they hit a suite of any length. A seed
// determines the faults, but not the suite's timing: only the recording repeats a run exactly.
//
// With -upstream, package monitor takes the place of the Simulator, and a template database that of
// the recording of -setup. Both report to the packages inject and racesearch.
//
// With -each-race, a seed is a place: see searchPlace. One seed replays recorded requests instead: see
// package interleave.
//
// Most tests fail on any injected error, so each failed run is classified: see diagnose. A failure
// that parallel runs may have caused must also repeat without them: see classify.
//
// A control run gives the interrupted commit the opposite outcome. The first of these observations
// that applies decides the class:
//
//   - a COMMIT was answered with ROLLBACK, and the program did not try again: finding if the failure
//     repeats, otherwise unexplained.
//   - no client received an error or lost its connection: unexplained.
//   - the control run passes, so the data made the difference: the same.
//   - the program retried all that was interrupted, and the command still fails: the same.
//   - the program neither retried after an injected 40001 nor printed it: unexplained.
//   - after a crash, a partition or dropped connections, the suite ran as many statements and
//     commits as without faults: unexplained.
//   - anything else: error reached the caller.
package suite
