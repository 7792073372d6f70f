// Package guarantee translates the verdicts of checks into the terms that users know, such as
// serializability and durability. Judge returns the one account of a run from which the terminal,
// the pages, Markdown, JSON and JUnit all derive.
//
//	violation --> anomalies --anomalies.go--> violated or undecided guarantees
//	pass      --> guarantees of table.go --checker.Circumstances--> held or not tested
//
// A violation refutes only what the row of its anomaly says, whichever check has found it. A pass
// counts only if the run had what its guarantee needs, such as a fault. A check that this package
// does not know, such as a user's own, is a guarantee under its own name.
package guarantee
