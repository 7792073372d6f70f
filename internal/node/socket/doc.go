// Package socket connects an event loop to real connections: a writer that never blocks its caller,
// a reader of env's frames, and the greeting that precedes the frames.
//
//	dialer                          listener
//	  Hello ------------------------> checks the cluster
//	        <------------------------ Reply
//	  frames <----------------------> frames
//
// Fault model: the peer may send any bytes, or stop reading. Memory grows only with the bytes that
// have arrived, and every message has a size limit.
package socket
