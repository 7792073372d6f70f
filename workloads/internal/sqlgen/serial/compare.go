package serial

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/workloads/internal/lists"
	"simulacrum/workloads/internal/sqlclient"
	"simulacrum/workloads/internal/sqlgen/repro"
	"simulacrum/workloads/internal/sqlgen/smith"
)

// SQLSTATEs with a meaning for the replay.
const (
	// CodeInternal is an internal error. No statement may return it.
	CodeInternal = "XX000"
	// CodeCanceled is returned for a statement that timed out and for a canceled job.
	CodeCanceled = "57014"

	codeMemory       = "53200"
	codeObjectState  = "55000"
	codeDependencies = "2BP01"
)

// dataError reports whether a code comes from evaluating an expression on particular values.
// A plan that does not evaluate the expression, or not on those values, does not raise it.
func dataError(code string) bool { return smith.DataError(code) }

// valueError reports whether a statement failed on a value that another plan may never compute.
// A malformed tsquery is such a value, although PostgreSQL reports it as a syntax error.
func valueError(r *Result) bool {
	return dataError(r.Code) || r.Code == "42601" && strings.HasPrefix(r.Message, "syntax error in tsquery")
}

// lacksCollation reports whether PostgreSQL refused to compare a field of an anonymous row, which
// this database accepts (docs/sql.md lists the difference).
func lacksCollation(s *Statement, r *Result) bool {
	return (r.Code == "42P21" || r.Code == "42P22") && strings.Contains(s.SQL, ")).f1)")
}

// rowError reports whether a code is caused by a particular row.
func rowError(code string) bool { return dataError(code) || sqlclient.HasClass(code, "23") }

// sameError reports whether two failures of a statement are equivalent.
func sameError(s *Statement, got, want string) bool {
	if got == want {
		return true
	}
	anyRow := !s.ExactErrors || s.Writes && !s.OneRow
	return anyRow && rowError(got) && rowError(want)
}

// difference describes how two results of a statement differ, or returns "".
func difference(s *Statement, got, want *Result) string {
	switch {
	case got.Failed() && want.Failed() && sameError(s, got.Code, want.Code):
		return ""
	case got.Failed() && want.Failed():
		return fmt.Sprintf("failed with %s, but with %s on the reference", got.Code, want.Code)
	case got.Failed():
		return fmt.Sprintf("failed with %s, but succeeds on the reference", got.Code)
	case want.Failed():
		return fmt.Sprintf("succeeded, but fails with %s on the reference", want.Code)
	case s.Change != nil:
		return ""
	case s.Writes && got.RowsAffected() != want.RowsAffected():
		return fmt.Sprintf("affected %d rows, but %d on the reference", got.RowsAffected(), want.RowsAffected())
	}
	a, b := joinRows(got.Rows), joinRows(want.Rows)
	if slices.Equal(a, b) {
		return ""
	}
	slices.Sort(a)
	slices.Sort(b)
	switch extra, missing := repro.Subtract(a, b); {
	case len(extra) > 0 && (len(missing) == 0 || extra[0] < missing[0]):
		return fmt.Sprintf("returned the row (%.200s), which the reference does not", printRow(extra[0]))
	case len(missing) > 0:
		return fmt.Sprintf("did not return the reference's row (%.200s)", printRow(missing[0]))
	case s.Ordered:
		return "returned its rows in another order than the reference"
	}
	return ""
}

// separator cannot occur in SQL text values.
const separator = "\x00"

func joinRows(rows [][]string) []string {
	return lists.Map(rows, func(row []string) string { return strings.Join(row, separator) })
}

func printRow(joined string) string { return strings.ReplaceAll(joined, separator, ", ") }
