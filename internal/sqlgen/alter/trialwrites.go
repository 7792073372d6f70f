package alter

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"simulacrum/internal/base/lists"
	"simulacrum/internal/sqlgen/serial"
	"simulacrum/internal/sqlgen/smith"
)

// TrialWrite is a write to the table of a trial.
type TrialWrite struct {
	serial.Statement
	// Wrote must be called if the statement has affected a row.
	Wrote func()
	// Valid is set if only the values of rows can make the statement fail.
	Valid bool
	// Redraw returns another write of this kind, for use if this one affected no row.
	Redraw func() serial.Statement
}

// writeKind is a way to change rows. generate returns "" if the table offers no opportunity.
type writeKind struct {
	name     string
	generate func(w rowWriter) string
}

func writeKinds() []writeKind {
	return []writeKind{
		{"insert", func(w rowWriter) string { return w.newRow("INSERT", 100) }},
		{"insert with defaults", func(w rowWriter) string { return w.newRow("INSERT", 0) }},
		{"on conflict do nothing", rowWriter.conflictIgnore},
		{"on conflict do update", rowWriter.conflictUpdate},
		{"upsert of a new row", func(w rowWriter) string { return w.newRow("UPSERT", 80) }},
		{"upsert of an old row", func(w rowWriter) string { return w.oldRow("UPSERT", w.valueColumn()) }},
		{"update", func(w rowWriter) string { return w.update(w.oneRow()) }},
		{"update of several rows", func(w rowWriter) string { return w.update(fmt.Sprintf("%s %% 3 = %d", w.key(), w.g.intN(3))) }},
		{"update of the key", func(w rowWriter) string {
			set := w.key() + " = " + w.newKey()
			if w.prefersNull && slices.Contains(w.columns, w.column) {
				set += ", " + w.column.Name + " = " + w.value(w.column)
			}
			return fmt.Sprintf("UPDATE %s SET %s WHERE %s", w.table.FullName(), set, w.oneRow())
		}},
		{"delete", func(w rowWriter) string {
			return fmt.Sprintf("DELETE FROM %s WHERE %s", w.table.FullName(), w.oneRow())
		}},
	}
}

// writesPerStep is small, because a later write to a row can repair what an earlier one got wrong.
// The trial's own change meets more, since its combination with the dependents is rare.
const writesPerStep, writesPerOwnStep = 2, 4

// Writes returns writes to run while the job of c is at the named step, preferring the kinds that
// have not met this step. Without a job, c is nil.
func (tr *Trial) Writes(c *Change, step string) []TrialWrite {
	w := tr.writerDuring(c)
	var steps []string
	if c != nil {
		steps = tr.stepNames(c, step)
	}
	for _, name := range steps {
		tr.spaces.steps.AddValue(0, name)
	}
	valid := !slices.Contains(tr.created, "trigger") // its function does not follow changes of the column
	cautious := w
	cautious.prefersNull = true
	limit := writesPerStep
	if c != nil && c.Kind == tr.change.name {
		limit = writesPerOwnStep
	}
	var all []TrialWrite
	for _, k := range leastVisited(tr.g, writeKinds(), func(k writeKind) (n int64) {
		for _, name := range steps {
			n += tr.spaces.steps.Visits(name, k.name)
		}
		return n
	}) {
		if len(all) == limit {
			break
		}
		if sql := k.generate(w); sql != "" {
			all = append(all, TrialWrite{write("%s", sql), func() {
				for _, name := range steps {
					tr.spaces.steps.Fill(name, k.name)
				}
			}, valid, func() serial.Statement { return write("%s", cmp.Or(k.generate(cautious), sql)) }})
		}
	}
	return all
}

// WideWrite returns a write of about half of the rows, which is likely to meet those that a step of
// the job of c has just read.
func (tr *Trial) WideWrite(c *Change) serial.Statement {
	w := tr.writerDuring(c)
	half := fmt.Sprintf("%s & %d %s 0", w.key(), 1+tr.g.intN(2), pick(tr.g, []string{"=", "<>"}))
	// No other row can have the new counter, because counters are never reused.
	move := fmt.Sprintf("UPDATE %s SET %s = -1 - %[2]s WHERE %s", tr.table.FullName(), w.key(), half)
	return write("%s", pick(tr.g, []string{move, cmp.Or(w.update(half), move)}))
}

// writerDuring returns a writer that avoids what the job of c is changing. c may be nil.
func (tr *Trial) writerDuring(c *Change) rowWriter {
	w := rowWriter{Trial: tr, columns: assignable(tr.table)}
	if c != nil {
		effects := c.Statements[0].Change
		w.keysChange = len(effects.Writes) > 0
		w.columns = lists.Filter(w.columns, func(c *smith.Column) bool { return !slices.Contains(effects.AllWrites, c.Name) })
	}
	return w
}

// rowWriter generates writes that keep the values of the table's counter distinct.
type rowWriter struct {
	*Trial
	columns []*smith.Column // that statements may assign
	// keysChange is set if a job may be adding or removing a unique key.
	keysChange bool
	// prefersNull makes writes pass most constraints.
	prefersNull bool
}

func (w rowWriter) value(c *smith.Column) string {
	if w.prefersNull && !c.NotNull {
		return "NULL::" + c.Type.SQL()
	}
	return w.g.Smith.Value(c)
}

func (w rowWriter) key() string { return w.table.Counter().Name }

func (w rowWriter) newKey() string {
	w.nextKey = max(w.nextKey, w.table.Rows) + 1 // TRUNCATE loads the table again
	return fmt.Sprint(w.nextKey - 1)
}

// oneRow returns a condition for a single row. Only the form with a subquery always finds one,
// and only the other can become a point lookup.
func (w rowWriter) oneRow() string {
	n := w.g.intN(w.nextKey)
	if w.g.chance(25) {
		return fmt.Sprintf("%s = %d", w.key(), n)
	}
	return fmt.Sprintf("%s = (SELECT %[1]s FROM %s ORDER BY %[1]s < %[3]d, %[1]s LIMIT 1)", w.key(), w.table.FullName(), n)
}

// valueColumn returns a column outside the key, or nil. Half of the time it is that of the trial.
func (w rowWriter) valueColumn() *smith.Column {
	candidates := lists.Filter(w.columns, func(c *smith.Column) bool { return !c.Counter && !inPrimaryKey(w.table, c) })
	if slices.Contains(candidates, w.column) && w.g.chance(50) {
		return w.column
	}
	return pick(w.g, candidates)
}

// newRow writes a row with a new counter, and names each optional column with the given chance.
func (w rowWriter) newRow(verb string, percent int) string {
	columns := lists.Filter(w.columns, func(c *smith.Column) bool {
		return c.VolatileDefault || c.NotNull && c.Default == "" || w.g.chance(percent)
	})
	values := lists.Map(columns, func(c *smith.Column) string {
		if c.Counter {
			return w.newKey()
		}
		return w.value(c)
	})
	return fmt.Sprintf("%s INTO %s (%s) VALUES (%s)", verb, w.table.FullName(), smith.ColumnList(columns), strings.Join(values, ", "))
}

// oldRow writes a copy of a row in which one column has a new value.
func (w rowWriter) oldRow(verb string, changed *smith.Column) string {
	// A computed key could depend on the new value, and the copy would then be a second row.
	key := rowKey(w.table)
	if changed == nil || len(key) == 0 || slices.ContainsFunc(key, func(c *smith.Column) bool { return c.Computed.Uses(changed) }) {
		return ""
	}
	values := smith.ColumnNames(w.columns)
	values[slices.Index(w.columns, changed)] = w.value(changed)
	return fmt.Sprintf("%s INTO %s (%s) SELECT %s FROM %[2]s WHERE %[5]s",
		verb, w.table.FullName(), smith.ColumnList(w.columns), strings.Join(values, ", "), w.oneRow())
}

// conflictIgnore names its key while keys change. As in PostgreSQL, a half-built unique index would
// otherwise skip rows, which no serial order explains.
func (w rowWriter) conflictIgnore() string {
	switch key := smith.ColumnNames(rowKey(w.table)); {
	case !w.keysChange:
		return w.newRow("INSERT", 80) + " ON CONFLICT DO NOTHING"
	case len(key) > 0:
		return w.newRow("INSERT", 80) + " ON CONFLICT (" + strings.Join(key, ", ") + ") DO NOTHING"
	}
	return ""
}

func (w rowWriter) conflictUpdate() string {
	c := w.valueColumn()
	insert := w.oldRow("INSERT", c)
	if insert == "" {
		return ""
	}
	return fmt.Sprintf("%s ON CONFLICT (%s) DO UPDATE SET %s = excluded.%[3]s", insert, smith.ColumnList(rowKey(w.table)), c.Name)
}

func (w rowWriter) update(condition string) string {
	c := w.valueColumn()
	if c == nil {
		return ""
	}
	return fmt.Sprintf("UPDATE %s SET %s = %s WHERE %s", w.table.FullName(), c.Name, w.value(c), condition)
}
