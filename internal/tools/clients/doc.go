// Package clients runs programs that were not written for this project on a simulated cluster, each through the loss of a region: psql,
// pgbench, sysbench, go-tpc's TPC-C, go-ycsb, and JDBC. All is one table, List, and one runner, Run.
//
//	go test ./internal/tools/clients                            # those that take seconds
//	CLIENTS=all go test ./internal/tools/clients -timeout 60m   # all; or names: CLIENTS=sysbench,jdbc
//
// Programs that come as Go modules are built in a scratch folder, as modules of their own: CLIENTS_DIR, or the user's cache.
//
// The script suites runs the test suites of pgx and lib/pq. Their tests that fail need missing
// types, rules, weak isolation levels, or PostgreSQL's timing of errors.
package clients
