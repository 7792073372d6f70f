package smith

import (
	"slices"
	"strconv"
	"strings"

	"simulacrum/internal/sqlgen/sqltext"
)

// Row numbers of loaded rows start at 0. Other rows use ranges of their own, so that most inserts
// find a free key and one DELETE can remove what they added.
const (
	firstInsertedRow = 1000
	firstBulkRow     = 20000
)

// insertable returns the columns of t that a statement can assign.
func insertable(t *Table) []*Column {
	return filter(t.Columns, func(c *Column) bool { return c.Computed.IsZero() })
}

// LoadRows returns the statements that insert n rows into the empty table t. Rows that would
// violate a unique constraint are skipped.
func (g *Generator) LoadRows(t *Table, n int) []Statement {
	g.begin()
	columns := filter(insertable(t), func(c *Column) bool { return !c.VolatileDefault || c.Hidden || !g.vary(50) })
	suffix, k := "", t.Counter()
	if slices.ContainsFunc(t.uniqueIndexes(), func(x *Index) bool {
		return !slices.ContainsFunc(x.Columns, func(part IndexColumn) bool { return k != nil && part.Column == k })
	}) {
		suffix = " ON CONFLICT DO NOTHING"
	}
	for _, c := range columns {
		g.domain(c)
		c.stored, c.sampledAs = nil, c.Type
	}
	rows := make([]string, n)
	for i := range rows {
		parents := g.parentValues(t, true)
		rows[i] = "(" + commas(rowValues(columns, parents, func(c *Column) string {
			text := g.columnText(c)
			if c == k {
				text = strconv.Itoa(i)
			}
			if c.stored = append(c.stored, text); c.Type.Modifier != "" {
				return literal(text, c.Type)
			}
			return bareLiteral(text, c.Type)
		})) + ")"
	}
	if t.Rows, t.dense = n, 0; suffix == "" {
		t.dense = n
	}
	var out []Statement
	for batch := range slices.Chunk(rows, pick(g, []int{10, 25, 1000})) {
		out = append(out, g.finishWrite("INSERT INTO "+t.FullName()+" ("+ColumnList(columns)+") VALUES "+commas(batch)+suffix))
	}
	return out
}

// parentValues returns values for the foreign key columns of one row of t. Unless certain is set,
// some of them name a parent row that may have been deleted.
func (g *Generator) parentValues(t *Table, certain bool) map[*Column]string {
	values := map[*Column]string{}
	for _, f := range t.ForeignKeys {
		p := f.Parent
		absent := g.chance(15) && !slices.ContainsFunc(f.Columns, func(c *Column) bool { return c.NotNull })
		offset, names := g.number(0, max(p.Rows/2, 1)), ColumnNames(f.ParentColumns)
		for i, c := range f.Columns {
			switch {
			case absent:
				values[c] = literal(null, c.Type)
			case len(names) == 1 && f.ParentColumns[0].Counter && p.dense > 0 && p != t && !certain && g.chance(50):
				values[c] = g.number(0, p.dense-1)
			default:
				values[c] = "(SELECT " + names[i] + " FROM " + p.FullName() + " WHERE " + strings.Join(names, " IS NOT NULL AND ") +
					" IS NOT NULL ORDER BY " + commas(names) + " LIMIT 1 OFFSET " + offset + ")"
			}
		}
	}
	return values
}

// rowValues returns the value of each column: that in fixed if there is one, or else a drawn one.
func rowValues(columns []*Column, fixed map[*Column]string, draw func(*Column) string) []string {
	return each(columns, func(c *Column) string {
		if v, ok := fixed[c]; ok {
			return v
		}
		return draw(c)
	})
}

// DML returns an INSERT, UPSERT, UPDATE or DELETE on a random table, or a query if there is none.
func (g *Generator) DML() Statement {
	if tables := g.Schema.BaseTables(); len(tables) > 0 {
		return g.DMLOn(pick(g, tables))
	}
	return g.Query()
}

// DMLOn returns an INSERT, UPSERT, UPDATE or DELETE on t.
func (g *Generator) DMLOn(t *Table) Statement {
	g.begin()
	sc := g.tableScope(t, "x", emptyScope())
	sql := g.mutation(t, sc)
	if len(sc.refs) > 0 && g.chance(45) {
		items := g.items(nil, sc.own(), 1)
		sql += " RETURNING " + namedList(items)
		if g.use(CTEs, 20) {
			g.stmt.ctes = []relation{{sql: "changed", columns: outputs(items), rows: sc.rows}}
			sql = "WITH changed AS (" + sql + ") " + g.tighten(g.groupedSelect(nil, emptyScope(), 0)).sql
		}
	}
	return g.finishWrite(sql)
}

// mutation returns an INSERT, UPSERT, UPDATE or DELETE without RETURNING.
func (g *Generator) mutation(t *Table, sc *scope) string {
	switch k, n := t.Counter(), g.Rand.IntN(100); {
	case t.Rows > 3*g.options.MaxRows && k != nil && n < 50: // keeps joins small
		t.Rows = g.options.MaxRows
		return "DELETE FROM " + t.FullName() + " AS x WHERE x." + k.Name + " >= " + strconv.Itoa(firstInsertedRow)
	case len(insertable(t)) == 0 || n >= 85:
		return g.delete(t, sc)
	case n >= 48:
		return g.update(t, sc)
	}
	return g.insert(t, sc)
}

// newValue returns a value to store in c, which may be computed from the values in sc.
func (g *Generator) newValue(c *Column, sc *scope) string {
	switch n := g.Rand.IntN(100); {
	case n < 12 && c.Type.Modifier == "" && !c.Hidden:
		x := g.expr(c.Type, sc, 2)
		if c.NotNull {
			return "coalesce(" + x + ", " + g.Value(c) + ")"
		}
		return x
	case n < 24:
		if r, ok := g.column(c.Type.base(), sc); ok {
			return r.sql
		}
	case n < 32:
		return g.assignable(c.Type)
	case n < 33:
		return literal(null, c.Type)
	}
	return g.Value(c)
}

// mayDefault decides whether a statement can leave c to its default.
func (g *Generator) mayDefault(c *Column) bool {
	if c.VolatileDefault {
		return g.vary(100)
	}
	return !c.NotNull || c.Default != ""
}

func (g *Generator) insert(t *Table, sc *scope) string {
	conflicts := len(t.uniqueIndexes()) > 0 && g.use(Upserts, 50)
	columns := filter(insertable(t), func(c *Column) bool { return foreignKeyOf(t, c) != nil || g.chance(75) || !g.mayDefault(c) })
	if len(columns) == 0 {
		columns = insertable(t)
	}
	if g.chance(20) {
		columns = sample(g, columns, len(columns))
	}
	// With several input rows, which of them a conflict skips or updates depends on their order.
	count, source := pick(g, []int{1, 1, 1, 2, 3, 5}), ""
	switch n := g.Rand.IntN(100); {
	case n < 6 && g.Has(Bulk) && t.Counter() != nil:
		count = g.between(20, 3*max(g.options.MaxRows, 20))
		source = g.bulkRows(t, columns, count)
	case n < 20:
		source = g.selectedRows(t, columns, count)
	default:
		source = g.valueRows(t, columns, count, conflicts)
	}
	t.Rows += count
	target := " INTO " + t.FullName() + " AS x (" + ColumnList(columns) + ") " + source
	switch {
	case !conflicts:
		return "INSERT" + target
	case len(t.PrimaryKey) > 0 && g.extension(35):
		return "UPSERT" + target
	}
	return "INSERT" + target + g.onConflict(t, sc)
}

// valueRows returns a VALUES list. If conflicts is set, its keys are often those of loaded rows.
func (g *Generator) valueRows(t *Table, columns []*Column, count int, conflicts bool) string {
	first := g.Rand.IntN(1000)
	return "VALUES " + commas(repeat(count, func() string {
		first++
		existing, parents := conflicts && g.chance(60) || g.chance(2), g.parentValues(t, false)
		return "(" + commas(rowValues(columns, parents, func(c *Column) string {
			switch {
			case existing && inUniqueIndex(t, c):
				return literal(g.storedText(c, first), c.Type)
			case c == t.Counter():
				return g.number(firstInsertedRow, firstBulkRow/2)
			case g.chance(8) && g.mayDefault(c):
				return "DEFAULT"
			}
			return g.newValue(c, emptyScope())
		})) + ")"
	}))
}

// selectedRows returns a query for up to count rows to insert.
func (g *Generator) selectedRows(t *Table, columns []*Column, count int) string {
	from, sc := g.from(emptyScope(), 1)
	order := commas(g.totalOrder(sc))
	number := "row_number() OVER (ORDER BY " + order + ") + " + g.number(firstInsertedRow, firstBulkRow/2)
	list := g.rowList(t, columns, number, sc)
	if k := slices.Index(columns, t.Counter()); k >= 0 {
		order = strconv.Itoa(k + 1)
	}
	return "SELECT " + list + " FROM " + from + " WHERE " + g.oneOf("true", g.condition(sc, 1)) + " ORDER BY " + order + " LIMIT " + strconv.Itoa(count)
}

// bulkRows returns a query for count rows to insert.
func (g *Generator) bulkRows(t *Table, columns []*Column, count int) string {
	sc := &scope{refs: []ref{{term: term{"s.i", intType}}}, rows: count, loops: 1, flat: true}
	first := firstBulkRow + g.between(0, 1000)*10
	return "SELECT " + g.rowList(t, columns, "s.i + "+strconv.Itoa(first), sc) + " FROM generate_series(1::INT8, " + strconv.Itoa(count) + ") AS s (i) ORDER BY s.i"
}

func (g *Generator) rowList(t *Table, columns []*Column, number string, sc *scope) string {
	parents := g.parentValues(t, false)
	return commas(rowValues(columns, parents, func(c *Column) string {
		if c == t.Counter() {
			return number
		}
		return g.newValue(c, sc)
	}))
}

// inUniqueIndex reports whether changing c can change an entry of a unique index.
func inUniqueIndex(t *Table, c *Column) bool {
	return slices.ContainsFunc(t.WithDependents(c), func(o *Column) bool {
		return slices.ContainsFunc(t.uniqueIndexes(), func(x *Index) bool { return x.hasKey(o) || x.Where.Uses(o) })
	})
}

func (g *Generator) onConflict(t *Table, sc *scope) string {
	x := pick(g, t.uniqueIndexes())
	target := " ON CONFLICT (" + commas(each(x.Columns, IndexColumn.sql)) + ")" + sqltext.Clause(" WHERE ", x.Where.String())
	both := merge(sc, g.tableScope(t, "excluded", emptyScope()), sc.rows)
	both.tables = nil
	set := g.assignments(t, both, false)
	if set == "" || g.chance(35) {
		return g.oneOf(target, " ON CONFLICT") + " DO NOTHING"
	}
	return target + " DO UPDATE SET " + set + g.maybe(30, " WHERE "+g.condition(both.own(), 1))
}

// assignments returns a SET list, or "". Whether a statement that changes the unique keys of
// several rows fails may depend on the order of the rows, so it changes them only if keys is set.
func (g *Generator) assignments(t *Table, sc *scope, keys bool) string {
	columns := sample(g, filter(insertable(t), func(c *Column) bool { return keys || !inUniqueIndex(t, c) }), pick(g, []int{1, 1, 2, 3}))
	parents := g.parentValues(t, false)
	values := rowValues(columns, parents, func(c *Column) string {
		switch {
		case c == t.Counter():
			return g.number(firstInsertedRow, firstBulkRow/2)
		case g.chance(6) && g.mayDefault(c):
			return "DEFAULT"
		case g.chance(4) && !c.Unpredictable:
			return "x." + c.Name
		}
		return g.newValue(c, sc)
	})
	if len(columns) > 1 && g.chance(20) {
		return "(" + ColumnList(columns) + ") = (" + commas(values) + ")"
	}
	for i, c := range columns {
		values[i] = c.Name + " = " + values[i]
		if _, reference := parents[c]; !reference && (c.Type.Array || c.Type.is("jsonb")) && g.chance(25) {
			values[i] = g.assignPart(c, sc)
		}
	}
	return commas(values)
}

// oneRow returns a condition on a unique key of a loaded row, or "" if t has no such key.
func (g *Generator) oneRow(t *Table) string {
	keys := t.uniqueKeys()
	if len(keys) == 0 {
		return ""
	}
	row := g.Rand.IntN(1000)
	return strings.Join(each(pick(g, keys), func(c *Column) string { return "x." + c.Name + " = " + g.storedValue(columnExpr(c), row) }), " AND ")
}

func (g *Generator) update(t *Table, sc *scope) string {
	prefix := "UPDATE " + t.FullName() + g.indexHint(t) + " AS x SET "
	one := g.oneRow(t)
	if k := t.Counter(); k != nil && g.chance(6) { // moves rows to keys that no row has
		return prefix + k.Name + " = x." + k.Name + " + " + g.number(30, 900) + "000 WHERE x." + k.Name + " < " + strconv.Itoa(firstInsertedRow) + " AND " + g.selective(sc)
	}
	if one != "" && g.chance(35) {
		return prefix + g.assignments(t, sc, true) + " WHERE " + one
	}
	from, on, readable := "", "", sc
	if g.use(Joins, 20) {
		var other *scope
		var unique bool
		// If several rows match, it is undefined which of them supplies the new values.
		if from, on, other, unique = g.joinedItem(sc); unique || g.vary(50) {
			readable = merge(sc, other, sc.rows)
		}
	}
	set := g.assignments(t, readable, false)
	switch {
	case set == "":
		return g.insert(t, sc)
	case from != "":
		return prefix + set + " FROM " + from + " WHERE " + on
	}
	return prefix + set + g.where(sc, 2) + g.mutationLimit(sc)
}

// joinedItem returns the item and the condition of UPDATE FROM or DELETE USING, and reports
// whether at most one of its rows matches.
func (g *Generator) joinedItem(sc *scope) (item, on string, other *scope, unique bool) {
	item, other = g.fromItem(emptyScope(), 1)
	on, unique = g.equiJoin(sc, other)
	if on == "" {
		on = g.condition(merge(sc, other, sc.rows*other.rows), 0)
	}
	// A partial index is unique only under its predicate, an equality of different types may match
	// several values, and a foreign key may point either way.
	unique = unique && len(other.tables) == 1 && slices.ContainsFunc(other.tables[0].uniqueKeys(), func(key []*Column) bool {
		return len(key) == 1 && key[0].Type.isInteger() && strings.HasSuffix(on, " = "+other.tables[0].alias+"."+key[0].Name)
	})
	return item, on, other, unique
}

// selective returns a condition that few rows satisfy, so that tables do not run empty.
func (g *Generator) selective(sc *scope) string {
	t := sc.tables[0].Table
	if one := g.oneRow(t); one != "" && g.chance(40) {
		return one
	}
	sql := g.condition(sc, 2)
	if k := t.Counter(); k != nil && g.chance(90) {
		sql += " AND x." + k.Name + " % 7 = " + g.number(0, 6)
	}
	return sql
}

func (g *Generator) delete(t *Table, sc *scope) string {
	prefix := "DELETE FROM " + t.FullName() + g.indexHint(t) + " AS x"
	if g.use(Joins, 20) {
		item, on, _, _ := g.joinedItem(sc)
		return prefix + " USING " + item + " WHERE " + on + " AND " + g.selective(sc)
	}
	return prefix + " WHERE " + g.selective(sc) + g.mutationLimit(sc)
}

// mutationLimit sometimes returns ORDER BY and LIMIT for an UPDATE or DELETE.
func (g *Generator) mutationLimit(sc *scope) string {
	if !sc.unique || !g.extension(12) {
		return ""
	}
	return " ORDER BY " + commas(g.totalOrder(sc)) + " LIMIT " + g.number(0, 5)
}
