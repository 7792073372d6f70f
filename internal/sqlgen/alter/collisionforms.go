package alter

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/internal/base/lists"
	"simulacrum/internal/base/sampling"
	"simulacrum/internal/sqlgen/serial"
	"simulacrum/internal/sqlgen/smith"
	"simulacrum/internal/sqlgen/sqltext"
)

// regionalSQL is a text for the database, and the same without the hidden column of the region for the reference.
type regionalSQL struct{ database, reference string }

func (s regionalSQL) add(format string, args ...any) regionalSQL {
	text := fmt.Sprintf(format, args...)
	return regionalSQL{s.database + text, s.reference + text}
}

// addRegion appends a text for the database alone, if the row has a region.
func (s regionalSQL) addRegion(row storedRow, text string) regionalSQL {
	s.database += sqltext.If(row.region != "", text)
	return s
}

func (s regionalSQL) statement() serial.Statement {
	out := write("%s", s.database)
	out.Reference = sqltext.If(s.reference != s.database, s.reference)
	return out
}

func statements(list ...regionalSQL) []serial.Statement {
	return lists.Map(list, regionalSQL.statement)
}

func (row storedRow) constants(columns []*smith.Column) []string {
	return lists.Map(columns, func(c *smith.Column) string { return row.values[c] })
}

// where returns the condition that finds rows by their counters.
func (w *collider) where(rows ...storedRow) string {
	k := w.candidates[0]
	return k.Name + " IN (" + strings.Join(lists.Map(rows, func(row storedRow) string { return row.values[k] }), ", ") + ")"
}

func (w *collider) insert(verb string, rows ...storedRow) regionalSQL {
	s := regionalSQL{}.add("%s INTO %s (%s", verb, w.table.FullName(), smith.ColumnList(w.columns))
	s = s.addRegion(rows[0], ", crdb_region").add(") VALUES ")
	for i, row := range rows {
		s = s.add("%s(%s", sqltext.If(i > 0, ", "), strings.Join(row.constants(w.columns), ", "))
		s = s.addRegion(row, ", "+row.region).add(")")
	}
	return s
}

// set appends the SET clause of an edit.
func (w *collider) set(s regionalSQL, edit storedRow) regionalSQL {
	var list []string
	for _, c := range w.columns {
		if value, ok := edit.values[c]; ok {
			list = append(list, c.Name+" = "+value)
		}
	}
	return s.add(" SET %s", strings.Join(list, ", ")).addRegion(edit, ", crdb_region = "+edit.region)
}

func (w *collider) update(edit storedRow, rows ...storedRow) regionalSQL {
	return w.set(regionalSQL{}.add("UPDATE %s", w.table.FullName()), edit).add(" WHERE %s", w.where(rows...))
}

func (w *collider) delete(row storedRow) regionalSQL {
	w.deleted = slices.Insert(w.deleted, 0, row)
	return regionalSQL{}.add("DELETE FROM %s WHERE %s", w.table.FullName(), w.where(row))
}

// onConflict returns the clause that names a unique key, or "". It avoids the keys that a job may be dropping.
func (w *collider) onConflict() string {
	x := pick(w.g, lists.Filter(uniqueKeys(w.table), func(x *smith.Index) bool {
		isNamed := slices.ContainsFunc(w.open, func(o *Change) bool { return slices.Contains(o.Statements[0].Change.Names, x.Name) })
		losesColumn := slices.ContainsFunc(lists.Filter(w.table.Columns, w.isDropping), x.Uses)
		return isPlain(x) && !isNamed && !losesColumn
	}))
	if x == nil {
		return ""
	}
	return " ON CONFLICT (" + smith.ColumnList(columnsOfKey(x.Columns)) + ")"
}

// insertOne returns one of the statements that can insert a row.
func (w *collider) insertOne(row storedRow) []serial.Statement {
	if clause := w.onConflict(); clause != "" && w.g.chance(20) {
		return statements(w.insert("INSERT", row).add("%s DO NOTHING", clause))
	}
	return statements(w.insert(pick(w.g, []string{"INSERT", "INSERT", "UPSERT"}), row))
}

// edit returns one of the sequences of statements that can change a row. One of them changes it back.
func (w *collider) edit(row, edit storedRow) []serial.Statement {
	const update, upsert, onConflict, replace, andBack = 0, 1, 2, 3, 4
	changed := row.with(edit)
	switch sampling.Weighted(w.g.Smith.Rand, []int{update: 8, upsert: 6, onConflict: 3, replace: 1, andBack: 2}...) {
	case upsert:
		key := rowKey(w.table)
		if len(key) > 0 && slices.Equal(row.constants(key), changed.constants(key)) {
			return statements(w.insert("UPSERT", changed))
		}
	case onConflict:
		if clause := w.onConflict(); clause != "" {
			return statements(w.set(w.insert("INSERT", row).add("%s DO UPDATE", clause), edit))
		}
	case replace:
		return statements(w.delete(row), w.insert("INSERT", changed))
	case andBack:
		return statements(w.update(edit, row), w.update(row, changed))
	}
	return statements(w.update(edit, row))
}

// offset is a number to add to a column.
type offset struct {
	column *smith.Column
	by     int
}

// stillHave returns a condition that selects the rows whose shifted columns have their known values.
func stillHave(offsets []offset, rows []storedRow) string {
	return strings.Join(lists.Map(rows, func(row storedRow) string {
		return strings.Join(lists.Map(offsets, func(o offset) string { return o.column.Name + " = " + row.values[o.column] }), " AND ")
	}), " OR ")
}

// canShift reports whether c is an assignable number from which no unique key is computed. Such a key
// might need another order of the rows.
func (w *collider) canShift(c *smith.Column) bool {
	isComputedKey := func(o *smith.Column) bool { return o != c && (w.inUniqueKey(o, false) || w.inUniqueKey(o, true)) }
	return w.canAssign(c) && isNumber(c) && !slices.ContainsFunc(w.table.WithDependents(c), isComputedKey)
}

// shift adds numbers to columns of several rows, or returns nil if no column allows that.
//
// If one row gets the old key of another, the order of the rows and their regions decide whether
// the statement finds a duplicate. The database may therefore refuse it. The reference takes the rows
// in the order in which each key is free before it is needed. All offsets must need the same order.
func (w *collider) shift(offsets []offset, rows ...storedRow) []serial.Statement {
	offsets = lists.Filter(offsets, func(o offset) bool { return w.canShift(o.column) })
	if len(offsets) == 0 {
		return nil
	}
	edit := storedRow{values: map[*smith.Column]string{}}
	for _, o := range offsets {
		edit.values[o.column] = fmt.Sprintf("%s + %d", o.column.Name, o.by)
	}
	edit.region = w.g.optional(30, w.newRegion())
	sql := w.update(edit, rows...)
	if len(offsets) > 1 {
		// After another write of these rows, two columns might need opposite orders.
		sql = sql.add(" AND (%s)", stillHave(offsets, rows))
	}
	sql.reference += fmt.Sprintf(" ORDER BY %s%s LIMIT %d", offsets[0].column.Name, sqltext.If(offsets[0].by > 0, " DESC"), candidateValues)
	s := sql.statement()
	s.Tolerated = []string{codeUnique}
	return []serial.Statement{s}
}
