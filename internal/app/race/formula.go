package race

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/types"
	"simulacrum/internal/app/rowtext"
)

// This file infers from which value a client has computed the value that it writes. The client's
// code is not visible, but its executions are. For example:
//
//	            first read   before the write   written
//	serial          5               5              6
//	serial          6               6              7
//	overlapping     5               6              6
//
// The formula "add 1" fits all three if it starts from the first read, and not if it starts from
// the value before the write. A serial order would have given 7, so an update is lost.

// execution is one write of a column. In a serial execution, stale equals current.
type execution struct {
	write *step
	// stale is the value at the request's read, and current is the one that the write replaced.
	stale, current, written string
}

// origin is the value from which a statement's written values are computed.
type origin uint8

const (
	unknownOrigin origin = iota
	staleOrigin
	// soundOrigin is the current value, or no stored value at all.
	soundOrigin
)

// formula is one way to get a written value from a stored one.
type formula struct {
	kind   formulaKind
	detail string
}

type formulaKind uint8

const (
	spelledOut  formulaKind = iota // the statement has the sum or difference, as in SET n = 5 + 1
	addsOffsets                    // the numbers in the value change by the offsets in detail
	addsOperand                    // the number changes by an operand, such as the amount in a ledger
	appends                        // the text gets longer
	quotes                         // the statement has the stored value, as in WHERE n = 5
)

// originOf returns the origin of the values in the overlapping executions of one statement.
func originOf(overlapping, serial []execution) origin {
	all := slices.Concat(overlapping, serial)
	fromCurrent := commonFormulas(all, currentValue)
	fromStale := commonFormulas(all, staleValue)
	// A guard may quote the old value although the new one does not depend on it.
	fromStale = slices.DeleteFunc(fromStale, func(f formula) bool { return f.kind == quotes })
	// One overlap can fit by chance: a counter that stops at its limit also writes 6 over 6.
	repeated := varies(overlapping, staleValue)
	refuted := slices.ContainsFunc(serial, func(e execution) bool { return e.current == overlapping[0].current })
	isConstant := !varies(all, writtenValue) && varies(serial, currentValue)
	switch {
	case slices.Contains(fromCurrent, formula{kind: spelledOut}):
		return soundOrigin
	case slices.Contains(fromStale, formula{kind: spelledOut}):
		return staleOrigin
	case !slices.ContainsFunc(overlapping, func(e execution) bool { return !e.movesBound() }):
		return soundOrigin
	case len(serial) == 0: // any offset would fit
		return unknownOrigin
	case len(fromCurrent) > 0 || isConstant:
		return soundOrigin
	case len(fromStale) > 0 && (repeated || refuted):
		return staleOrigin
	}
	return unknownOrigin
}

func staleValue(e execution) string   { return e.stale }
func currentValue(e execution) string { return e.current }
func writtenValue(e execution) string { return e.written }

func varies(all []execution, value func(execution) string) bool {
	return slices.ContainsFunc(all, func(e execution) bool { return value(e) != value(all[0]) })
}

// commonFormulas returns the formulas that lead from the base to the written value in all executions.
func commonFormulas(all []execution, base func(execution) string) []formula {
	common := all[0].formulas(base(all[0]))
	for i := 1; i < len(all) && len(common) > 0; i++ {
		own := all[i].formulas(base(all[i]))
		common = slices.DeleteFunc(common, func(f formula) bool { return !slices.Contains(own, f) })
	}
	return common
}

// formulas returns the formulas that lead from base to the written value.
func (e execution) formulas(base string) (all []formula) {
	if offsets, ok := rowtext.Offsets(base, e.written); ok {
		all = append(all, formula{addsOffsets, offsets})
	}
	own := e.write.operands()
	for _, o := range own[magnitude(base)] {
		all = append(all, formula{quotes, strconv.Itoa(o.position)})
	}
	from, to := rowtext.ParseNumber(base), rowtext.ParseNumber(e.written)
	if from == nil || to == nil {
		// An array grows before its closing bracket.
		if len(e.written) > len(base) && strings.HasPrefix(e.written, strings.TrimRight(base, "]}")) {
			all = append(all, formula{kind: appends})
		}
		return all
	}
	amount := to.Abs(to.Sub(to, from)).RatString()
	isSum := func(left, right string) bool {
		return slices.ContainsFunc(own[right], func(o operand) bool { return o.addedTo == left })
	}
	if isSum(magnitude(base), amount) || isSum(amount, magnitude(base)) {
		all = append(all, formula{kind: spelledOut})
	}
	for _, s := range e.write.txn.steps {
		for _, o := range s.operands()[amount] {
			all = append(all, formula{addsOperand, fmt.Sprint(o.position, " of ", s.shape.fingerprint)})
		}
	}
	return all
}

// movesBound reports whether the statement compares its new value, as in SET n = 7 WHERE n < 7.
// Such a maximum does not depend on the order of its writers.
func (e execution) movesBound() bool {
	return e.written != e.current && slices.ContainsFunc(e.write.operands()[magnitude(e.written)], func(o operand) bool { return o.isBound })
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

// operand is a literal or an argument of a statement.
type operand struct {
	position int
	addedTo  string // the magnitude of the previous operand, if only + or - is between them
	isBound  bool   // it is beside an operator such as <
}

// operands returns the statement's operands by their magnitudes.
func (s *Statement) operands() map[string][]operand {
	if s.scanned != nil {
		return s.scanned
	}
	s.scanned = map[string][]operand{}
	args, argTypes := s.Args()
	tokens, _ := parser.Tokenize(s.Text) // after an error, the tokens so far must do
	compares := func(i int) bool {
		return i >= 0 && slices.ContainsFunc([]string{"<", "<=", ">", ">="}, func(op string) bool { return isOperator(tokens, i, op) })
	}
	position, previous := 0, ""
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
		value := magnitude(text)
		s.scanned[value] = append(s.scanned[value], operand{position, previous, compares(i-1) || compares(i+1)})
		position++
		previous = value
	}
	return s.scanned
}
