package alter

import (
	"fmt"

	"simulacrum/internal/base/lists"
)

// Violation returns a change for the end of a rewrite trial that a single row should make fail, or nil.
// With many such rows, a validation that overlooks some would still find another.
//
// The row gets NULL, or the value of a row at the other end of the table, which is usually in another
// region. A conversion does that if the column is unique. Otherwise a write does, before a new key.
func (tr *Trial) Violation(run QueryFunc) *Step {
	w := tr.rewrite.newCollider(nil)
	w.readRows(run)
	if len(w.rows) < 2 {
		return nil
	}
	c := pick(w.g, lists.Filter(w.candidates, w.canAssign))
	w.column = c
	other, row := w.twoRows()
	value := other.values[c]
	if w.g.chance(15) {
		value = "NULL"
	}
	var change *Change
	if w.isUnique() {
		change = setType(w.table, c, c.Type, fmt.Sprintf("CASE WHEN %s THEN %s ELSE %s END", w.where(row), value, c.Name))
	} else {
		uniqueIndex := func() *Change { return w.createIndex(true) }
		change = pick(w.g, []func() *Change{w.makePrimaryKey, uniqueIndex, w.addUniqueWithoutIndex})()
		if change == nil {
			return nil
		}
		change.Before = statements(w.update(assign(c, value), row))
	}
	w.sometimesAtOnce(change)
	return &Step{Change: change}
}
