// Package workloads is the registry of workloads: what clients do to the system under test,
// and the checks of its responses.
//
//	Params --> Registry.New --> Workload (one per run)
//	                               |  Setup: one client, before the first fault
//	client endpoint c1 ..cN        |  Run:   each incarnation of each client, until Done
//	KV (package cluster) <---------|  Final: after healing, until every slot responds
//	     |  result, ErrFailed,     |
//	     v  ErrAmbiguous           v
//	history.Recorder  <---- one operation per batch or transaction
//	     |
//	     '--> Check: package checker
//
// The packages below this one drive clients and judge results. The generators and oracles of SQL are
// in the module's internal/sqlgen.
//
//	driver                the interfaces and loops that all workloads share
//	kv, internal/sql      key-value and SQL workloads
//	internal/bench        benchmarks, whose requests are in tpcc, ycsb and sysbench
//	pgbench               a user's scripts
//	replay                generated transactions, replayed on a reference
//	sessions              the wire protocol
//	internal/frontend     SQL's front end
//	internal/locks, internal/levels, internal/logins, internal/access
//	                      locks, isolation levels, passwords and privileges
//	internal/layers       starts cluster/internal/layertest and cluster/internal/adversary
//
// Fault model: a client may get no response or an ambiguous one, or its process may crash
// during a call. Its operation then stays open in the history and may have taken effect.
// Nothing is retried under the same identity: each attempt is an operation with its own values.
// A malformed response (a scan out of order, a value that no client writes) is a violation
// regardless of the history.
//
// State that clients share, such as the values already used, lives outside the system under test.
package workloads
