package sqlmodel

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/internal/sqlgen/sqlname"
)

// change is a kind of schema change. apply changes the model and returns the statement, or "" if
// the table offers no opportunity. Whether the rows allow the change is decided afterwards.
type change struct {
	name   string
	weight int
	apply  func(t *table) string
}

func (g *Generator) newChanges() []change {
	alter := func(command func(*table) string) func(*table) string {
		return func(t *table) string { return prefixed("ALTER TABLE "+t.name+" ", command(t)) }
	}
	return []change{
		{"add column", 7, alter(g.addConstrainedColumn)},
		{"drop column", 5, alter(g.dropColumn)},
		{"alter type", 3, alter(g.alterType)},
		{"column default", 1, alter(g.alterDefault)},
		{"column nullability", 2, alter(g.alterNullability)},
		{"alter primary key", 6, alter(func(t *table) string {
			return when(!g.Postgres && len(t.indexes) < 8, "ALTER PRIMARY KEY USING COLUMNS "+g.newPrimaryKey(t))
		})},
		{"add unique", 2, alter(func(t *table) string { return "ADD " + g.newUnique(t) })},
		{"add check", 2, alter(func(t *table) string { return when(len(t.checks) < 2, "ADD "+g.newCheck(t, g.chance(30))) })},
		{"add foreign key", 5, alter(func(t *table) string { return prefixed("ADD ", g.newForeignKey(t, g.chance(30))) })},
		{"validate constraint", 2, alter(g.validateConstraint)},
		{"drop constraint", 2, alter(g.dropConstraint)},
		{"create index", 5, func(t *table) string { return when(len(t.indexes) < 6, g.createIndex(t)) }},
		{"drop index", 2, g.dropIndex},
		{"rename", 2, g.rename},
		{"reorganize", 2, g.reorganize},
		{"invalid change", 3, g.invalidChange},
		{"truncate", 1, func(t *table) string {
			t.rows = nil
			return when(len(g.referencedColumns(t)) == 0, "TRUNCATE "+t.name)
		}},
		{"set locality", 3, alter(func(t *table) string {
			if g.regionType == nil {
				return ""
			}
			return "SET" + g.locality(t)
		})},
	}
}

func prefixed(prefix, s string) string { return when(s != "", prefix+s) }

// referencedColumns returns the columns of t to which foreign keys refer.
func (g *Generator) referencedColumns(t *table) (names []string) {
	for _, child := range g.tables {
		for _, f := range child.foreignKeys {
			if f.parent == t.name {
				names = append(names, f.parentColumns...)
			}
		}
	}
	return names
}

// mayBeReferenced reports whether a foreign key may depend on x.
func (g *Generator) mayBeReferenced(t *table, x index) bool {
	return x.unique && !slices.ContainsFunc(x.key, func(k sortKey) bool { return !slices.Contains(g.referencedColumns(t), k.sql) })
}

// anyColumn prefers the columns that indexes use, since a change of those has more to keep intact.
func (g *Generator) anyColumn(t *table) *column {
	columns := g.ordinaryColumns(t)
	for _, x := range t.indexes {
		columns = append(columns, filter(t.columns, func(c column) bool { return x.uses(c.expr) })...)
	}
	return &t.columns[t.position(pick(g, columns).sql)]
}

// addConstrainedColumn adds a column, sometimes with a constraint in its definition.
func (g *Generator) addConstrainedColumn(t *table) string {
	sql := "ADD COLUMN " + g.newColumn(t)
	switch added := t.columns[len(t.columns)-1:]; g.rng.IntN(12) {
	case 0:
		t.indexes = append(t.indexes, index{name: g.name("i"), key: ordering{{expr: added[0].expr}}, unique: true, unnamed: true})
		sql += " UNIQUE"
	case 1:
		c := check{name: g.name("k"), condition: *g.storedExpr(added, g.predicate)}
		t.checks, sql = append(t.checks, c), sql+" CONSTRAINT "+c.name+" CHECK ("+c.condition.sql+")"
	}
	return when(len(t.columns) < 8, sql)
}

// dropColumn removes a column with the indexes and constraints that use it.
func (g *Generator) dropColumn(t *table) string {
	c := g.anyColumn(t).expr
	if t.inPrimaryKey(c) || len(t.writable()) < 2+min(len(g.Regions), 1) || t.isInput(c) ||
		slices.ContainsFunc(t.indexes, func(x index) bool { return x.uses(c) && g.mayBeReferenced(t, x) }) {
		return ""
	}
	at := t.position(c.sql)
	t.columns = slices.Delete(t.columns, at, at+1)
	t.rows = each(t.rows, func(r row) row { return slices.Delete(slices.Clone(r), at, at+1) })
	t.indexes = slices.DeleteFunc(t.indexes, func(x index) bool { return x.uses(c) })
	t.checks = slices.DeleteFunc(t.checks, func(k check) bool { return uses(&k.condition, c) })
	t.foreignKeys = slices.DeleteFunc(t.foreignKeys, func(f foreignKey) bool { return slices.Contains(f.columns, c.sql) })
	return "DROP COLUMN " + c.sql + " CASCADE"
}

// alterType changes the values of a column, and its type too unless something depends on the old one.
func (g *Generator) alterType(t *table) string {
	c := g.anyColumn(t)
	isInput := t.isInput(c.expr)
	if c.computed != nil || isInput && g.Postgres {
		return ""
	}
	to := pick(g, g.types)
	if isInput || !c.defaultValue.isNull() || !c.onUpdate.isNull() || slices.Contains(g.referencedColumns(t), c.sql) ||
		slices.ContainsFunc(t.foreignKeys, func(f foreignKey) bool { return slices.Contains(f.columns, c.sql) }) ||
		slices.ContainsFunc(t.checks, func(k check) bool { return uses(&k.condition, c.expr) }) ||
		slices.ContainsFunc(t.indexes, func(x index) bool { return x.uses(c.expr) && (x.inverted || x.hasExpressions()) }) {
		to = c.typ
	}
	sql, using := "ALTER COLUMN "+c.sql+" TYPE "+g.declaredType(to), g.exactScalar(scope{terms: exprsOf(t.writable())}, to)
	switch {
	case to == c.typ && g.chance(30):
		return sql
	case c.typ.isNumeric() && (to == textType || to == intType || c.typ == intType && to.isNumeric()) && g.chance(60):
		using = cast(c.expr, to)
	default:
		sql += " USING " + using.sql
	}
	t.rows = each(t.rows, func(r row) row { return g.assigned(t, r, []expr{c.expr}, g.evaluator(t.exprs(), using)(r)) })
	c.typ = to
	for i, x := range t.indexes {
		t.indexes[i].key = each(x.key, func(k sortKey) sortKey {
			if k.sql == c.sql {
				k.typ = to
			}
			return k
		})
	}
	return sql
}

func (g *Generator) alterDefault(t *table) string {
	c := g.anyColumn(t)
	if c.computed != nil {
		c.computed = nil
		return when(!c.virtual, "ALTER COLUMN "+c.sql+" DROP EXPRESSION")
	}
	if c.defaultValue = g.value(c.typ, 35); c.defaultValue.isNull() {
		return "ALTER COLUMN " + c.sql + " DROP DEFAULT"
	}
	return "ALTER COLUMN " + c.sql + " SET DEFAULT " + g.assignable(c.typ, c.defaultValue).sql
}

func (g *Generator) alterNullability(t *table) string {
	c := g.anyColumn(t)
	c.notNull = !c.notNull
	return when(!t.inPrimaryKey(c.expr), "ALTER COLUMN "+c.sql+when(c.notNull, " SET")+when(!c.notNull, " DROP")+" NOT NULL")
}

func (g *Generator) validateConstraint(t *table) string {
	if i := slices.IndexFunc(t.checks, func(c check) bool { return c.notValid }); i >= 0 && g.chance(70) {
		t.checks[i].notValid = false
		return "VALIDATE CONSTRAINT " + t.checks[i].name
	}
	if i := slices.IndexFunc(t.foreignKeys, func(f foreignKey) bool { return f.notValid }); i >= 0 {
		t.foreignKeys[i].notValid = false
		return "VALIDATE CONSTRAINT " + t.foreignKeys[i].name
	}
	return ""
}

func (g *Generator) dropConstraint(t *table) string {
	all := filter(g.constraints(t), func(c constraint) bool { return c.code == codeCheck || c.code == codeForeignKey })
	if len(all) == 0 {
		return ""
	}
	name := pick(g, all).name
	t.checks = slices.DeleteFunc(t.checks, func(c check) bool { return c.name == name })
	t.foreignKeys = slices.DeleteFunc(t.foreignKeys, func(f foreignKey) bool { return f.name == name })
	return "DROP CONSTRAINT " + name
}

func (g *Generator) dropIndex(t *table) string {
	all := filter(t.indexes, func(x index) bool { return !x.unnamed && !g.mayBeReferenced(t, x) })
	if len(all) == 0 {
		return ""
	}
	name := pick(g, all).name
	t.indexes = slices.DeleteFunc(t.indexes, func(x index) bool { return x.name == name })
	return dropIndexSQL(t, name) + " CASCADE"
}

func dropIndexSQL(t *table, name string) string {
	if strings.HasPrefix(name, "k") {
		return "ALTER TABLE " + t.name + " DROP CONSTRAINT " + name
	}
	return "DROP INDEX " + name
}

// reorganize returns a statement that changes how a table is stored or planned, but no result.
func (g *Generator) reorganize(t *table) string {
	switch key := t.primaryKey(); {
	case g.inTxn:
		return ""
	case len(ofType(t.exprs(), enumType)) > 0 && g.chance(60):
		return "ALTER TYPE mood ADD VALUE " + quote(g.name("l")) + oneOf(g, " BEFORE ", " AFTER ") + quote(pick(g, enumType.values).s)
	case key != nil && !g.Postgres && !g.sharded && g.regionType == nil && g.chance(40):
		return "ALTER TABLE " + t.name + " SPLIT AT VALUES (" + g.literal(key.key[0].typ, g.value(key.key[0].typ, 0)).sql + ")"
	}
	return oneOf(g, "ANALYZE ", "ANALYZE ", "REINDEX TABLE ") + t.name
}

// rename renames a table or a column. The model keeps the first name, and add translates it.
func (g *Generator) rename(t *table) string {
	name := oneOf(g, t.name, g.anyColumn(t).sql, g.anyColumn(t).sql)
	to := sqlname.Quote(g.name(oneOf(g, "n", "N", "n ", `n"`)))
	g.renaming = []string{name, to}
	return fmt.Sprintf("ALTER TABLE %s RENAME %sTO %s", t.name, when(name != t.name, "COLUMN "+name+" "), to)
}

// changeSchema adds one schema change, and statements that check its effects.
func (g *Generator) changeSchema(name string) {
	var c change
	for !g.attempt(func() Statement {
		c = pick(g, g.changes)
		columns := g.table(name).signature()
		s := g.anyShape(14, func() Statement {
			sql := c.apply(g.table(name))
			if g.discardIf(sql == ""); !g.discard {
				g.validate()
			}
			return Statement{SQL: sql}
		})
		if first, ok := g.command(name, s.SQL); ok && len(g.violated) == 0 && !g.Postgres && g.chance(20) { // PostgreSQL reorders commands
			second, ok := g.command(name, pick(g, g.changes).apply(g.table(name)))
			if g.discardIf(!ok || len(g.violated) > 0); ok {
				s.SQL = "ALTER TABLE " + name + " " + first + ", " + second
				g.validate()
			}
		}
		g.allowAnyViolation()
		g.discardIf(len(g.violated) > 0 && g.chance(30))
		s.KeepsColumns = columns == g.table(name).signature() && g.renaming == nil && !strings.Contains(s.SQL, " TYPE ")
		return s
	}) {
	}
	if previous := g.lastChange[name]; previous != "" {
		g.changePairs.Fill(previous, c.name)
	}
	g.lastChange[name] = c.name
	if g.audit(g.table(name)); g.chance(35) {
		g.writeAndAudit(name)
	}
	g.probeConstraints(name)
}

// command returns the command of an ALTER TABLE statement, if it can be combined with others.
func (g *Generator) command(table, sql string) (string, bool) {
	command, ok := strings.CutPrefix(sql, "ALTER TABLE "+table+" ")
	return command, ok && g.renaming == nil && !strings.HasPrefix(command, "SET LOCALITY") && !strings.HasPrefix(command, "SPLIT")
}

// storeQuery adds a view, table or function that is defined by a query, and reads and drops it. A
// view must keep the columns that it reads from being dropped.
func (g *Generator) storeQuery() {
	kind := oneOf(g, "VIEW", "VIEW", "VIEW", "MATERIALIZED VIEW", "TABLE", "FUNCTION", "FUNCTION")
	var in relation
	var rows []row
	if !g.attempt(func() Statement {
		q, _ := g.query()
		if in, rows = g.derived(scope{}, q), q.rows(); kind != "FUNCTION" {
			return Statement{SQL: "CREATE " + kind + " stored AS SELECT * FROM " + in.sql}
		}
		g.discardIf(slices.Contains(typesOf(q.items), collatedType))
		results := each(q.items, func(e expr) string { return g.alias() + " " + e.typ.name })
		return Statement{SQL: fmt.Sprintf("CREATE FUNCTION stored() RETURNS TABLE (%s) LANGUAGE SQL %sAS $body$ %s $body$", commas(results), g.optional(60, "STABLE "), q.sql)}
	}) {
		return
	}
	for _, t := range g.tables {
		for _, c := range g.ordinaryColumns(t) {
			if strings.HasSuffix(kind, "VIEW") && strings.Contains(in.sql, c.sql) && !t.inPrimaryKey(c.expr) && !t.isInput(c.expr) {
				g.add(Statement{SQL: "ALTER TABLE " + t.name + " DROP COLUMN " + c.sql, Codes: []string{codeDependents}})
			}
		}
	}
	g.add(Statement{SQL: "SELECT * FROM stored" + when(kind == "FUNCTION", "()"), Kind: Query, Rows: texts(rows)})
	g.add(Statement{SQL: "DROP " + kind + " stored"})
}

// transaction adds a block of schema changes and writes, of which a part or all may be rolled back.
func (g *Generator) transaction(name string) {
	block := func(begin, commit, rollback string, body func()) {
		before := g.database.clone()
		g.add(Statement{SQL: begin})
		if body(); g.chance(30) {
			g.database, commit = before, rollback
		}
		g.add(Statement{SQL: commit})
		g.audit(g.table(name))
	}
	step := func() { oneOf(g, g.changeSchema, g.changeSchema, g.writeAndAudit)(name) }
	g.inTxn = true
	block("BEGIN", "COMMIT", "ROLLBACK", func() {
		for range g.between(1, 4) {
			if g.chance(20) {
				block("SAVEPOINT part", "RELEASE part", "ROLLBACK TO part", step)
			} else {
				step()
			}
		}
	})
	g.inTxn = false
	g.probeConstraints(name)
}
