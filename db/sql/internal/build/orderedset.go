package build

import (
	"slices"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// checkAggregateForm fails for clauses that the aggregate does not take, or requires and lacks.
func (b *Builder) checkAggregateForm(e *tree.Func, name string) {
	orderedSet, within := builtins.IsOrderedSet(name) || isHypothetical(name), len(e.Within) > 0
	switch {
	case within && len(e.OrderBy) > 0:
		b.failf(e.Position(), sqlstate.SyntaxError, "cannot use multiple ORDER BY clauses with WITHIN GROUP")
	case within && e.Distinct:
		b.failf(e.Position(), sqlstate.SyntaxError, "cannot use DISTINCT with WITHIN GROUP")
	case within && !orderedSet:
		b.failf(e.Position(), sqlstate.WrongObjectType, "%s is not an ordered-set aggregate, so it cannot have WITHIN GROUP", name)
	case !within && builtins.IsOrderedSet(name):
		b.failf(e.Position(), sqlstate.WrongObjectType, "WITHIN GROUP is required for ordered-set aggregate %s", name)
	case builtins.IsOrderedSet(name) && len(e.Within) > 1, isHypothetical(name) && within && len(e.Args) != len(e.Within):
		b.failf(e.Position(), sqlstate.UndefinedFunction, "function %s with %d direct arguments and %d ordering columns does not exist", name, len(e.Args), len(e.Within))
	case name == "count" && len(e.Args) == 0 && !e.Star && !b.cockroach():
		b.failf(e.Position(), sqlstate.WrongObjectType, "count(*) must be used to call a parameterless aggregate function")
	}
}

// checkDirectArguments fails unless the arguments before WITHIN GROUP have one value in each group.
func (c *core) checkDirectArguments(args []scalar.Expr) {
	c.grouping = true
	for _, x := range args {
		c.grouped(x)
	}
}

// checkDistinctOrder fails if an aggregate with DISTINCT is ordered by something other than an
// argument: the value would be that of an arbitrary duplicate.
func (b *Builder) checkDistinctOrder(o *tree.Order, x scalar.Expr, args []scalar.Expr) {
	text := memo.Text(x)
	if !b.cockroach() && !slices.ContainsFunc(args, func(a scalar.Expr) bool { return memo.Text(b.known(a)) == text }) {
		b.failf(o.Position(), sqlstate.InvalidColumnReference, "in an aggregate with DISTINCT, ORDER BY expressions must appear in argument list")
	}
}

// onlyIf returns an expression that evaluates x only for the rows that an aggregate's FILTER keeps.
func onlyIf(filter, x scalar.Expr) scalar.Expr {
	if filter == nil || memo.AsVar(x) != 0 || memo.NewCond(filter).Vol {
		return x
	}
	return nullUnless(filter, x)
}

// nullUnless returns an expression that is x if cond is true, and otherwise NULL.
func nullUnless(cond, x scalar.Expr) scalar.Expr {
	return &scalar.Case{Whens: []scalar.When{{Cond: cond, Then: x}}, Typ: x.Type()}
}

// isHypothetical reports whether a window function also serves as an aggregate with WITHIN GROUP.
func isHypothetical(name string) bool {
	return name == "rank" || name == "dense_rank" || name == "percent_rank" || name == "cume_dist"
}

// hypothetical builds rank(args) WITHIN GROUP (ORDER BY ...) and its relatives: the result of the
// window function for an additional row with the values args. It counts the rows that sort before
// that row, so nothing needs to be sorted.
func (b *Builder) hypothetical(in *place, e *tree.Func, name string, args []scalar.Expr) scalar.Expr {
	if b.err != nil {
		return memo.Null(types.UnknownType)
	}
	pos := e.Position()
	var filter scalar.Expr = memo.True()
	if e.Filter != nil {
		filter = b.boolean(in, e.Filter, "FILTER")
	}
	// cume_dist counts the peers of the row too.
	var before scalar.Expr = &scalar.Const{Value: types.Bool(name == "cume_dist"), Typ: types.BoolType}
	keys := make([]scalar.Expr, len(args))
	for i, o := range slices.Backward(e.Within) {
		keys[i] = b.known(b.expr(in, o.X))
		before = b.sortsBefore(b.sortKey(o, keys[i]), args[i], before, pos)
	}
	count := func(cond scalar.Expr, distinct ...scalar.Expr) scalar.Expr {
		f, _, t, err := builtins.ResolveAggregate("count", typesOf(distinct))
		if err != nil || b.err != nil {
			b.fail(err)
			return memo.Null(types.IntType)
		}
		return in.core.aggregate(plan.Agg{Func: f, Args: distinct, Distinct: len(distinct) > 0, Filter: b.f.Expr(cond)}, name, t)
	}
	next := func(x scalar.Expr) scalar.Expr {
		return b.operator(pos, "+", x, &scalar.Const{Value: types.Int(1), Typ: types.IntType})
	}
	ratio := func(x, y scalar.Expr) scalar.Expr {
		return b.operator(pos, "/", b.explicit(x, types.FloatType, pos), b.explicit(y, types.FloatType, pos))
	}
	before = &scalar.And{Args: []scalar.Expr{filter, before}}
	switch name {
	case "rank":
		return next(count(before))
	case "dense_rank":
		return next(count(before, &scalar.Tuple{Items: keys, Typ: types.TupleOf(typesOf(keys), nil)}))
	case "percent_rank":
		return ratio(count(before), b.function(pos, "greatest", count(filter), &scalar.Const{Value: types.Int(1), Typ: types.IntType}))
	}
	return ratio(next(count(before)), next(count(filter)))
}

// sortsBefore returns a condition that holds if the key sorts before value, or is its peer and tie holds.
func (b *Builder) sortsBefore(k sortKey, value, tie scalar.Expr, pos int) scalar.Expr {
	op := "<"
	if k.desc {
		op = ">"
	}
	less := b.plainOperator(pos, op, k.x, value)
	if c, ok := less.(*scalar.Compare); ok && c.Left.Type().Family == types.TupleFamily {
		less = builtins.CompareAsRecords(c) // a NULL field has its place in the order
	}
	first, last := memo.IsNull, memo.IsNotNull
	if k.nullsLast {
		first, last = last, first
	}
	return &scalar.Or{Args: []scalar.Expr{
		b.inDialectOrder(less),
		&scalar.And{Args: []scalar.Expr{first(k.x), last(b.known(value))}},
		&scalar.And{Args: []scalar.Expr{b.operator(pos, "IS NOT DISTINCT FROM", k.x, value), tie}},
	}}
}
