// Package realenv implements env.Env on the wall clock, TCP and the operating system's files.
// simulate node runs the database on it.
//
//	socket readers, syncs, Post --> inbox --+
//	timers ---------------------------------+--> run queue --> callbacks, and tasks as coroutines
//	After(0), Go, Wake ---------------------+                      |
//	socket writers <-------- flushed when the run queue is empty --+
//
// One goroutine runs all code of a process, as in the simulator. Other goroutines only wait for
// sockets and syncs, or run a long computation that shares no state. A goroutine for each task under
// one lock would cost a thread switch for most wake-ups, and could not combine the messages
// of many events in one write.
//
// Fault model: the machine's own. The processes of a World share one operating-system process. Kill
// ends one between two events, unwinds its tasks and resets its connections.
package realenv
