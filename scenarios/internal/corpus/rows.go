package corpus

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgtype"

	"simulacrum/db/sql/tree"
)

// table is a table or view as the generator has last read it.
type table struct {
	name    tree.TableName
	columns []string
	types   []uint32
	rows    [][][]byte
	focus   string // the column that grafts and new rows prefer, or ""
	// defers is set once it may have a deferred constraint. Only a transaction that violates such a
	// constraint, and then continues, tests it.
	defers bool
}

func (t *table) String() string { return tree.String(t.name) }

func isNumber(oid uint32) bool {
	return slices.Contains([]uint32{pgtype.Int2OID, pgtype.Int4OID, pgtype.Int8OID, pgtype.NumericOID, pgtype.Float4OID, pgtype.Float8OID}, oid)
}

// number returns a small number, one next to a number of the episode, or the limit of a type.
func (g *Generator) number() string {
	switch n := g.rand.IntN(20); {
	case n == 0 && !g.loops:
		return pick(g.rand, []string{"32767", "-32768", "2147483647", "-2147483648", "9223372036854775807"})
	case n < 10:
		return strconv.Itoa(pick(g.rand, g.numbers) + g.rand.IntN(3) - 1)
	}
	return strconv.Itoa(g.rand.IntN(14) - 1)
}

// boundaryValues returns literals of a type, or nil if it has none here.
func boundaryValues(oid uint32) []string {
	switch oid {
	case pgtype.BoolOID:
		return []string{"t", "f"}
	case pgtype.DateOID, pgtype.TimestampOID, pgtype.TimestamptzOID:
		return []string{"1970-01-01", "2000-02-29", "2024-12-31", "infinity", "-infinity"}
	case pgtype.TimeOID, pgtype.IntervalOID:
		return []string{"00:00", "12:30", "23:59:59.999999"}
	case pgtype.JSONOID, pgtype.JSONBOID:
		return []string{"null", "{}", "[]", `{"a": 1}`, `[1, null]`}
	case pgtype.Int4ArrayOID, pgtype.Int8ArrayOID, pgtype.TextArrayOID:
		return []string{"{}", "{1}", "{1,1,2}"}
	case pgtype.Int4rangeOID, pgtype.Int8rangeOID, pgtype.NumrangeOID:
		return []string{"empty", "(,)", "[1,5)", "[4,9)", "[9,)"}
	}
	return nil
}

// value returns a literal for a column. Stored values are likely, since they match and conflict.
func (g *Generator) value(t *table, column int) string {
	switch boundary := boundaryValues(t.types[column]); {
	case g.chance(15):
		return "NULL"
	case len(t.rows) > 0 && g.chance(50):
		return g.storedValue(t, pick(g.rand, t.rows), column)
	case isNumber(t.types[column]):
		return tree.QuoteText(g.number())
	case boundary != nil:
		return tree.QuoteText(pick(g.rand, boundary))
	}
	return tree.QuoteText(pick(g.rand, g.texts))
}

func literal(value []byte) string {
	if value == nil {
		return "NULL"
	}
	return tree.QuoteText(string(value))
}

func (g *Generator) condition(t *table) string {
	column := g.rand.IntN(len(t.columns))
	name, value := tree.Quote(t.columns[column]), g.value(t, column)
	switch {
	case g.chance(15):
		return "(" + g.condition(t) + pick(g.rand, []string{" AND ", " OR ", " AND NOT "}) + g.condition(t) + ")"
	case value == "NULL":
		return name + pick(g.rand, []string{" IS NULL", " IS NOT NULL"})
	case g.chance(15):
		return fmt.Sprintf("%s IN (%s, %s)", name, value, g.value(t, column))
	}
	return name + " " + pick(g.rand, []string{"=", "=", "=", "<", "<=", ">", ">=", "<>", "IS DISTINCT FROM"}) + " " + value
}

// insert returns an INSERT of new rows, or of stored ones with some other values.
func (g *Generator) insert(t *table) string {
	rows := make([]string, 1+g.rand.IntN(2)*g.rand.IntN(3))
	for i := range rows {
		var stored [][]byte
		if len(t.rows) > 0 {
			stored = pick(g.rand, t.rows)
		}
		values := make([]string, len(t.columns))
		for column, name := range t.columns {
			switch {
			case g.generated[name] || g.chance(5):
				values[column] = "DEFAULT"
			case column == 0 && isNumber(t.types[0]) && g.chance(60):
				values[column] = strconv.Itoa(g.rand.IntN(60)) // the first column is usually a key
			case stored != nil && g.chance(40):
				values[column] = g.storedValue(t, stored, column)
			default:
				values[column] = g.value(t, column)
			}
		}
		rows[i] = "(" + strings.Join(values, ", ") + ")"
	}
	return fmt.Sprintf("INSERT INTO %s VALUES %s", t, strings.Join(rows, ", "))
}

// rowStatement returns a statement that reads or writes some rows of a table.
func (g *Generator) rowStatement(t *table) string {
	column := g.rand.IntN(len(t.columns))
	assignment := tree.Quote(t.columns[column]) + " = " + g.value(t, column)
	returning := pick(g.rand, []string{"", " RETURNING *"})
	switch n := g.rand.IntN(20); {
	case n < 7:
		return g.insert(t) + returning
	case n < 8:
		return g.insert(t) + " ON CONFLICT DO NOTHING" + returning
	case n < 9:
		return fmt.Sprintf("%s ON CONFLICT (%s) DO UPDATE SET %s%s", g.insert(t), tree.Quote(t.columns[0]), assignment, returning)
	case n < 11:
		return fmt.Sprintf("UPDATE %s SET %s%s", t, assignment, returning)
	case n < 15:
		return fmt.Sprintf("UPDATE %s SET %s WHERE %s%s", t, assignment, g.condition(t), returning)
	case n < 16:
		return fmt.Sprintf("DELETE FROM %s WHERE %s%s", t, g.condition(t), returning)
	}
	return fmt.Sprintf("SELECT * FROM %s WHERE %s", t, g.condition(t))
}
