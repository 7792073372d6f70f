// Package crashcheck is the host of package crash. It runs the processes of a store as guests, searches
// the states that their crashes leave, and reduces, confirms and reports failures.
//
//	setup ──> work ──crash──> state ──> recover: verify, work again ──> verify
//	           ^ faults                     └──second crash──> state ──> ...
//
// Each process is a new guest in a simulation of its own, so no lock, goroutine or cache survives a
// crash. The workload runs once for each schedule and fault, and package crashfs derives all of its
// crash states from that recording. The start of a guest is most of the cost of a state, so a built-in
// workload replaces the last process by closing and reopening the store, if it can.
package crashcheck
