package types

import (
	"cmp"
	"slices"

	"github.com/cockroachdb/apd/v3"
)

// ComparePostgres is like Compare, but NULL is highest and NaN is the highest number, as in PostgreSQL.
// Both functions find the same values equal.
func ComparePostgres(a, b Datum) int {
	if a == nil || b == nil {
		return cmp.Compare(btoi(a == nil), btoi(b == nil))
	}
	x, y := itemsOf(a), itemsOf(b)
	for i := range min(len(x), len(y)) {
		if c := ComparePostgres(x[i], y[i]); c != 0 {
			return c
		}
	}
	return cmp.Or(cmp.Compare(btoi(IsNaN(a)), btoi(IsNaN(b))), Compare(a, b))
}

func itemsOf(d Datum) []Datum {
	switch d := d.(type) {
	case *Array:
		return d.Items
	case *Tuple:
		return d.Items
	}
	return nil
}

// IsNaN reports whether d is the NaN of a float or decimal.
func IsNaN(d Datum) bool {
	switch d := d.(type) {
	case Float:
		return d != d
	case Decimal:
		return d.Form == apd.NaN
	}
	return false
}

// HasTwoOrders reports whether Compare and ComparePostgres can disagree on values of any of the types.
func HasTwoOrders(list ...*Type) bool {
	return slices.ContainsFunc(list, func(t *Type) bool {
		return t.Family == FloatFamily || t.Family == DecimalFamily || t.Family == ArrayFamily || t.Family == TupleFamily
	})
}
