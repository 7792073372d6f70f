// Package cputime measures processor time for benchmarks and watchdogs. Wall time would also
// measure the other users of the machine.
package cputime
