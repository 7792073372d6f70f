// Package race finds data races in the event log of one guest process.
//
//	instrumented code ── accesses, calls ──┐
//	                                       ├─> log in the guest's memory ─> Detector.Process ─> Race
//	runtime and sync ─── synchronization ──┘
//
// Two accesses race if they overlap, at least one writes, at least one is not atomic, and neither
// happens before the other. The detector tracks happens-before with vector clocks, and stores an
// access as an epoch, which is one goroutine's time, as in FastTrack (Flanagan and Freund, 2009).
//
// Every report is a race. The detector can miss one only if more than eight unordered accesses to
// one word are outstanding, or if an earlier race was reported for the same access.
package race
