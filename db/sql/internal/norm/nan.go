package norm

import (
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
)

// nanIsHighest rewrites an inequality in PostgreSQL's order with comparisons that an index can serve:
// x > 5 becomes x > 5 OR x = NaN, and x < 5 becomes x < 5 AND x <> NaN.
//
// Precondition: one operand is a constant number other than NaN. The other one is a converted integer,
// or may be evaluated twice.
func nanIsHighest(f *Factory, e scalar.Expr) scalar.Expr {
	call, ok := e.(*scalar.Call)
	if !ok || call.Overload.Inequality == nil {
		return nil
	}
	op, x, limit := *call.Overload.Inequality, call.Args[0], call.Args[1]
	if _, constant := x.(*scalar.Const); constant {
		op, x, limit = op.Swap(), limit, x
	}
	if !isNeverNaN(limit) {
		return nil
	}
	plain := &scalar.Compare{Op: op, Left: x, Right: limit}
	if isNeverNaN(x) {
		return f.top(plain)
	}
	nan, err := types.ParseText("NaN", x.Type(), nil)
	if _, constant := limit.(*scalar.Const); !constant || err != nil || !types.IsNaN(nan) || memo.NewCond(x).Sub || memo.NewCond(x).Vol {
		return nil
	}
	isNaN := &scalar.Compare{Op: scalar.EQ, Left: x, Right: &scalar.Const{Value: nan, Typ: x.Type()}}
	if op == scalar.GT || op == scalar.GE {
		return f.top(&scalar.Or{Args: []scalar.Expr{f.top(plain), f.top(isNaN)}})
	}
	isNaN.Op = scalar.NE
	return f.top(&scalar.And{Args: []scalar.Expr{f.top(plain), f.top(isNaN)}})
}

// isNeverNaN reports whether x is a number that cannot be NaN.
func isNeverNaN(x scalar.Expr) bool {
	switch family := x.Type().Family; x := x.(type) {
	case *scalar.Const:
		return family != types.ArrayFamily && family != types.TupleFamily && x.Value != nil && !types.IsNaN(x.Value)
	case *scalar.Cast:
		return x.X.Type().Family == types.IntFamily
	}
	return x.Type().Family == types.IntFamily
}
