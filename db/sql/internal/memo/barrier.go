package memo

import (
	"slices"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
)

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
	if c.Vol || c.Sub {
		return false
	}
	switch x := c.X.(type) {
	case *scalar.Compare:
		return m.leakproofOperand(x.Left, cols) && m.leakproofOperand(x.Right, cols)
	case *scalar.Quantified:
		return x.Overload == nil && m.leakproofOperand(x.X, cols) && m.leakproofOperand(x.Array, cols)
	}
	return m.infallible(c.X, cols)
}

// leakproofOperand also accepts a bound such as now() - '1 day', so that it can constrain an index.
// Below OR or in a list, its failure would show the result of the comparison before it.
func (m *Memo) leakproofOperand(x scalar.Expr, cols ColSet) bool {
	return !ColsOf(x).Intersects(cols) || m.infallible(x, cols)
}

// infallible reports whether x has no error and no side effect for any row.
func (m *Memo) infallible(x scalar.Expr, cols ColSet) bool {
	switch x := x.(type) {
	case *scalar.Var:
		// A virtual column, or one that a view computes, would be replaced by its expression.
		meta := m.Col(x.Col)
		return !cols.Has(x.Col) || meta.Table != nil && !meta.Table.Column(meta.Column).Virtual
	case *scalar.Const, *scalar.Placeholder, *scalar.And, *scalar.Or, *scalar.Not, *scalar.Compare, *scalar.IsNull, *scalar.In, *scalar.Tuple:
	case *scalar.Cast:
		if !widens(x) {
			return false
		}
	default:
		return false
	}
	return !slices.ContainsFunc(scalar.Children(x), func(arg scalar.Expr) bool { return !m.infallible(arg, cols) })
}

// widens reports whether a cast leads to the widest type of integers or of text, and so cannot fail.
func widens(c *scalar.Cast) bool {
	return c.X.Type().Family == c.Typ.Family && (c.Typ == types.IntType || c.Typ == types.StringType)
}
