package tablecheck

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// constraint is a constraint of a table. It is checked by a query of the primary index, since the
// index that enforces it would always agree with it.
type constraint struct {
	kind, table, name string
	columns           []string // of the table, quoted
	parent            string   // the FROM item that a foreign key references, and the columns there
	references        []string
	partitioned       bool   // the parent is
	full              bool   // MATCH FULL
	where             string // the condition of CHECK, or of a partial index
	definition        string // as pg_get_constraintdef returns it
}

// Kinds of constraints, by their letters in pg_constraint. NOT NULL has none there.
const (
	checkKind     = "c"
	foreignKind   = "f"
	uniqueKind    = "u"
	notNullKind   = "n"
	exclusionKind = "x"
)

// listConstraints has a row for each column of each constraint that all rows must fulfil. Unique indexes are among them. Primary keys are
// not looked at: two rows with one key would be one row. The hidden column of an indexed expression is no attribute: its index names it.
// The key of that index may begin with a region column that the constraint does not list.
const listConstraints = `SELECT con.contype::STRING, c.name, con.conname, COALESCE(ca.attname::STRING, (SELECT s.column_name::STRING
    FROM information_schema.statistics AS s WHERE s.table_schema = c.nspname AND s.table_name = c.relname AND s.index_name = con.conname AND s.seq_in_index = k.n - cardinality(con.conkey) +
      (SELECT count(*) FROM information_schema.statistics AS o WHERE o.table_schema = c.nspname AND o.table_name = c.relname AND o.index_name = con.conname AND o.storing = 'NO' AND o.implicit = 'NO'))),
  (SELECT quote_ident(n.nspname) FROM pg_namespace AS n WHERE n.oid = p.relnamespace) || '.' || quote_ident(p.relname), pa.attname, pg_get_constraintdef(con.oid),
  (SELECT pg_get_expr(x.indpred, x.indrelid) FROM pg_index AS x JOIN pg_class AS i ON i.oid = x.indexrelid WHERE i.relname = con.conname AND x.indrelid = con.conrelid),
  p.relkind = 'p'
FROM pg_constraint AS con JOIN checked AS c ON c.oid = con.conrelid
CROSS JOIN LATERAL unnest(con.conkey, con.confkey) WITH ORDINALITY AS k(child, parent, n)
LEFT JOIN pg_attribute AS ca ON ca.attrelid = con.conrelid AND ca.attnum = k.child
LEFT JOIN pg_class AS p ON p.oid = con.confrelid
LEFT JOIN pg_attribute AS pa ON pa.attrelid = con.confrelid AND pa.attnum = k.parent
WHERE con.convalidated AND con.contype IN ('c', 'f', 'u', 'x')
ORDER BY c.name, con.conname, k.n`

const listNotNull = `SELECT 'n', c.name, a.attname, a.attname, NULL::STRING, NULL::STRING, '', NULL::STRING
FROM pg_attribute AS a JOIN checked AS c ON c.oid = a.attrelid
WHERE a.attnotnull AND a.attnum > 0 ORDER BY c.name, a.attnum`

// quoteName returns the identifier for a name that the catalog has returned.
func quoteName(d types.Datum) string { return tree.Quote(types.TextOf(d)) }

// constraintsOf groups the rows of listConstraints or listNotNull into constraints.
func constraintsOf(rows [][]types.Datum) []*constraint {
	var all []*constraint
	for _, r := range rows {
		kind, table, name := types.TextOf(r[0]), types.TextOf(r[1]), types.TextOf(r[2])
		if n := len(all); n == 0 || all[n-1].kind != kind || all[n-1].table != table || all[n-1].name != name {
			c := &constraint{kind: kind, table: table, name: name, definition: types.TextOf(r[6]), where: types.TextOf(r[7]), full: strings.Contains(types.TextOf(r[6]), " MATCH FULL")}
			if kind == checkKind {
				c.where = strings.TrimSuffix(strings.TrimPrefix(c.definition, "CHECK "), " NO INHERIT")
			}
			all = append(all, c)
		}
		c := all[len(all)-1]
		if r[3] != nil {
			c.columns = append(c.columns, quoteName(r[3]))
		}
		if r[4] != nil {
			c.parent = types.TextOf(r[4])
			// A key may refer to the rows of partitions, but not to those of inheriting tables.
			c.partitioned = r[8] == types.Datum(types.Bool(true))
			if !c.partitioned {
				c.parent = "ONLY " + c.parent + "@primary"
			}
			c.references = append(c.references, quoteName(r[5]))
		}
	}
	// A unique index on an expression has no column to group by; the check of indexes compares it with its table.
	return slices.DeleteFunc(all, func(c *constraint) bool { return c.kind == uniqueKind && len(c.columns) == 0 })
}

// dependsOnWriter reports whether the condition of a CHECK depends on the time or on the session, as a
// cast of a timestamptz to a date does. It must then hold only for the statement that writes a row.
//
// The database decides that, since it accepts only an immutable expression as a partition key. The
// question replaces the open transaction, which is read-only and may have failed.
func (c *constraint) dependsOnWriter(t env.Task, db *comparisons) (bool, error) {
	if err := errors.Join(db.restart(t, "BEGIN READ WRITE"), db.switchDialect(t, "postgresql"), db.searchSchemaOf(t, c.table)); err != nil {
		return false, err
	}
	_, refusal := db.Exec(t, "CREATE TEMP TABLE simulate_volatility (LIKE "+c.table+") PARTITION BY LIST (("+c.where+"))")
	if isTransient(refusal) {
		return false, refusal
	}
	mutable := refusal != nil && strings.Contains(refusal.Error(), "IMMUTABLE")
	return mutable, db.resume(t)
}

// restart replaces the open transaction, which may have failed, by one that the statement begin opens.
func (c *comparisons) restart(t env.Task, begin string) error {
	_, rollbackErr := c.Exec(t, "ROLLBACK")
	_, beginErr := c.Exec(t, begin)
	c.searched = "public"
	return cmp.Or(rollbackErr, beginErr)
}

// resume opens a new transaction for the remaining comparisons.
func (c *comparisons) resume(t env.Task) error {
	return errors.Join(c.restart(t, "BEGIN READ ONLY"), c.switchDialect(t, "cockroachdb"))
}

// isTransient reports whether an error is one of a connection, a rollback or a cancellation.
func isTransient(err error) bool {
	return err != nil && slices.Contains([]string{"08", "40", "57", "58"}, string(sqlstate.CodeOf(err))[:2])
}

// violations returns the query for some rows that violate a constraint other than EXCLUDE.
func (c *constraint) violations() string {
	from, list := " FROM ONLY "+c.table+"@primary AS t", strings.Join(c.columns, ", ")
	each := func(format, sep string) string {
		var out []string
		for i, col := range c.columns {
			ref := ""
			if i < len(c.references) {
				ref = c.references[i]
			}
			out = append(out, strings.NewReplacer("COL", "t."+col, "REF", "p."+ref).Replace(format))
		}
		return strings.Join(out, sep)
	}
	switch c.kind {
	case notNullKind: // IS NULL also holds for a row of NULLs, which the constraint allows
		return "SELECT *" + from + " WHERE " + each("COL IS NULL AND COL::STRING IS NULL", " OR ") + " LIMIT 3"
	case checkKind:
		return "SELECT *" + from + " WHERE NOT (" + c.where + ") LIMIT 3"
	case uniqueKind:
		where := each("COL IS NOT NULL", " AND ")
		if c.where != "" {
			where += " AND (" + c.where + ")"
		}
		return "SELECT " + list + ", count(*)" + from + " WHERE " + where + " GROUP BY " + list + " HAVING count(*) > 1 LIMIT 3"
	}
	missing := each("COL IS NOT NULL", " AND ") + " AND NOT EXISTS (SELECT 1 FROM " + c.parent + " AS p WHERE " + each("REF = COL", " AND ") + ")"
	if c.full && len(c.columns) > 1 {
		missing += " OR (" + each("COL IS NULL", " OR ") + ") AND (" + each("COL IS NOT NULL", " OR ") + ")"
	}
	return "SELECT *" + from + " WHERE " + missing + " LIMIT 3"
}

// query returns the query for some rows that violate the constraint.
func (c *constraint) query() (string, error) {
	if c.kind != exclusionKind && !strings.HasPrefix(c.definition, "UNIQUE WITHOUT INDEX") {
		return c.violations(), nil
	}
	s, err := parser.Parse("CREATE TABLE t (" + c.definition + ")")
	if err != nil {
		return "", fmt.Errorf("constraint %s: %w", c.name, err)
	}
	def := s[0].Tree.(*tree.CreateTable).Constraints[0]
	if c.kind == uniqueKind {
		// Without an index there is no row in pg_index, so the predicate comes from the definition.
		unique := *c
		if def.Predicate != nil {
			unique.where = tree.String(def.Predicate)
		}
		return unique.violations(), nil
	}
	var keys, conflict string
	for i, e := range def.Columns {
		key := tree.Quote(e.Name)
		if e.X != nil {
			key = tree.String(e.X)
		}
		keys += fmt.Sprintf(", %s AS k%d", key, i)
		conflict += fmt.Sprintf(" AND a.k%d %s b.k%[1]d", i, e.Operator)
	}
	return fmt.Sprintf("WITH r AS MATERIALIZED (SELECT row_number() OVER () AS n%s FROM ONLY %s@primary WHERE %s) SELECT * FROM r AS a, r AS b WHERE a.n < b.n%s LIMIT 3",
		keys, c.table, cmp.Or(c.where, "true"), conflict), nil
}

// refersElsewhere reports whether the constraint is a foreign key to a table of another database,
// which the catalog of this one does not describe.
func (c *constraint) refersElsewhere() bool { return c.kind == foreignKind && c.parent == "" }

// checkConstraints counts the constraints of the current database, and describes rows that violate them.
func (r *Result) checkConstraints(t env.Task, db *comparisons) error {
	for _, list := range []string{listConstraints, listNotNull} {
		// The catalog omits the schemas of the search path from the names of functions.
		if err := db.searchSchemaOf(t, "public."); err != nil {
			return err
		}
		rows, err := db.Exec(t, db.Scope.withTables(list))
		if err != nil {
			return err
		}
		for _, c := range constraintsOf(rows) {
			if err := r.checkConstraint(t, db, c); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkConstraint describes the rows that violate a constraint, or counts it as not checked.
func (r *Result) checkConstraint(t env.Task, db *comparisons, c *constraint) error {
	if c.refersElsewhere() {
		r.unchecked++
		return nil
	}
	query, err := c.query()
	if err != nil {
		return err
	}
	rows, queryErr := db.ask(t, c.table, query)
	// A table's definition can call the function of an extension that is not installed, but a query cannot.
	if e, ok := queryErr.(*sqlstate.Error); ok && strings.HasPrefix(e.Hint, "It needs CREATE EXTENSION") {
		r.uninstalled++
		return db.resume(t)
	}
	fails := len(rows) > 0 || queryErr != nil && !isTransient(queryErr)
	// The sessions of built-in workloads have the settings of this one, so their conditions must hold.
	if fails && c.kind == checkKind && db.Scope != DefaultSchema {
		unstable, err := c.dependsOnWriter(t, db)
		if err != nil {
			return err
		}
		if unstable {
			r.unstable++
			return nil
		}
	}
	if queryErr != nil {
		return fmt.Errorf("%s: %w", query, queryErr)
	}
	r.constraints++
	db.unrepeatable = db.unrepeatable || c.partitioned
	for _, row := range rows {
		r.broken = append(r.broken, fmt.Sprintf("%s of %s is violated by the row (%s)", c.name, c.table, strings.Join(row, ", ")))
	}
	return nil
}
