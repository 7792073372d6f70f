// Change finds out whether a change of the database has broken it. Run it in the module's root.
//
//	go run ./internal/tools/change [-base main] [-budget 3m]
//
// It compares the working tree with the base, and divides the difference into hunks (see package hunks). If only
// the bodies of functions differ, one program has both versions of each. Otherwise each version is built.
//
// The search (see package hunt) ends at the first run that fails with the change and passes on the base, at the
// first confirmed regression, or when the budget of processor time is used. Builds and the diagnosis come on top.
//
// For a failure, it names the hunks that are needed, shrinks the run, and prints a timeline with the changed
// lines. If the proof consists of reads and writes, it drafts a dialogue for db/server/testdata.
// If it finds nothing, it lists the changed conditions that were never true.
//
// Exit codes: 0 nothing was found; 1 a step failed, or a run broke down; 2 usage; 3 and 4 a violation of safety
// or liveness; 6 runs failed, but on the base too; 7 no run reached the change; 8 a regression.
package main
