package sqlmodel

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// maxRows is the size above which a table gets no more rows.
const maxRows = 8

// newRow returns values for all columns. They often repeat the keys of stored rows or of the rows that
// the statement has already written or proposed, and usually satisfy the foreign keys.
func (g *Generator) newRow(t *table, proposed []row, copyPercent int) row {
	r := each(t.columns, func(c column) value {
		if c.notNull && (len(proposed) > 0 && g.chance(80) || g.chance(96)) {
			return oneOf(g, g.value(c.typ, 0), pick(g, c.typ.values))
		}
		return g.value(c.typ, g.nullPercent)
	})
	for _, others := range shuffled(g, [][]row{g.rowsToRepeat(t), proposed}) {
		if len(others) == 0 || len(proposed) > 0 && g.chance(40) {
			continue
		}
		var key index
		if len(t.indexes) > 0 && g.chance(copyPercent) {
			key = pick(g, t.indexes)
		}
		for i, v := range pick(g, others) {
			if containsExpr(key.key.exprs(), t.columns[i].expr) || key.key == nil && g.chance(copyPercent) {
				r[i] = v
			}
		}
	}
	for _, f := range t.foreignKeys {
		parent := g.table(f.parent)
		if len(parent.rows) > 0 && g.chance(80) {
			for i, v := range parent.project(pick(g, parent.rows), f.parentColumns) {
				r[t.position(f.columns[i])] = v
			}
		}
	}
	return r
}

// newRows returns the text of an INSERT after the table, its columns, and the proposed rows.
func (g *Generator) newRows(t *table, count, copyPercent int) (sql string, columns []expr, rows []row) {
	if columns = shuffled(g, exprsOf(t.writable())); g.chance(25) {
		columns = some(g, columns, len(columns))
	}
	var proposed []row
	q := values(repeat(count, func() []expr {
		r := g.newRow(t, proposed, copyPercent)
		proposed = append(proposed, r)
		return each(columns, func(c expr) expr { return g.orDefault(t, c, g.assignable(c.typ, r[t.position(c.sql)])) })
	}))
	if count > 1 && g.chance(20) {
		in := g.where(g.scan(scope{subqueries: 1}, pick(g, g.tables)), 100)
		q = g.selectFrom(in, each(columns, func(c expr) expr { return g.exactScalar(in.scope, c.typ) }))
	}
	return "(" + sqlList(columns) + ") " + q.sql, columns, each(q.rows(), func(given row) row {
		return g.assigned(t, each(t.columns, func(c column) value { return c.defaultValue }), columns, given)
	})
}

// orDefault returns e, or sometimes the keyword DEFAULT for column c.
func (g *Generator) orDefault(t *table, c, e expr) expr {
	if g.chance(5) {
		e = g.literal(c.typ, t.columns[t.position(c.sql)].defaultValue)
		e.sql = "DEFAULT"
	}
	return e
}

// touched returns a copy of r with the values of the ON UPDATE clauses.
func (t *table) touched(r row) row {
	return each(t.columns, func(c column) value { return cmp.Or(c.onUpdate, r[t.position(c.sql)]) })
}

// withExcess returns a constant that differs from every value of t, and that t's modifier turns into v.
func withExcess(t *sqlType, v value) string {
	base, _, _ := strings.Cut(t.name, "(")
	return quote(v.s+t.excess) + "::" + base
}

// assignable returns a constant that becomes v in a column. Sometimes it has to be rounded first,
// which keys, constraints and computed columns must take into account.
func (g *Generator) assignable(t *sqlType, v value) expr {
	e := g.literal(t, v)
	if t == intType && !v.isNull() && g.chance(8) {
		e.sql = number(v.n + oneOf(g, -0.25, 0.25)).s
	}
	if t.excess != "" && !v.isNull() && g.chance(50) {
		e.sql = withExcess(t, v)
	}
	return e
}

// assigned returns a copy of r with new values in some columns.
func (g *Generator) assigned(t *table, r row, columns []expr, given row) row {
	r = slices.Clone(r)
	for i, c := range columns {
		r[t.position(c.sql)] = given[i]
	}
	return g.computed(t, r)
}

// finishWrite applies the changes, and usually makes the statement return the affected rows. Some
// writes become a part of a query, which must not see their effects.
func (g *Generator) finishWrite(sql string, t *table, target relation, changes []rowChange) Statement {
	if g.pair != nil {
		return g.finishWriteOfPair(sql, target, changes)
	}
	before := slices.Clone(t.rows)
	if g.apply(t, changes); g.chance(5) {
		return Statement{SQL: "WITH unread AS (" + sql + " RETURNING 1) SELECT " + sqlList(t.exprs()) + " FROM " + t.name, Kind: Write, Rows: texts(before)}
	}
	if g.chance(35) {
		return Statement{SQL: sql, Kind: Write}
	}
	items := oneOf(g, target.columns, some(g, target.columns, 2))
	if g.chance(15) {
		items = []expr{g.exactScalar(scope{terms: target.columns}, g.typeIn(target.scope))}
	}
	if sql += " RETURNING " + sqlList(items); g.chance(10) {
		sql = "WITH written AS (" + sql + ") SELECT * FROM written"
	}
	return Statement{SQL: sql, Kind: Write, Rows: texts(each(changes, func(c rowChange) row {
		return g.evaluator(target.columns, items...)(c.returned())
	}))}
}

func (g *Generator) insert(t *table, count, copyPercent int) Statement {
	target := g.scan(scope{}, t)
	sql, _, rows := g.newRows(t, count, copyPercent)
	return g.finishWrite("INSERT INTO "+target.sql+" "+sql, t, target, each(rows, func(r row) rowChange { return rowChange{after: r} }))
}

// assignments returns a SET clause, and a function that applies it to the row that is bound in s.
func (g *Generator) assignments(t *table, s scope) (string, func(row) row) {
	columns, sample := exprsOf(some(g, t.writable(), 2)), g.newRow(t, nil, 20)
	constrained := filter(t.writable(), func(c column) bool {
		return slices.Contains(g.referencedColumns(t), c.sql) || slices.ContainsFunc(t.checks, func(k check) bool { return uses(&k.condition, c.expr) })
	})
	if len(constrained) > 0 && g.chance(50) {
		columns = exprsOf(some(g, constrained, 2))
	}
	var parts []string
	list := each(columns, func(c expr) expr {
		e := g.orDefault(t, c, oneOf(g, g.assignable(c.typ, sample[t.position(c.sql)]), g.exactScalar(s, c.typ)))
		parts = append(parts, c.sql+" = "+e.sql)
		return e
	})
	found := g.literal(boolType, boolean(true))
	if len(columns) > 1 && g.chance(30) {
		source := tuple(list)
		if !strings.Contains(source, "DEFAULT") && g.chance(50) {
			found = oneOf(g, found, g.predicate(s))
			source = "(SELECT " + sqlList(list) + " WHERE " + found.sql + ")"
		}
		parts = []string{tuple(columns) + " = " + source}
	}
	return " SET " + commas(parts), func(r row) row {
		return g.assigned(t, t.touched(r), columns, each(list, func(e expr) value { return choose(found.eval(), e.eval(), value{}) }))
	}
}

// updateOrDelete returns an UPDATE or a DELETE, possibly limited or joined with another relation.
func (g *Generator) updateOrDelete(t *table, deletes bool) Statement {
	target := g.scan(scope{subqueries: 1}, t)
	other, condition := relation{rows: func() []row { return []row{nil} }}, g.condition(target.scope)
	if g.chance(20) {
		other = g.relation(scope{}, g.rng.IntN(2))
		condition = g.joinCondition(other.terms, target.scope)
	} else if g.chance(10) {
		condition = g.literal(boolType, boolean(true))
	} else if len(t.rows) > 0 && g.chance(40) {
		condition = g.rowCondition(target, pick(g, t.rows))
	} else if len(t.rows) > 0 && g.chance(40) {
		g.bind(target.columns, pick(g, t.rows))
		key := g.orderingOf(target).exprs()
		condition = equal.tuples(key, each(key, func(k expr) expr { return g.literal(k.typ, k.eval()) }))
	}
	set, update := g.assignments(t, target.with(other.scope))
	sql := "UPDATE " + target.sql + set + when(other.sql != "", " FROM "+other.sql)
	if deletes {
		sql, update = "DELETE FROM "+target.sql+when(other.sql != "", " USING "+other.sql), func(row) row { return nil }
	}
	var changes []rowChange
	others, candidates, limit := other.rows(), t.rows, ""
	if t.primaryKey() != nil && other.sql == "" && !g.Postgres && g.chance(15) {
		o, n := g.completed(g.ordering(some(g, target.columns, 1)), target.columns), g.between(1, 2)
		candidates = o.sort(filter(candidates, g.holds(target.columns, condition)), g.evaluator(target.columns, o.exprs()...))
		candidates, limit = candidates[:min(n, len(candidates))], fmt.Sprint(g.orderBy(o), " LIMIT ", n)
	}
	for _, r := range candidates {
		g.bind(target.columns, r)
		for i, match := range filter(others, g.holds(other.columns, condition)) {
			if g.bind(other.columns, match); i == 0 {
				changes = append(changes, rowChange{r, update(r)})
			}
			g.discardIf(!slices.Equal(update(r), changes[len(changes)-1].after)) // any one match supplies the values
		}
	}
	return g.finishWrite(sql+" WHERE "+condition.sql+limit, t, target, changes)
}

// upsert returns UPSERT or INSERT with ON CONFLICT. With onlyUpdates, it discards one that inserts.
func (g *Generator) upsert(t *table, copyPercent int, onlyUpdates bool) Statement {
	target, excluded := g.scan(scope{}, t), g.scanAs(scope{}, t, "excluded")
	count, skips := oneOf(g, 1, 1, 2, 3), !onlyUpdates && g.chance(45)
	if skips {
		count = g.between(1, 5)
	}
	source, columns, rows := g.newRows(t, count, copyPercent)
	sql, arbiters := "INSERT INTO "+target.sql+" "+source+" ON CONFLICT", filter(t.indexes, func(x index) bool { return x.unique })
	var update func(old, proposed row) row // returns nil to skip the row
	switch {
	case !skips && !g.Postgres && t.primaryKey() != nil && g.chance(35):
		sql, arbiters = "UPSERT INTO "+target.sql+" "+source, []index{*t.primaryKey()}
		key := namesOf(t.primaryKey().key.exprs())
		update = func(old, proposed row) row {
			g.discardIf(!slices.Equal(t.project(old, key), t.project(proposed, key))) // either spelling may remain
			return g.assigned(t, t.touched(old), columns, t.project(proposed, namesOf(columns)))
		}
	case len(arbiters) == 0 || skips && g.chance(65):
		sql += " DO NOTHING"
	default:
		x := pick(g, arbiters)
		if sql, arbiters = sql+g.conflictTarget(x, arbiters), []index{x}; skips {
			sql += " DO NOTHING"
			break
		}
		s := scope{terms: slices.Concat(target.columns, excluded.columns)}
		set, assign := g.assignments(t, s)
		condition := g.literal(boolType, boolean(true))
		if sql += " DO UPDATE" + set; g.chance(30) {
			condition = g.condition(s)
			sql += " WHERE " + condition.sql
		}
		update = func(old, proposed row) row {
			if !g.holds(s.terms, condition)(slices.Concat(old, proposed)) {
				return nil
			}
			return assign(old)
		}
	}
	changes := g.resolveConflicts(t, arbiters, rows, !strings.Contains(source, "SELECT"), update)
	g.discardIf(onlyUpdates && slices.ContainsFunc(changes, func(c rowChange) bool { return c.before == nil }))
	return g.finishWrite(sql, t, target, changes)
}

// conflictTarget returns the clause that selects x and no other of the unique indexes.
func (g *Generator) conflictTarget(x index, unique []index) string {
	g.discardIf(slices.ContainsFunc(unique, func(y index) bool {
		return y.name != x.name && (x.where != nil || y.where != nil || x.nullsEqual != y.nullsEqual) && sameNames(namesOf(x.key.exprs()), namesOf(y.key.exprs()))
	}))
	if strings.HasPrefix(x.name, "k") && g.chance(30) {
		return " ON CONSTRAINT " + x.name
	}
	sql := " " + keySQL(each(shuffled(g, x.key), func(k sortKey) sortKey { return sortKey{expr: k.expr} }))
	if x.where != nil {
		sql += " WHERE " + x.where.sql
	}
	return sql
}

// resolveConflicts returns the changes for proposed rows. update is nil for DO NOTHING, which
// inserts the first of two conflicting rows if they are ordered.
func (g *Generator) resolveConflicts(t *table, arbiters []index, rows []row, ordered bool, update func(old, proposed row) row) (changes []rowChange) {
	conflict := func(among []row, r row) (found row) {
		for _, x := range arbiters {
			if i := g.conflict(t, x, among, r); i >= 0 {
				found = among[i]
			}
		}
		return found
	}
	for i, c := range t.columns { // rows that lack a part of the key may be rejected as duplicates
		g.discardIf(c.notNull && len(filter(rows, func(r row) bool { return r[i].isNull() })) > 1)
	}
	var inserted []row
	for i, r := range rows {
		old, twin := conflict(g.latest(t).rows, r), conflict(inserted, r)
		if old == nil && twin == nil {
			changes, inserted = append(changes, rowChange{after: r}), append(inserted, r)
			continue
		}
		g.discardIf(g.postgresRejectsSkipped(t, r))
		if update == nil {
			g.discardIf(!ordered && old == nil && !slices.Equal(twin, r)) // either of the two may be inserted
			continue
		}
		others := slices.Delete(slices.Clone(rows), i, i+1)
		g.discardIf(conflict(others, r) != nil)
		// PostgreSQL refuses to update a row that a WITH query has written.
		g.discardIf(g.Postgres && old != nil && !t.hasVersion(old))
		if g.discard {
			return nil
		}
		if after := update(old, r); after != nil {
			g.discardIf(conflict(others, after) != nil)
			changes = append(changes, rowChange{old, after})
		}
	}
	return changes
}

// postgresRejectsSkipped reports whether the statement fails because of a new row that it would not
// store. PostgreSQL checks such a row too, and the default dialect does not.
func (g *Generator) postgresRejectsSkipped(t *table, r row) bool {
	return g.Postgres && slices.ContainsFunc(g.constraints(t), func(c constraint) bool {
		return (c.code == codeNotNull || c.code == codeCheck) && c.violatedBy(r)
	})
}

// write returns any write, and keeps the size of the table near maxRows.
func (g *Generator) write(t *table) Statement {
	switch n := g.rng.IntN(10); {
	case len(t.rows) > maxRows || n == 0 || n == 9 && g.focus == onWrites:
		return g.updateOrDelete(t, true)
	case n < 2 || len(t.rows) < 3 && n < 7:
		return g.insert(t, g.between(1, 3), 20)
	case n < 5 || n > 6 && g.focus == onConflicts:
		return g.upsert(t, 60, false)
	case n == 5 && g.chance(25):
		return g.invalidUpsert(t)
	}
	return g.updateOrDelete(t, false)
}

// changeRows returns a write that is meant to update or delete existing rows.
func (g *Generator) changeRows(t *table) Statement {
	if g.chance(25) {
		return g.upsert(t, 100, true)
	}
	return g.updateOrDelete(t, g.chance(25))
}

// audit adds queries that read a table through each of its indexes.
func (g *Generator) audit(t *table) {
	read := func(hint, where string, columns []expr, rows []row) {
		sql := fmt.Sprintf("SELECT %s FROM %s%s%s", sqlList(columns), t.name, when(!g.Postgres, hint), where)
		g.add(Statement{SQL: sql, Kind: Audit, Rows: texts(each(rows, g.evaluator(t.exprs(), columns...)))})
	}
	g.work, g.discard = 0, false
	read("", "", t.exprs(), t.rows)
	for _, x := range filter(t.indexes, func(x index) bool { return !x.unnamed && !x.constraintOnly && !g.Postgres }) {
		// Without other columns, the values come from the index itself.
		columns := filter(t.exprs(), func(c expr) bool { return x.uses(c) || t.inPrimaryKey(c) })
		condition := g.literal(boolType, boolean(true))
		if x.inverted {
			condition, _ = g.typePredicate(scope{}, x.key[0].expr)
		}
		if x.where != nil {
			condition = conjunction(*x.where, condition)
		}
		if rows := filter(t.rows, g.holds(t.exprs(), condition)); !g.discard {
			read("@"+x.name, when(x.inverted || x.where != nil, " WHERE "+condition.sql), columns, rows)
		}
	}
}
