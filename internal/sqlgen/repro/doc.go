// Package repro reduces a wrong SQL result to a script that checks itself.
//
// A workload describes a failure as a Case: the statements that led to it, and a Probe that detects
// it. Reduce runs the case on new clusters without faults or concurrency, removes what the failure
// does not need, and returns a Script for `simulate sql`. The script ends with an assertion about
// the results of its statements, so it fails for as long as the bug exists. Most assertions compare
// two results with each other, because a database with a bug cannot provide the correct one.
package repro
