package sql

import (
	"fmt"
	"strings"

	"simulacrum/db/sql/tree"
)

// like turns psql's pattern for names, with its * and ?, into a condition on a column; "" is no condition.
func like(pattern, schema, name string) string {
	pattern = strings.TrimSuffix(pattern, ";")
	if pattern == "" {
		return " AND pg_table_is_visible(c.oid) AND n.nspname NOT IN ('pg_catalog', 'information_schema', 'crdb_internal')"
	}
	condition := ""
	if s, rest, ok := strings.Cut(pattern, "."); ok {
		condition, pattern = " AND "+schema+" LIKE "+wild(s), rest
	} else {
		condition = " AND pg_table_is_visible(c.oid)"
	}
	return condition + " AND " + name + " LIKE " + wild(pattern)
}

func wild(pattern string) string {
	quoted := strings.HasPrefix(pattern, `"`)
	pattern = strings.Trim(pattern, `"`)
	if !quoted {
		pattern = strings.ToLower(pattern)
	}
	return tree.QuoteText(strings.NewReplacer(`\`, `\\`, "_", `\_`, "%", `\%`, "*", "%", "?", "_").Replace(pattern))
}

// kindNames are what psql calls the values of relkind.
const kindNames = `CASE c.relkind WHEN 'r' THEN 'table' WHEN 'v' THEN 'view' WHEN 'm' THEN 'materialized view' WHEN 'i' THEN 'index' WHEN 'S' THEN 'sequence' END`

// relations lists tables, views, sequences or indexes: those of the given kinds.
func (s *shell) relations(kinds, pattern string) {
	columns, from := "", ""
	if kinds == "'i'" {
		columns, from = `, t.relname AS "Table"`, " JOIN pg_index i ON i.indexrelid = c.oid JOIN pg_class t ON t.oid = i.indrelid"
	}
	s.list("List of relations", fmt.Sprintf(`SELECT n.nspname AS "Schema", c.relname AS "Name", %s AS "Type", pg_get_userbyid(c.relowner) AS "Owner"%s
		FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace%s WHERE c.relkind IN (%s)%s ORDER BY 1, 2`, kindNames, columns, from, kinds, like(pattern, "n.nspname", "c.relname")))
}

// list prints the result of a query about the catalog under a title.
func (s *shell) list(title, sql string) {
	r, err := s.query(sql)
	if err != nil {
		s.fail("", err)
		return
	}
	if len(r.rows) == 0 {
		fmt.Fprintln(s.out, "Did not find any relations.")
		return
	}
	r.title = title
	s.print(r)
}

// describe is \d: one relation in detail, or a list of all.
func (s *shell) describe(name string) {
	if name == "" {
		s.relations("'r', 'v', 'm', 'S'", "")
		return
	}
	found, err := s.query(`SELECT c.oid, n.nspname, c.relname, c.relkind FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace WHERE true` +
		like(name, "n.nspname", "c.relname") + " ORDER BY 2, 3")
	if err != nil {
		s.fail("", err)
		return
	}
	if len(found.rows) == 0 {
		s.complain("Did not find any relation named %q.", strings.TrimSuffix(name, ";"))
		return
	}
	for _, r := range found.rows {
		if err := s.relation(*r[0], *r[1], *r[2], *r[3]); err != nil {
			s.fail("", err)
			return
		}
	}
}

var describedKinds = map[string]string{"r": "Table", "v": "View", "m": "Materialized view", "i": "Index", "S": "Sequence"}

// relation prints the columns of a relation, and under them its indexes and constraints.
func (s *shell) relation(oid, schema, name, kind string) error {
	columns, err := s.query(`SELECT a.attname AS "Column", format_type(a.atttypid, a.atttypmod) AS "Type", '' AS "Collation", CASE WHEN a.attnotnull THEN 'not null' ELSE '' END AS "Nullable",
		coalesce(CASE WHEN a.attgenerated != '' THEN 'generated always as (' || pg_get_expr(d.adbin, d.adrelid) || ') stored' ELSE pg_get_expr(d.adbin, d.adrelid) END, '') AS "Default"
		FROM pg_attribute a LEFT JOIN pg_attrdef d ON d.adrelid = a.attrelid AND d.adnum = a.attnum WHERE a.attrelid = ` + oid + ` AND a.attnum > 0 AND NOT a.attisdropped ORDER BY a.attnum`)
	if err != nil {
		return err
	}
	columns.title = fmt.Sprintf("%s \"%s.%s\"", describedKinds[kind], schema, name)
	var below strings.Builder
	for _, part := range []struct{ head, sql string }{
		{"Indexes:", `SELECT '"' || c.relname || '"' || CASE WHEN i.indisprimary THEN ' PRIMARY KEY,' WHEN i.indisunique THEN ' UNIQUE,' ELSE '' END || ' ' || regexp_replace(pg_get_indexdef(c.oid), '^.* USING ', '')
			FROM pg_index i JOIN pg_class c ON c.oid = i.indexrelid WHERE i.indrelid = ` + oid + ` ORDER BY i.indisprimary DESC, c.relname`},
		{"Check constraints:", constraints("conrelid", oid, "c")},
		{"Foreign-key constraints:", constraints("conrelid", oid, "f")},
		{"Referenced by:", `SELECT 'TABLE "' || t.relname || '" CONSTRAINT "' || conname || '" ' || pg_get_constraintdef(k.oid) FROM pg_constraint k JOIN pg_class t ON t.oid = k.conrelid
			WHERE k.contype = 'f' AND k.confrelid = ` + oid + ` ORDER BY conname`},
	} {
		r, err := s.query(part.sql)
		if err != nil {
			return err
		}
		if len(r.rows) > 0 {
			below.WriteString(part.head + "\n")
		}
		for _, row := range r.rows {
			below.WriteString("    " + *row[0] + "\n")
		}
	}
	// psql writes no count under the columns, and what follows belongs to the table.
	var b strings.Builder
	s.style.write(&b, columns)
	text := b.String()
	if i := strings.LastIndex(text, "("); i >= 0 && !s.style.expanded && !s.style.tuples {
		text = text[:i]
	}
	fmt.Fprintln(s.out, text+below.String())
	return nil
}

func constraints(column, oid, kind string) string {
	return `SELECT '"' || conname || '" ' || pg_get_constraintdef(oid) FROM pg_constraint WHERE ` + column + ` = ` + oid + ` AND contype = '` + kind + `' ORDER BY conname`
}

const databasesQuery = `SELECT datname AS "Name", pg_get_userbyid(datdba) AS "Owner", 'UTF8' AS "Encoding", datcollate AS "Collate", datctype AS "Ctype" FROM pg_database ORDER BY 1`

const rolesQuery = `SELECT r.rolname AS "Role name", concat_ws(', ', CASE WHEN r.rolsuper THEN 'Superuser' END, CASE WHEN r.rolcreaterole THEN 'Create role' END,
	CASE WHEN r.rolcreatedb THEN 'Create DB' END, CASE WHEN NOT r.rolcanlogin THEN 'Cannot login' END) AS "Attributes",
	ARRAY(SELECT b.rolname FROM pg_auth_members m JOIN pg_roles b ON b.oid = m.roleid WHERE m.member = r.oid ORDER BY 1) AS "Member of" FROM pg_roles r ORDER BY 1`
