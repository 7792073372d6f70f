package alter

import (
	"fmt"
	"slices"

	"simulacrum/internal/sqlgen/serial"
	"simulacrum/internal/sqlgen/smith"
	"simulacrum/internal/sqlgen/sqltext"
)

// dependent is a way in which an object can depend on the column of a trial.
type dependent struct {
	name string
	// create returns nil if the object would have no defined behaviour on this column.
	create func(tr *Trial) *Change
	// accepts restricts the column's type. It may be nil.
	accepts func(smith.Type) bool
	// readsValues is set if the object needs a column that has the same values on the reference.
	readsValues bool
	// needsTable is set if the object links the column to a second table, which is not in the model.
	needsTable bool
}

func dependents() []dependent {
	index := func(fits func(x *smith.Index, c *smith.Column) bool) func(*Trial) *Change {
		return func(tr *Trial) *Change { return tr.addIndex(fits) }
	}
	return []dependent{
		{name: "index key", create: index(func(x *smith.Index, c *smith.Column) bool { return inKey(x.Columns, c) && !x.Unique && !x.Inverted })},
		{name: "unique key", create: index(func(x *smith.Index, c *smith.Column) bool { return inKey(x.Columns, c) && x.Unique }), readsValues: true},
		{name: "inverted key", create: index(func(x *smith.Index, c *smith.Column) bool { return inKey(x.Columns, c) && x.Inverted }),
			accepts: isContainer},
		{name: "index expression", create: index(func(x *smith.Index, c *smith.Column) bool {
			return slices.ContainsFunc(x.Columns, func(k smith.IndexColumn) bool { return k.Expr.Uses(c) })
		})},
		{name: "index value", create: index(func(x *smith.Index, c *smith.Column) bool { return slices.Contains(x.Storing, c) })},
		{name: "index predicate", create: index(func(x *smith.Index, c *smith.Column) bool { return x.Where.Uses(c) })},
		{name: "computed column", create: (*Trial).addComputed},
		{name: "check constraint", create: (*Trial).addCheck, readsValues: true},
		{name: "reference to a parent", create: (*Trial).addParent, readsValues: true, needsTable: true},
		{name: "reference from a child", create: (*Trial).addChild, readsValues: true, needsTable: true},
		{name: "view", create: (*Trial).addView, readsValues: true},
		{name: "policy", create: (*Trial).addPolicy},
		{name: "function", create: (*Trial).addFunction, readsValues: true},
		{name: "trigger", create: (*Trial).addTrigger, readsValues: true},
	}
}

func inKey(key []smith.IndexColumn, c *smith.Column) bool {
	return slices.ContainsFunc(key, func(k smith.IndexColumn) bool { return k.Column == c })
}

func (tr *Trial) addIndex(fits func(*smith.Index, *smith.Column) bool) *Change {
	x := drawUntil(func() *smith.Index { return tr.g.Smith.NewIndex(tr.table) }, func(x *smith.Index) bool { return fits(x, tr.column) })
	if x == nil {
		return nil
	}
	return tr.g.createIndexOf(tr.table, x)
}

func (tr *Trial) addComputed() *Change {
	c := drawUntil(func() *smith.Column { return tr.g.Smith.NewColumn(tr.table) }, func(c *smith.Column) bool { return c.Computed.Uses(tr.column) })
	if c == nil {
		return nil
	}
	return tr.g.addColumnOf(tr.table, c)
}

// addCheck adds a constraint that only restricts later rows, so that its validation usually succeeds.
func (tr *Trial) addCheck() *Change {
	e := tr.g.Smith.Predicate(&smith.Table{Columns: []*smith.Column{tr.column}})
	e.Format, e.Columns = fmt.Sprintf("(%s OR $2 < %d OR $2 %% 3 > 0)", e.Format, tr.nextKey), append(e.Columns, tr.table.Counter())
	return tr.g.addCheckOf(tr.table, &smith.Check{Name: tr.g.Smith.Name("ck"), Expr: e})
}

// newRelation returns the name of a table or view that the audit reads and Drop removes.
func (tr *Trial) newRelation(kind string) string {
	name := tr.g.Smith.Name("t")
	tr.queries, tr.drops = append(tr.queries, query("SELECT * FROM %s", name)), append(tr.drops, dropIfExists(kind, name))
	return name
}

func (tr *Trial) newFunction() string {
	name := tr.g.Smith.Name("f")
	tr.drops = append(tr.drops, dropIfExists("FUNCTION", name))
	return name
}

// definition returns a statement that creates an object for the trial's table.
func (tr *Trial) definition(format string, args ...any) serial.Statement {
	return ddl(&serial.Change{Names: []string{tr.table.Name}}, format, args...)
}

// copyKeys returns a table with the counter and the column of each row, and the statement that creates it.
// Its columns get new names, because the replay follows a rename by replacing the name in a job's text.
func (tr *Trial) copyKeys() (*smith.Table, serial.Statement) {
	k, c := *tr.table.Counter(), *tr.column
	k.Name, c.Name = tr.g.Smith.Name("col"), tr.g.Smith.Name("col")
	copied := &smith.Table{Name: tr.newRelation("TABLE"), Columns: []*smith.Column{&k, &c}}
	return copied, tr.definition("CREATE TABLE %s AS SELECT %s AS %s, %s AS %s FROM %s",
		copied.Name, tr.table.Counter().Name, k.Name, tr.column.Name, c.Name, tr.table.FullName())
}

// keyOf returns the columns of the trial's foreign key in its own table or in a result of copyKeys.
func (tr *Trial) keyOf(t *smith.Table) []*smith.Column {
	if t == tr.table {
		return []*smith.Column{t.Counter(), tr.column}
	}
	return t.Columns
}

// addForeignKey returns a foreign key, after the statement that creates one of its tables.
func (tr *Trial) addForeignKey(create serial.Statement, child, parent *smith.Table) *Change {
	g, key := tr.g, tr.keyOf(parent)
	f := &smith.ForeignKey{Name: g.Smith.Name("fk"), Columns: tr.keyOf(child), Parent: parent, ParentColumns: key}
	if tr.timing != duringChange && g.chance(60) { // a key that cascades is added without a job
		f.OnDelete, f.OnUpdate = "CASCADE", pick(g, []string{"", "CASCADE"})
	}
	c := g.addForeignKeyOf(child, f)
	c.Before = []serial.Statement{create,
		tr.definition("CREATE UNIQUE INDEX %s ON %s (%s)", g.Smith.Name("i"), parent.FullName(), smith.ColumnList(key))}
	c.Apply = func() { child.ForeignKeys = append(child.ForeignKeys, f) }
	return c
}

func (tr *Trial) addParent() *Change {
	parent, create := tr.copyKeys()
	return tr.addForeignKey(create, tr.table, parent)
}

func (tr *Trial) addChild() *Change {
	child, create := tr.copyKeys()
	return tr.addForeignKey(create, child, tr.table)
}

// addView adds a view that names the column, reads it through *, or aggregates it.
func (tr *Trial) addView() *Change {
	g, view, column, table := tr.g, tr.newRelation("VIEW"), tr.column.Name, tr.table.FullName()
	switch g.intN(3) {
	case 0:
		return single(tr.definition("CREATE VIEW %s AS SELECT %s FROM %s%s", view, column, table, g.optional(30, " WITH CHECK OPTION")), nil)
	case 1:
		return single(tr.definition("CREATE VIEW %s AS SELECT %s FROM (SELECT * FROM %s) AS s", view, column, table), nil)
	}
	step, aggregate := tr.newFunction(), g.Smith.Name("f")
	return &Change{Statements: []serial.Statement{
		tr.definition("CREATE FUNCTION %s(INT8, anyelement) RETURNS INT8 STRICT IMMUTABLE LANGUAGE sql AS 'SELECT $1 + 1'", step),
		tr.definition("CREATE AGGREGATE %s(anyelement) (SFUNC = %s, STYPE = INT8, INITCOND = 0)", aggregate, step),
		tr.definition("CREATE VIEW %s AS SELECT %s(%s) FROM %s", view, aggregate, column, table),
	}}
}

// addPolicy adds a policy that reads the column.
func (tr *Trial) addPolicy() *Change {
	return single(tr.definition("CREATE POLICY %s ON %s USING (%s IS NULL)", tr.g.Smith.Name("p"), tr.table.FullName(), tr.column.Name), nil)
}

func (tr *Trial) addFunction() *Change {
	name, body := tr.newFunction(), fmt.Sprintf("SELECT %s FROM %s", tr.column.Name, tr.table.FullName())
	language := "sql"
	if tr.g.chance(50) {
		language, body = "plpgsql", "BEGIN RETURN QUERY "+body+"; END"
	}
	tr.queries = append(tr.queries, query("SELECT * FROM %s()", name))
	return single(tr.definition("CREATE FUNCTION %s() RETURNS SETOF %s LANGUAGE %s AS %s", name, tr.column.Type.SQL(), language, sqltext.Literal(body)), nil)
}

// addTrigger adds a trigger that logs the old and the new value of the column.
func (tr *Trial) addTrigger() *Change {
	g, log, function := tr.g, tr.newRelation("TABLE"), tr.newFunction()
	body := fmt.Sprintf("BEGIN INSERT INTO %s VALUES (TG_OP, OLD.%s::TEXT, NEW.%[2]s::TEXT); IF TG_OP = 'DELETE' THEN RETURN OLD; END IF; RETURN NEW; END", log, tr.column.Name)
	return &Change{Statements: []serial.Statement{
		tr.definition("CREATE TABLE %s (operation TEXT, old_value TEXT, new_value TEXT)", log),
		tr.definition("CREATE FUNCTION %s() RETURNS trigger LANGUAGE plpgsql AS %s", function, sqltext.Literal(body)),
		tr.definition("CREATE TRIGGER %s %s INSERT OR DELETE OR UPDATE%s ON %s FOR EACH ROW EXECUTE FUNCTION %s()",
			g.Smith.Name("tg"), pick(g, []string{"BEFORE", "AFTER"}), g.optional(50, " OF "+tr.column.Name), tr.table.FullName(), function),
	}}
}
