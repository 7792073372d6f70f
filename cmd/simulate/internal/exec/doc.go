// Package exec is the subcommand simulate exec, which runs a test suite in any language against a
// simulated cluster or a real PostgreSQL, under faults.
//
// It parses and checks the flags. Package internal/app/suite has the search, and describes its design.
package exec
