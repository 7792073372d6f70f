package alter

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/internal/sqlgen/serial"
	"simulacrum/internal/sqlgen/smith"
	"simulacrum/internal/sqlgen/sqltext"
)

// Probe is a query from whose rows writes can be derived.
type Probe struct {
	serial.Statement
	// Locks is set if the query locks the rows that it returns.
	Locks bool

	table *smith.Table
	key   []*smith.Column // the first columns of each row, or nil
}

// Probe returns a query of t. Most of them return whole rows, so that any write to one of those
// rows changes the result.
func (g *Generator) Probe(t *smith.Table) Probe {
	key := rowKey(t)
	switch {
	case len(key) == 0 || g.chance(20):
		return Probe{Statement: g.Read(t), table: t}
	case g.chance(30):
		return Probe{Statement: g.partlyLocking(t, key), Locks: true, table: t, key: key}
	}
	return Probe{Statement: g.firstRows(t, key), table: t, key: key}
}

// rowFilter returns a condition that many rows satisfy.
func (g *Generator) rowFilter(t *smith.Table) string {
	if k := t.Counter(); k != nil && g.chance(65) {
		return fmt.Sprintf("%s %% %d <> %d", k.Name, 3+g.intN(5), g.intN(3))
	}
	return g.Smith.Predicate(t).String()
}

// keyRange returns a condition for at most n values of the counter.
func (g *Generator) keyRange(t *smith.Table, operand string, n int) string {
	from := g.intN(smallKeys / 3)
	if t == g.large {
		from = g.intN(largeRows * 3 / 4)
	}
	return fmt.Sprintf("%s BETWEEN %d AND %d", operand, from, from+n-1)
}

// firstRows returns a query for the first rows in an order that leaves no ties.
func (g *Generator) firstRows(t *smith.Table, key []*smith.Column) serial.Statement {
	var order []string
	if c := pick(g, visibleColumns(t)); g.chance(30) && slices.Contains([]string{"int2", "int4", "int8", "text", "bool", "date"}, c.Type.Name) {
		order = append(order, "x."+c.Name+g.optional(30, " DESC"))
	}
	direction := g.optional(30, " DESC")
	for _, c := range key {
		order = append(order, "x."+c.Name+direction)
	}
	s := query("SELECT %s, %s FROM %s AS x%s ORDER BY %s LIMIT %d%s", smith.ColumnList(key), selectList(t), t.FullName(),
		g.optional(70, " WHERE "+g.rowFilter(t)), strings.Join(order, ", "), 1+g.intN(6), g.optional(20, fmt.Sprint(" OFFSET ", 1+g.intN(8))))
	s.Ordered = true
	return s
}

// partlyLocking returns a query that reads rows twice, once with locks. A locking read moves the
// transaction's timestamp if a row has changed, and the other read must then move with it.
func (g *Generator) partlyLocking(t *smith.Table, key []*smith.Column) serial.Statement {
	var list, on []string
	for _, c := range key {
		list, on = append(list, "a."+c.Name), append(on, fmt.Sprintf("a.%s = b.%[1]s", c.Name))
	}
	for _, c := range visibleColumns(t) {
		list = append(list, "a."+c.Name, "b."+c.Name)
	}
	where := ""
	if k := t.Counter(); k != nil {
		where = " WHERE " + g.keyRange(t, "a."+k.Name, 8)
	}
	return query("SELECT %s FROM %s AS a JOIN %[2]s AS b ON %s%s FOR UPDATE OF b", strings.Join(list, ", "), t.FullName(), strings.Join(on, " AND "), where)
}

// WriteFound returns a write to one of the rows that a probe has returned.
func (g *Generator) WriteFound(p Probe, rows [][]string) serial.Statement {
	row := pick(g, rows)
	if row == nil || p.key == nil {
		return g.Write(p.table)
	}
	var terms []string
	for i, c := range p.key {
		terms = append(terms, fmt.Sprintf("%s = %s::%s", c.Name, sqltext.Literal(row[i]), c.Type.SQL()))
	}
	s := g.writeWhere(p.table, strings.Join(terms, " AND "), 15)
	s.ExactErrors = false // a concurrent change of type can make the cast fail
	return s
}

// WriteDigest returns a write to the row of the large table that a digest of rows selects. Only the
// validation of the transaction's reads relates that write to them.
func (g *Generator) WriteDigest(rows [][]string) serial.Statement {
	digest := 0
	for _, b := range []byte(fmt.Sprint(rows)) {
		digest = (digest + int(b)) % (largeRows * 3 / 4)
	}
	return g.writeWhere(g.large, fmt.Sprintf("%s = %d", g.largeKey(), digest), 5)
}

// ReadDigests returns a query of all rows that WriteDigest may write. It pushes such a write of an
// older transaction to a later timestamp.
func (g *Generator) ReadDigests() serial.Statement {
	return query("SELECT count(*) FROM %s", g.large.FullName())
}

// Ping returns a query that reads at most one row of t.
func (g *Generator) Ping(t *smith.Table) serial.Statement {
	return query("SELECT count(*) FROM (SELECT 1 FROM %s LIMIT 1) AS s", t.FullName())
}
