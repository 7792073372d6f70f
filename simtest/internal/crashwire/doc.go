// Package crashwire defines the messages between a crash test's host and the test binary.
//
// The host starts the binary once for each process of the store, as a guest or natively. The variable
// RequestVariable names a file with a Request. The binary runs the test up to the requested call of
// package crash, plays its role, and writes events to the file that EventsVariable names.
//
// Under simulate test, the first process is a guest too. It writes each Call to Device, and the host
// runs it again with their results in ResultsVariable.
package crashwire
