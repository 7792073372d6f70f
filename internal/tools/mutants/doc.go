// Mutants measures the checkers: it takes a folder of patches, each of which
// removes one rule of the database, builds the command with each, sweeps the
// scenarios in which the rule decides, and reports which check noticed, and how soon.
//
//	go run ./internal/tools/mutants -dir internal/tools/mutants/patches [-only M11,M14] [-seeds 200] [-blocks 1] [-jobs 2] [-check] [-tests-only] [-list] [-record] [-v]
//
//	patch file --parse--> Mutant --apply--> patched copies --go build -overlay--> binary
//	                                                                                 |
//	table <--judge-- first catch of each block of seeds <-- subprocess a run, results kept by the binary's hash
//
// The work tree is never touched: patched files live in a temporary directory and
// reach the compiler as an overlay. A patch that no longer applies or builds is an
// error that names file, hunk and line; it must be cut again, never skipped. Comments
// around a change may be reworded: the patch applies, with a note.
//
// Four or more mutants that change only the bodies of functions share one build, of a copy of the
// module in which the environment selects the mutant (switched.go).
//
// The folder patches has the rules of the database, bugs has a patch for each past bug of this project,
// and upgrades has the mutants that fail only beside an older build. -list prints the mutants of a folder.
//
// With -tests-only, the command runs the tests that the patches name and no sweeps; -v prints how they
// fail. With -check, it only verifies that the patches apply and type-check, that their tests exist, and
// that each past bug has a probe.
//
// A catch counts only if the same seed, or test, passes without the patch. A control removes
// no safety rule, and must not be flagged by any safety check.
//
// Many machines can share the patches and the folder of results: each measures its part,
// -shard I/N, and the same command without a shard measures what is missing and prints the
// table. A score is kept by the hashes of the unpatched command and of the patch.
//
// With -explain, the command measures simulate -explain instead: it finds a failing seed for each
// mutant, explains it, and compares the window with the executions of the mutated code.
//
// With -auto, the command generates a sample of mutants instead of reading patches (mutations.go,
// sample.go). It gives each to its package's tests (suite.go) and then to sweeps, and prints the
// kill rate and the survivors:
//
//	go run ./internal/tools/mutants -auto -package db/mvcc,db/replica -sample 20 [-seed 1] [-scenario all] [-budget 5m]
//
// A patch file is a header of "key: value" lines, a blank line and a unified diff:
//
//	id: M11
//	rule: only the current leaseholder mutates
//	harms: clients                   (only for past bugs: clients, operations or checks)
//	probe: db/a/b.go:Serve: if stale (where the rule decides, if the diff does not show it; any number)
//	scenarios: leases, register      (optional in db; all: as for simulate)
//	caught-in: leases                (written by -record)
//	checks: linearizable             (expected to notice; none: any may)
//	tests: ./db/sql/row -run TestX   (expected to fail; any number, with or without scenarios)
//	control: true                    (only for controls)
//	note: anything                   (any number)
//
// Exit codes: 0 all as expected, 1 a mutant was not caught, a test that its
// patch names passes, or a control was flagged, 2 usage, or a patch that does not parse, apply or build.
//
// # Scenarios and tables
//
// For a patch of db, the coverage table (internal/tools/coverage/table) chooses scenarios that execute
// the branches in which the removed rule decides. Package internal/tools/coverage/decision derives them
// from the diff, and describes the line "probe". The first use measures the table, which takes some
// minutes. It prefers the scenarios that have caught other mutants nearby, according to the lines
// "caught-in" in the folders patches and bugs. The more promising a scenario is, the more of -budget it gets.
//
// The scenarios of the header are swept too, each as long as the table's best, so that a known catch does
// not depend on the table's sample. -choose coverage or -choose patch uses only one of the two sources.
// Other patches, and -explain, -search and -from, use the header alone. The patches in
// the folder upgrades need -from HEAD.
//
// In the printed table, "runs" counts the runs until a check failed, and "scenario" made the catch.
// -record writes that scenario into the patch.
//
//	go run ./internal/tools/mutants -contributions -dir internal/tools/mutants/patches,internal/tools/mutants/bugs,internal/tools/mutants/upgrades
//
// prints each scenario's cost, the statements that only it executes, and the mutants that only it is
// known to catch. A mutant without a recorded catch is possible for each scenario that it names.
// scenarios/runner/catalog.go lists the scenarios that -scenario all leaves out on this evidence.
//
// # Past bugs
//
// The line "harms" says what a bug harmed. For clients, that is wrong results, lost data, needless errors,
// stalls or crashes. A bug of operations wastes work or delays repairs. One of checks is in a check, a
// workload or the simulator, so its sweeps can only notice a false alarm. The lines "harms" and "probe"
// are model-labelled.
//
// A hash of their names divides the bugs that harm clients for -only first-half and -only second-half.
// The faults and checks were developed with knowledge of both halves, and most recorded catches are in
// scenarios that were chosen by hand. So only new bugs can show what sweeps find at the first try.
//
// A sweep can find a bug again only if its fix decides something in some run. The probe of a bug marks
// that place. For example, if the patch removes an if, the probe fires when its condition is true.
//
//	go run ./internal/tools/coverage -bugs -seeds 1-11
//
// sweeps -scenario all with these probes, and lists those that never fired. Each shows a situation that
// no scenario draws: add the missing dimension to a generator, and not the statement that found the bug.
// A probe that fires does not show that a check would notice the bug. One of the kind "statement" is the
// weakest evidence, since a statement can execute without any effect.
//
// Most probes follow from the diff. If one is missing or wrong, name the place in the header:
//
//	probe: db/store/snapshot.go:snapshots.stream: if err := f.send( when id != p.nextID
//	probe: "rule: cached first range replaced from gossip"
//	probe: none: only simulate check has the flag -anomalies
//
// The first fires if the expression after "when" is true before that statement. The second names an
// env.Probe. The third says why no run of all can reach the code.
//
// # Automatic mutants
//
// An automatic mutant deletes a statement, negates a condition, changes a comparison or drops an
// error. Printing, probes, logging, charges, metrics and panics are not mutated. With one -seed, a
// larger sample extends a smaller one. Seeds 1 and 2 overstate the kill rate, because their
// survivors have tests. Rules of replicas and of evaluation need -tests db/server,db/store.
//
// A failure kills a mutant only if the mutated code was executed. A hang counts if -timeout is ten
// times the unpatched duration, or if a test has used ten times its processor time. More than 3 GiB
// of heap counts as a crash. A survivor that was never executed lacks a test or a scenario. Any other
// lacks a check, or changes no behaviour. The patches are written to the folder auto below -out.
//
// # Conditions that no test notices
//
//	go run ./internal/tools/mutants -auto -conditions [-diff main] [-package nemesis] [-sample 60] [-budget 5m]
//
// makes each condition of an if or a case always true, and then never true, and prints the cases in
// which all tests pass. It takes the lines that have changed since the commit of -diff, the packages of
// -package, or what is in both. Plain checks of errors are left out. It works for any package, since
// it runs no sweeps. The tests of the mutated packages come first, and then those of -tests or else of
// the direct importers. -budget is the processor time of all tests together, without their builds.
//
// If no test takes the other branch of a condition, the tests lack an input. Otherwise they lack an
// assertion, or the condition changes no result.
//
// # Measuring -search and -explain
//
//	go run ./internal/tools/mutants -dir internal/tools/mutants/tinyraft/bugs -pkg ./internal/tools/mutants/tinyraft -search -blocks 10 -seeds 1600 -budget 45s -jobs 1
//
// One ordinary sweep measures the rate of catches, from which its median follows. The search gets
// -blocks trials. T03, T12 and T13 need -seeds 16000 -budget 3m. Each ratio is uncertain by a
// factor of about two, and the search was tuned on T01 to T04.
//
// With -explain, a window is "causal" if repairing the mutant at its start removes the violation,
// and repairing it at its end does not. The twelve default mutants are those that simulate -explain
// was developed with.
//
// # Measuring keep and recheck
//
//	go run ./internal/tools/mutants -dir internal/tools/mutants/patches -recheck -only second-half -choose patch -timeout 15m -budget 5m -jobs 1
//
// It sweeps each mutant, and starts again without a scenario that ends the sweep before its twentieth run;
// -sweeps-only stops there. It keeps the catch, applies unrelated.patch, and rechecks the kept file with
// and without the mutant. Each step's result is stored in the folder recheck below -out, so the same
// command resumes.
// One build contains both halves and the unrelated change. A mutant costs its sweep, at most -timeout for
// keep, and at most a processor minute for each recheck.
package main
