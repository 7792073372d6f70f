package alter

import (
	"slices"
	"strings"

	"simulacrum/internal/base/lists"
	"simulacrum/internal/sqlgen/serial"
	"simulacrum/internal/sqlgen/smith"
	"simulacrum/internal/sqlgen/sqlname"
	"simulacrum/internal/sqlgen/sqltext"
)

// The model keeps between minTables and maxTables tables, the large one included.
const minTables, maxTables, maxViews, maxEnums = 4, 7, 2, 3

// loadedRows returns the size of a new table. Joins on the reference are cross products.
func (g *Generator) loadedRows() int { return 4 + g.intN(20) }

func (g *Generator) createTable(source *smith.Table) *Change {
	if len(g.Tables()) >= maxTables {
		return nil
	}
	if source != g.large && g.chance(20) {
		return g.createTableAs(source)
	}
	return g.createTableOf(g.Smith.NewTable(), g.loadedRows())
}

func (g *Generator) createTableOf(t *smith.Table, rows int) *Change {
	for _, c := range t.Columns {
		c.Name = g.Smith.Name("col") // the replay recognizes columns by their names alone
	}
	c := &Change{Apply: func() {
		t.ForeignKeys = lists.Filter(t.ForeignKeys, func(f *smith.ForeignKey) bool { return f.Parent == t || slices.Contains(g.Tables(), f.Parent) })
		g.Smith.Schema.Tables = append(g.Smith.Schema.Tables, t)
	}}
	c.Statements = lists.Map(slices.Concat(g.Smith.CreateTable(t), g.Smith.LoadRows(t, rows)), fromSmithDDL)
	for _, f := range t.ForeignKeys {
		effects := c.Statements[0].Change
		effects.Names, effects.Writes = append(effects.Names, f.Parent.Name), append(effects.Writes, f.Parent.Name)
	}
	if g.regional() {
		c.Statements = slices.Insert(c.Statements, 1+g.intN(len(c.Statements)), g.setLocality(t).Statements...)
	}
	return c
}

func (g *Generator) createTableAs(source *smith.Table) *Change {
	t := &smith.Table{Name: g.Smith.Name("t"), Rows: source.Rows}
	var list []string
	for _, c := range lists.Filter(visibleColumns(source), func(c *smith.Column) bool { return !g.isRegionColumn(c) }) {
		copied := &smith.Column{Name: g.Smith.Name("col"), Type: c.Type}
		t.Columns, list = append(t.Columns, copied), append(list, c.Name+" AS "+copied.Name)
	}
	if len(list) == 0 {
		return nil
	}
	s := ddl(&serial.Change{}, "CREATE TABLE %s AS SELECT %s FROM %s", t.Name, strings.Join(list, ", "), source.FullName())
	return single(s, func() { g.Smith.Schema.Tables = append(g.Smith.Schema.Tables, t) })
}

func (g *Generator) dropTable(t *smith.Table) *Change {
	if t == g.large || len(g.Tables()) <= minTables {
		return nil
	}
	effects := &serial.Change{Names: []string{t.Name}}
	return single(ddl(effects, "DROP TABLE %s%s", t.FullName(), g.optional(80, " CASCADE")), func() {
		if len(g.Tables()) > 2 { // concurrent drops must leave Smith a table; it will get errors
			g.forgetTable(t)
		}
	})
}

// forgetTable removes a table or view from the model with everything that depends on it.
func (g *Generator) forgetTable(t *smith.Table) {
	remove(&g.Smith.Schema.Tables, t)
	for _, o := range g.Smith.Schema.Tables {
		o.ForeignKeys = lists.Filter(o.ForeignKeys, func(f *smith.ForeignKey) bool { return f.Parent != t })
		if slices.Contains(o.Reads, t) {
			g.forgetTable(o)
		}
	}
}

// truncate empties a table, and usually fills it again in the same transaction.
func (g *Generator) truncate(t *smith.Table) *Change {
	c := tableChange(t, ddl(&serial.Change{Names: []string{t.Name}}, "TRUNCATE %s%s", t.FullName(), g.optional(30, " CASCADE")), nil)
	switch {
	case g.chance(30):
	case t == g.large:
		c.Statements = append(c.Statements, g.bulkInsert(0, largeRows/2))
	default:
		for _, s := range g.Smith.LoadRows(t, g.loadedRows()) {
			load := fromSmithDDL(s)
			load.Robust = false // under a new unique index, the plan decides which rows are skipped
			c.Statements = append(c.Statements, load)
		}
	}
	return c
}

func (g *Generator) rename(t *smith.Table) *Change {
	name, prefix := &t.Name, "t"
	command := "ALTER TABLE " + t.FullName() + " RENAME"
	column := g.pickColumn(lists.Filter(t.Columns, func(c *smith.Column) bool { return !c.Hidden }))
	switch x, k := pick(g, g.namedIndexes(t)), pick(g, t.Checks); {
	case g.chance(50) && column != nil:
		name, prefix, command = &column.Name, "col", command+" COLUMN "+column.Name
	case g.chance(40) && x != nil:
		name, prefix, command = &x.Name, "i", "ALTER INDEX "+g.indexName(t, x)+" RENAME"
	case g.chance(30) && k != nil:
		name, prefix, command = &k.Name, "k", command+" CONSTRAINT "+k.Name
	case t.Schema != "" || t.Database != "":
		return nil // the two dialects put the new name into different schemas
	}
	if g.opts.Postgres && slices.ContainsFunc(g.Smith.Schema.Tables, func(v *smith.Table) bool { return slices.Contains(v.Reads, t) }) {
		return nil // CockroachDB refuses to rename what a view uses
	}
	newName := g.Smith.Name(prefix)
	effects := &serial.Change{Names: []string{t.Name}, OldName: *name, NewName: newName}
	return tableChange(t, ddl(effects, "%s TO %s", command, newName), func() { *name = newName })
}

func (g *Generator) changeView(*smith.Table) *Change {
	views := lists.Filter(g.Smith.Schema.Tables, func(t *smith.Table) bool { return t.View != "" })
	if v := pick(g, views); v != nil && (len(views) >= maxViews || g.chance(70)) {
		return single(ddl(&serial.Change{}, "DROP VIEW IF EXISTS %s CASCADE", v.FullName()), func() { g.forgetTable(v) })
	}
	v := g.Smith.NewView()
	return single(ddl(&serial.Change{}, "%s", v.CreateSQL()), func() { g.Smith.Schema.Tables = append(g.Smith.Schema.Tables, v) })
}

func (g *Generator) changeEnum(*smith.Table) *Change {
	enums := &g.Smith.Schema.Enums
	e := pick(g, *enums)
	if e == nil || len(*enums) < maxEnums && g.chance(20) {
		created := g.Smith.NewEnum()
		return single(ddl(&serial.Change{}, "%s", created.CreateSQL()), func() { *enums = append(*enums, created) })
	}
	label := g.Smith.Word("label")
	switch added := pick(g, lists.Filter(e.Labels, func(l string) bool { return slices.Contains(g.addedLabels, l) })); {
	case g.chance(15):
		return single(ddl(&serial.Change{Names: []string{e.Name}}, "DROP TYPE %s", e.Name), func() { remove(enums, e) })
	case added != "" && g.chance(50):
		effects := &serial.Change{Names: []string{e.Name}, OldName: added, NewName: label}
		return single(ddl(effects, "ALTER TYPE %s RENAME VALUE '%s' TO '%s'", e.Name, added, label), func() {
			remove(&e.Labels, added)
			e.Labels, g.addedLabels = append(e.Labels, label), append(g.addedLabels, label)
		})
	}
	place := g.optional(70, pick(g, []string{" BEFORE ", " AFTER "})+sqltext.Literal(pick(g, e.Labels)))
	return single(ddl(&serial.Change{Names: []string{e.Name}}, "ALTER TYPE %s ADD VALUE '%s'%s", e.Name, label, place), func() {
		e.Labels, g.addedLabels = append(slices.Clone(e.Labels), label), append(g.addedLabels, label)
	})
}

// otherObjects exercises objects that the generated queries do not use. Each script creates its
// own objects, queries them and drops them.
func (g *Generator) otherObjects(t *smith.Table) *Change {
	script := pick(g, otherScripts())
	column := pick(g, visibleColumns(t))
	if column == nil {
		return nil
	}
	a, b := g.Smith.Name("a"), g.Smith.Name("b")
	if strings.HasPrefix(script[0], "CREATE ROLE") {
		a, b = sqlname.Role(g.Smith.Word("a")), sqlname.Role(g.Smith.Word("b"))
	}
	// A constant holds an identifier if it is resolved as a relation, and otherwise the stored name.
	names := strings.NewReplacer("nextval('$a')", "nextval("+sqltext.Literal(a)+")", "'$table'", sqltext.Literal(t.FullName()), "'$a'", sqlname.Literal(a), "'$b'", sqlname.Literal(b),
		"$a_2", g.Smith.Name("a"), "$a", a, "$b", b, "$table", t.FullName(), "$column", column.Name)
	c := &Change{NeedsTxn: true}
	for _, sql := range script {
		s := ddl(&serial.Change{}, "%s", names.Replace(sql))
		if strings.HasPrefix(sql, "SELECT") {
			s.Writes, s.Change = false, nil
		}
		c.Statements = append(c.Statements, s)
	}
	return c
}

func otherScripts() [][]string {
	return [][]string{
		{"CREATE ROLE $a", "CREATE ROLE $b LOGIN", "GRANT $a TO $b", "GRANT SELECT, INSERT ON $table TO $a", "SELECT has_table_privilege('$b', '$table', 'INSERT')",
			"REVOKE INSERT ON $table FROM $a", "SELECT has_table_privilege('$b', '$table', 'INSERT')", "ALTER ROLE $b NOLOGIN",
			"REVOKE ALL ON $table FROM $a", "REVOKE $a FROM $b", "DROP ROLE $a, $b"},
		{"CREATE ROLE $a", "CREATE SCHEMA $b", "GRANT USAGE, CREATE ON SCHEMA $b TO $a", "CREATE TABLE $b.x (k INT8 PRIMARY KEY)", "ALTER TABLE $b.x OWNER TO $a",
			"ALTER SCHEMA $b OWNER TO $a", "GRANT ALL ON ALL TABLES IN SCHEMA $b TO $a", "DROP SCHEMA $b CASCADE", "DROP ROLE $a"},
		{"CREATE SCHEMA $a", "CREATE TABLE $b AS SELECT $column FROM $table", "ALTER TABLE $b SET SCHEMA $a", "ALTER SCHEMA $a RENAME TO $a_2",
			"SELECT count(*) FROM $a_2.$b", "COMMENT ON SCHEMA $a_2 IS 'moved'", "DROP SCHEMA $a_2 CASCADE"},
		{"CREATE DATABASE $a", "CREATE TABLE $a.public.x AS SELECT $column FROM $table", "ALTER DATABASE $a RENAME TO $b", "COMMENT ON DATABASE $b IS 'renamed'",
			"SELECT count(*) FROM $b.public.x", "DROP DATABASE $b CASCADE"},
		{"CREATE SEQUENCE $a INCREMENT 3 MINVALUE -5 MAXVALUE 20 START 4", "CREATE TABLE $b (k INT8 PRIMARY KEY DEFAULT nextval('$a'), v SERIAL, w INT8 GENERATED ALWAYS AS IDENTITY)",
			"ALTER SEQUENCE $a INCREMENT BY 2 OWNED BY $b.k", "ALTER SEQUENCE $a RENAME TO $a_2", "ALTER TABLE $b DROP COLUMN v", "TRUNCATE $b RESTART IDENTITY", "DROP TABLE $b"},
		{"CREATE MATERIALIZED VIEW $a AS SELECT $column AS x FROM $table", "SELECT count(*), count(x) FROM $a", "DROP MATERIALIZED VIEW $a"},
		{"CREATE VIEW $a AS SELECT $column AS x FROM $table", "CREATE OR REPLACE VIEW $a AS SELECT $column AS x, 1 AS y FROM $table", "ALTER VIEW $a RENAME TO $b",
			"SELECT count(x), sum(y) FROM $b", "DROP VIEW $b"},
		{"COMMENT ON TABLE $table IS '$a'", "COMMENT ON COLUMN $table.$column IS '$b'", "SELECT obj_description('$table'::REGCLASS, 'pg_class')"},
		{"CREATE TABLE $a (k INT8 NOT NULL, v INT8 NOT NULL)", "ALTER TABLE $a ALTER k ADD GENERATED ALWAYS AS IDENTITY (START WITH 5)", "INSERT INTO $a (v) VALUES (1), (2)",
			"ALTER TABLE $a ALTER k SET GENERATED BY DEFAULT", "ALTER TABLE $a ALTER k SET INCREMENT BY 3", "ALTER TABLE $a ALTER k RESTART WITH 20",
			"ALTER TABLE $a ALTER k TYPE INT4", "ALTER TABLE $a ALTER k DROP IDENTITY IF EXISTS", "SELECT sum(v) FROM $a", "DROP TABLE $a"},
		{"CREATE TABLE $a AS SELECT n AS k, n % 3 AS v FROM generate_series(1, 5) AS g(n)", "CREATE UNIQUE INDEX $b ON $a (k)", "ALTER TABLE $a ADD PRIMARY KEY USING INDEX $b",
			"ALTER TABLE $a DROP CONSTRAINT $b CASCADE", "ALTER TABLE $a ADD COLUMN w INT8 AS (k * 2) STORED PRIMARY KEY", "SELECT k, v, w FROM $a", "DROP TABLE $a"},
		{"CREATE TABLE $a (k INT8 PRIMARY KEY, v INT8 UNIQUE)", "CREATE TABLE $b (k INT8, p INT8, CONSTRAINT f FOREIGN KEY (p) REFERENCES $a (v) DEFERRABLE)",
			"ALTER TABLE $b ALTER CONSTRAINT f NOT DEFERRABLE", "ALTER TABLE $b ADD COLUMN c INT8 CHECK (c > 0) UNIQUE REFERENCES $a", "ALTER TABLE $a DROP COLUMN v",
			"ALTER TABLE $a DROP COLUMN v CASCADE", "TRUNCATE $a", "TRUNCATE $a, $b", "DROP TABLE $a", "DROP TABLE IF EXISTS $a, $b"},
		{"CREATE TYPE $a AS ENUM ('x', 'y')", "CREATE TABLE $b (k $a PRIMARY KEY, v $a[])", "ALTER TYPE $a RENAME TO $a_2", "DROP TABLE $b", "DROP TYPE $a_2"},
		{"CREATE TABLE $a (k INT8 NOT NULL, v TEXT, FAMILY (k), FAMILY (v))", "ALTER TABLE $a ADD PRIMARY KEY (k)", "CREATE TABLE $b (LIKE $a INCLUDING ALL)",
			"ALTER TABLE $b ALTER COLUMN v SET NOT VISIBLE", "DROP TABLE $a, $b"},
	}
}
