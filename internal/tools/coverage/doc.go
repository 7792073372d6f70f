// Coverage reports which scenarios execute which code of the database. Run it in the module's root.
// Most of its answers come from a cached table, whose stale rows it renews first (see package table).
//
// # A change
//
//	go run ./internal/tools/coverage -diff PATCH|REVISION|-
//
// prints the changed conditions and statements of db, the scenarios that execute their branches, and
// the scenarios to sweep. Package decision says what counts as a changed condition. For a patch that the
// working tree does not contain, it goes by the code that the patch replaces. To test a change, use
// internal/tools/change, which needs no table.
//
// # Past bugs
//
//	go run ./internal/tools/coverage -bugs -seeds A-B [-scenario NAMES] [-jobs N] [-out DIR]
//
// builds simulate with the probes of all patches in internal/tools/mutants/bugs, and makes an ordinary
// sweep of -scenario all. It needs no table. After the verdict, it prints in how many runs each probe
// fired, and lists the probes that never did. The same command resumes after an interruption, and a
// wider range of seeds reuses the earlier runs.
//
// # Figures
//
//	go run ./internal/tools/coverage [-seeds A-B] [-since REVISION] [-scenario all] [-details]
//
// prints the functions that never ran and the share of executed statements in each package. -since
// adds the newer files that are below 85 %. Code that only real nodes run is counted separately
// (figures.go).
//
// With -seeds, the figures are those of a new sweep, which also renews the table and ends with the
// usual verdict. After an interruption, the same command resumes with the unfinished scenarios.
//
// # New functions
//
//	go run ./internal/tools/coverage -added REVISION -out DIR
//
// is for .ci/run, which has no table. It writes a file for each added function to
// DIR/simulate.unexecuted, and builds DIR/simulate, whose runs remove the files of the functions
// that they execute.
//
// Exit codes: 0 the report was printed; 1 a step failed; 2 usage. With -seeds, the exit
// code is that of the sweep.
package main
