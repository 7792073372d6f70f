// Package workloads is the registry of workloads: what clients do to the system under test,
// and the checks of its responses.
//
//	scenario's Params --> New --> Workload (one per run)
//	                               |  Setup: one client, before the first fault
//	client endpoint c1 ..cN        |  Run:   each incarnation of each client, until Done
//	KV (package cluster) <---------|  Final: after healing, until every slot responds
//	     |  result, ErrFailed,     |
//	     v  ErrAmbiguous           v
//	history.Recorder  <---- one operation per batch or transaction
//	     |
//	     '--> Check: package checker
//
// Each package below this one generates inputs, drives clients, or judges results:
//
//	generate  smith       schemas, queries and writes, from one model of the schema
//	          alter       schema changes on that model
//	          procedural  routines and triggers on a fixed schema
//	          ddl         changes of simple tables, whose SQLSTATEs it predicts without a reference
//	          internal/sqlmodel  small statements of all kinds, with their results
//	          tpcc, ycsb, sysbench  the benchmarks' requests
//	drive     driver      the interfaces and loops that all workloads share
//	          kv, sql, bench  key-value, SQL and benchmark workloads
//	          replay      runs smith, alter and procedural on many clients
//	          pgbench     runs a user's scripts
//	judge     serial      replays committed transactions on a reference
//	          queries     runs one statement in several ways that must agree, or against sqlmodel
//	          repro       reduces a wrong result to a script
//	all three sessions, frontend  the wire protocol and SQL's front end
//	          locks, internal/levels, internal/logins  locks, isolation levels and passwords
//	          internal/access                          privileges and hidden data
//	          internal/layers  starts cluster/internal/layertest and cluster/internal/adversary
//	shared    internal/sqlclient  the result type and the session interface
//	          internal/wire       the client of the PostgreSQL protocol
//	          internal/grammar    the grammar engine (the module's internal/reduce shortens lists)
//	          internal/lists, internal/sqltext  slice functions, constants and optional clauses
//
// Fault model: a client may get no response or an ambiguous one, or its process may crash
// during a call. Its operation then stays open in the history and may have taken effect.
// Nothing is retried under the same identity: each attempt is an operation with its own values.
// A malformed response (a scan out of order, a value that no client writes) is a violation
// regardless of the history.
//
// State that clients share, such as the values already used, lives outside the system under test.
package workloads
