// Package alwayscheck turns the evaluation of a scenario's invariants by cluster/always into a
// verdict, which names the client, the statements and the race behind the commit that broke one.
package alwayscheck
