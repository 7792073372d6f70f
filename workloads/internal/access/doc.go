// Package access tests that a role can do and see only what it may.
//
// # Hidden data
//
// The workload "hidden-data" stores marked values where the role ann may not read them: behind
// policies, security-barrier views, column privileges and schemas, and in the jobs and queries of
// root. Her sessions run the episodes of grammar.txt, and every byte that they receive is searched
// for a mark. Meanwhile root takes tables away from her, each by another kind of statement. Their
// rows are hidden from the episodes that start afterwards, and their later rows from all.
//
// A clean run proves nothing if its statements never came near a mark. So root repeats episodes of
// each family until one shows it a mark, and a run is vacuous if that has not happened for all.
//
// Fault model: any request may fail or lose its connection; the received bytes are still searched.
// Revocations are never undone, so they can be retried. With clocks out of bounds a node may use an
// expired descriptor lease, and revoked tables are not judged.
//
// The check finds values, not inferences from row counts, timing or unique violations.
//
// # Comparison with PostgreSQL
//
//	go test ./workloads/internal/access -v -run AsPostgreSQL -statements 100000 -seed 1
//
// This generates roles, owners, grants and policies from testdata/privileges.txt, and runs statements
// as each role on both servers. It fails if one succeeds only here, returns other rows, or fails only
// here for a reason that docs/sql.md does not list.
package access
