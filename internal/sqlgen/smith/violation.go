package smith

import (
	"slices"
	"strings"
)

// Write returns an INSERT, UPSERT, UPDATE or DELETE on t that returns the columns of Dump. Some of
// the statements try to violate exactly one constraint, which random values rarely do.
func (g *Generator) Write(t *Table) Statement {
	g.begin()
	sc := g.tableScope(t, "x", emptyScope())
	var sql string
	switch n := g.Rand.IntN(100); {
	case n < 20 && len(t.uniqueIndexes()) > 0:
		sql = g.duplicateKey(t, sc)
	case n >= 20 && n < 32 && len(t.ForeignKeys) > 0:
		sql = g.orphan(t, sc)
	case n >= 32 && n < 60 && len(t.Indexes) > 0:
		sql = g.updateIndexed(t, pick(g, t.Indexes))
	}
	if sql == "" {
		sql = g.mutation(t, sc)
	}
	columns := filter(t.Columns, func(c *Column) bool { return !c.Unpredictable })
	return g.finishWrite(sql + " RETURNING " + commas(each(columns, func(c *Column) string { return "x." + c.Name })))
}

// updateIndexed returns an UPDATE of one column that x uses, or "". It changes many rows, so that
// x needs new entries while other indexes of t keep theirs.
func (g *Generator) updateIndexed(t *Table, x *Index) string {
	columns := filter(insertable(t), func(c *Column) bool { return x.Uses(c) && !c.Counter && foreignKeyOf(t, c) == nil })
	if len(columns) == 0 || t.Counter() == nil {
		return ""
	}
	c := pick(g, columns)
	return "UPDATE " + t.FullName() + " AS x SET " + c.Name + " = " + g.Value(c) + " WHERE x." + t.Counter().Name + " % 3 = " + g.number(0, 2)
}

// duplicateKey returns a statement that gives two rows the same key in one unique index, and
// different keys in the others where it can.
func (g *Generator) duplicateKey(t *Table, sc *scope) string {
	x := pick(g, t.uniqueIndexes())
	inKey := func(c *Column) bool {
		return slices.ContainsFunc(t.WithDependents(c), func(o *Column) bool { return x.hasKey(o) || x.Where.Uses(o) })
	}
	other := func(c *Column) string {
		switch {
		case c == t.Counter():
			return g.number(firstInsertedRow, firstBulkRow/2)
		case foreignKeyOf(t, c) != nil:
			return "x." + c.Name
		}
		return g.Value(c)
	}
	columns, row := insertable(t), g.pickRow(t, sc)
	key := filter(columns, inKey)
	if one := g.oneRow(t); one != "" && len(key) > 0 && g.chance(25) {
		set := each(key, func(c *Column) string { return c.Name + " = (SELECT x." + c.Name + row + ")" })
		return "UPDATE " + t.FullName() + " AS x SET " + commas(set) + " WHERE " + one
	}
	// The key belongs either to an existing row or to another row of the same statement.
	copies, shared := g.between(1, 2), map[*Column]string{}
	for _, c := range key {
		if shared[c] = "x." + c.Name; copies > 1 {
			shared[c] = other(c)
		}
	}
	rows := repeat(copies, func() string { return "(SELECT " + commas(rowValues(columns, shared, other)) + row + ")" })
	t.Rows++
	return "INSERT INTO " + t.FullName() + " AS x (" + ColumnList(columns) + ") SELECT * FROM (" + strings.Join(rows, " UNION ALL ") + ") AS s"
}

// pickRow returns the clauses, from FROM on, of a query for one row of t.
func (g *Generator) pickRow(t *Table, sc *scope) string {
	return " FROM " + t.FullName() + " AS x ORDER BY " + commas(sc.keys) + " LIMIT 1 OFFSET " + g.number(0, min(t.Rows, g.options.MaxRows)/3)
}

// orphan returns a statement that stores a foreign key for which there is probably no parent.
func (g *Generator) orphan(t *Table, sc *scope) string {
	changed := pick(g, pick(g, t.ForeignKeys).Columns)
	value := g.Literal(changed.Type)
	if changed.Type.isInteger() {
		value = g.number(500, 999)
	}
	if g.chance(50) {
		return "UPDATE " + t.FullName() + " AS x SET " + changed.Name + " = " + value + " WHERE " + g.selective(sc)
	}
	columns := insertable(t)
	list := rowValues(columns, map[*Column]string{changed: value}, func(c *Column) string {
		if c == t.Counter() {
			return g.number(firstInsertedRow, firstBulkRow/2)
		}
		return "x." + c.Name
	})
	return "INSERT INTO " + t.FullName() + " AS x (" + ColumnList(columns) + ") SELECT " + commas(list) + g.pickRow(t, sc)
}

// Rewrite returns a SET list that assigns columns of t, under the alias x, their present values.
// No constraint can reject it.
func (g *Generator) Rewrite(t *Table) string {
	columns := insertable(t)
	return commas(each(sample(g, columns, g.between(1, len(columns))), func(c *Column) string {
		// The second form keeps the optimizer from skipping the checks.
		return substitute(g.oneOf("$1 = x.$1", "$1 = CASE WHEN num_nulls(x.$1) = 0 THEN x.$1 END"), []string{c.Name})
	}))
}
