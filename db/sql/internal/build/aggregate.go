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

// withoutStars is the SELECT list as positions count it.
func (c *core) withoutStars(items []tree.SelectItem) (out []tree.SelectItem) {
	for _, it := range items {
		if s, ok := it.X.(*tree.Star); !ok || s.X != nil {
			out = append(out, it)
			continue
		}
		for _, x := range c.b.expand(c.s, []tree.Expr{it.X}) {
			out = append(out, tree.SelectItem{X: x})
		}
	}
	return out
}

// owner finds the outer query that an aggregate belongs to: the nearest one whose columns its arguments name, if they name none of the
// query that it stands in. Otherwise it is nil.
func (b *Builder) owner(p *place, e *tree.Func) *scope {
	if p.s == nil || p.s.parent == nil {
		return nil
	}
	// To find out is to build the arguments once more, and with them the aggregates in their subqueries: without the note, twice as often with
	// each level.
	up, known := b.owners[e]
	if !known {
		up = b.levelsUp(p, e)
		if b.owners == nil {
			b.owners = map[*tree.Func]int{}
		}
		b.owners[e] = up
	}
	if up == 0 {
		return nil
	}
	s := p.s
	for ; up > 0 && s != nil; up-- {
		s = s.parent
	}
	return s
}

// levelsUp returns how many scopes above its own an aggregate's owner is. The direct arguments of
// an ordered-set aggregate do not decide that, and must not come from a scope below the owner.
func (b *Builder) levelsUp(p *place, e *tree.Func) int {
	in := &place{s: p.s, clause: "an aggregate", inAgg: true}
	var direct, named memo.ColSet
	for _, x := range b.args(in, e) {
		direct = direct.Union(memo.ColsOf(x))
	}
	if len(e.Within) == 0 {
		direct, named = named, direct
	}
	more := slices.Concat(e.OrderBy, e.Within)
	if e.Filter != nil {
		more = append(more, &tree.Order{X: e.Filter})
	}
	for _, o := range more {
		named = named.Union(memo.ColsOf(b.expr(in, o.X)))
	}
	up := max(p.s.levelOf(named), 0)
	if level := p.s.levelOf(direct); level >= 0 && level < up {
		b.failf(e.Position(), sqlstate.GroupingError, "outer-level aggregate cannot contain a lower-level variable in its direct arguments")
	}
	return up
}

// levelOf returns the distance to the nearest scope that has one of the columns, or -1.
func (s *scope) levelOf(cols memo.ColSet) int {
	for up := 0; s != nil; s, up = s.parent, up+1 {
		if slices.ContainsFunc(s.cols, func(c column) bool { return cols.Has(c.id) }) || s.core != nil && s.core.made.Intersects(cols) {
			return up
		}
	}
	return -1
}

// outerAggregate adds an aggregate to an outer query. For the query that it stands in, it is a value from outside.
func (b *Builder) outerAggregate(s *scope, e *tree.Func, name string) scalar.Expr {
	if s.core == nil || !s.core.open {
		b.failf(e.Position(), sqlstate.GroupingError, "aggregate functions are not allowed in this clause of the outer query, whose columns %s takes", name)
		return memo.Null(types.UnknownType)
	}
	return b.newAggregate(&place{s: s, core: s.core}, s.core, e, name)
}

// resolveAggregate returns the overload for a call, with the types of its parameters and result. In
// CockroachDB's dialect an ambiguous NULL counts as an integer.
func (b *Builder) resolveAggregate(e *tree.Func, name string, args []scalar.Expr) (*scalar.Aggregate, []*types.Type, *types.Type, error) {
	if f := b.aggregates[e]; f != nil {
		return f, f.Params, f.Returns(nil), nil
	}
	f, params, result, err := builtins.ResolveSessionAggregate(b.cfg.Settings, name, typesOf(args))
	if f = b.pinnedAggregate(f); err == nil && b.findsRows && result.IsRecord() { // min and max of ctid
		own := *f
		own.Params, own.Partial, own.Final, own.Returns = typesOf(args), nil, "", func([]*types.Type) *types.Type { return args[0].Type() }
		return &own, own.Params, args[0].Type(), nil
	}
	if err == nil && (name == "min" || name == "max") && !b.cockroach() {
		if b.ordersAsPostgres(result) {
			f = builtins.PostgresExtreme(f)
		} else if t := args[0].Type(); t.OID == types.OIDBPChar { // its width decides the padding
			result = t.WithoutDomain()
		}
	}
	if b.nullDecides(err, args) {
		if f, params, result, err := builtins.ResolveAggregate(name, slices.Repeat([]*types.Type{types.IntType}, len(args))); err == nil {
			return f, params, result, nil
		}
	}
	return f, params, result, err
}

// nullDecides reports that a call has several meanings because of a NULL among its arguments. CockroachDB does not mind: each gives NULL.
func (b *Builder) nullDecides(err error, args []scalar.Expr) bool {
	return err != nil && b.cockroach() && sqlstate.CodeOf(err) == sqlstate.AmbiguousFunction && slices.ContainsFunc(args, bareNull)
}

// projectSets runs the functions that return rows: those side by side whose arguments are there, then those that take their results.
func (c *core) projectSets(in memo.Rel) memo.Rel {
	for left := c.sets; len(left) > 0; {
		var missing memo.ColSet
		for _, f := range left {
			missing = missing.Union(memo.SetOf(f.Cols...))
		}
		var now, later []plan.SetFunc
		for _, f := range left {
			if slices.ContainsFunc(f.Args, func(x scalar.Expr) bool { return memo.ColsOf(x).Intersects(missing) }) {
				later = append(later, f)
			} else {
				now = append(now, f)
			}
		}
		in, left = c.b.f.Add(&memo.ProjectSet{Input: in, Funcs: now}), later
	}
	return in
}
