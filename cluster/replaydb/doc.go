// Package replaydb connects the serial-replay workload to the simulated database.
//
// A Database opens the clients' connections and resolves outcomes that the clients never learned.
// It watches gateways for the transaction ID of each commit request, and replicas for the commands
// that commit those IDs and for the records of schema change jobs. It sends nothing itself, so
// statements keep their ordinary paths, one-phase commit and read refresh included.
//
// Reference returns the built-in reference: one node in a simulation of its own, with default
// knobs, no online jobs, no distribution and the optimizer's rules off.
//
// Fault model: gateways and clients may die at any point. The reference has no faults.
package replaydb
