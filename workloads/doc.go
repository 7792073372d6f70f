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
// The workloads are in packages kv, sql and bench. Package driver has the interfaces and the
// code that they share.
//
// Fault model: a client may get no response or an ambiguous one, or its process may crash
// during a call. Its operation then stays open in the history and may have taken effect.
// Nothing is retried under the same identity: each attempt is an operation with its own values.
// A malformed response (a scan out of order, a value that no client writes) is a violation
// regardless of the history.
//
// State that clients share, such as the values already used, lives outside the system under test.
package workloads
