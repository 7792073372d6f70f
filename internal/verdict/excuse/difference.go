package excuse

import (
	"regexp"
	"slices"
	"strings"
)

const (
	codeCardinality    = "21000"
	codeUndefinedTable = "42P01"
	codeMemory         = "53200"
	codeCanceled       = "57014"
)

// Unreachable is in the message of each error from an arm of CASE or COALESCE that no row selects.
// Generators add such arms, because no other evidence shows which expression has raised an error.
const Unreachable = "unreachable arm"

// Difference is an outcome that only one side of a comparison has, with the oracle's evidence.
type Difference struct {
	SQL string
	// Code and Message are the error to excuse. The other side's are empty if it has succeeded.
	Code, Message           string
	OtherCode, OtherMessage string
	// Unoptimized is set if the reference, or the plan without optimizer rules, raises an error.
	Unoptimized bool
	// Indirect is set if the statement may run SQL that its text does not show, such as a view.
	Indirect bool
	// Declared are the SQLSTATEs, or their prefixes, of features that only one side has.
	Declared []string
	// DuringChange is set if a concurrent schema change can cause this error.
	DuringChange bool
	// Outdated is set if the statement was generated for another schema than it ran on.
	Outdated bool
	// Listed is set if the oracle has recognized a documented difference.
	Listed bool
}

func hasPrefix(text string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(text, p) })
}

func containsAny(text string, parts []string) bool {
	return slices.ContainsFunc(parts, func(p string) bool { return strings.Contains(text, p) })
}

// DataError reports whether a SQLSTATE is caused by the values that a valid statement computes,
// such as a division by zero, a value that exceeds a limit, or a text that pgcrypto cannot decrypt.
func DataError(code string) bool { return hasPrefix(code, "21", "22", "54", codeMemory, "39000") }

// unsupportedValues are parts of the messages of 0A000 errors that a function raises when it is
// evaluated for a particular argument.
var unsupportedValues = []string{
	"cannot convert", "pretty printing", "for multidimensional arrays", "timestamps cannot be binned", "not supported for type",
	"is only supported in to_char", "are not supported for input", "input of anonymous composite types", "based on DES", `cipher "`,
	"the partition tree of an index",
}

// UnsupportedValue reports whether an error refuses a value and not a statement.
func UnsupportedValue(code, message string) bool {
	return code == "0A000" && containsAny(message, unsupportedValues)
}

// malformedValues are parts of the messages of errors of class 42 that a function raises for a
// particular argument.
var malformedValues = []string{
	"syntax error in tsquery", "syntax error in tsvector", "syntax error in hstore", "ltree syntax error", "query syntax error",
	" jsonpath input", "could not find jsonpath variable", "invalid range bound flags", "invalid Unicode surrogate pair",
	// the templates of numbers
	"multiple decimal points", `cannot use "V" `, `cannot use "S" `, `cannot use "PR" `, `must be ahead of "PR"`, `"EEEE" must be`, `"EEEE" is incompatible`,
}

// ValueError reports whether a statement failed on a value that another plan may never compute.
// PostgreSQL reports some malformed values as errors of syntax.
func ValueError(code, message string) bool {
	malformed := hasPrefix(code, "42") && containsAny(message, malformedValues)
	return DataError(code) || UnsupportedValue(code, message) || malformed
}

// RowError reports whether a particular row has caused an error.
func RowError(code, message string) bool {
	leavesPartition := code == "0A000" && strings.HasPrefix(message, "invalid ON UPDATE specification")
	return ValueError(code, message) || hasPrefix(code, "23") || leavesPartition
}

// The patterns apply to a statement in upper case. They err on the side of excusing: any call or
// operator other than a comparison counts as one that can fail.
var (
	// atom matches a quoted name, an index hint, or a constant or placeholder with its type.
	atom     = regexp.MustCompile(`"[^"]*"|\b@\w+|(?:(?:'[^']*')+|\$\d+|\bNULL)(?:::\w+(?:\[\])?)?|\bCOUNT\(\*\)`)
	fallible = regexp.MustCompile(`[^\w\s,.()<>=]|\w\(|<<|>>|.\bSELECT\b|\b(I?LIKE|SIMILAR|ZONE|OVER|OVERLAPS|CAST|NORMALIZED)\b`)
	discards = regexp.MustCompile(`.\b(SELECT|VALUES)\b|\bFROM\b.*,|\b(WHERE|JOIN|HAVING|LIMIT|OFFSET|FETCH|DISTINCT|AND|OR|IN|ANY|ALL)\b`)
	subquery = regexp.MustCompile(`\( ?(SELECT|WITH|VALUES|TABLE)\b`)
	// accumulates matches the aggregates whose intermediate results depend on the order of rows.
	accumulates = regexp.MustCompile(`\b(SUM|AVG|VAR|STDDEV|SQRDIFF|CORR|COVAR|REGR)\w*\(`)
	// conversion matches the errors of the implicit casts in comparisons.
	conversion = regexp.MustCompile(`out of range for (type double|type real|timestamp)|value out of range: `)
)

// mayEvaluateEarly reports whether a correct plan can raise an error that the statement as written
// does not raise.
func (d Difference) mayEvaluateEarly() bool {
	if !ValueError(d.Code, d.Message) || d.Code == codeMemory || strings.Contains(d.Message, Unreachable) {
		return false
	}
	text := atom.ReplaceAllString(strings.Join(strings.Fields(strings.ToUpper(d.SQL)), " "), "X")
	switch {
	case d.Indirect || !strings.HasPrefix(text, "SELECT "): // a write also evaluates defaults, checks and casts
		return true
	case d.Code == codeCardinality:
		return subquery.MatchString(text)
	case strings.Contains(d.Message, "out of range") && accumulates.MatchString(text):
		return true
	}
	return discards.MatchString(text) && (fallible.MatchString(text) || conversion.MatchString(d.Message))
}

// rejectsRows reports whether a statement of a set-up has failed because of its generated values.
func (d Difference) rejectsRows() bool {
	switch {
	case strings.HasPrefix(d.SQL, "CREATE VIEW"):
		return DataError(d.Code) || d.Code == codeUndefinedTable // it may use a view that was rejected
	case strings.HasPrefix(d.SQL, "INSERT"):
		return RowError(d.Code, d.Message)
	}
	return strings.Contains(d.SQL, " SPLIT AT ") && DataError(d.Code)
}
