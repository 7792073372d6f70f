package alter

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/internal/base/lists"
	"simulacrum/internal/sqlgen/serial"
	"simulacrum/internal/sqlgen/smith"
)

// The statements in this file have a defined result under any indexes and constraints: they
// write one row, or one value to many rows. Clients can therefore run them while those change.

// largeRows is the size of the large table's key space. It exceeds the default backfill chunk.
const largeRows = 300

// smallKeys is the size of the key space that single-row statements use in other tables.
const smallKeys = 30

func (g *Generator) createLarge() *Change {
	id := &smith.Column{Name: g.Smith.Name("col"), Type: smith.Type{Name: "int8"}, NotNull: true, Counter: true}
	t := &smith.Table{Name: g.Smith.Name("t"), Columns: []*smith.Column{id}, PrimaryKey: []smith.IndexColumn{{Column: id}}, Rows: largeRows}
	for _, name := range []string{"int8", "text"} {
		t.Columns = append(t.Columns, &smith.Column{Name: g.Smith.Name("col"), Type: smith.Type{Name: name}})
	}
	g.large = t
	return &Change{Statements: []serial.Statement{ddl(&serial.Change{}, "%s", t.CreateSQL()), g.bulkInsert(0, largeRows*3/4)}}
}

// value returns a value for a column, which may or may not be stored already.
func (g *Generator) value(t *smith.Table, c *smith.Column) string {
	switch {
	case c.Counter && t == g.large:
		return fmt.Sprint(g.intN(largeRows))
	case c.Counter:
		return fmt.Sprint(g.intN(smallKeys))
	}
	return g.Smith.Value(c)
}

func assignable(t *smith.Table) []*smith.Column {
	return lists.Filter(visibleColumns(t), func(c *smith.Column) bool { return c.Computed.IsZero() })
}

func write(format string, args ...any) serial.Statement {
	return serial.Statement{SQL: fmt.Sprintf(format, args...), Writes: true, Robust: true, ExactErrors: true}
}

// Write returns an INSERT, UPSERT, UPDATE or DELETE.
func (g *Generator) Write(t *smith.Table) serial.Statement {
	if t == g.large && g.chance(15) {
		return g.bulk()
	}
	if key := rowKey(t); g.chance(40) {
		if len(key) == 0 || g.chance(20) && t != g.large {
			return g.writeWhere(t, g.Smith.Predicate(t).String(), 8)
		}
		return g.writeWhere(t, g.keyCondition(t, key), 25)
	}
	return g.insert(t)
}

func (g *Generator) keyCondition(t *smith.Table, key []*smith.Column) string {
	if i := slices.IndexFunc(key, func(c *smith.Column) bool { return c.Counter }); i >= 0 && len(key) > 1 {
		key = key[i : i+1] // the other values would rarely match
	}
	terms := lists.Map(key, func(c *smith.Column) string { return c.Name + " = " + g.value(t, c) })
	return strings.Join(terms, " AND ")
}

// writeWhere returns an UPDATE of the matching rows, or with the given chance a DELETE.
func (g *Generator) writeWhere(t *smith.Table, condition string, deletePercent int) serial.Statement {
	c := pick(g, lists.Filter(assignable(t), func(c *smith.Column) bool { return !c.Counter }))
	if c == nil || g.chance(deletePercent) {
		return write("DELETE FROM %s WHERE %s", t.FullName(), condition)
	}
	return write("UPDATE %s SET %s = %s WHERE %s", t.FullName(), c.Name, g.value(t, c), condition)
}

func (g *Generator) insert(t *smith.Table) serial.Statement {
	key := rowKey(t)
	columns := lists.Filter(assignable(t), func(c *smith.Column) bool {
		return c.VolatileDefault || c.Identity != "" || c.NotNull || slices.Contains(key, c) || g.chance(85)
	})
	if len(columns) == 0 {
		return write("DELETE FROM %s WHERE false", t.FullName())
	}
	values := lists.Map(columns, func(c *smith.Column) string { return g.value(t, c) })
	verb, suffix := "INSERT", ""
	switch c := pick(g, columns); {
	case len(key) == 0 && g.chance(60): // nothing else bounds a table without a key
		return g.writeWhere(t, g.Smith.Predicate(t).String(), 30)
	case len(key) == 0 || g.chance(30):
	case g.chance(50) && !g.opts.Postgres:
		verb = "UPSERT"
	default:
		suffix = fmt.Sprintf(" ON CONFLICT (%s) DO UPDATE SET %s = excluded.%[2]s", smith.ColumnList(key), c.Name)
	}
	s := write("%s INTO %s (%s) VALUES (%s)%s", verb, t.FullName(), smith.ColumnList(columns), strings.Join(values, ", "), suffix)
	s.OneRow = suffix == "" && verb == "INSERT"
	return s
}

func (g *Generator) largeKey() string { return g.large.Columns[0].Name }

func (g *Generator) bulk() serial.Statement {
	from := g.intN(largeRows)
	to := from + g.intN(largeRows-from)
	if g.chance(50) {
		return g.bulkInsert(from, to)
	}
	return g.writeWhere(g.large, fmt.Sprintf("%[1]s BETWEEN %[2]d AND %[3]d AND %[1]s %% %[4]d = 0", g.largeKey(), from, to, 1+g.intN(3)), 30)
}

// bulkInsert inserts the missing keys of a range into the large table.
func (g *Generator) bulkInsert(from, to int) serial.Statement {
	columns := assignable(g.large)
	values := []string{"n"}
	for _, c := range columns[1:] {
		values = append(values, fmt.Sprintf("CASE n %% %d WHEN 0 THEN %s WHEN 1 THEN %s ELSE %s END", 3+g.intN(3), g.Smith.Value(c), g.Smith.Value(c), g.Smith.Literal(c.Type)))
	}
	return write("INSERT INTO %s (%s) SELECT %s FROM generate_series(%d, %d) AS g(n) ON CONFLICT (%s) DO NOTHING",
		g.large.FullName(), smith.ColumnList(columns), strings.Join(values, ", "), from, to, g.largeKey())
}

func query(format string, args ...any) serial.Statement {
	return serial.Statement{SQL: fmt.Sprintf(format, args...), ExactErrors: true}
}

// selectList returns the visible columns, and a NULL test for each column with volatile values.
func selectList(t *smith.Table) string {
	list := []string{"1"}
	for _, c := range t.Columns {
		switch {
		case c.Hidden:
		case c.Unpredictable:
			list = append(list, c.Name+" IS NULL")
		default:
			list = append(list, c.Name)
		}
	}
	return strings.Join(list, ", ")
}

// Read returns a lookup by key, an aggregate, or a scan that a LIMIT may end early.
func (g *Generator) Read(t *smith.Table) serial.Statement {
	key := rowKey(t)
	switch c := pick(g, visibleColumns(t)); {
	case len(key) > 0 && g.chance(35):
		return query("SELECT %s FROM %s WHERE %s", selectList(t), t.FullName(), g.keyCondition(t, key))
	case len(key) > 0 && g.chance(50):
		return g.firstRows(t, key)
	case c == nil || g.chance(20):
		return query("SELECT count(*) FROM (SELECT 1 FROM %s LIMIT %d) AS s", t.FullName(), 1+g.intN(t.Rows+1))
	default:
		return query("SELECT %s IS NULL, count(*) FROM %s WHERE %s GROUP BY 1", c.Name, t.FullName(), g.Smith.Predicate(t))
	}
}
