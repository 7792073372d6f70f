// Package scenarios is the database as a system under test, with its built-in scenarios.
//
//	files/*.toml, found/*.toml, or a path
//	      |  Load
//	      v
//	   Scenario ---- Resolve(seed) ----> Resolved ---- Run ----> Result
//	      ^                                 |
//	      '------------- Pin ---------------'
//
// The file format is that of simtest/spec, to which the database adds [workload], its placement
// and its checks. The life cycle of a run is that of simtest/harness, for which Database builds the
// cluster, runs the workload and supplies the verdicts. Scenario, Resolved and Result show the
// common and the database's own fields in one struct each.
//
// This package loads and resolves scenarios, and connects the parts of a run. Each check, each kind
// of client and the real nodes have a package below internal, which knows nothing of Scenario.
//
// The scenarios in files are general workloads under general faults. They are made to be effective
// (faults shorter and longer than leases and elections, few hot keys, clocks near their bound), but
// not fitted to any known bug. found has pinned runs that once found a bug, which must stay ok.
package scenarios
