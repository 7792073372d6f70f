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

// windowGroup is window functions with the same partitions and order. Its expressions are over FROM, and are rewritten after grouping.
type windowGroup struct {
	text      string
	partition []scalar.Expr
	order     []sortKey
	funcs     []memo.WindowItem
}

// sortKey is an expression to order by.
type sortKey struct {
	x         scalar.Expr
	desc      bool
	nullsLast bool
}

// window adds a window function to the SELECT and returns its column.
func (b *Builder) window(p *place, e *tree.Func, name string) scalar.Expr {
	c := p.core
	null := memo.Null(types.UnknownType)
	switch {
	case p.inOver:
		b.failf(e.Position(), sqlstate.WindowingError, "window function calls cannot be nested")
		return null
	case p.inAgg:
		b.failf(e.Position(), sqlstate.GroupingError, "aggregate function calls cannot contain window function calls")
		return null
	case c == nil || p.clause == "HAVING":
		b.failf(e.Position(), sqlstate.WindowingError, "window functions are not allowed in %s", p.clause)
		return null
	case e.Distinct:
		b.failf(e.Position(), sqlstate.FeatureNotSupported, "DISTINCT is not implemented for window functions")
		return null
	case len(e.Within) > 0 && (builtins.IsOrderedSet(name) || isHypothetical(name)):
		b.failf(e.Position(), sqlstate.FeatureNotSupported, "OVER is not supported for ordered-set aggregate %s", name)
		return null
	case len(e.OrderBy) > 0:
		b.failf(e.Position(), sqlstate.FeatureNotSupported, "aggregate ORDER BY is not implemented for window functions")
		return null
	}
	b.checkAggregateForm(e, name)
	in := &place{s: p.s, clause: "a window function", core: c, inOver: true}
	spec := b.windowSpec(c, e.Over)
	g := b.windowGroup(in, spec)
	f, t := b.windowFunc(in, e, name)
	if b.err != nil {
		return null
	}
	f.Frame = b.frame(in, spec.Frame, g)
	id := b.m.NewCol(name, t)
	c.made.Add(id)
	g.funcs = append(g.funcs, memo.WindowItem{Col: id, WindowFunc: f})
	return b.m.Var(id)
}

func (b *Builder) windowFunc(in *place, e *tree.Func, name string) (plan.WindowFunc, *types.Type) {
	var f plan.WindowFunc
	args := b.args(in, e)
	if e.Star && name == "count" {
		if name = "count_rows"; len(builtins.Aggregates(name)) == 0 {
			name = "count"
		}
	}
	var params []*types.Type
	var t *types.Type
	var err error
	if b.aggregates[e] != nil {
		f.Agg, params, t, err = b.resolveAggregate(e, name, args)
	} else if len(builtins.WindowFuncs(name)) > 0 {
		f.Func, params, t, err = builtins.ResolveWindow(name, typesOf(args))
	} else {
		f.Agg, params, t, err = builtins.ResolveSessionAggregate(b.cfg.Settings, name, typesOf(args))
		if f.Agg = b.pinnedAggregate(f.Agg); err != nil && len(builtins.Functions(name)) > 0 {
			err = sqlstate.New(sqlstate.WrongObjectType, "OVER specified, but %s is not a window function nor an aggregate function", name)
		}
	}
	if err != nil {
		b.fail(sqlstate.As(err).At(e.Position()))
		return f, types.UnknownType
	}
	for i := range args {
		f.Args = append(f.Args, b.implicit(args[i], params[i], e.Position()))
	}
	if e.Filter != nil {
		p := &place{s: in.s, clause: "FILTER"}
		if !b.cockroach() { // PostgreSQL allows aggregates of the enclosing query here
			p.core, p.inOver = in.core, true
		}
		f.Filter = b.boolean(p, e.Filter, "FILTER")
		if f.Func != nil {
			b.failf(e.Position(), sqlstate.FeatureNotSupported, "FILTER is not implemented for non-aggregate window functions")
		}
	}
	return f, t
}

func (b *Builder) nameWindows(c *core, list []*tree.Window) {
	for i, w := range list {
		if w.Base != "" && !slices.ContainsFunc(list[:i], func(o *tree.Window) bool { return o.Name == w.Base }) {
			b.failf(w.Position(), sqlstate.UndefinedObject, "window %q does not exist", w.Base)
			return
		}
		for _, o := range list[:i] {
			if o.Name == w.Name {
				b.failf(w.Position(), sqlstate.WindowingError, "window %q is already defined", w.Name)
			}
		}
	}
	c.named = list
}

// checkUnusedWindows builds the expressions of named windows that no function uses. They can have
// errors, and an aggregate among them makes the query an aggregation.
func (b *Builder) checkUnusedWindows(c *core, s *scope) {
	in := &place{s: s, clause: "a window function", core: c, inOver: true}
	for _, w := range c.named {
		if slices.Contains(c.usedWindows, w) {
			continue
		}
		for _, e := range b.expand(s, w.PartitionBy) {
			b.expr(in, e)
		}
		for _, o := range b.expandOrder(s, w.OrderBy) {
			b.expr(in, o.X)
		}
	}
}

// windowSpec resolves names of the WINDOW clause.
func (b *Builder) windowSpec(c *core, w *tree.Window) *tree.Window {
	find := func(name string) *tree.Window {
		for _, n := range c.named {
			if n.Name == name {
				c.usedWindows = append(c.usedWindows, n)
				return b.windowSpec(c, &tree.Window{Pos: n.Pos, Base: n.Base, PartitionBy: n.PartitionBy, OrderBy: n.OrderBy, Frame: n.Frame})
			}
		}
		b.failf(w.Position(), sqlstate.UndefinedObject, "window %q does not exist", name)
		return &tree.Window{}
	}
	if w.Ref {
		return find(w.Name)
	}
	if w.Base == "" {
		return w
	}
	base := find(w.Base)
	n := *w
	n.Base = ""
	switch {
	case len(w.PartitionBy) > 0:
		b.failf(w.Position(), sqlstate.WindowingError, "cannot override PARTITION BY clause of window %q", w.Base)
	case len(w.OrderBy) > 0 && len(base.OrderBy) > 0:
		b.failf(w.Position(), sqlstate.WindowingError, "cannot override ORDER BY clause of window %q", w.Base)
	case base.Frame != nil:
		b.failf(w.Position(), sqlstate.WindowingError, "cannot copy window %q because it has a frame clause", w.Base)
	}
	n.PartitionBy = base.PartitionBy
	if len(n.OrderBy) == 0 {
		n.OrderBy = base.OrderBy
	}
	return &n
}

func (b *Builder) windowGroup(in *place, w *tree.Window) *windowGroup {
	g := &windowGroup{}
	for _, e := range b.expand(in.s, w.PartitionBy) {
		x := b.f.Expr(b.known(b.expr(in, e)))
		g.partition = append(g.partition, x)
		g.text += memo.Text(x) + ","
	}
	for _, o := range b.expandOrder(in.s, w.OrderBy) {
		k := b.sortKey(o, b.f.Expr(b.known(b.expr(in, o.X))))
		g.order = append(g.order, k)
		g.text += "|" + memo.Text(k.x)
		if k.desc {
			g.text += " desc"
		}
		if k.nullsLast {
			g.text += " last"
		}
	}
	for _, o := range in.core.windows {
		if o.text == g.text {
			return o
		}
	}
	in.core.windows = append(in.core.windows, g)
	return g
}

// expand puts the columns of a table in the place of t.*.
func (b *Builder) expand(s *scope, list []tree.Expr) []tree.Expr {
	var out []tree.Expr
	for _, e := range list {
		star, ok := e.(*tree.Star)
		if !ok || star.X != nil {
			out = append(out, e)
			continue
		}
		for _, c := range b.star(s, star) {
			parts := []string{c.name}
			if c.table != "" {
				parts = []string{c.table, c.name}
			}
			out = append(out, &tree.ColumnRef{Pos: star.Pos, Parts: parts})
		}
	}
	return out
}

func (b *Builder) expandOrder(s *scope, by []*tree.Order) []*tree.Order {
	var out []*tree.Order
	for _, o := range by {
		if _, ok := o.X.(*tree.Star); !ok {
			out = append(out, o)
			continue
		}
		for _, x := range b.expand(s, []tree.Expr{o.X}) {
			c := *o
			c.X = x
			out = append(out, &c)
		}
	}
	return out
}

func (b *Builder) sortKey(o *tree.Order, x scalar.Expr) sortKey {
	k := sortKey{x: x, desc: o.Desc, nullsLast: o.Desc}
	if b.cfg.NullsLast {
		k.nullsLast = !o.Desc
	}
	if o.NullsFirst != nil {
		k.nullsLast = !*o.NullsFirst
	}
	return k
}

func (b *Builder) orderBy(o *tree.Order, c scalar.Col) plan.Order {
	k := b.sortKey(o, nil)
	b.checkComparable("ordering", c)
	return b.orderOn(c, k)
}

func (b *Builder) frame(in *place, f *tree.Frame, g *windowGroup) plan.Frame {
	if f == nil {
		return plan.Frame{}
	}
	out := plan.Frame{Explicit: true}
	switch f.Mode {
	case "ROWS":
		out.Mode = plan.Rows
	case "GROUPS":
		out.Mode = plan.Groups
		if len(g.order) == 0 {
			b.failf(0, sqlstate.WindowingError, "GROUPS mode requires an ORDER BY clause")
		}
	}
	switch f.Exclude {
	case "CURRENT ROW":
		out.Exclude = plan.ExcludeCurrentRow
	case "GROUP":
		out.Exclude = plan.ExcludeGroup
	case "TIES":
		out.Exclude = plan.ExcludeTies
	}
	out.Start = plan.Bound{Kind: plan.BoundKind(f.Start.Kind), Offset: b.frameOffset(in, f.Mode, f.Start.Offset, g)}
	out.End = plan.Bound{Kind: plan.BoundKind(f.End.Kind), Offset: b.frameOffset(in, f.Mode, f.End.Offset, g)}
	switch {
	case out.Start.Kind == plan.UnboundedFollowing:
		b.failf(0, sqlstate.WindowingError, "frame start cannot be UNBOUNDED FOLLOWING")
	case out.End.Kind == plan.UnboundedPreceding:
		b.failf(0, sqlstate.WindowingError, "frame end cannot be UNBOUNDED PRECEDING")
	case out.Start.Kind > out.End.Kind:
		b.failf(0, sqlstate.WindowingError, "frame starting from %s cannot have %s rows", boundNames[out.Start.Kind], boundNames[out.End.Kind])
	}
	return out
}

// frameOffset types the offset of a frame bound, which is evaluated once for all rows.
func (b *Builder) frameOffset(in *place, mode string, e tree.Expr, g *windowGroup) scalar.Expr {
	if e == nil {
		return nil
	}
	x := b.expr(&place{s: in.s, clause: "window " + mode}, e)
	if memo.ColsOf(x).Intersects(in.core.in.Union(in.core.made)) {
		b.failf(e.Position(), sqlstate.InvalidColumnReference, "argument of %s must not contain variables", mode)
	}
	if mode != "RANGE" && b.cockroach() {
		return b.implicit(x, types.IntType, e.Position())
	}
	if mode != "RANGE" {
		return b.coerce(x, types.IntType, types.Assignment, e.Position())
	}
	if len(g.order) != 1 {
		b.failf(e.Position(), sqlstate.WindowingError, "RANGE with offset PRECEDING/FOLLOWING requires exactly one ORDER BY column")
		return nil
	}
	var t *types.Type
	key := g.order[0].x.Type()
	switch key.Family {
	case types.DateFamily, types.TimeFamily, types.TimeTZFamily, types.TimestampFamily, types.TimestampTZFamily, types.IntervalFamily:
		t = types.IntervalType
	case types.IntFamily:
		t = types.IntType
	case types.FloatFamily:
		t = types.FloatType
	case types.DecimalFamily:
		t = types.DecimalType
	default:
		b.failf(e.Position(), sqlstate.FeatureNotSupported, "RANGE with offset PRECEDING/FOLLOWING is not supported for column type %s", key)
		return nil
	}
	if !b.cockroach() && !builtins.CastAllowed(x.Type(), t, types.Implicit) {
		b.failf(e.Position(), sqlstate.FeatureNotSupported, "RANGE with offset PRECEDING/FOLLOWING is not supported for column type %s and offset type %s", key, x.Type())
	}
	return b.coerce(x, t, types.Assignment, e.Position())
}

var boundNames = [...]string{"the partition's start", "preceding", "current row", "following row", "the partition's end"}

// mid computes expressions between grouping and windows.
type mid struct {
	c     *core
	items []memo.Item
}

func (m *mid) col(x scalar.Expr) scalar.Col {
	if v := memo.AsVar(x); m.c.local(v) {
		return v
	}
	v := m.c.b.m.NewCol("", x.Type())
	m.items = append(m.items, memo.Item{Col: v, X: x})
	return v
}

// inheritsOrder reports whether a window without ORDER BY gets its rows in the order of the subquery
// in FROM, as row_number() OVER () is expected to. That is not possible if a function looks at peers,
// because all rows must remain peers.
func (c *core) inheritsOrder(g *windowGroup) bool {
	if len(g.order) > 0 || len(c.order) == 0 || c.grouping {
		return false
	}
	return !slices.ContainsFunc(g.funcs, func(f memo.WindowItem) bool {
		return f.Func != nil && isHypothetical(f.Func.Name) ||
			f.Frame.Explicit && (f.Frame.Mode != plan.Rows || f.Frame.Exclude == plan.ExcludeGroup || f.Frame.Exclude == plan.ExcludeTies)
	})
}

// regroupWindows rewrites the windows and the functions that return rows for use above GROUP BY. It
// must precede the grouping, because a column that the grouped primary key determines becomes a key.
func (c *core) regroupWindows() {
	regroup := func(x scalar.Expr) scalar.Expr { return c.b.f.Expr(c.grouped(x)) }
	regroupAll := func(list []scalar.Expr) (out []scalar.Expr) {
		for _, x := range list {
			out = append(out, regroup(x))
		}
		return out
	}
	for _, g := range c.windows {
		g.partition = regroupAll(g.partition)
		for i := range g.order {
			g.order[i].x = regroup(g.order[i].x)
		}
		for i := range g.funcs {
			f := &g.funcs[i]
			f.Args = regroupAll(f.Args)
			f.Filter = regroup(f.Filter)
			f.Frame.Start.Offset = regroup(f.Frame.Start.Offset)
			f.Frame.End.Offset = regroup(f.Frame.End.Offset)
		}
	}
	for i := range c.sets {
		c.sets[i].Args = regroupAll(c.sets[i].Args)
	}
}

// overWindows computes the window functions, and then the functions that return rows. Their
// expressions must have been regrouped.
func (c *core) overWindows(in memo.Rel) memo.Rel {
	b := c.b
	m := &mid{c: c}
	var nodes []*memo.Window
	for _, g := range c.windows {
		w := &memo.Window{}
		for _, x := range g.partition {
			w.Partition = append(w.Partition, m.col(x))
		}
		c.b.checkComparable("equality", w.Partition...)
		for _, k := range g.order {
			w.Order = append(w.Order, b.orderOn(m.col(k.x), k))
			c.b.checkComparable("ordering", w.Order[len(w.Order)-1].Col)
		}
		inherits := c.inheritsOrder(g)
		if inherits {
			w.Order = c.order
		}
		for _, f := range g.funcs {
			if inherits && !f.Frame.Explicit { // without ORDER BY the default frame is the whole partition
				f.Frame = plan.Frame{Explicit: true, Mode: plan.Rows, End: plan.Bound{Kind: plan.UnboundedFollowing}}
			}
			w.Funcs = append(w.Funcs, f)
		}
		nodes = append(nodes, w)
	}
	if len(m.items) > 0 {
		in = b.f.Project(in, in.Props().Out, m.items)
	}
	for _, w := range nodes {
		w.Input = in
		in = b.f.Add(w)
	}
	if len(c.sets) > 0 {
		in = c.projectSets(in)
	}
	return in
}
