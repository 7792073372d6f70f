package sqlmodel

import "slices"

// writePair is the state of a statement that writes one table twice. Both writes read the rows from
// before the statement. The second skips those that the first has changed, but its unique keys and
// its ON CONFLICT see the changes.
type writePair struct {
	// latest has the effects of the writes so far. The table itself keeps the old rows.
	latest *table
}

// rowsToRepeat returns the rows of t whose keys a new row may repeat. For the second of two writes,
// they are usually those that the first has written.
func (g *Generator) rowsToRepeat(t *table) []row {
	if g.pair == nil {
		return t.rows
	}
	written := filter(g.pair.latest.rows, func(r row) bool { return !t.hasVersion(r) })
	if len(written) == 0 || g.chance(30) {
		return t.rows
	}
	return written
}

// latest returns t with the effects of the statement's earlier write, if it has one.
func (g *Generator) latest(t *table) *table {
	if g.pair == nil {
		return t
	}
	return g.pair.latest
}

// hasVersion reports whether t stores r itself, and not just an equal row.
func (t *table) hasVersion(r row) bool {
	return slices.ContainsFunc(t.rows, func(stored row) bool { return &stored[0] == &r[0] })
}

// writeTwice returns a statement with two writes of any kinds to t.
func (g *Generator) writeTwice(t *table) Statement {
	g.pair = &writePair{latest: t.clone()}
	first := g.writeOfPair(t)
	// Some constraints are checked only after both writes, and the second may repair a violation.
	g.discardIf(len(first.Rows) == 0 || len(g.violated) > 0)
	if g.discard {
		return Statement{}
	}
	second := g.writeOfPair(t)
	t.rows = g.pair.latest.rows
	// The actions of foreign keys also run after both writes, and the model has run them after each.
	refersToItself := slices.ContainsFunc(t.foreignKeys, func(f foreignKey) bool { return f.parent == t.name })
	g.discardIf(refersToItself || len(g.actions) > 0 || len(t.rows) > 2*maxRows)

	with := "WITH w1 AS (" + first.SQL + ")"
	if !g.Postgres && g.chance(50) { // PostgreSQL would run the unread WITH query last
		return Statement{Kind: Write, SQL: with + " " + second.SQL, Rows: second.Rows}
	}
	return Statement{Kind: Write, Rows: slices.Concat(first.Rows, second.Rows),
		SQL: with + ", w2 AS (" + second.SQL + ") SELECT * FROM w1 UNION ALL SELECT * FROM w2"}
}

// writeOfPair returns any write. Its new rows usually repeat stored keys, so that both writes meet.
func (g *Generator) writeOfPair(t *table) Statement {
	const copyPercent = 80
	switch g.rng.IntN(5) {
	case 0:
		return g.insert(t, g.between(1, 2), copyPercent)
	case 1, 2:
		return g.upsert(t, copyPercent, false)
	}
	return g.updateOrDelete(t, g.chance(50))
}

// finishWriteOfPair applies the changes of one of the two writes, and makes it return its rows.
func (g *Generator) finishWriteOfPair(sql string, target relation, changes []rowChange) Statement {
	latest := g.pair.latest
	isSkipped := func(c rowChange) bool { return c.before != nil && !latest.hasVersion(c.before) }
	for _, c := range filter(changes, isSkipped) {
		g.discardIf(c.after != nil && g.postgresRejectsSkipped(latest, c.after))
	}
	changes = slices.DeleteFunc(changes, isSkipped)
	g.apply(latest, changes)
	return Statement{SQL: sql + " RETURNING " + sqlList(target.columns), Rows: texts(each(changes, rowChange.returned))}
}
