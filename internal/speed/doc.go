// Speed measures the working tree against its speed targets and an earlier commit:
//
//	go run ./internal/speed [-only sweeps,mutants,...] [-base COMMIT] [-scenario NAME,...] [-seeds A-B] [-packages PATTERN]
//
// It compares sweeps, the detection of mutants and the tests with an earlier commit, writes with
// the bare Raft library, and bulk loads and large schemas with PostgreSQL. It compares real nodes
// with PostgreSQL and with the etcd in PATH. An operation counts as checked if it succeeded or
// definitely failed. Run it in the root of a git checkout, on a Unix system.
package main
