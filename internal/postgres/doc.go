// Package postgres starts a real PostgreSQL for tests that compare its answers with ours, for the
// scenario sql-corpus, and for simulate exec -upstream local.
//
// The server is that of Debian's package postgresql. It keeps its data in a temporary folder, listens on a socket
// in that folder alone, and ends with the test, even if the test is killed. Statements have limits on
// time and memory. Where it is not installed the test is skipped.
package postgres
