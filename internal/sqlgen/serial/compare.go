package serial

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/internal/base/lists"
	"simulacrum/internal/sqlgen/repro"
	"simulacrum/internal/verdict/excuse"
)

// SQLSTATEs with a meaning for the replay.
const (
	// CodeInternal is an internal error. No statement may return it.
	CodeInternal = "XX000"
	// CodeCanceled is returned for a statement that timed out and for a canceled job.
	CodeCanceled = "57014"

	codeObjectState  = "55000"
	codeDependencies = "2BP01"
)

// sameError reports whether two failures of a statement are equivalent.
func sameError(s *Statement, got, want string) bool {
	if got == want {
		return true
	}
	anyRow := !s.ExactErrors || s.Writes && !s.OneRow
	return anyRow && excuse.RowOrder.Allows(excuse.Difference{Code: got, OtherCode: want})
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
	case s.Writes && got.Changed != want.Changed:
		return fmt.Sprintf("affected %d rows, but %d on the reference", got.Changed, want.Changed)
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
