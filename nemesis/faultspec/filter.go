package faultspec

import (
	"fmt"
	"regexp"
	"slices"
)

// Statement is a SQL statement as a Filter sees it.
type Statement interface {
	fmt.Stringer
	IsDDL() bool
}

// Selects reports whether a statement, or the statements of a transaction, pass the filter.
func Selects[S Statement](f Filter, statements []S) bool {
	matches := func(re *regexp.Regexp) bool {
		return slices.ContainsFunc(statements, func(s S) bool { return re.MatchString(s.String()) })
	}
	if f.WithoutDDL && slices.ContainsFunc(statements, S.IsDDL) {
		return false
	}
	return (f.Match == nil || matches(f.Match)) && (f.Except == nil || !matches(f.Except))
}
