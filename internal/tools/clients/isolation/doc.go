// Package isolation compares concurrent sessions with those of a real PostgreSQL. It has only tests:
//
//	TestSpecs          PostgreSQL's isolation specs, run by its isolationtester
//	TestHermitage      the cases of Hermitage
//	TestInterleavings  generated interleavings of two to four sessions
//	TestApplications   psql scripts after problems that applications have reported
//
// The first two need a public suite (CONTRIBUTING.md). These commands compare more:
//
//	go test ./internal/tools/clients/isolation -v -run Specs -specs "$SIMULACRUM_SHARED/data/isolation"
//	go test ./internal/tools/clients/isolation -v -run Interleavings -seed 1000000 -interleavings 20000 -timeout 1h
//
// After each step of an interleaving, the test compares rows, command tags, error codes and
// pg_blocking_pids. It reduces a difference to a short script, unless listed_test.go names its
// cause. -listed prints those differences too. These are some of the causes:
//
//   - Another blocker is named, and both waits lead to a common session or PostgreSQL names a
//     waiter.
//   - Sessions that resume together run in another order, which is a race in PostgreSQL too.
//   - Tables of foreign keys are locked early, and PostgreSQL agrees if it takes the same locks.
//   - A deadlock with table or advisory locks has another victim at the same step.
//   - LOCK NOWAIT fails in a weak mode that the session had skipped because it held a stronger one.
//
// Specs are compared line by line, except for the order of notices, EXPLAIN, MERGE, ctid and writes
// to pg_class. The test removes from eval-plan-qual a generation expression that PostgreSQL 15
// refuses.
package isolation
