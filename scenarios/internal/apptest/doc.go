// Package apptest tests the checks of a run with generated applications. It has only tests.
//
// A source supplies statements: the SQL generators, or the files of the SQL tests, so new SQL is
// covered as soon as it has a test. A rehearsal on a scratch cluster keeps the statements that
// succeed, and records what queries return after each. From that follow a schema, scripts and
// invariants that are known to hold. Their run must be ok, and with one expected value changed it
// must be a violation.
//
// For more cases than the sample of go test, use -rapid.checks=2000.
package apptest
