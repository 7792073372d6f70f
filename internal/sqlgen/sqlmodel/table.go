package sqlmodel

import (
	"fmt"
	"slices"
	"strings"
)

// table is the definition and the rows of a table. Rows are replaced and never modified, so that
// clone can share them.
type table struct {
	name        string
	columns     []column
	indexes     []index
	checks      []check
	foreignKeys []foreignKey
	rows        []row
}

type column struct {
	expr
	notNull      bool
	defaultValue value
	onUpdate     value // is assigned when other columns are updated, unless it is NULL
	computed     *expr
	virtual      bool
}

type index struct {
	name    string
	key     ordering
	where   *expr
	storing []expr

	primary, unique, nullsEqual, inverted bool
	// constraintOnly is set for UNIQUE WITHOUT INDEX.
	constraintOnly bool
	// unnamed is set if the database has chosen the index's real name.
	unnamed bool
}

type check struct {
	name      string
	condition expr
	notValid  bool
}

type foreignKey struct {
	name, parent           string
	columns, parentColumns []string
	onDelete, onUpdate     string
	matchFull, notValid    bool
}

func (t *table) clone() *table {
	return &table{t.name, slices.Clone(t.columns), slices.Clone(t.indexes), slices.Clone(t.checks), slices.Clone(t.foreignKeys), slices.Clone(t.rows)}
}

func exprsOf(columns []column) []expr { return each(columns, func(c column) expr { return c.expr }) }
func namesOf(list []expr) []string    { return each(list, func(e expr) string { return e.sql }) }
func (t *table) exprs() []expr        { return exprsOf(t.columns) }

func (t *table) writable() []column {
	return filter(t.columns, func(c column) bool { return c.computed == nil })
}

// signature returns a text that changes with the columns that statements can read or write.
func (t *table) signature() string { return sqlList(append(t.exprs(), exprsOf(t.writable())...)) }

func (t *table) position(name string) int {
	return slices.IndexFunc(t.columns, func(c column) bool { return c.sql == name })
}

func (t *table) project(r row, names []string) row {
	return each(names, func(name string) value { return r[t.position(name)] })
}

// primaryKey returns nil if the key is a hidden column.
func (t *table) primaryKey() *index {
	if i := slices.IndexFunc(t.indexes, func(x index) bool { return x.primary }); i >= 0 {
		return &t.indexes[i]
	}
	return nil
}

func (t *table) inPrimaryKey(c expr) bool {
	return t.primaryKey() != nil && containsExpr(t.primaryKey().key.exprs(), c)
}

// isInput reports whether a computed column depends on c.
func (t *table) isInput(c expr) bool {
	return slices.ContainsFunc(t.columns, func(other column) bool { return uses(other.computed, c) })
}

// uses reports whether an expression of a table, which may be nil, names a column.
func uses(e *expr, c expr) bool { return e != nil && strings.Contains(e.sql, c.sql) }

func (x index) hasExpressions() bool {
	return x.where != nil || slices.ContainsFunc(x.key, func(k sortKey) bool { return k.cell == nil })
}

func (x index) uses(c expr) bool {
	return uses(x.where, c) || strings.Contains(sqlList(x.key.exprs()), c.sql) || containsExpr(x.storing, c)
}

func (g *Generator) table(name string) *table {
	return g.tables[slices.IndexFunc(g.tables, func(t *table) bool { return t.name == name })]
}

// name returns a new name. All have one length, so none is a part of another.
func (g *Generator) name(prefix string) string {
	g.names++
	return fmt.Sprintf("%s%03d", prefix, g.names)
}

func (g *Generator) scan(s scope, t *table) relation { return g.scanAs(s, t, g.alias()) }

// scanAs returns the rows of a table, with its indexes restated for the alias. Some of their keys
// start with the region, as they are stored in a REGIONAL BY ROW table.
func (g *Generator) scanAs(s scope, t *table, alias string) relation {
	stored := t.exprs()
	columns := each(stored, func(c expr) expr { return newColumn(alias+"."+c.sql, c.typ) })
	s.terms = slices.Clone(columns)
	qualify := func(e expr) expr {
		if e.cell != nil {
			return columns[t.position(e.sql)]
		}
		qualified := e
		for i, c := range stored {
			qualified.sql = strings.ReplaceAll(qualified.sql, c.sql, columns[i].sql)
		}
		qualified.eval = func() value { return g.evaluator(stored, e)(evalAll(columns))[0] }
		return qualified
	}
	for _, x := range t.indexes {
		if region := ofType(stored, g.regionType); len(region) > 0 && !x.inverted && g.chance(50) {
			x.key = slices.Concat(ordering{{expr: region[0]}}, x.key)
		}
		x.key = each(x.key, func(k sortKey) sortKey {
			if k.cell != nil && g.chance(40) { // an optimizer may recognize the expression of a column
				if computed := t.columns[t.position(k.sql)].computed; computed != nil {
					k.expr = *computed
				}
			}
			if k.expr = qualify(k.expr); k.cell == nil {
				s.terms = append(s.terms, k.expr)
			}
			return k
		})
		if x.where != nil {
			where := qualify(*x.where)
			x.where = &where
		}
		s.indexes = append(s.indexes, x)
	}
	return relation{s, t.name + " AS " + alias, columns, func() []row { return t.rows }}
}

// ordinaryColumns returns the columns other than that of a row's region.
func (g *Generator) ordinaryColumns(t *table) []column {
	return filter(t.columns, func(c column) bool { return c.typ != g.regionType })
}

// storedExpr returns an exact expression for a definition, which uses one of the columns.
func (g *Generator) storedExpr(columns []column, draw func(scope) expr) *expr {
	s := scope{terms: exprsOf(filter(columns, func(c column) bool { return c.typ != g.regionType }))}
	for {
		if e := draw(s); !e.inexact && len(e.sql) < oneOf(g, 40, 60, 150) && slices.ContainsFunc(s.terms, func(c expr) bool { return uses(&e, c) }) {
			return &e
		}
	}
}

func (g *Generator) storedComputation(columns []column) *expr {
	return g.storedExpr(columns, func(s scope) expr { return g.computation(s, oneOf(g, g.typeIn(s), pick(g, g.types))) })
}

// newColumn adds a column to t and to its rows, and returns its definition.
func (g *Generator) newColumn(t *table) string {
	if len(t.writable()) < 2 || g.focus == onFunctions || g.chance(70) {
		return g.newPlainColumn(t, pick(g, g.types))
	}
	e := g.storedComputation(t.writable())
	c := column{expr: newColumn(g.name("c"), e.typ), notNull: g.chance(35), computed: e, virtual: !g.Postgres && g.chance(45)}
	return g.addColumn(t, c, " GENERATED ALWAYS AS ("+e.sql+")"+when(c.virtual, " VIRTUAL")+when(!c.virtual, " STORED"))
}

// newPlainColumn is like newColumn, for a column of the given type that is not computed.
func (g *Generator) newPlainColumn(t *table, typ *sqlType) string {
	c := column{expr: newColumn(g.name("c"), typ), notNull: g.chance(g.notNullPercent), defaultValue: g.value(typ, 50)}
	clause := when(!c.defaultValue.isNull(), " DEFAULT "+g.assignable(typ, c.defaultValue).sql)
	if !g.Postgres && g.chance(6) {
		c.onUpdate = g.value(typ, 0)
		clause += " ON UPDATE " + g.assignable(typ, c.onUpdate).sql
	}
	return g.addColumn(t, c, clause)
}

func (g *Generator) addColumn(t *table, c column, clause string) string {
	t.columns = append(t.columns, c)
	t.rows = each(t.rows, func(r row) row { return g.computed(t, append(slices.Clip(r), c.defaultValue)) })
	return c.sql + " " + g.declaredType(c.typ) + when(c.notNull, " NOT NULL") + clause
}

// declaredType returns the name of t, or of another type that holds the same values.
func (g *Generator) declaredType(t *sqlType) string {
	switch t {
	case intType:
		return oneOf(g, "INT8", "INT8", "INT8", "INT4")
	case textType:
		return oneOf(g, "TEXT", "TEXT", "TEXT", "VARCHAR")
	}
	return t.name
}

// computed returns a copy of r with current values in the computed columns.
func (g *Generator) computed(t *table, r row) row {
	r = slices.Clone(r)
	for i, c := range t.columns {
		if c.computed != nil {
			r[i] = g.evaluator(t.exprs(), *c.computed)(r)[0]
		}
	}
	return r
}

// newKey returns some of the candidates. Half of the keys are equal to an existing key or foreign key,
// or are a subset, a superset or a permutation of it.
func (g *Generator) newKey(t *table, candidates []expr) ordering {
	key := each(some(g, candidates, 3), func(c expr) sortKey { return sortKey{expr: c, descending: g.chance(25)} })
	if len(t.indexes) == 0 || g.chance(50) {
		return key
	}
	old := pick(g, t.indexes).key
	if t.primaryKey() != nil && g.chance(50) {
		old = t.primaryKey().key
	}
	if len(t.foreignKeys) > 0 && g.chance(70) {
		old = each(pick(g, t.foreignKeys).columns, func(name string) sortKey { return sortKey{expr: t.columns[t.position(name)].expr} })
	}
	if old = filter(old, func(k sortKey) bool { return containsExpr(candidates, k.expr) }); len(old) == 0 {
		return key
	}
	more := g.completed(old, []expr{key[0].expr})
	more[len(more)-1].nullsHigh = false
	return oneOf[ordering](g, old, old, old[:max(len(old)-1, 1)], some(g, old, max(len(old)-1, 1)), shuffled(g, old), more, more, shuffled(g, more))
}

func keySQL(key ordering) string {
	return "(" + commas(each(key, func(k sortKey) string {
		return when(k.cell == nil, "(") + k.sql + when(k.cell == nil, ")") + when(k.descending, " DESC")
	})) + ")"
}

// sharding sometimes returns a clause that makes an index on plain columns hash-sharded.
func (g *Generator) sharding(t *table, key ordering) string {
	plain := !slices.ContainsFunc(key, func(k sortKey) bool { return !containsExpr(exprsOf(t.writable()), k.expr) })
	return when(g.sharded && plain && g.chance(35), fmt.Sprintf(" USING HASH WITH (bucket_count = %d)", g.between(2, 4)))
}

// newPrimaryKey sets the primary key of t and returns its list of columns. The old key stays unique.
func (g *Generator) newPrimaryKey(t *table) string {
	candidates := filter(g.ordinaryColumns(t), func(c column) bool { return !c.virtual })
	key := g.newKey(t, exprsOf(candidates))
	if old := t.primaryKey(); old != nil {
		old.primary = false
	}
	for i, k := range key {
		key[i].descending = k.descending && !g.Postgres
		t.columns[t.position(k.sql)].notNull = true
		for j, x := range t.indexes {
			g.discardIf(x.inverted && x.uses(k.expr))
			t.indexes[j].storing = filter(x.storing, func(c expr) bool { return c.sql != k.sql })
		}
	}
	t.indexes = append(t.indexes, index{name: g.name("i"), key: key, primary: true, unique: true, unnamed: true})
	return keySQL(key) + g.sharding(t, key)
}

func (g *Generator) createIndex(t *table) string {
	columns := g.ordinaryColumns(t)
	x := index{name: g.name("i"), key: g.newKey(t, exprsOf(columns)), unique: g.chance(40) || g.focus == onConflicts && g.chance(50)}
	if g.chance(35) {
		x.where = g.storedExpr(t.columns, oneOf(g, g.condition, g.predicate))
	}
	values := exprsOf(filter(columns, func(c column) bool { return !c.virtual && !t.inPrimaryKey(c.expr) }))
	if containers := append(ofType(values, arrayType), ofType(values, jsonType)...); len(containers) > 0 && g.chance(50) {
		x.key, x.unique, x.inverted = ordering{{expr: pick(g, containers)}}, false, true
	} else if e := g.storedComputation(t.columns); e.cell == nil && g.chance(20) {
		x.key[g.rng.IntN(len(x.key))].expr = *e
	}
	sql := fmt.Sprintf("CREATE %sINDEX %s ON %s %s%s", when(x.unique, "UNIQUE "), x.name, t.name, when(x.inverted, "USING gin "), keySQL(x.key))
	x.nullsEqual = x.unique && g.SchemaChanges && g.regionType == nil && g.chance(15)
	if !x.inverted && !x.nullsEqual {
		sql += g.sharding(t, x.key)
	}
	if values = filter(values, func(c expr) bool { return !containsExpr(x.key.exprs(), c) }); len(values) > 0 && !x.inverted && g.chance(40) {
		x.storing = oneOf(g, values, some(g, values, 2))
		sql += " INCLUDE (" + sqlList(x.storing) + ")"
	}
	if sql += when(x.nullsEqual, " NULLS NOT DISTINCT"); x.where != nil {
		sql += " WHERE " + x.where.sql
	}
	t.indexes = append(t.indexes, x)
	return sql
}

// newUnique adds a unique constraint and returns its definition.
func (g *Generator) newUnique(t *table) string {
	columns := exprsOf(g.ordinaryColumns(t))
	if others := filter(columns, func(c expr) bool { return !t.inPrimaryKey(c) }); len(others) > 0 && g.chance(60) {
		columns = others // the key can then be NULL, and can conflict by itself
	}
	key := each(oneOf(g, g.newKey(t, columns).exprs(), some(g, columns, 1)), func(c expr) sortKey { return sortKey{expr: c} })
	x := index{name: g.name("k"), key: key, unique: true, constraintOnly: !g.Postgres && g.chance(25)}
	t.indexes = append(t.indexes, x)
	return "CONSTRAINT " + x.name + " UNIQUE " + when(x.constraintOnly, "WITHOUT INDEX ") + keySQL(key)
}

// keys returns the indexes to which a foreign key can refer.
func (t *table) keys() []index {
	return filter(t.indexes, func(x index) bool { return x.unique && !x.hasExpressions() })
}

// newCheck adds a constraint that a good part of all rows satisfy, and returns its definition.
func (g *Generator) newCheck(t *table, notValid bool) string {
	c := check{g.name("k"), *g.storedExpr(t.columns, g.condition), notValid}
	samples := repeat(8, func() row { return each(t.columns, func(c column) value { return g.value(c.typ, 0) }) })
	if len(filter(samples, g.holds(t.exprs(), negation(c.condition)))) > len(samples)/2 {
		c.condition = negation(c.condition)
	}
	t.checks = append(t.checks, c)
	return "CONSTRAINT " + c.name + " CHECK (" + c.condition.sql + ")" + when(notValid, " NOT VALID")
}

// newForeignKey adds a constraint and returns its definition, or "" if t has no columns for the key
// that it has drawn.
func (g *Generator) newForeignKey(t *table, notValid bool) string {
	parent := pick(g, g.tables)
	keys := parent.keys()
	if len(keys) == 0 || parent == t && g.chance(65) {
		return ""
	}
	action := func() string {
		return oneOf(g, "NO ACTION", "RESTRICT", "CASCADE", "CASCADE", "CASCADE", "SET NULL", "SET NULL", "SET DEFAULT")
	}
	f := foreignKey{name: g.name("k"), parent: parent.name, onDelete: action(), onUpdate: action(), matchFull: g.chance(35), notValid: notValid}
	for _, k := range shuffled(g, pick(g, keys).key) {
		free := filter(t.writable(), func(c column) bool { return c.typ == k.typ && !slices.Contains(f.columns, c.sql) })
		if len(free) == 0 || parent.columns[parent.position(k.sql)].virtual {
			return ""
		}
		c := pick(g, free)
		if nullable := filter(free, func(c column) bool { return !c.notNull }); len(nullable) > 0 && g.chance(70) {
			c = pick(g, nullable)
		}
		f.columns, f.parentColumns = append(f.columns, c.sql), append(f.parentColumns, k.sql)
		for _, action := range []*string{&f.onDelete, &f.onUpdate} {
			if c.notNull && (*action == "SET NULL" || *action == "SET DEFAULT" && c.defaultValue.isNull()) {
				*action = oneOf(g, "NO ACTION", "CASCADE") // the database refuses an action that can only fail
			}
		}
	}
	t.foreignKeys = append(t.foreignKeys, f)
	return fmt.Sprintf("CONSTRAINT %s FOREIGN KEY (%s) REFERENCES %s (%s)%s ON DELETE %s ON UPDATE %s%s", f.name, commas(f.columns), f.parent,
		commas(f.parentColumns), when(f.matchFull, " MATCH FULL"), f.onDelete, f.onUpdate, when(notValid, " NOT VALID"))
}

func (g *Generator) locality(t *table) string {
	byRow := "REGIONAL BY ROW AS " + ofType(t.exprs(), g.regionType)[0].sql
	return " LOCALITY " + oneOf(g, byRow, byRow, byRow, byRow, "GLOBAL", "REGIONAL BY TABLE")
}

// createTable adds a table whose constraints suit the focus.
func (g *Generator) createTable() Statement {
	t := &table{name: g.name("t")}
	g.tables = append(g.tables, t)
	parts := repeat(g.between(2, 6-len(g.tables)), func() string { return g.newColumn(t) })
	linked := g.focus == onWrites && len(g.tables) > 1
	keyed := linked && g.chance(60) // most actions fail if they assign to a primary key
	if keyed {
		parts = append(parts, "PRIMARY KEY "+g.newPrimaryKey(t))
	}
	if linked { // columns that can refer to the previous table
		for _, k := range pick(g, g.tables[len(g.tables)-2].keys()).key {
			parts = append(parts, g.newPlainColumn(t, k.typ))
		}
	}
	if !keyed && (g.focus == onWrites || g.focus != onFunctions && g.chance(85)) {
		parts = append(parts, "PRIMARY KEY "+g.newPrimaryKey(t))
	}
	forWrites := g.focus == onWrites || g.focus == onConflicts
	if forWrites && g.chance(70) || g.focus != onFunctions && g.chance(15) {
		parts = append(parts, g.newUnique(t))
		// PostgreSQL merges a constraint with an equal primary key, so dropping it would drop both.
		repeatsPrimaryKey := len(t.indexes) == 2 && keySQL(t.indexes[0].key) == keySQL(t.indexes[1].key)
		g.discardIf(g.Postgres && repeatsPrimaryKey)
	}
	if g.chance(25) || forWrites && g.chance(40) {
		parts = append(parts, g.newCheck(t, false))
	}
	for range oneOf(g, 0, 1, 1, 2) {
		if definition := g.newForeignKey(t, false); definition != "" {
			parts = append(parts, definition)
		}
	}
	g.discardIf(linked && len(t.foreignKeys) == 0)
	locality := ""
	if g.regionType != nil {
		c := column{expr: newColumn(g.name("c"), g.regionType), notNull: true, defaultValue: pick(g, g.regionType.values)}
		t.columns, parts = append(t.columns, c), append(parts, c.sql+" "+c.typ.name+" NOT NULL DEFAULT "+quote(c.defaultValue.s))
		locality = g.locality(t)
	}
	return Statement{SQL: "CREATE TABLE " + t.name + " (" + commas(parts) + ")" + locality}
}
