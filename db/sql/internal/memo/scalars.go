package memo

import (
	"slices"
	"strconv"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
)

// Map returns e with its direct arguments replaced by what f makes of them. If f changes none, e itself is returned.
func Map(e scalar.Expr, f func(scalar.Expr) scalar.Expr) scalar.Expr {
	if kids, changed := mapList(scalar.Children(e), f); changed {
		return scalar.WithChildren(e, kids)
	}
	return e
}

func mapNil(e scalar.Expr, f func(scalar.Expr) scalar.Expr) scalar.Expr {
	if e == nil {
		return nil
	}
	return f(e)
}

// mapList returns a new list and true if f changes an argument; else the old one.
func mapList(args []scalar.Expr, f func(scalar.Expr) scalar.Expr) ([]scalar.Expr, bool) {
	out := args
	for i, a := range args {
		if n := f(a); n != a {
			if &out[0] == &args[0] {
				out = slices.Clone(args)
			}
			out[i] = n
		}
	}
	return out, len(args) > 0 && &out[0] != &args[0]
}

// ColsOf returns the columns that e refers to, those of outer queries that its subqueries use included.
func ColsOf(e scalar.Expr) ColSet { return NewCond(e).Cols }

// NewCond returns a condition, or any expression, with what the optimizer asks of it most.
func NewCond(e scalar.Expr) Cond {
	c := Cond{X: e}
	scalar.Walk(e, func(x scalar.Expr) bool {
		switch x := x.(type) {
		case *scalar.Var:
			c.Cols.Add(x.Col)
		case *scalar.Call:
			c.Vol = c.Vol || x.Overload.Volatility == scalar.Volatile
		case *scalar.Subquery:
			c.Sub = true
			for _, o := range x.Outer {
				c.Cols.Add(o)
			}
			if r, ok := x.Input.(Rel); ok {
				c.Vol = c.Vol || r.Props().Volatile
			}
		}
		return true
	})
	return c
}

// Text is the same for equal expressions and differs for others.
func Text(e scalar.Expr) string {
	s := scalar.Canonical(e)
	if !NewCond(e).Sub {
		return s
	}
	scalar.Walk(e, func(x scalar.Expr) bool {
		if q, ok := x.(*scalar.Subquery); ok {
			if r, ok := q.Input.(Rel); ok {
				s += "#" + strconv.Itoa(GroupOf(r).ID)
			}
		}
		return true
	})
	return s
}

// CondsOf divides an expression at its ANDs.
func CondsOf(e scalar.Expr) Conds {
	if a, ok := e.(*scalar.And); ok {
		var out Conds
		for _, x := range a.Args {
			out = append(out, CondsOf(x)...)
		}
		return out
	}
	return Conds{NewCond(e)}
}

// Expr joins conditions with AND; nil if there is none.
func (c Conds) Expr() scalar.Expr {
	switch len(c) {
	case 0:
		return nil
	case 1:
		return c[0].X
	}
	args := make([]scalar.Expr, len(c))
	for i := range c {
		args[i] = c[i].X
	}
	return &scalar.And{Args: args}
}

// Cols are all columns of the conditions.
func (c Conds) Cols() ColSet {
	var s ColSet
	for i := range c {
		s = s.Union(c[i].Cols)
	}
	return s
}

// Split divides conditions by f.
func (c Conds) Split(f func(*Cond) bool) (yes, no Conds) {
	for i := range c {
		if f(&c[i]) {
			yes = append(yes, c[i])
		} else {
			no = append(no, c[i])
		}
	}
	return yes, no
}

// True and False are the constants; Null is an unknown condition.
func True() *scalar.Const  { return &scalar.Const{Value: types.Bool(true), Typ: types.BoolType} }
func False() *scalar.Const { return &scalar.Const{Value: types.Bool(false), Typ: types.BoolType} }
func Null(t *types.Type) *scalar.Const {
	return &scalar.Const{Typ: t}
}

// IsConst tells whether e is the constant b.
func IsConst(e scalar.Expr, b bool) bool {
	c, ok := e.(*scalar.Const)
	return ok && c.Value == types.Datum(types.Bool(b))
}

// IsNullConst tells whether e is a constant NULL.
func IsNullConst(e scalar.Expr) bool {
	c, ok := e.(*scalar.Const)
	return ok && c.Value == nil
}

// IsNull returns a condition that holds if the value of x is NULL. Unlike IS NULL it is false for a
// row of NULLs.
func IsNull(x scalar.Expr) scalar.Expr {
	if x.Type().Family == types.TupleFamily {
		return &scalar.Compare{Op: scalar.IsNotDistinctFrom, Left: x, Right: Null(x.Type())}
	}
	return &scalar.IsNull{X: x}
}

// IsNotNull returns the opposite of IsNull. Unlike IS NOT NULL it is true for a row with a NULL field.
func IsNotNull(x scalar.Expr) scalar.Expr {
	if x.Type().Family == types.TupleFamily {
		return &scalar.Compare{Op: scalar.IsDistinctFrom, Left: x, Right: Null(x.Type())}
	}
	return &scalar.IsNull{X: x, Not: true}
}

// AsVar returns the column that e is, or 0.
func AsVar(e scalar.Expr) scalar.Col {
	if v, ok := e.(*scalar.Var); ok {
		return v.Col
	}
	return 0
}

// EqualCols returns the two columns that a condition makes equal, or zeros.
func (c *Cond) EqualCols() (a, b scalar.Col) {
	if e, ok := c.X.(*scalar.Compare); ok && e.Op == scalar.EQ {
		if a, b = AsVar(e.Left), AsVar(e.Right); a != 0 && b != 0 && a != b {
			return a, b
		}
	}
	return 0, 0
}
