package race

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/rowtext"
	"simulacrum/db/sql/types"
)

// This file decides whether an overwrite has lost an update. A request that reads a column and then
// assigns it may have computed the new value from the old one, or may store what a user has typed. Its
// code is not visible, so the values must show the former.

// overwrite is the write of a column that another transaction has changed since the request read it.
type overwrite struct {
	// The column's values: at the request's read, after the other commit, directly before the write,
	// and after it.
	stale, theirs, current, written string
	// changesOthers is set if the write changes another column of the row, apart from times.
	changesOthers bool
	operands      []operand // of the statement
	form          writeForm
	reread        bool // the request has read the column again since the other commit
}

// writeForm is how a statement assigns a column.
type writeForm uint8

const (
	computed    writeForm = iota // from the stored value, as in SET n = n + 1, or not at all
	plain                        // SET n = $1, or an INSERT that replaces the row
	guarded                      // SET n = $1 WHERE n >= 0
	combined                     // SET n = greatest(n, $1), or d = d || $1
	throughCode                  // a view or a routine, which may do any of these
)

// isLost reports whether the values show that the write derives from the outdated read.
func (o overwrite) isLost() bool {
	switch {
	case o.form == computed || o.usesCurrent():
		return false
	case o.computesFrom(o.stale):
		return true
	case o.reread: // saving a reloaded row looks like either of the following
		return false
	case o.form == plain:
		return o.repeatsChange() || o.revertsChange()
	}
	return o.repeatsChange() && o.sendsWritten()
}

// doubt returns why an overwrite that isLost does not cover may still lose an update, or "".
func (o overwrite) doubt() doubt {
	switch {
	case o.form == computed || o.form == combined || o.usesCurrent():
		return ""
	case timestamp.MatchString(o.written) && o.written != o.stale: // the last writer is meant to win
		return ""
	case !o.reread && o.form == guarded:
		return guardDoubt
	case !o.reread && o.replacesText():
		return textDoubt
	case !o.reread:
		return overwriteDoubt
	case o.repeatsChange() && !o.changesOthers:
		return rereadDoubt
	}
	return ""
}

// replacesText reports whether the written value looks like a user's input: it is no number or document, and
// does not extend the outdated value at either end.
func (o overwrite) replacesText() bool {
	_, isScalar := fieldsOf(o.written)[""]
	extends := o.stale != "" && o.written != o.stale && (strings.HasPrefix(o.written, o.stale) || strings.HasSuffix(o.written, o.stale))
	return isScalar && rowtext.ParseNumber(o.written) == nil && !extends
}

// usesCurrent reports whether the request has read the current value, and visibly computes from it.
func (o overwrite) usesCurrent() bool { return o.reread && o.computesFrom(o.current) }

// computesFrom reports whether the statement spells out the written value as a sum or difference with
// base, as in SET n = 5 + 1.
func (o overwrite) computesFrom(base string) bool {
	from, to := rowtext.ParseNumber(base), rowtext.ParseNumber(o.written)
	if from == nil || to == nil {
		return false
	}
	a, b := magnitude(base), magnitude(new(big.Rat).Sub(to, from).FloatString(maxDecimals))
	return slices.Contains(o.operands, operand{a, b}) || slices.Contains(o.operands, operand{b, a})
}

// maxDecimals is the precision with which computesFrom compares a difference.
const maxDecimals = 30

// repeatsChange reports whether both sides have stored the same new number, so that two changes had
// the effect of one: each turns 5 into 6.
func (o overwrite) repeatsChange() bool {
	stale, theirs := fieldsOf(o.stale), fieldsOf(o.theirs)
	return o.written == o.theirs && slices.ContainsFunc(changedFields(stale, theirs), func(field string) bool {
		return rowtext.ParseNumber(stale[field]) != nil && rowtext.ParseNumber(theirs[field]) != nil
	})
}

// revertsChange reports whether the write stores an outdated value again while it changes something
// else, as saving a whole object does. In a document or an array, that applies to each field or element.
func (o overwrite) revertsChange() bool {
	stale, written := fieldsOf(o.stale), fieldsOf(o.written)
	own := changedFields(stale, written)
	// A value that has nothing in common with the old one replaces it, whatever it lacks.
	keepsSome := o.written == o.stale || slices.ContainsFunc(slices.Sorted(maps.Keys(stale)), func(field string) bool { return !slices.Contains(own, field) })
	reverts := slices.ContainsFunc(changedFields(stale, fieldsOf(o.current)), func(field string) bool { return !slices.Contains(own, field) })
	return keepsSome && reverts && (o.changesOthers || len(own) > 0)
}

// sendsWritten reports whether the statement contains a number that the column has gained. Otherwise
// the database may have computed it.
func (o overwrite) sendsWritten() bool {
	stale, written := fieldsOf(o.stale), fieldsOf(o.written)
	return slices.ContainsFunc(changedFields(stale, written), func(field string) bool {
		return slices.ContainsFunc(o.operands, func(x operand) bool {
			return x.value == magnitude(written[field]) || slices.Contains(rowtext.Numbers(x.value), written[field])
		})
	})
}

// fieldsOf returns the values within a JSON document by their paths, or else the one value with the
// path "". The path of an element of an array is its text, so that it stays if the element moves.
func fieldsOf(text string) map[string]string {
	fields := map[string]string{}
	var add func(path, text string)
	add = func(path, text string) {
		var object map[string]json.RawMessage
		var array []json.RawMessage
		switch {
		case strings.HasPrefix(text, "{") && json.Unmarshal([]byte(text), &object) == nil:
			for _, key := range slices.Sorted(maps.Keys(object)) {
				add(path+"."+strconv.Quote(key), string(object[key]))
			}
		case strings.HasPrefix(text, "[") && json.Unmarshal([]byte(text), &array) == nil:
			for i, element := range array {
				fields[path+"/"+string(element)] = "present"
				if rowtext.ParseNumber(string(element)) != nil { // it may also be a counter at this position
					fields[fmt.Sprint(path, "[", i)] = string(element)
				}
			}
		case strings.HasPrefix(text, "{") && strings.HasSuffix(text, "}"): // an array of PostgreSQL
			for element := range strings.SplitSeq(text[1:len(text)-1], ",") {
				fields[path+"/"+element] = "present"
			}
		default:
			fields[path] = text
		}
	}
	add("", text)
	return fields
}

// changedFields returns the sorted paths whose values differ, or that only one side has.
func changedFields(a, b map[string]string) []string {
	all := append(slices.Sorted(maps.Keys(a)), slices.Sorted(maps.Keys(b))...)
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(field string) bool { return a[field] == b[field] })
}

// magnitude returns one spelling for all numbers with the same absolute value. Other texts are unchanged.
func magnitude(text string) string {
	if n := rowtext.ParseNumber(text); n != nil {
		return n.Abs(n).RatString()
	}
	return text
}

// sameValue reports whether two texts are equal, or are the same number, such as 6 and 6.00.
func sameValue(a, b string) bool {
	x, y := rowtext.ParseNumber(a), rowtext.ParseNumber(b)
	return a == b || x != nil && y != nil && x.Cmp(y) == 0
}

// operand is a literal or an argument of a statement. Numbers are given by their magnitudes.
type operand struct {
	value   string
	addedTo string // the previous operand, if only + or - is between them
}

// operandsOf returns the operands of a statement with the given arguments.
func operandsOf(sql string, args []types.Datum, argTypes []*types.Type) (all []operand) {
	tokens, _ := parser.Tokenize(sql) // after an error, the tokens so far must do
	previous := ""
	for i, t := range tokens {
		text := t.Text
		switch t.Kind {
		case parser.NumberToken, parser.StringToken:
		case parser.ParamToken:
			n, _ := strconv.Atoi(text)
			text = "NULL"
			if n >= 1 && n <= len(args) && args[n-1] != nil {
				text = types.FormatText(args[n-1], argTypes[n-1], nil)
			}
		default:
			if !isOperator(tokens, i, "+") && !isOperator(tokens, i, "-") {
				previous = ""
			}
			continue
		}
		all = append(all, operand{magnitude(text), previous})
		previous = magnitude(text)
	}
	return all
}
