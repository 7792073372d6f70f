// Package realnodes runs a scenario on real processes. The clients and the faults stay in a
// simulation that follows the wall clock, where a stand-in represents each node. Of the nodes
// themselves, only the commands that they apply can be observed.
package realnodes
