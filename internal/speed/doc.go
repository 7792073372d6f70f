// Speed compares the cost of sweeps between the working tree and an earlier commit:
//
//	go run ./internal/speed [-base COMMIT] [-scenario NAME,...|all] [-seeds A-B]
//
// It builds simulate from both, sweeps each scenario with one and then the other, and prints
// checked client operations per processor second, events and allocated bytes per operation, and
// peak memory. An operation is checked if it succeeded or definitely failed. Run it in the root of
// a git checkout, on a Unix system.
package main
