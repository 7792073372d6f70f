// Coverage reports which scenarios execute which code of the database. Run it in the module's root.
// Its answers come from a cached table, whose stale rows it renews first (see package table).
//
// # A change
//
//	go run ./internal/tools/coverage -diff PATCH|REVISION|- [-budget 2m [-seeds A-B]]
//
// prints the changed lines of db with their scenarios, the lines that no scenario executes, and the
// scenarios to sweep. With -budget, it sweeps those until a run fails or that processor time is
// used. A patch that the working tree does not contain is built as an overlay. The report is then
// about the lines that it replaces, so the table stays valid.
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
// Exit codes: 0 the report was printed; 1 a step failed; 2 usage. With -seeds or -budget, the exit
// code is that of the sweep.
package main
