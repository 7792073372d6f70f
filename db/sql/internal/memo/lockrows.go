package memo

import (
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
)

// PreferLookup is a Join.Hint that chooses a lookup join whenever an index allows one.
const PreferLookup = "PREFER LOOKUP"

// LockRows locks rows in the given order. Spec has everything but its Base and Input.
type LockRows struct {
	Node
	Input Rel
	Order []plan.Order
	Spec  *plan.LockRows
}

// Op implements Rel.
func (*LockRows) Op() Op { return LockRowsOp }

// Uses returns the columns that locking and rechecking need, including those of outer queries.
func (e *LockRows) Uses() (cols ColSet) {
	e.Spec.MapExprs(func(x scalar.Expr) scalar.Expr {
		cols = cols.Union(ColsOf(x))
		return x
	})
	for _, t := range e.Spec.Targets {
		if cols = cols.Union(SetOf(t.Key...)); t.TableOID != 0 {
			cols = cols.With(t.TableOID)
		}
	}
	for _, o := range e.Order {
		cols = cols.With(o.Col)
	}
	return cols
}

// deriveLockRows keeps no keys or equalities, because a recheck replaces values.
func deriveLockRows(e *LockRows, p *Props) {
	in := e.Input.Props()
	p.above(in)
	p.Outer = p.Outer.Union(e.Uses().Minus(in.Out))
	p.Out, p.NotNull, p.Max, p.Rows, p.Volatile = in.Out, in.NotNull, in.Max, in.Rows, true
	p.one()
}
