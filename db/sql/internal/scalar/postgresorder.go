package scalar

import "simulacrum/db/sql/types"

// postgresInequalities are <, <=, > and >= in the order of types.ComparePostgres. Other nodes do not
// know them, so they run at the gateway.
var postgresInequalities = []*Overload{postgresInequality(LT), postgresInequality(LE), postgresInequality(GT), postgresInequality(GE)}

func postgresInequality(op CompareOp) *Overload {
	return &Overload{Name: op.String(), Params: []*types.Type{types.AnyType, types.AnyType}, Volatility: Immutable, Inequality: &op,
		Returns: func([]*types.Type) *types.Type { return types.BoolType },
		Eval: func(_ *Context, a []types.Datum) (types.Datum, error) {
			if row, ok := a[0].(*types.Tuple); ok {
				return compareTuples(op, row, a[1].(*types.Tuple), types.ComparePostgres), nil
			}
			return types.Bool(op.holds(types.ComparePostgres(a[0], a[1]))), nil
		}}
}

// InPostgresOrder returns c, or a call that replaces it if PostgreSQL can order its operands differently.
func InPostgresOrder(c *Compare) Expr {
	for _, o := range postgresInequalities {
		if *o.Inequality == c.Op && (hasTwoOrders(c.Left) || hasTwoOrders(c.Right)) {
			return &Call{Overload: o, Args: []Expr{c.Left, c.Right}, Typ: types.BoolType}
		}
	}
	return c
}

func hasTwoOrders(x Expr) bool {
	if t := x.Type(); t.Family == types.TupleFamily && len(t.Fields) > 0 { // a NULL field makes the result NULL in both
		return types.HasTwoOrders(t.Fields...)
	}
	return types.HasTwoOrders(x.Type())
}
