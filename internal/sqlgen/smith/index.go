package smith

import (
	"slices"
	"strings"
)

// NewIndex returns an index for t. It often resembles an existing one, because code that matches
// indexes by their columns or predicate must tell such indexes apart.
func (g *Generator) NewIndex(t *Table) *Index {
	x := &Index{Name: g.Name("i")}
	columns := filter(t.Columns, func(c *Column) bool { return !c.Hidden && c.Type.Enum != g.regionEnum })
	containers := filter(columns, func(c *Column) bool {
		return (c.Type.Array || c.Type == jsonType) && !(&Index{Columns: t.PrimaryKey}).hasKey(c) // the primary key cannot be inverted
	})
	if len(t.PrimaryKey) > 0 && g.chance(12) {
		return g.variantOfPrimaryKey(t, x.Name)
	}
	switch {
	case len(t.Indexes) > 0 && g.chance(25):
		twin := pick(g, t.Indexes)
		x.Columns, x.Inverted = slices.Clone(twin.Columns), twin.Inverted
		if !x.Inverted && g.chance(40) {
			x.Columns[0].Desc = !x.Columns[0].Desc
		}
	case len(containers) > 0 && g.use(InvertedIndexes, 50):
		x.Columns, x.Inverted = []IndexColumn{{Column: pick(g, containers)}}, true
	default:
		for _, c := range g.enumerableFirst(t, sample(g, columns, pick(g, []int{1, 1, 2, 2, 3}))) {
			k := IndexColumn{Column: c, Desc: g.chance(30)}
			if c.Computed.IsZero() && g.use(ExpressionIndexes, 20) {
				// The database would use a computed column with that expression, which may be in the key already.
				if e := g.tableExpr([]*Column{c}); !slices.ContainsFunc(columns, func(o *Column) bool { return o.Computed.String() == e.String() }) {
					k.Column, k.Expr = nil, e
				}
			}
			x.Columns = append(x.Columns, k)
		}
	}
	if partial := filter(t.Indexes, func(x *Index) bool { return !x.Where.IsZero() }); len(partial) > 0 && g.chance(45) {
		x.Where = pick(g, partial).Where
	} else if g.use(PartialIndexes, 30) {
		x.Where = g.Predicate(t)
	}
	if x.Inverted {
		return x
	}
	if x.Unique = g.chance(22) && !x.unpredictable(); x.Unique && g.chance(65) {
		// Most unique indexes include the row number, so that few rows are rejected.
		if k := t.Counter(); k != nil && !x.hasKey(k) {
			x.Columns = append(x.Columns, IndexColumn{Column: k})
		}
	}
	if covering := g.options.RareAccessPaths && g.chance(35); covering || g.chance(30) {
		primary := Index{Columns: t.PrimaryKey}
		x.Storing = filter(columns, func(c *Column) bool { return !x.hasKey(c) && !primary.hasKey(c) && !c.Virtual })
		if !covering {
			x.Storing = sample(g, x.Storing, g.between(1, 3))
		}
	}
	if g.options.IndexKinds && g.chance(30) {
		g.chooseIndexKind(t, x)
	}
	return x
}

// variantOfPrimaryKey returns an index that differs from the primary key in one attribute.
func (g *Generator) variantOfPrimaryKey(t *Table, name string) *Index {
	x := &Index{Name: name, Columns: slices.Clone(t.PrimaryKey), Unique: true}
	switch {
	case x.unpredictable() || g.chance(25):
		x.Unique = false
	case g.use(PartialIndexes, 60):
		x.Where = g.Predicate(t)
	default:
		x.Columns[0].Desc = !x.Columns[0].Desc
	}
	return x
}

// chooseIndexKind shards an index or gives it another method, if its columns allow that.
func (g *Generator) chooseIndexKind(t *Table, x *Index) {
	switch first := x.Columns[0]; {
	case slices.ContainsFunc(x.Columns, func(k IndexColumn) bool {
		return k.Column == nil || !k.Column.Computed.IsZero() || k.Column.Type.Enum != nil
	}):
	case !g.options.Postgres && t.Locality == "":
		x.Buckets = g.between(2, 5)
	case x.Unique || len(x.Columns) > 1 || len(x.Storing) > 0 || first.Desc || first.Column.Type.Array:
	case strings.HasSuffix(first.Column.Type.Name, "range"):
		x.Method = g.oneOf("gist", "spgist")
	case first.Column.Type.family() != otherFamily:
		x.Method = g.oneOf("hash", "brin")
	}
}

// tableExpr returns an immutable expression over some of the columns that never fails, and that is
// not NULL unless a column is.
func (g *Generator) tableExpr(columns []*Column) Expr {
	c := pick(g, columns)
	e := Expr{Columns: []*Column{c}, Type: c.Type.base()}
	same := filter(columns, func(o *Column) bool { return o != c && o.Type.base() == e.Type })
	switch t := e.Type; {
	case len(same) > 0 && g.chance(35):
		e.Format, e.Columns = g.oneOf("coalesce($1, $2)", "greatest($1, $2)", "(CASE WHEN $1 < $2 THEN $2 ELSE $1 END)"), append(e.Columns, pick(g, same))
	case g.chance(15):
		e.Format = "coalesce($1, " + g.Literal(t) + ")"
	case t.isInteger():
		e.Format, e.Type = g.oneOf("($1::INT8 % 3)", "abs($1::INT8 % 10)", "($1::INT8 & 6)", "($1::INT8 % 1000 + 1)"), intType
	case t == numericType:
		e.Format = g.oneOf("($1 + 1.00)", "round($1)", "abs($1)", "($1 * 2)", "(- $1)")
	case t.isFloat():
		e.Format = g.oneOf("abs($1)::", "(- $1)::") + t.SQL()
	case t.family() == textFamily && g.chance(30):
		e.Format, e.Type = "length($1)::INT8", intType
	case t.family() == textFamily:
		e.Format, e.Type = g.oneOf("lower($1::TEXT)", "upper($1::TEXT)", "($1::TEXT || 'a')", "left($1::TEXT, 1)", "md5($1::TEXT)"), textType
	case t == jsonType:
		e.Format = "coalesce($1 -> 'a', $1)"
	case t.Array:
		e.Format, e.Type = "cardinality($1)::INT8", intType
	default:
		e.Format, e.Type = g.oneOf("($1 IS NULL)", "($1 > "+g.Literal(t)+")"), boolType
	}
	if c.Type == numericType && g.chance(20) { // tells equal values apart
		e.Format, e.Columns, e.Type = "($1::TEXT)", e.Columns[:1], textType
	}
	return e
}

// Predicate returns an immutable condition over the columns of t that never fails.
func (g *Generator) Predicate(t *Table) Expr {
	columns := sample(g, filter(t.Columns, func(c *Column) bool { return !c.Hidden && !c.Virtual && !c.Unpredictable }), g.between(1, 2))
	e := Expr{Format: "true", Columns: columns, Type: boolType}
	if len(columns) > 0 {
		e.Format = g.columnPredicate(columns[0], "$1")
	}
	if len(columns) > 1 {
		e.Format = "(" + e.Format + g.oneOf(" AND ", " OR ") + g.columnPredicate(columns[1], "$2") + ")"
	}
	return e
}

func (g *Generator) columnPredicate(c *Column, name string) string {
	value := func() string { return literal(pick(g, g.domain(c)), c.Type.base()) }
	switch n := g.Rand.IntN(10); {
	case n < 2:
		return "(" + name + " IS " + g.maybe(70, "NOT ") + "NULL)"
	case c.Type == boolType:
		return "(" + g.maybe(40, "NOT ") + name + ")"
	case n < 4:
		return "(" + name + " IN (" + value() + ", " + value() + "))"
	}
	return "(" + name + g.oneOf(" > ", " >= ", " < ", " <= ", " <> ", " = ") + value() + ")"
}
