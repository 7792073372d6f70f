// Package inject decides at which statements and commits of an outside program faults are due, counts
// what the program does, and describes what became of each fault.
//
// The simulated gateways and the proxy in front of a real PostgreSQL both report to a Faults, so a
// fault has the same name and the same timeline on either. A Faults is not safe for concurrent use.
package inject
