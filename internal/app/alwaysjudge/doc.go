// Package alwaysjudge decides whether a run has tested an invariant of -always. The simulated database
// and a real PostgreSQL evaluate invariants in different ways, but are judged by the same rules:
//
//   - A commit after the set-up tests an invariant if it changes a value that the invariant reads: see Reads.
//   - If its tables stay empty, reaching a statement that would insert into them tests it: see Inserts.
//   - No run tests an invariant that cannot fail: see Evaluations.Evidence.
package alwaysjudge
