package queries

import (
	"fmt"
	"strings"

	"simulacrum/internal/sqlgen/repro"
	"simulacrum/internal/sqlgen/sqlclient"
)

// Answer is the outcome of one statement.
type Answer = sqlclient.Result

// namedAnswer is an Answer with the name by which assertions refer to it.
type namedAnswer struct {
	Answer
	name string
	sql  string // for EXECUTE, the text that was prepared
	sent string
	// unoptimized is set if all optimizer rules were off.
	unoptimized bool
}

// Client runs statements one at a time. An error from it ends the comparison.
type Client = sqlclient.Session

// Finding is a failed comparison.
type Finding struct {
	Oracle string
	Schema []string // the statements that create and fill the tables
	Asked  []string // the statements whose results disagree
	Why    string

	// failure restates the finding as an assertion, and comparison is the one that failed.
	failure    repro.Failure
	comparison Comparison
	// unreduced is the finding before Generated reduced it, or nil.
	unreduced *Finding
}

// String returns the finding as a script that starts with a comment.
func (f *Finding) String() string {
	return fmt.Sprintf("-- %s: %s\n%s;\n\n%s;\n", f.Oracle, f.Why, strings.Join(f.Schema, ";\n"), strings.Join(f.Asked, ";\n"))
}

// Internal reports whether the finding is an internal error, which is wrong in any transaction.
func (f *Finding) Internal() bool { return strings.HasPrefix(f.Why, "XX") }

// kind returns the part of the explanation that a reduction must preserve.
func (f *Finding) kind() string {
	kind, _, _ := strings.Cut(f.Why, ":")
	return kind
}
