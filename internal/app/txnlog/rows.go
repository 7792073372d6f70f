package txnlog

import (
	"cmp"
	"iter"
	"slices"
	"strings"
	"time"

	"simulacrum/db/sql/rowtext"
)

// Table is a table that a commit has written.
type Table struct {
	// ID distinguishes tables of one name, such as the temporary tables of two sessions.
	ID, Name string
	// Decode returns the texts of a stored row's columns, except those of the primary key. It returns
	// nil if it fails. Only the rows of suspected duplicates are decoded.
	Decode func(key, stored string) []string
	// Existing yields the keys and stored rows from before the commit. It is needed only if the rows of
	// some commits are unknown.
	Existing iter.Seq2[string, string]
}

// Row is a row that a commit has written.
type Row struct {
	Table *Table
	Write Write
	// Before and After are the stored row, or "" if it is absent or unknown.
	Before, After string
}

// Write is how a transaction changed a row.
type Write uint8

// The writes. If a transaction writes a row several times, the greatest applies.
const (
	Overwritten Write = iota + 1
	Incremented       // by a statement with arithmetic on the old value
	Inserted
	Deleted
)

// WriteOf returns how a statement has changed a row that it did not delete. absent is set if
// the row is known to be new.
func (n *Namer) WriteOf(sql string, absent bool) Write {
	switch s := n.shape(sql); {
	case absent || s.inserts && !s.updates:
		return Inserted
	case s.increments:
		return Incremented
	}
	return Overwritten
}

// content returns the values of a stored row without its key, times and UUIDs, which differ between two
// inserts of the same data. It returns "" if the values are unknown.
func (t *Table) content(key, stored string) string {
	return maskGenerated(strings.Join(t.Decode(key, stored), "\x00"))
}

// updateEffect returns what the second of two writes of one row has added to the first. The commits
// were elapsed apart. The text of a statement cannot decide that: n = n + $1 may add 0 for a request
// that it has seen, and a function may hide an increment.
func updateEffect(key string, first, second Row, elapsed time.Duration) Effect {
	// If the old row was not recorded, it is probably still that of the first commit.
	before, after := second.Table.Decode(key, cmp.Or(second.Before, first.After)), second.Table.Decode(key, second.After)
	if before == nil || len(before) != len(after) {
		if second.Write == Incremented {
			return RepeatedChange
		}
		return SameRows
	}
	firstBefore, firstAfter := second.Table.Decode(key, first.Before), second.Table.Decode(key, first.After)
	knowsResult := len(firstAfter) == len(after)
	knowsChange := knowsResult && len(firstBefore) == len(after)
	effect := SameRows
	for i := range after {
		switch {
		case isRegenerated(before[i], after[i], elapsed):
		case second.Write == Incremented:
			return RepeatedChange
		case !knowsResult, isRegenerated(firstAfter[i], after[i], elapsed):
			// Both commits assign one value, and a third has changed it in between.
		case knowsChange && isSameChange(firstBefore[i], firstAfter[i], before[i], after[i]):
			return RepeatedChange
		default:
			effect = OtherChange
		}
	}
	return effect
}

// clockSlack is how much further than the time between two commits their values of now() may be apart.
// It covers the duration of a transaction, and the offsets of clocks.
const clockSlack = 30 * time.Second

// isRegenerated reports whether two values differ at most in their UUIDs, and in times that have
// followed the clock. A deadline that has moved by a month has not.
func isRegenerated(a, b string, elapsed time.Duration) bool {
	if maskGenerated(a) != maskGenerated(b) {
		return false
	}
	parse := func(text string) time.Time {
		t, _ := time.Parse(time.DateTime, strings.Replace(text, "T", " ", 1)) // all UUIDs get the zero time
		return t
	}
	return a == b || slices.EqualFunc(generatedValue.FindAllString(a, -1), generatedValue.FindAllString(b, -1), func(x, y string) bool {
		return parse(x).Sub(parse(y)).Abs() <= elapsed+clockSlack
	})
}

// isSameChange reports whether two changes of a value add the same amounts or the same text. Values
// that are drawn again for each attempt, such as tokens, do not.
func isSameChange(before1, after1, before2, after2 string) bool {
	first := describeChange(before1, after1)
	return first != "" && first == describeChange(before2, after2)
}

// describeChange returns the differences of the numbers in a value, if nothing else has changed, or the
// text that was inserted into it. For any other change it returns "". It works on the text, so that it
// also applies to the parts of JSON and arrays.
func describeChange(before, after string) string {
	before, after = maskGenerated(before), maskGenerated(after)
	if before == after {
		return ""
	}
	if offsets, ok := rowtext.Offsets(before, after); ok {
		return "add " + offsets
	}
	if len(after) <= len(before) {
		return ""
	}
	common := 0
	for common < len(before) && before[common] == after[common] {
		common++
	}
	inserted, keepsRest := strings.CutSuffix(after[common:], before[common:])
	if !keepsRest {
		return ""
	}
	return "insert " + strings.Trim(inserted, ", ") // the first element of a list has no separator
}
