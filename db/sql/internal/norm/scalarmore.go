package norm

import (
	"math"
	"slices"

	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
)

// unwrapCast rewrites x::DECIMAL < 5 as x < 5, so that an index of x can be used.
//
// Precondition: x is a column, the cast preserves values and their order (see widens), and the
// constant converts to x's type. If it does so only by rounding, the operator is an inequality,
// which is adjusted.
func unwrapCast(f *Factory, e scalar.Expr) scalar.Expr {
	c, ok := e.(*scalar.Compare)
	if !ok || f.cfg.Eval == nil {
		return nil
	}
	cast, ok := c.Left.(*scalar.Cast)
	v, isConst := c.Right.(*scalar.Const)
	if !ok || !isConst || v.Value == nil || !widens(cast.X.Type(), cast.Typ) {
		return nil
	}
	if memo.AsVar(cast.X) == 0 {
		return nil
	}
	back, err := f.cfg.Eval(&scalar.Cast{X: v, Typ: cast.X.Type()})
	if err != nil || back == nil {
		return nil
	}
	again, err := f.cfg.Eval(&scalar.Cast{X: &scalar.Const{Value: back, Typ: cast.X.Type()}, Typ: cast.Typ})
	if err != nil {
		return nil
	}
	op := c.Op
	if d := types.Compare(again, v.Value); d != 0 {
		// The constant lies between two values of the column's type: x > 4.6 is x >= 5, which is what 4.6 became.
		switch {
		case op == scalar.LT || op == scalar.LE:
			op = scalar.LE
			if d > 0 {
				op = scalar.LT
			}
		case op == scalar.GT || op == scalar.GE:
			op = scalar.GE
			if d < 0 {
				op = scalar.GT
			}
		default:
			return nil
		}
	}
	return f.top(&scalar.Compare{Op: op, Left: cast.X, Right: &scalar.Const{Value: back, Typ: cast.X.Type()}})
}

// widens tells whether every value of from has an equal one of its own in to, in the same order.
func widens(from, to *types.Type) bool {
	switch from.Family {
	case types.IntFamily:
		return to.Family == types.IntFamily && to.Width >= from.Width || to.Family == types.DecimalFamily && to.Precision == 0 || to.Family == types.FloatFamily && from.Width <= 32 && to.Width == 64
	case types.FloatFamily:
		return to.Family == types.FloatFamily && to.Width >= from.Width
	case types.DecimalFamily:
		return to.Family == types.DecimalFamily && to.Precision == 0
	case types.StringFamily:
		return to.Family == types.StringFamily && to.Width == 0 && from.OID != types.OIDBPChar && from.OID != types.OIDChar
	case types.DateFamily:
		return to.Family == types.TimestampFamily
	}
	return false
}

// simplifyCase removes the branches of a CASE that cannot be taken.
//
// Precondition: the operand or a condition is a constant.
func simplifyCase(f *Factory, e scalar.Expr) scalar.Expr {
	c, ok := e.(*scalar.Case)
	if !ok {
		return nil
	}
	if c.X != nil {
		if _, ok := c.X.(*scalar.Const); !ok {
			return nil
		}
		n := &scalar.Case{Else: c.Else, Typ: c.Typ}
		for _, w := range c.Whens {
			n.Whens = append(n.Whens, scalar.When{Cond: f.top(&scalar.Compare{Op: scalar.EQ, Left: c.X, Right: w.Cond}), Then: w.Then})
		}
		return f.top(n)
	}
	for i, w := range c.Whens {
		v, ok := w.Cond.(*scalar.Const)
		if !ok {
			continue
		}
		n := &scalar.Case{Whens: slices.Clone(c.Whens[:i]), Typ: c.Typ}
		if v.Value == types.Datum(types.Bool(true)) {
			n.Else = w.Then
		} else {
			n.Whens, n.Else = append(n.Whens, c.Whens[i+1:]...), c.Else
		}
		if len(n.Whens) > 0 {
			return f.top(n)
		}
		if n.Else == nil {
			return memo.Null(c.Typ)
		}
		return n.Else
	}
	return nil
}

// simplifyCoalesce removes NULL arguments of COALESCE, and those after a constant.
//
// Precondition: an argument is a constant.
func simplifyCoalesce(f *Factory, e scalar.Expr) scalar.Expr {
	c, ok := e.(*scalar.Coalesce)
	if !ok {
		return nil
	}
	var args []scalar.Expr
	for _, a := range c.Args {
		if memo.IsNullConst(a) {
			continue
		}
		args = append(args, a)
		if _, ok := a.(*scalar.Const); ok {
			break
		}
	}
	switch {
	case len(args) == 0:
		return memo.Null(c.Typ)
	case len(args) == 1:
		return args[0]
	case len(args) == len(c.Args):
		return nil
	}
	return &scalar.Coalesce{Args: args, Typ: c.Typ}
}

// fieldOfTuple replaces a field of a row constructor by its expression.
//
// Precondition: the row is not volatile.
func fieldOfTuple(_ *Factory, e scalar.Expr) scalar.Expr {
	x, ok := e.(*scalar.Field)
	if !ok {
		return nil
	}
	t, ok := x.X.(*scalar.Tuple)
	if !ok || memo.NewCond(t).Vol {
		return nil
	}
	return t.Items[x.Index]
}

// orToIn rewrites x = 1 OR x = 2 as x IN (1, 2).
//
// Precondition: at least two operands compare the same column with constants.
func orToIn(f *Factory, e scalar.Expr) scalar.Expr {
	o, ok := e.(*scalar.Or)
	if !ok {
		return nil
	}
	var x *scalar.Var
	first := -1
	var list, rest []scalar.Expr
	for _, a := range o.Args {
		v, values := equalities(a)
		if v == nil || x != nil && x.Col != v.Col {
			rest = append(rest, a)
			continue
		}
		if x == nil {
			x, first = v, len(rest)
		} else {
			first = min(first, len(rest))
		}
		list = append(list, values...)
	}
	if x == nil || len(o.Args)-len(rest) < 2 {
		return nil
	}
	return f.top(join(slices.Insert(rest, first, f.top(&scalar.In{X: x, List: list})), false))
}

// equalities returns the constants that an expression compares a column with.
func equalities(e scalar.Expr) (*scalar.Var, []scalar.Expr) {
	switch e := e.(type) {
	case *scalar.Compare:
		v, ok := e.Left.(*scalar.Var)
		if _, isConst := e.Right.(*scalar.Const); ok && isConst && e.Op == scalar.EQ {
			return v, []scalar.Expr{e.Right}
		}
	case *scalar.In:
		v, ok := e.X.(*scalar.Var)
		if ok && !slices.ContainsFunc(e.List, func(x scalar.Expr) bool { _, is := x.(*scalar.Const); return !is }) {
			return v, e.List
		}
	}
	return nil, nil
}

// factorOr rewrites (a AND b) OR (a AND c) as a AND (b OR c), so that a can be pushed down alone.
//
// Precondition: a occurs in every operand, is small, has no subquery and is not volatile.
func factorOr(f *Factory, e scalar.Expr) scalar.Expr {
	o, ok := e.(*scalar.Or)
	if !ok {
		return nil
	}
	first := memo.CondsOf(o.Args[0])
	if len(first) > 32 {
		return nil
	}
	var common []scalar.Expr
	var keys []string
	for i := range first {
		if first[i].Vol || first[i].Sub || !isSmall(first[i].X) {
			continue
		}
		key := memo.Text(first[i].X)
		if !slices.ContainsFunc(o.Args[1:], func(a scalar.Expr) bool { return !hasPart(a, key) }) {
			common, keys = append(common, first[i].X), append(keys, key)
		}
	}
	if len(common) == 0 {
		return nil
	}
	var rest []scalar.Expr
	for _, a := range o.Args {
		_, left := memo.CondsOf(a).Split(func(c *memo.Cond) bool { return isSmall(c.X) && slices.Contains(keys, memo.Text(c.X)) })
		if len(left) == 0 {
			return f.top(join(common, true)) // a OR (a AND b) is a
		}
		rest = append(rest, left.Expr())
	}
	return f.top(join(append(common, f.top(&scalar.Or{Args: rest})), true))
}

func hasPart(e scalar.Expr, key string) bool {
	if a, ok := e.(*scalar.And); ok {
		return slices.ContainsFunc(a.Args, func(x scalar.Expr) bool { return isSmall(x) && memo.Text(x) == key })
	}
	return isSmall(e) && memo.Text(e) == key
}

// limitOf returns the value of a constant LIMIT or OFFSET; +Inf if it is not known.
func limitOf(e scalar.Expr) float64 {
	if c, ok := e.(*scalar.Const); ok && c.Value != nil {
		if n, ok := c.Value.(types.Int); ok {
			return float64(n)
		}
	}
	return math.Inf(1)
}
