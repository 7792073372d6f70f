package frontend

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/internal/sqlgen/smith"
	"simulacrum/internal/sqlgen/sqlname"
)

// catalogs creates a random schema and checks that the catalogs and SHOW statements describe it.
func (t *trial) catalogs() {
	c, g := t.root, t.generator(smith.OtherDatabases|smith.Statistics|smith.Views)
	c.exec("BEGIN")
	for _, s := range g.CreateSchema() {
		if strings.HasPrefix(s.SQL, "CREATE") && c.query(s.SQL).Code != "" {
			return // the schema would not be that of the model
		}
	}
	postgres := t.chance(40)
	if postgres {
		c.exec("SET LOCAL dialect = postgresql")
	}
	var names []string
	for _, table := range g.Schema.Tables {
		names = append(names, sqlname.Stored(table.Name))
		t.checkColumns(table)
		t.checkIndexes(table, postgres)
		t.checkConstraints(table, postgres)
	}
	c.rows("SELECT table_name FROM information_schema.tables WHERE table_type = 'BASE TABLE' ORDER BY 1", sorted(names)...)
	for _, e := range g.Schema.Enums {
		c.rows("SELECT enumlabel FROM pg_enum WHERE enumtypid = "+quote(e.Name)+"::REGTYPE::OID ORDER BY enumsortorder", e.Labels...)
	}
	if len(g.Schema.Tables) > 0 {
		table := pick(t.Rand, g.Schema.Tables)
		t.checkComments(table)
		c.exec("CREATE VIEW counted AS SELECT count(*) AS n FROM " + table.FullName())
		c.rows(c.exec("SELECT pg_get_viewdef('counted'::REGCLASS::OID)").Value(), "0")
		t.checkVirtualTables()
		c.exec("DROP VIEW counted")
		t.checkRecreation(table.FullName())
	}
	c.exec("ROLLBACK")
}

func regclass(table *smith.Table) string { return quote(table.FullName()) + "::REGCLASS" }

func (t *trial) checkColumns(table *smith.Table) {
	var want, casts, declared []string
	for _, col := range table.Columns {
		want = append(want, fmt.Sprint(sqlname.Stored(col.Name), " ", !col.NotNull))
		declared = append(declared, "NULL::"+col.Type.SQL())
	}
	c, visible := t.root, " <> 'rowid'"
	c.rows("SELECT column_name, (is_nullable = 'YES')::TEXT FROM information_schema.columns WHERE table_name = "+sqlname.Literal(table.Name)+" AND column_name"+visible+" ORDER BY ordinal_position", want...)
	c.rows("SELECT column_name, is_nullable::TEXT FROM [SHOW COLUMNS FROM "+table.FullName()+"] WHERE NOT is_hidden", want...)
	attributes := " FROM pg_attribute WHERE attrelid = " + regclass(table) + " AND attnum > 0 AND attname" + visible + " ORDER BY attnum"
	c.rows("SELECT attname, (NOT attnotnull)::TEXT"+attributes, want...)
	for _, name := range c.exec("SELECT format_type(atttypid, atttypmod)" + attributes).Lines() {
		casts = append(casts, "NULL::"+strings.Replace(name, "integer", "int4", 1)) // here INTEGER has 64 bits
	}
	got, oids := c.exec("SELECT "+strings.Join(casts, ", ")).OIDs, c.exec("SELECT "+strings.Join(declared, ", ")).OIDs
	t.check(slices.Equal(got, oids), "format_type names the types %d, want %d", got, oids)
}

// checkIndexes checks that each index is listed, and that its definition recreates it.
func (t *trial) checkIndexes(table *smith.Table, postgres bool) {
	c := t.root
	for _, x := range table.Indexes {
		c.rows("SELECT DISTINCT (NOT non_unique)::TEXT FROM [SHOW INDEXES FROM "+table.FullName()+"] WHERE index_name = "+sqlname.Literal(x.Name), fmt.Sprint(x.Unique))
		index := " FROM pg_index JOIN pg_class AS i ON i.oid = indexrelid WHERE i.relname = " + sqlname.Literal(x.Name)
		c.rows("SELECT indisunique::TEXT, (indpred IS NULL)::TEXT"+index, fmt.Sprint(x.Unique, x.Where.IsZero()))
		if first := x.Columns[0].Column; first != nil {
			// Not every keyword needs its quotes.
			got := c.exec("SELECT pg_get_indexdef(indexrelid, 1, true)" + index).Value()
			t.check(got == first.Name || got == sqlname.Stored(first.Name) && c.query("SELECT "+got+" FROM "+table.FullName()).Code == "", "the first column is %s, want %s", got, first.Name)
		}
		definition := c.exec("SELECT pg_get_indexdef(indexrelid)" + index).Value()
		c.exec("SAVEPOINT s")
		c.exec("DROP INDEX " + table.FullName() + "@" + x.Name + " CASCADE")
		c.exec(definition)
		t.checkDefinition(c.exec("SELECT indexdef FROM pg_indexes WHERE indexname = "+sqlname.Literal(x.Name)).Value(), definition, postgres)
		c.exec("ROLLBACK TO s")
	}
}

// checkConstraints checks that each constraint is listed, and that its definition recreates it.
func (t *trial) checkConstraints(table *smith.Table, postgres bool) {
	c := t.root
	var names []string
	for _, check := range table.Checks {
		names = append(names, check.Name)
	}
	for _, f := range table.ForeignKeys {
		names = append(names, f.Name)
		rule := func(action string) string { return map[bool]string{true: "NO ACTION", false: action}[action == ""] }
		c.rows("SELECT delete_rule, update_rule FROM information_schema.referential_constraints WHERE constraint_name = "+sqlname.Literal(f.Name), rule(f.OnDelete)+" "+rule(f.OnUpdate))
		var columns []string
		for _, col := range f.Columns {
			columns = append(columns, sqlname.Stored(col.Name))
		}
		c.rows("SELECT column_name FROM information_schema.key_column_usage WHERE constraint_name = "+sqlname.Literal(f.Name)+" ORDER BY ordinal_position", columns...)
	}
	for _, name := range names {
		c.rows("SELECT table_name FROM information_schema.table_constraints WHERE constraint_name = "+sqlname.Literal(name), sqlname.Stored(table.Name))
		query := "SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = " + sqlname.Literal(name)
		definition, alter := c.exec(query).Value(), "ALTER TABLE "+table.FullName()
		t.checkDefinition(c.exec(alter+" DROP CONSTRAINT "+name+"; "+alter+" ADD CONSTRAINT "+name+" "+definition+"; "+query).Value(), definition, postgres)
	}
}

// checkDefinition compares the definition of a recreated object with the original one. PostgreSQL's
// dialect shows implicit casts, which become explicit ones, so there it stops at the first parenthesis.
func (t *trial) checkDefinition(got, want string, postgres bool) {
	if postgres {
		got, _, _ = strings.Cut(got, "(")
		want, _, _ = strings.Cut(want, "(")
	}
	t.check(got == want, "the definition is %q, but was %q", got, want)
}

func (t *trial) checkComments(table *smith.Table) {
	c, text, column := t.root, "c"+t.awkwardText(), pick(t.Rand, table.Columns).Name
	c.exec("SAVEPOINT s; COMMENT ON TABLE " + table.FullName() + " IS " + quote(text) + "; COMMENT ON COLUMN " + table.FullName() + "." + column + " IS " + quote(text))
	c.rows("SELECT obj_description(attrelid), col_description(attrelid, attnum) FROM pg_attribute WHERE attrelid = "+regclass(table)+" AND attname = "+sqlname.Literal(column), text+" "+text)
	c.rows("SELECT description FROM pg_description WHERE objoid = "+regclass(table), text, text)
	c.exec("ROLLBACK TO s")
}

// checkVirtualTables reads a sample of the system schemas. A table has the columns that the catalog
// lists for it.
func (t *trial) checkVirtualTables() {
	c := t.root
	tables := c.exec(`SELECT table_schema || '.' || table_name, count(*) FROM information_schema.columns
		WHERE table_schema IN ('pg_catalog', 'information_schema', 'crdb_internal') GROUP BY 1 ORDER BY 1`).Texts()
	for _, i := range t.Perm(len(tables))[:min(len(tables), 40)] {
		r := c.exec("SELECT * FROM " + tables[i][0] + " LIMIT 2")
		t.check(fmt.Sprint(len(r.Columns)) == tables[i][1], "got the columns %q, but the catalog lists %s", r.Columns, tables[i][1])
	}
}
