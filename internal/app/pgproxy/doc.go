// Package pgproxy forwards PostgreSQL's protocol, and lets an Observer delay or fail each statement,
// commit and response.
//
//	client --> Conn (one statement at a time) --> server
//	             `--> Observer
//
// A connection has at most one statement at the server, also if its client pipelines. Parse and Bind
// are kept until their Execute, because the server takes locks and a snapshot for them.
//
// A Conn is sequential code that waits for either side. It runs on the goroutine that has read the
// message: see pump.
//
// Until an Observer fails a step, the client and the data see what they would see on a direct
// connection. TestTransparent in package monitor compares the two, and docs/reference/applications.md lists
// the exceptions.
//
// An autocommit statement is separated from its commit only if the Observer asks for that. In the
// extended protocol the proxy then withholds Sync. It has the server check the syntax of a whole simple
// query, and then sends its statements one at a time, between a BEGIN and a COMMIT of its own. A single
// CALL, DO or DDL statement may be illegal in a block, so its commit is announced before it is sent.
//
// The proxy listens on loopback, without TLS. It logs in to the server itself, so clients need neither
// the server's password nor its certificates.
package pgproxy
