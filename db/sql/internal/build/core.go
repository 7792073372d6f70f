package build

import (
	"cmp"
	"slices"

	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// core is one SELECT while it is built: it collects what has to be computed between FROM and the list of results.
//
//	FROM, WHERE -> pre -> GROUP BY -> HAVING -> windows -> functions that return rows -> results -> DISTINCT -> ORDER BY, LIMIT
type core struct {
	b     *Builder
	s     *scope      // of FROM
	in    memo.ColSet // what FROM gives: other columns are those of outer queries
	order []plan.Order
	pre   []memo.Item // computed before grouping
	preAt map[string]scalar.Col

	open        bool // aggregates may be added: GROUP BY is built, and no argument of one is being built
	grouping    bool // GROUP BY, HAVING or an aggregate was written
	hasSets     bool // GROUP BY has grouping sets
	keys        []groupKey
	sets        []plan.SetFunc
	groups      [][]int // of grouping sets: numbers of keys; nil: one set of all
	setOf       []groupingCall
	aggs        []memo.AggItem
	aggAt       map[string]scalar.Col
	windows     []*windowGroup
	named       []*tree.Window
	usedWindows []*tree.Window // of named
	made        memo.ColSet    // columns of aggregates, window functions and functions that return rows
}

// groupKey is an expression of GROUP BY.
type groupKey struct {
	x    scalar.Expr
	text string
	// written is the text before constants were folded.
	written string
	col     scalar.Col // before grouping
	out     scalar.Col // after it: another one only with grouping sets, where it may be NULL
	// items are the positions in the SELECT list by which GROUP BY named the key.
	items []int
	// repeats is set if the key was named by an item that repeats an earlier one. As in PostgreSQL it is
	// a key of its own, which a grouping set can lack although it has the earlier one.
	repeats bool
}

func (b *Builder) newCore(s *scope, in memo.ColSet, order []plan.Order) *core {
	c := &core{b: b, s: s, in: in, order: order, preAt: map[string]scalar.Col{}, aggAt: map[string]scalar.Col{}}
	s.core = c
	return c
}

// before returns the column of an expression that is computed before grouping.
func (c *core) before(x scalar.Expr) scalar.Col {
	x = c.b.f.Expr(x)
	if v := memo.AsVar(x); c.in.Has(v) {
		return v
	}
	text := memo.Text(x)
	if v := c.preAt[text]; v != 0 && !memo.NewCond(x).Vol {
		return v
	}
	v := c.b.m.NewCol("", x.Type())
	c.pre, c.preAt[text] = append(c.pre, memo.Item{Col: v, X: x}), v
	return v
}

// local tells whether a column is one of this query, before or after grouping.
func (c *core) local(v scalar.Col) bool {
	return v != 0 && (c.in.Has(v) || c.made.Has(v) || slices.ContainsFunc(c.keys, func(k groupKey) bool { return k.out == v }))
}

// aggregate returns the column of an aggregate; equal ones share it.
func (c *core) aggregate(a plan.Agg, name string, t *types.Type) scalar.Expr {
	text := a.Func.Name + "(" + memo.Text(&scalar.Tuple{Items: a.Args, Typ: types.TupleOf(nil, nil)}) + ")"
	if a.Distinct {
		text += " distinct"
	}
	if a.Filter != nil {
		text += " filter " + memo.Text(a.Filter)
	}
	for _, o := range a.OrderBy {
		text += " by " + memo.SetOf(o.Col).String()
		if o.Desc {
			text += "d"
		}
		if o.NullsLast {
			text += "l"
		}
	}
	c.grouping = true
	id := c.aggAt[text]
	if id == 0 {
		id = c.b.m.NewCol(name, t)
		c.aggAt[text] = id
		c.made.Add(id)
		c.aggs = append(c.aggs, memo.AggItem{Col: id, Agg: a})
	}
	return c.b.m.Var(id)
}

// groupBy types the expressions of GROUP BY.
func (c *core) groupBy(list []tree.Expr, items []tree.SelectItem) {
	b := c.b
	sets := [][]int{nil}
	several := false
	if len(list) > 0 {
		list, items = b.expand(c.s, list), c.withoutStars(items)
	}
	c.hasSets = slices.ContainsFunc(list, func(e tree.Expr) bool { _, ok := e.(*tree.GroupingSet); return ok })
	for _, e := range list {
		b.noConstant(e, "GROUP BY")
		g, ok := e.(*tree.GroupingSet)
		if !ok {
			for i := range sets {
				sets[i] = append(sets[i][:len(sets[i]):len(sets[i])], c.keyOf(e, items)...)
			}
			continue
		}
		several = true
		// Several items multiply: each set of this one with each that was there.
		var product [][]int
		for _, old := range sets {
			for _, n := range c.groupingSets(g, items) {
				product = append(product, slices.Concat(old, n))
			}
		}
		if sets = product; len(sets) > 4096 {
			b.failf(e.Position(), sqlstate.ProgramLimitExceeded, "too many grouping sets present (maximum 4096)")
			return
		}
	}
	c.grouping = c.grouping || len(list) > 0
	if several {
		for i := range sets {
			slices.Sort(sets[i])
			sets[i] = slices.Compact(sets[i])
		}
		c.groups = sets
		for i := range c.keys {
			c.separate(&c.keys[i])
			c.keys[i].out = b.copies([]scalar.Col{c.keys[i].col})[0]
			c.made.Add(c.keys[i].out)
		}
	}
}

// keyOf returns the positions of the keys that an item of GROUP BY means, and adds those that are new.
// A row means several keys.
func (c *core) keyOf(e tree.Expr, items []tree.SelectItem) []int {
	b := c.b
	if r, ok := e.(*tree.Row); ok && !r.Explicit {
		var out []int
		for _, x := range r.Items {
			out = append(out, c.keyOf(x, items)...)
		}
		return out
	}
	p := &place{s: c.s, clause: "GROUP BY"}
	item := -1
	if n, ok := e.(*tree.NumLit); ok {
		i, ok := ordinal(n)
		if !ok || i < 1 || i > len(items) {
			b.failf(e.Position(), sqlstate.InvalidColumnReference, "GROUP BY position %s is not in select list", n.Text)
			return nil
		}
		item = i - 1
	} else if r, ok := e.(*tree.ColumnRef); ok && len(r.Parts) == 1 {
		// A column of FROM comes before a name of the list.
		if _, found := c.s.named(r.Parts); found == 0 {
			item = slices.IndexFunc(items, func(it tree.SelectItem) bool { return cmp.Or(it.As, figureName(it.X)) == r.Parts[0] })
		}
	}
	repeats := false
	if item >= 0 {
		e = items[item].X
		written := tree.String(e)
		repeats = slices.ContainsFunc(items[:item], func(it tree.SelectItem) bool { return tree.String(it.X) == written })
	}
	unfolded := b.known(b.expr(p, e))
	x := b.f.Expr(unfolded)
	text, written := memo.Text(b.f.Canonical().Expr(unfolded)), memo.Text(unfolded)
	// A grouping set can have one of two keys that only simplification makes equal, such as a and coalesce(NULL, a).
	i := slices.IndexFunc(c.keys, func(k groupKey) bool {
		return k.text == text && (!c.hasSets || k.written == written) && k.repeats == repeats && (!repeats || slices.Contains(k.items, item))
	})
	if i < 0 {
		col := c.before(x)
		b.checkComparable("equality", col)
		if !repeats && slices.ContainsFunc(c.keys, func(k groupKey) bool { return k.col == col && !k.repeats }) {
			col = b.copies([]scalar.Col{col})[0]
			c.pre = append(c.pre, memo.Item{Col: col, X: x})
		}
		i, c.keys = len(c.keys), append(c.keys, groupKey{x: x, text: text, written: written, col: col, out: col, repeats: repeats})
	}
	if item >= 0 {
		c.keys[i].items = append(c.keys[i].items, item)
	}
	return []int{i}
}

func ordinal(n *tree.NumLit) (int, bool) {
	i := 0
	for _, d := range n.Text {
		if d < '0' || d > '9' || i > 1<<20 {
			return 0, false
		}
		i = i*10 + int(d-'0')
	}
	return i, true
}

// keyWritten returns the index of the key of grouping sets that was written as e, or -1.
func (c *core) keyWritten(e scalar.Expr) int {
	if !c.hasSets {
		return -1
	}
	written := memo.Text(e)
	return slices.IndexFunc(c.keys, func(k groupKey) bool { return k.written == written && !k.repeats })
}

// grouped rewrites an expression over FROM for use above GROUP BY. Each part with the canonical form of
// a key becomes that key's column. Any other column is an error.
func (c *core) grouped(e scalar.Expr) scalar.Expr {
	if !c.grouping || e == nil {
		return e
	}
	b := c.b
	switch e.(type) {
	case *scalar.Const, *scalar.Placeholder:
		return e
	}
	if i := c.keyWritten(e); i >= 0 {
		return b.m.Var(c.keys[i].out)
	}
	if x, ok := e.(*scalar.Var); ok {
		if c.groups != nil && !c.inFrom(x.Col) {
			return e // an outer column keeps its value, even if a key simplifies to it
		}
		for _, k := range c.keys {
			if k.col == x.Col {
				return b.m.Var(k.out)
			}
		}
		// If the session has switched rules off, a key such as coalesce(NULL, x) is computed into a different column from x.
		if i := slices.IndexFunc(c.keys, func(k groupKey) bool { return k.text == memo.Text(e) }); i >= 0 {
			return b.m.Var(c.keys[i].out)
		}
		if c.made.Has(x.Col) || !c.inFrom(x.Col) || c.dependent(x.Col) {
			return e
		}
		c.ungrouped(x.Col)
		return e
	}
	if len(c.keys) > 0 {
		folded := b.f.Canonical().Expr(e)
		_, constant := folded.(*scalar.Const) // another expression with the key's value is not the key
		text := memo.Text(folded)
		for _, k := range c.keys {
			if k.text == text && (!constant || k.written == memo.Text(e)) {
				return b.m.Var(k.out)
			}
		}
	}
	if q, ok := e.(*scalar.Subquery); ok {
		by := map[scalar.Col]scalar.Expr{}
		for _, o := range q.Outer {
			if x := c.grouped(b.m.Var(o)); memo.AsVar(x) != o {
				by[o] = x
			}
		}
		if len(by) > 0 && b.err == nil {
			e = b.f.Replace(e, by)
		}
	}
	return memo.Map(e, c.grouped)
}

func (c *core) inFrom(id scalar.Col) bool {
	return slices.ContainsFunc(c.s.cols, func(x column) bool { return x.id == id })
}

func (c *core) ungrouped(id scalar.Col) {
	for _, x := range c.s.cols {
		if x.id == id {
			name := x.name
			if x.table != "" {
				name = x.table + "." + name
			}
			c.b.failf(c.b.names[id], sqlstate.GroupingError, "column %q must appear in the GROUP BY clause or be used in an aggregate function", name)
			return
		}
	}
}

// dependent reports whether the keys determine a column, because they include the primary key of its table
// in FROM. It then makes the column a key too, which changes no group. As in PostgreSQL, a view or a
// subquery has no primary key.
func (c *core) dependent(id scalar.Col) bool {
	at := slices.IndexFunc(c.s.cols, func(x column) bool { return x.id == id && x.reference != 0 })
	t := c.b.m.Col(id).Table
	if at < 0 || t == nil || len(t.Indexes) == 0 || c.groups != nil {
		return false
	}
	for _, ic := range t.Indexes[0].Columns {
		if !slices.ContainsFunc(c.s.cols, func(x column) bool {
			return x.reference == c.s.cols[at].reference && c.b.m.Col(x.id).Column == ic.Column &&
				slices.ContainsFunc(c.keys, func(k groupKey) bool { return k.col == x.id })
		}) {
			return false
		}
	}
	v := c.b.m.Var(id)
	c.keys = append(c.keys, groupKey{x: v, text: memo.Text(v), col: id, out: id})
	return true
}

// group computes the groups.
func (c *core) group(in memo.Rel) memo.Rel {
	b := c.b
	if len(c.pre) > 0 {
		in = b.f.Project(in, in.Props().Out, c.pre)
	}
	if !c.grouping {
		return in
	}
	if c.groups != nil {
		return c.groupSets(in)
	}
	var keys memo.ColSet
	for _, k := range c.keys {
		keys.Add(k.col)
	}
	return b.f.Add(&memo.GroupBy{Input: in, Keys: keys, Aggs: c.aggs, Scalar: len(c.keys) == 0})
}
