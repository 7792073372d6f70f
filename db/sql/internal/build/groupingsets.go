package build

import (
	"slices"

	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// bindKeys replaces the items that GROUP BY named by position or alias with their keys. Matching
// by text would miss constants, which are NULL too in the grouping sets that lack them.
func (c *core) bindKeys(list []result) {
	if c.groups == nil {
		return
	}
	for _, k := range c.keys {
		for _, i := range k.items {
			if i < len(list) {
				list[i] = result{name: list[i].name, x: c.b.m.Var(k.out)}
			}
		}
	}
}

// bindConstantKeys replaces the repetitions of a key's typed constant or parameter with that key. As in
// PostgreSQL, only one item of the select list becomes the key, and the others keep their value.
func (c *core) bindConstantKeys(list []result, order []sortKey, on []scalar.Expr) {
	for _, k := range c.keys {
		out := c.b.m.Var(k.out)
		if i := slices.IndexFunc(list, func(r result) bool { return !r.unknown && k.isConstant(r.x) }); i >= 0 && len(k.items) == 0 {
			list[i] = result{name: list[i].name, x: out}
		}
		for i := range order {
			if k.isConstant(order[i].x) {
				order[i].x = out
			}
		}
		for i := range on {
			if k.isConstant(on[i]) {
				on[i] = out
			}
		}
	}
}

// isConstant reports whether x and the key are the same constant or parameter.
func (k *groupKey) isConstant(x scalar.Expr) bool {
	switch x.(type) {
	case *scalar.Const, *scalar.Placeholder:
		return memo.Text(x) == k.written && types.Equal(x.Type(), k.x.Type())
	}
	return false
}

// separate gives a key that repeats another one a column of its own, which only its item matches.
func (c *core) separate(k *groupKey) {
	twin := slices.IndexFunc(c.keys, func(o groupKey) bool { return o.text == k.text && !o.repeats })
	if !k.repeats || twin < 0 {
		k.repeats = false
		return
	}
	k.col, k.text = c.b.copies([]scalar.Col{k.col})[0], ""
	c.pre = append(c.pre, memo.Item{Col: k.col, X: k.x})
}

// groupingSets returns the sets that ROLLUP, CUBE or GROUPING SETS stands for.
func (c *core) groupingSets(g *tree.GroupingSet, items []tree.SelectItem) [][]int {
	var parts [][]int
	for _, s := range g.Sets {
		if len(s) == 1 {
			if inner, ok := s[0].(*tree.GroupingSet); ok {
				parts = append(parts, c.groupingSets(inner, items)...)
				continue
			}
		}
		var keys []int
		for _, e := range s {
			keys = append(keys, c.keyOf(e, items)...)
		}
		parts = append(parts, keys)
	}
	switch g.Kind {
	case "EMPTY":
		return [][]int{nil}
	case "ROLLUP":
		var out [][]int
		for n := len(parts); n >= 0; n-- {
			out = append(out, slices.Concat(parts[:n]...))
		}
		return out
	case "CUBE":
		if len(parts) > 12 {
			c.b.failf(g.Position(), sqlstate.ProgramLimitExceeded, "CUBE is limited to 12 elements")
			return nil
		}
		var out [][]int
		for set := 1<<len(parts) - 1; set >= 0; set-- {
			var keys []int
			for i := range parts {
				if set&(1<<(len(parts)-1-i)) != 0 {
					keys = append(keys, parts[i]...)
				}
			}
			out = append(out, keys)
		}
		return out
	}
	return parts
}

// groupingCall is GROUPING(...): a column with a number for each set.
type groupingCall struct {
	col  scalar.Col
	keys []int
}

// groupingOf builds a call of GROUPING, whose arguments must be keys.
func (b *Builder) groupingOf(p *place, e *tree.Func) scalar.Expr {
	c := p.core
	if c == nil {
		b.failf(e.Position(), sqlstate.GroupingError, "grouping operations are not allowed in %s", p.clause)
		return memo.Null(types.IntType)
	}
	g := groupingCall{}
	for _, a := range e.Args {
		x := b.known(b.expr(&place{s: c.s, clause: "GROUPING"}, a))
		i := c.keyWritten(x)
		if i < 0 {
			text := memo.Text(b.f.Canonical().Expr(x))
			i = slices.IndexFunc(c.keys, func(k groupKey) bool { return k.text == text })
		}
		if i < 0 {
			b.failf(a.Position(), sqlstate.GroupingError, "arguments to GROUPING must be grouping expressions of the associated query level")
			return memo.Null(types.IntType)
		}
		g.keys = append(g.keys, i)
	}
	if c.groups == nil {
		return &scalar.Const{Value: types.Int(0), Typ: types.IntType}
	}
	g.col = b.m.NewCol("grouping", types.IntType)
	c.made.Add(g.col)
	c.setOf = append(c.setOf, g)
	return b.m.Var(g.col)
}

// groupSets groups the same rows once for each set, and gives all groups together: keys that are not in a set are NULL.
func (c *core) groupSets(in memo.Rel) memo.Rel {
	b := c.b
	cols := in.Props().Out.List()
	id := b.m.NewBuffer()
	var out []scalar.Col
	for _, k := range c.keys {
		out = append(out, k.out)
	}
	for _, a := range c.aggs {
		out = append(out, a.Col)
	}
	for _, g := range c.setOf {
		out = append(out, g.col)
	}
	var all memo.Rel
	var allCols []scalar.Col
	for n, set := range c.groups {
		r, mine := c.groupSet(id, in, cols, set)
		if all == nil {
			all, allCols = r, mine
			continue
		}
		res := out
		if n < len(c.groups)-1 {
			res = b.copies(out)
		}
		all = b.f.Add(&memo.SetOp{Kind: plan.Union, All: true, Left: all, Right: r, LeftCols: allCols, RightCols: mine, Cols: res})
		allCols = res
	}
	if len(c.groups) == 1 {
		var items []memo.Item
		for i, o := range out {
			items = append(items, memo.Item{Col: o, X: b.m.Var(allCols[i])})
		}
		all = b.f.Project(all, memo.ColSet{}, items)
	}
	return b.f.Add(&memo.With{ID: id, Name: "groups", Value: in, ValueCols: cols, Input: all})
}

func (b *Builder) copies(cols []scalar.Col) []scalar.Col {
	out := make([]scalar.Col, len(cols))
	for i, c := range cols {
		m := b.m.Col(c)
		out[i] = b.m.NewCol(m.Name, m.Type)
	}
	return out
}

// groupSet groups the buffered rows by one set, and returns the columns that stand for keys, aggregates and GROUPING().
func (c *core) groupSet(id plan.BufferID, in memo.Rel, cols []scalar.Col, set []int) (memo.Rel, []scalar.Col) {
	b := c.b
	scan := &memo.WithScan{ID: id, Name: "groups", Cols: b.copies(cols), Rows: in.Props().Rows}
	by := map[scalar.Col]scalar.Expr{}
	for i, col := range cols {
		scan.At = append(scan.At, i)
		by[col] = b.m.Var(scan.Cols[i])
		if in.Props().NotNull.Has(col) {
			scan.NotNull.Add(scan.Cols[i])
		}
	}
	g := &memo.GroupBy{Input: b.f.Add(scan), Scalar: len(set) == 0}
	var items []memo.Item
	var out []scalar.Col
	for i, k := range c.keys {
		if slices.Contains(set, i) {
			v := memo.AsVar(by[k.col])
			g.Keys.Add(v)
			out = append(out, v)
			continue
		}
		v := b.m.NewCol("", k.x.Type())
		items, out = append(items, memo.Item{Col: v, X: memo.Null(k.x.Type())}), append(out, v)
	}
	pass := g.Keys
	for _, a := range c.aggs {
		n := a
		n.Col = b.copies([]scalar.Col{a.Col})[0]
		n.Args = make([]scalar.Expr, len(a.Args))
		for i := range a.Args {
			n.Args[i] = b.f.Replace(a.Args[i], by)
		}
		n.Filter = b.f.Replace(a.Filter, by)
		n.OrderBy = slices.Clone(a.OrderBy)
		for i := range n.OrderBy {
			n.OrderBy[i].Col = memo.AsVar(by[n.OrderBy[i].Col])
		}
		g.Aggs, out, pass = append(g.Aggs, n), append(out, n.Col), pass.With(n.Col)
	}
	for _, call := range c.setOf {
		bits := 0
		for _, k := range call.keys {
			bits <<= 1
			if !slices.Contains(set, k) {
				bits |= 1
			}
		}
		v := b.m.NewCol("grouping", types.IntType)
		items, out = append(items, memo.Item{Col: v, X: &scalar.Const{Value: types.Int(bits), Typ: types.IntType}}), append(out, v)
	}
	return b.f.Project(b.f.Add(g), pass, items), out
}
