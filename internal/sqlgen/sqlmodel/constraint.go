package sqlmodel

import "slices"

// SQLSTATEs that the model predicts.
const (
	codeNotNull    = "23502"
	codeForeignKey = "23503"
	codeUnique     = "23505"
	codeCheck      = "23514"
)

// constraint is a rule for the rows of a table.
type constraint struct {
	name, code string
	// notValid is set if old rows may violate it.
	notValid bool
	// violatedBy takes a row that is in the table.
	violatedBy func(row) bool
}

func (g *Generator) constraints(t *table) (all []constraint) {
	for i, c := range t.columns {
		if c.notNull {
			all = append(all, constraint{c.sql, codeNotNull, false, func(r row) bool { return r[i].isNull() }})
		}
	}
	for _, c := range t.checks {
		all = append(all, constraint{c.name, codeCheck, c.notValid, g.holds(t.exprs(), negation(c.condition))})
	}
	for _, x := range t.indexes {
		if x.unique {
			key := g.uniqueKey(t, x)
			keys := each(t.rows, key)
			all = append(all, constraint{x.name, codeUnique, false, func(r row) bool {
				k := key(r)
				return k != nil && len(filter(keys, func(other row) bool { return notDistinct(k, other) })) > 1
			}})
		}
	}
	for _, f := range t.foreignKeys {
		parent := g.table(f.parent)
		keys := each(parent.rows, func(r row) row { return parent.project(r, f.parentColumns) })
		all = append(all, constraint{f.name, codeForeignKey, f.notValid, func(r row) bool {
			key := t.project(r, f.columns)
			if hasNull(key) {
				return f.matchFull && !allNull(key)
			}
			return indexOfRow(keys, key) < 0
		}})
	}
	return all
}

// uniqueKey returns a function that returns a row's key in x, or nil if the row cannot conflict.
// NULLs in a primary key are an error anyway, which the database may report as a duplicate.
func (g *Generator) uniqueKey(t *table, x index) func(row) row {
	evaluate := g.evaluator(t.exprs(), x.key.exprs()...)
	return func(r row) row {
		if r == nil || !x.unique {
			return nil
		}
		key := evaluate(r)
		if hasNull(key) && !x.nullsEqual && !x.primary || x.where != nil && !x.where.eval().isTrue() {
			return nil
		}
		return key
	}
}

// conflict returns the position of the row that has r's key in x, or -1.
func (g *Generator) conflict(t *table, x index, rows []row, r row) int {
	key := g.uniqueKey(t, x)
	if key(r) == nil {
		return -1
	}
	return indexOfRow(each(rows, key), key(r))
}

// validate records the constraints that rows violate after a schema change.
func (g *Generator) validate() {
	for _, t := range g.tables {
		for _, c := range g.constraints(t) {
			if !c.notValid && slices.ContainsFunc(t.rows, c.violatedBy) {
				g.violated = append(g.violated, c)
			}
		}
	}
}

// allowAnyViolation accepts the code of any constraint for a schema change that puts NULL into a NOT
// NULL column. The database may first validate the others, assuming that there is no NULL.
func (g *Generator) allowAnyViolation() {
	if slices.ContainsFunc(g.violated, func(c constraint) bool { return c.code == codeNotNull }) {
		g.violated = append(g.violated, constraint{code: codeUnique}, constraint{code: codeCheck}, constraint{code: codeForeignKey})
	}
}

// rowChange is an insert if before is nil, a delete if after is nil, and otherwise an update.
type rowChange struct{ before, after row }

// returned returns the row that RETURNING shows.
func (c rowChange) returned() row {
	if c.after == nil {
		return c.before
	}
	return c.after
}

// tableChange is what a statement or the action of one foreign key does to a table.
type tableChange struct {
	table *table
	rows  []rowChange
}

func (c tableChange) deletes() bool { return c.rows[0].after == nil }

// apply makes a change and those that foreign keys cause, and records the violated constraints.
func (g *Generator) apply(t *table, rows []rowChange) {
	if len(rows) == 0 {
		return
	}
	queue := []tableChange{{t, rows}}
	for i := 0; i < len(queue) && !g.discard; i++ {
		g.store(queue[i])
		for _, child := range g.tables {
			for _, f := range child.foreignKeys {
				if next := g.action(child, f, queue[i]); len(next.rows) > 0 {
					// Only deletes commute.
					g.discardIf(slices.ContainsFunc(queue, func(c tableChange) bool { return c.table == child && !(c.deletes() && next.deletes()) }))
					queue = append(queue, next)
				}
			}
		}
	}
	for _, change := range queue {
		g.written = append(g.written, change.table.name)
		for _, c := range g.constraints(change.table) {
			for _, r := range change.rows {
				if r.after != nil && c.violatedBy(r.after) {
					// A database need not check columns that an update leaves alone.
					g.discardIf(c.notValid && r.before != nil && c.violatedBy(r.before))
					g.violated = append(g.violated, c)
				}
			}
		}
	}
}

// store replaces the rows of a table.
func (g *Generator) store(change tableChange) {
	t := change.table
	old := slices.Clone(t.rows)
	for _, r := range change.rows {
		isBefore := func(other row) bool { return r.before != nil && &other[0] == &r.before[0] }
		if t.rows = slices.DeleteFunc(t.rows, isBefore); r.after == nil {
			continue
		}
		t.rows = append(t.rows, r.after)
		g.discardIf(slices.ContainsFunc(r.after, func(v value) bool { return v.n > maxStored || v.n < -maxStored || len(v.s) > 2*maxStored }))
		for _, x := range t.indexes {
			// Whether a row can take over the key of another depends on which is written first.
			i := g.conflict(t, x, old, r.after)
			g.discardIf(i >= 0 && !isBefore(old[i]) && slices.ContainsFunc(change.rows, func(other rowChange) bool {
				return other.before != nil && &other.before[0] == &old[i][0]
			}))
		}
	}
}

// maxStored keeps the values that updates compute small, so that no plan can overflow.
const maxStored = 30

// action returns what a foreign key of child does after a change. A row that blocks the change
// is returned as unchanged, so that apply notices if another action also affects it.
func (g *Generator) action(child *table, f foreignKey, cause tableChange) tableChange {
	result, parent := tableChange{table: child}, cause.table
	for _, p := range cause.rows {
		if f.parent != parent.name || p.before == nil {
			continue
		}
		action, oldKey, newKey := f.onDelete, parent.project(p.before, f.parentColumns), row(nil)
		if p.after != nil {
			action, newKey = f.onUpdate, parent.project(p.after, f.parentColumns)
		}
		if slices.Equal(oldKey, newKey) {
			continue
		}
		for _, r := range filter(child.rows, func(r row) bool { return notDistinct(child.project(r, f.columns), oldKey) }) {
			if hasNull(oldKey) { // an action that must not run is an outcome too
				g.actions = slices.Compact(append(g.actions, "no "+action))
				continue
			}
			g.discardIf(notDistinct(oldKey, newKey)) // a change from 1.0 to 1.00 may or may not count
			g.actions = slices.Compact(append(g.actions, action))
			after := child.touched(r)
			for i, name := range f.columns {
				switch at := child.position(name); {
				case action == "SET NULL":
					after[at] = value{}
				case action == "SET DEFAULT":
					after[at] = child.columns[at].defaultValue
				case action == "CASCADE" && newKey != nil:
					after[at] = newKey[i]
				default: // the row is not updated
					after = slices.Clone(r)
				}
			}
			if after = g.computed(child, after); action == "CASCADE" && newKey == nil {
				after = nil
			}
			result.rows = append(result.rows, rowChange{r, after})
		}
	}
	return result
}
