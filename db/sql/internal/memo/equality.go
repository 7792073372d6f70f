package memo

import (
	"slices"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
)

// Distinguishes reports whether e may give different results for rows whose values of cols compare
// as equal. That needs a type with several representations of one value: x::TEXT tells the
// DECIMALs 1.0 and 1.00 apart, and so do expressions over -0 and 0, '1 day' and '24 hours', or
// JSON, arrays and rows that contain such values.
//
// Such an expression must not be moved across an operator that treats equal values as
// interchangeable, and its result does not depend functionally on cols.
func (m *Memo) Distinguishes(e scalar.Expr, cols ColSet) bool {
	var inexact ColSet
	for _, c := range cols.List() {
		if !types.Exact(m.cols[c].Type) {
			inexact.Add(c)
		}
	}
	return !inexact.Empty() && sensitivityOf(e, inexact) == unequal
}

// sensitivity says how the results of an expression relate for rows with equal values.
type sensitivity uint8

const (
	identical  sensitivity = iota
	equivalent             // equal, but perhaps in another representation
	unequal
)

func sensitivityOf(e scalar.Expr, inexact ColSet) sensitivity {
	s := identical
	switch e := e.(type) {
	case *scalar.Var:
		if inexact.Has(e.Col) {
			return equivalent
		}
	case *scalar.Subquery:
		if slices.ContainsFunc(e.Outer, inexact.Has) {
			return unequal
		}
	}
	for _, arg := range scalar.Children(e) {
		s = max(s, sensitivityOf(arg, inexact))
	}
	switch {
	case s != equivalent:
		return s
	case !respectsEquality(e):
		return unequal
	case types.Exact(e.Type()):
		return identical
	}
	return equivalent
}

// respectsEquality reports whether the top operator of e maps equal arguments to equal results.
func respectsEquality(e scalar.Expr) bool {
	switch e := e.(type) {
	case *scalar.Compare, *scalar.In, *scalar.IsNull, *scalar.Subquery, *scalar.Case, *scalar.Coalesce,
		*scalar.Tuple, *scalar.Array, *scalar.Field:
		return true
	case *scalar.Quantified:
		return e.Overload == nil
	case *scalar.Cast:
		return isNumber(e.X) && isNumber(e)
	case *scalar.Call:
		switch e.Overload.Name {
		case "+", "-", "*", "abs":
			return !slices.ContainsFunc(e.Args, func(x scalar.Expr) bool { return !isNumber(x) })
		}
	}
	return false
}

func isNumber(e scalar.Expr) bool {
	f := e.Type().Family
	return f == types.IntFamily || f == types.FloatFamily || f == types.DecimalFamily
}
