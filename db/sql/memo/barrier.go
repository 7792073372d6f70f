package memo

import (
	"slices"

	"simulacrum/db/sql/scalar"
	"simulacrum/db/sql/types"
)

// BarrierOp is the last operator.
const BarrierOp = LockRowsOp + 1

// Barrier passes on the rows of its input, which has removed those that a policy or a
// security-barrier view hides. Rules do not match through it, so an expression above it sees no hidden
// row. The exceptions must ask Memo.Leakproof. It has no counterpart in a plan.
type Barrier struct {
	Node
	Input Rel
}

// Op implements Rel.
func (*Barrier) Op() Op { return BarrierOp }

// Leakproof reports whether a condition may be evaluated on hidden rows that have the columns cols.
// It must use their values only in comparisons, which have no errors and no side effects.
func (m *Memo) Leakproof(c *Cond, cols ColSet) bool {
	return !c.Vol && !c.Sub && m.leakproof(c.X, cols)
}

func (m *Memo) leakproof(x scalar.Expr, cols ColSet) bool {
	switch x := x.(type) {
	case *scalar.Var:
		// A column that a view computes would be replaced by its expression, which can fail.
		return !cols.Has(x.Col) || m.Col(x.Col).Table != nil
	case *scalar.And, *scalar.Or, *scalar.Not, *scalar.Compare, *scalar.IsNull, *scalar.In, *scalar.Tuple:
	case *scalar.Quantified:
		if x.Overload != nil {
			return false
		}
	default:
		if cast, ok := x.(*scalar.Cast); !ok || !widens(cast) {
			return !ColsOf(x).Intersects(cols)
		}
	}
	return !slices.ContainsFunc(scalar.Children(x), func(arg scalar.Expr) bool { return !m.leakproof(arg, cols) })
}

// widens reports whether a cast leads to the widest type of integers or of text, and so cannot fail.
func widens(c *scalar.Cast) bool {
	return c.X.Type().Family == c.Typ.Family && (c.Typ == types.IntType || c.Typ == types.StringType)
}
