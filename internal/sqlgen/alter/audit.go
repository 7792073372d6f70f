package alter

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"simulacrum/internal/sqlgen/serial"
	"simulacrum/internal/sqlgen/smith"
	"simulacrum/internal/sqlgen/sqlname"
	"simulacrum/internal/sqlgen/sqltext"
)

// QueryFunc runs a statement in the caller's transaction and returns its rows.
type QueryFunc func(s serial.Statement) [][]string

// Audit reads a table through its primary key and through every index, and lists its columns and
// indexes. The reference answers each query without the index.
func (g *Generator) Audit(t *smith.Table, run QueryFunc) {
	g.auditRows(t, run)
	if t.Database != "" {
		return
	}
	run(query("SELECT column_name::TEXT, is_nullable::TEXT FROM information_schema.columns WHERE table_name = %s AND column_name NOT LIKE 'crdb%%' AND column_name NOT LIKE 'rowid%%'", sqlname.Literal(t.Name)))
	names := []string{"''"}
	for _, x := range g.namedIndexes(t) {
		names = append(names, sqlname.Literal(x.Name))
	}
	run(query("SELECT indexname::TEXT FROM pg_indexes WHERE tablename = %s AND indexname IN (%s)", sqlname.Literal(t.Name), strings.Join(names, ", ")))
}

func (g *Generator) auditRows(t *smith.Table, run QueryFunc) {
	run(throughIndex(t, `"primary"`, selectList(t), "true"))
	for _, x := range t.Indexes {
		g.AuditIndex(t, x, run)
	}
}

// AuditIndex reads all entries of an index.
func (g *Generator) AuditIndex(t *smith.Table, x *smith.Index, run QueryFunc) {
	where := "true"
	if !x.Where.IsZero() {
		where = "(" + x.Where.String() + ")"
	}
	if x.Inverted {
		for _, term := range g.invertedTerms(t, x.Columns[len(x.Columns)-1], run) {
			run(throughIndex(t, x.Name, selectList(t), where+" AND "+term))
		}
		return
	}
	// An index join would hide stale entries, so the second query reads the index alone.
	covered := &smith.Table{Columns: slices.Clone(x.Storing)}
	for _, k := range slices.Concat(x.Columns, t.PrimaryKey) {
		if k.Column != nil {
			covered.Columns = append(covered.Columns, k.Column)
		}
	}
	run(throughIndex(t, x.Name, selectList(t), where))
	run(throughIndex(t, x.Name, selectList(covered), where))
}

func throughIndex(t *smith.Table, index, list, where string) serial.Statement {
	s := query(`SELECT %s FROM %s@%s WHERE %s`, list, t.FullName(), index, where)
	s.Reference = fmt.Sprintf("SELECT %s FROM %s WHERE %s", list, t.FullName(), where)
	s.Tolerated = []string{"42704"} // the index is gone; Audit compares the list of indexes
	return s
}

// maxTerms limits the lookups in one inverted index.
const maxTerms = 40

// invertedTerms returns conditions that each look up one term of an inverted index: the terms of
// the stored values, and some that rows may have had before.
func (g *Generator) invertedTerms(t *smith.Table, k smith.IndexColumn, run QueryFunc) []string {
	operand, typ := "("+k.Expr.String()+")", k.Expr.Type
	var terms []string
	if k.Column != nil {
		operand, typ = k.Column.Name, k.Column.Type
		terms = append(terms, operand+" @> "+g.Smith.Value(k.Column), operand+" @> "+g.Smith.Value(k.Column))
	}
	values := serial.Statement{SQL: fmt.Sprintf("SELECT %s FROM %s", operand, t.FullName()), Physical: true}
	if typ.Array {
		values.SQL = fmt.Sprintf("SELECT DISTINCT ARRAY[item] FROM %s, unnest(%s) AS u(item) WHERE item IS NOT NULL", t.FullName(), operand)
	}
	for _, row := range run(values) {
		contained := row[:1]
		if !typ.Array {
			contained = leafDocuments(json.RawMessage(row[0]))
		}
		for _, text := range contained {
			terms = append(terms, fmt.Sprintf("%s @> %s::%s", operand, sqltext.Literal(text), typ.SQL()))
		}
	}
	slices.Sort(terms)
	terms = slices.Compact(terms)
	g.Smith.Rand.Shuffle(len(terms), func(i, j int) { terms[i], terms[j] = terms[j], terms[i] })
	return terms[:min(len(terms), maxTerms)]
}

// leafDocuments returns, for each scalar in a JSON document, the smallest document that has the
// scalar at the same path.
func leafDocuments(document json.RawMessage) []string {
	var leaves []string
	var object map[string]json.RawMessage
	var array []json.RawMessage
	switch {
	case !json.Valid(document): // SQL NULL
	case json.Unmarshal(document, &object) == nil && len(object) > 0:
		for _, key := range slices.Sorted(maps.Keys(object)) {
			quoted, _ := json.Marshal(key) // a string always has an encoding
			for _, leaf := range leafDocuments(object[key]) {
				leaves = append(leaves, "{"+string(quoted)+": "+leaf+"}")
			}
		}
	case json.Unmarshal(document, &array) == nil && len(array) > 0:
		for _, item := range array {
			for _, leaf := range leafDocuments(item) {
				leaves = append(leaves, "["+leaf+"]")
			}
		}
	default:
		leaves = []string{string(document)}
	}
	return leaves
}

// expressionCheck returns a query of a column, which the reference answers by evaluating an
// expression. Reading the column on both would miss a bug in the code that they share, so the
// reference does that only if the expression depends on the time zone.
func expressionCheck(t *smith.Table, c *smith.Column, expression string) serial.Statement {
	const format = "SELECT %s, %s FROM %s"
	s := query(format, t.Counter().Name, c.Name, t.FullName())
	if !dependsOnTimeZone(expression) {
		s.Reference = fmt.Sprintf(format, t.Counter().Name, fmt.Sprintf("CAST(%s AS %s)", expression, c.Type.SQL()), t.FullName())
	}
	return s
}

// dependsOnTimeZone reports whether an expression has a constant of a type with a time zone. An audit cannot
// evaluate its text, because the sessions that defined it and wrote the rows may have had other time zones.
// As in PostgreSQL, a literal keeps the value that it had in the definition, and a conversion uses the
// writer's time zone.
func dependsOnTimeZone(sql string) bool {
	return slices.ContainsFunc([]string{"::TIMESTAMPTZ", "::TIMETZ", "::TSTZRANGE"}, func(cast string) bool { return strings.Contains(sql, cast) })
}

// initialValueChecks returns the queries that check a column which no statement has assigned yet.
func initialValueChecks(t *smith.Table, c *smith.Column) []serial.Statement {
	switch {
	case c.VolatileDefault: // all that is known is that each row has a value of the column's type
		s := query("SELECT count(*) FROM %s WHERE (%s::TEXT = CAST(%[2]s::TEXT AS %s)::TEXT) IS NOT TRUE", t.FullName(), c.Name, c.Type.SQL())
		s.Reference = "SELECT 0"
		return []serial.Statement{s}
	case c.Unpredictable:
		return nil
	}
	return []serial.Statement{expressionCheck(t, c, cmp.Or(c.Default, c.Computed.String(), "NULL"))}
}

// definitionChecks returns queries for the columns, indexes and constraints of a table. The reference
// changes its schema without jobs, so they show what a job has lost or left behind, although no write
// may have depended on it yet. They leave out the names that the database chooses, and the automatic
// index of a foreign key, which depends on the indexes that existed when the job began.
func definitionChecks(t *smith.Table) []serial.Statement {
	if t.Database != "" {
		return nil
	}
	table := sqltext.Literal(t.FullName()) + "::REGCLASS"
	return []serial.Statement{
		query("SELECT attname::TEXT, format_type(atttypid, atttypmod), attnotnull, atthasdef FROM pg_attribute"+
			" WHERE attrelid = %s AND attnum > 0 AND NOT attisdropped AND attname !~ '^(crdb|rowid)'", table),
		query("SELECT DISTINCT indisunique, indisprimary, split_part(pg_get_indexdef(indexrelid), ' USING ', 2) FROM pg_index"+
			" WHERE indrelid = %s AND pg_get_indexdef(indexrelid) !~ '_auto_index_'", table),
		query("SELECT convalidated, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = %s AND contype IN ('c', 'f')", table),
	}
}
