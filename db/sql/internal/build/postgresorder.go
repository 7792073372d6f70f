package build

import (
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// In an index, NaN is the lowest number, and NULL is the lowest element or field. In the PostgreSQL
// dialect both are highest. The builder decides between the two orders, and the plan names its choice.

// ordersAsPostgres reports whether values of t need another order than that of an index.
func (b *Builder) ordersAsPostgres(t *types.Type) bool {
	return !b.cockroach() && !b.inKeyOrder && types.HasTwoOrders(t)
}

// inDialectOrder makes a comparison use the order of the dialect. It returns other expressions unchanged.
func (b *Builder) inDialectOrder(x scalar.Expr) scalar.Expr {
	if c, ok := x.(*scalar.Compare); ok && !b.cockroach() && !b.inKeyOrder {
		return scalar.InPostgresOrder(c)
	}
	return x
}

// orderOn returns the order of a key whose value is in col.
func (b *Builder) orderOn(col scalar.Col, k sortKey) plan.Order {
	return plan.Order{Col: col, Desc: k.desc, NullsLast: k.nullsLast, Postgres: b.ordersAsPostgres(b.typeOf(col))}
}

// keyOrderCall builds the text that catalog.InKeyOrder returns. It returns nil for other calls.
func (b *Builder) keyOrderCall(p *place, e *tree.Func) scalar.Expr {
	if e.Name[0] != catalog.KeyOrderFunction || !b.inStored && !b.internal || len(e.Args) != 1 {
		return nil
	}
	defer func(was bool) { b.inKeyOrder = was }(b.inKeyOrder)
	b.inKeyOrder = true
	return b.expr(p, e.Args[0])
}

// refusingNaN returns x, which fails in the PostgreSQL dialect if the row has NaN in the range key of t.
// Such a row lies in the lowest partition, and PostgreSQL would put it into the highest.
func (b *Builder) refusingNaN(t *catalog.Table, row []column, x scalar.Expr) scalar.Expr {
	if b.cockroach() || t.PartitionKey == nil || t.PartitionKey.Strategy != catalog.ByRange {
		return x
	}
	for _, text := range t.PartitionKey.Exprs {
		key := b.stored(inComputed, text, row, nil)
		if nan, err := types.ParseText("NaN", key.Type(), nil); err == nil && types.IsNaN(nan) {
			isNaN := &scalar.Compare{Op: scalar.EQ, Left: key, Right: &scalar.Const{Value: nan, Typ: key.Type()}}
			x = &scalar.Case{Typ: x.Type(), Else: x, Whens: []scalar.When{{Cond: isNaN, Then: raise(x.Type(), nil, func([]types.Datum) error {
				return sqlstate.New(sqlstate.FeatureNotSupported, "NaN in the partition key of relation %q is not supported", t.Name)
			})}}}
		}
	}
	return x
}
