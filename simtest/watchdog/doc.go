// Package watchdog detects simulated code that runs without ever yielding. Such a task stops
// virtual time, so nothing inside the simulation can notice it.
//
// The watchdog samples the event loop from another goroutine and never affects a run that makes
// progress. It counts only the time in which the process uses the processor. Guest programs have
// their own limit: see package program.
package watchdog
