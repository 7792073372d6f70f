// Package postgres starts a real PostgreSQL for tests that compare its answers with ours, for the
// scenario sql-corpus, and for simulate exec -upstream local.
//
// Programs are searched in PATH, and then in the folders of Debian's packages. The database follows
// version 15, so Start, Launch and ReferenceProgram accept only that, wherever it comes in this order.
// StartAny, LaunchForSuites and Program take the first version, so PATH selects it. A test that lacks
// its version is skipped.
//
// A server keeps its data in a temporary folder, listens only on a socket in that folder, and ends with
// the test, even if the test is killed. Statements have limits on time and memory.
package postgres
