// Package sqltest runs files of SQL tests against a server: SQLite's sqllogictest and CockroachDB's logic tests.
//
// A file consists of records: a statement with the outcome that it must have, or a query with its result.
// The first line of CockroachDB's files says "# LogicTest:"; it has one row a line and more directives, where
// sqllogictest has one value a line and MD5 sums of long results. What a server refuses by name (0A000) is counted
// apart from what it does wrong.
package sqltest
