package alter

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"simulacrum/internal/base/lists"
	"simulacrum/internal/base/sampling"
	"simulacrum/internal/sqlgen/serial"
	"simulacrum/internal/sqlgen/smith"
	"simulacrum/internal/sqlgen/sqltext"
)

// Collision is a write of a rewrite trial. Its statements may share a transaction.
type Collision struct {
	Statements []serial.Statement
	// Wrote must be called if a statement has affected a row.
	Wrote func()
}

// storedRow is a row, or the new values of some of its columns.
type storedRow struct {
	values map[*smith.Column]string // SQL constants; looked up only
	region string                   // a constant for the hidden column of REGIONAL BY ROW, or ""
}

// with returns a copy of the row that has the values of edit.
func (row storedRow) with(edit storedRow) storedRow {
	values := maps.Clone(row.values)
	maps.Copy(values, edit.values)
	return storedRow{values, edit.region}
}

// collider generates writes from the rows that the table has now. Its statements contain only
// constants, so they keep a defined result if the rows have changed meanwhile.
type collider struct {
	*rewrite
	open    []*Change       // whose jobs may be running
	columns []*smith.Column // that statements may assign
	// rows are in the order of the primary index: a backfill has passed the first, and not yet the last.
	rows []storedRow
}

func (r *rewrite) newCollider(open []*Change) *collider {
	w := &collider{rewrite: r, open: open, columns: assignable(r.table)}
	w.columns = lists.Filter(w.columns, func(c *smith.Column) bool { return !w.isDropping(c) })
	return w
}

// isDropping reports whether an open change removes the column.
func (w *collider) isDropping(c *smith.Column) bool {
	return slices.ContainsFunc(w.open, func(o *Change) bool { return slices.Contains(o.Statements[0].Change.AllWrites, c.Name) })
}

// collisionKind is a way to change rows. generate returns nil if they offer no opportunity.
type collisionKind struct {
	name     string
	weight   int
	generate func(w *collider) []serial.Statement
}

// The kinds that Collisions also chooses by the state of the table.
const (
	insertRows   = "insert"
	insertTwin   = "insert a twin"
	separateTwin = "separate twins"
	changeGroup  = "change the group"
	takeOverKey  = "take over a key"
)

func collisionKinds() []collisionKind {
	return []collisionKind{
		{insertRows, 4, (*collider).insertRows},
		{insertTwin, 4, (*collider).insertTwin},
		{separateTwin, 4, (*collider).separateTwins},
		{"delete", 6, func(w *collider) []serial.Statement { return statements(w.delete(w.anyRow())) }},
		{"insert a deleted row", 6, (*collider).insertDeleted},
		{"move", 20, (*collider).move},
		{"move several rows", 6, (*collider).moveSeveral},
		{"change a value", 12, (*collider).changeValue},
		{changeGroup, 10, (*collider).changeGroup},
		{"copy a value", 4, (*collider).copyValue},
		{takeOverKey, 10, (*collider).takeOverKey},
		{"swap keys", 3, (*collider).swapKeys},
		{"write a related table", 12, (*collider).writeRelative},
	}
}

// Collisions reads the table of a rewrite trial, and returns n writes for a step of its job. open are the
// changes that are running.
func (tr *Trial) Collisions(n int, step string, open []*Change, run QueryFunc) []Collision {
	w := tr.rewrite.newCollider(open)
	w.readRows(run)
	cell := w.job.Kind + ": " + step
	tr.spaces.collisions.AddValue(0, cell)
	kinds := collisionKinds()
	weights := lists.Map(kinds, func(k collisionKind) int { return k.weight })
	preferred := w.preferredKind(step)
	if len(w.rows) < 2 {
		n = 1 // the other kinds need rows
	}
	var all []Collision
	for len(all) < n {
		i := slices.IndexFunc(kinds, func(k collisionKind) bool { return k.name == preferred })
		if i < 0 {
			i = sampling.Weighted(tr.g.Smith.Rand, weights...)
		}
		preferred = ""
		if list := kinds[i].generate(w); list != nil {
			all = append(all, Collision{list, func() { tr.spaces.collisions.Fill(cell, kinds[i].name) }})
		}
	}
	return all
}

// preferredKind returns the kind of the first write at a step, or "" for any.
//
// A job that builds a unique key succeeds if a client removes the duplicates before the backfill meets
// them. Until then two rows, the twins, compete for the same entries. Random writes rarely do that in time.
func (w *collider) preferredKind(step string) string {
	buildsKey := slices.Contains(w.job.Statements[0].Change.Transient, codeUnique)
	isFilling := strings.HasSuffix(step, "filling")
	switch {
	case len(w.rows) < rewriteRows-2:
		return insertRows
	case buildsKey && step == "adding, delete-only" && w.g.chance(65):
		return insertTwin
	case buildsKey && isFilling && w.g.chance(90):
		return separateTwin
	case w.byRow != "" && isFilling && w.g.chance(50):
		return takeOverKey // across regions, rows can be twins within one statement
	case slices.ContainsFunc(w.candidates, func(c *smith.Column) bool { return w.inUniqueKey(c, true) }) && w.g.chance(25):
		return changeGroup
	}
	return ""
}

func (w *collider) readRows(run QueryFunc) {
	sql := fmt.Sprintf(`SELECT %s FROM %s@"primary"`, smith.ColumnList(w.columns), w.table.FullName())
	for _, texts := range run(serial.Statement{SQL: sql, Physical: true}) {
		row := storedRow{values: map[*smith.Column]string{}}
		for i, c := range w.columns {
			row.values[c] = texts[i]
			if texts[i] != "NULL" {
				row.values[c] = sqltext.Literal(texts[i])
			}
		}
		w.rows = append(w.rows, row)
	}
}

// text returns the value of a column without its quotes, and without the fraction that a twin may have.
func (row storedRow) text(c *smith.Column) string {
	return strings.TrimSuffix(strings.Trim(row.values[c], "'"), ".0")
}

// number returns the value of a column, and whether it is an integer.
func (row storedRow) number(c *smith.Column) (int, bool) {
	n, err := strconv.Atoi(row.text(c))
	return n, err == nil && isNumber(c)
}

// untyped returns a constant that stays valid if its column is converted to another number or to text.
func untyped(n int) string { return sqltext.Literal(strconv.Itoa(n)) }

func (w *collider) first() storedRow { return w.rows[0] }
func (w *collider) last() storedRow  { return w.rows[len(w.rows)-1] }

func (w *collider) anyRow() storedRow {
	return pick(w.g, []storedRow{w.first(), w.last(), pick(w.g, w.rows), pick(w.g, w.rows)})
}

// twoRows returns two different rows, usually from both sides of a backfill.
func (w *collider) twoRows() (a, b storedRow) {
	a, b = w.first(), w.last()
	if w.g.chance(30) {
		i := w.g.intN(len(w.rows) - 1)
		a, b = w.rows[i], pick(w.g, w.rows[i+1:])
	}
	if w.g.chance(30) {
		return b, a
	}
	return a, b
}

func (w *collider) canAssign(c *smith.Column) bool { return slices.Contains(w.columns, c) }

// target returns a column to assign, usually that of the trial.
func (w *collider) target() *smith.Column {
	if w.canAssign(w.column) && w.g.chance(60) {
		return w.column
	}
	return pick(w.g, w.columns)
}

// newValue returns a value for a column. That of a candidate differs from those of all rows.
func (w *collider) newValue(c *smith.Column) string {
	switch {
	case c != w.group && !slices.Contains(w.candidates, c), c.Type.Name == "bool":
		return w.g.Smith.Value(c)
	case !c.NotNull && w.g.chance(15):
		return "NULL"
	case c == w.group:
		return untyped(w.g.intN(groups))
	}
	for {
		value := untyped(w.g.intN(candidateValues))
		if !slices.ContainsFunc(w.rows, func(row storedRow) bool { return row.values[c] == value }) {
			return value
		}
	}
}

// newRegion returns a value for the hidden column of the region, or "" if the table's keys lack it.
func (w *collider) newRegion() string {
	if !slices.Contains(w.g.byRow, w.table) {
		return ""
	}
	return sqltext.Literal(pick(w.g, w.g.opts.Regions))
}

func (w *collider) newRow() storedRow {
	row := storedRow{map[*smith.Column]string{}, w.newRegion()}
	for _, c := range w.columns {
		row.values[c] = w.newValue(c)
	}
	return row
}

func assign(c *smith.Column, value string) storedRow {
	return storedRow{values: map[*smith.Column]string{c: value}}
}

// leadingColumn returns the first candidate in the primary key, or else the counter.
func (w *collider) leadingColumn() *smith.Column {
	for _, k := range w.table.PrimaryKey {
		if slices.Contains(w.candidates, k.Column) && w.canAssign(k.Column) {
			return k.Column
		}
	}
	return w.candidates[0]
}

// beyond returns the edit that puts a row before the first one, or after the last.
func (w *collider) beyond(front bool) storedRow {
	c := w.leadingColumn()
	end, distance, region := w.last(), 1+w.g.intN(20), len(w.g.opts.Regions)-1
	if front {
		end, distance, region = w.first(), -distance, 0
	}
	if slices.ContainsFunc(w.table.PrimaryKey, func(k smith.IndexColumn) bool { return k.Column == c && k.Desc }) {
		distance = -distance
	}
	n, _ := end.number(c) // any value will do for a column that is no number
	edit := assign(c, untyped(n+distance))
	for _, o := range w.columns {
		if w.g.isRegionColumn(o) || !slices.Contains(w.candidates, o) && inPrimaryKey(w.table, o) {
			edit.values[o] = end.values[o]
		}
	}
	if w.newRegion() != "" {
		edit.region = sqltext.Literal(w.g.opts.Regions[region])
	}
	return edit
}

// insertRows inserts one row, or as many as the table has lost.
func (w *collider) insertRows() []serial.Statement {
	rows := []storedRow{w.newRow()}
	for len(w.rows)+len(rows) < rewriteRows {
		rows = append(rows, w.newRow())
	}
	if len(rows) == 1 {
		return w.insertOne(rows[0])
	}
	return statements(w.insert("INSERT", rows...))
}

// insertTwin copies the first row to the end of the table. The copy differs only where a unique key requires it.
func (w *collider) insertTwin() []serial.Statement {
	twin := w.first().with(storedRow{})
	for _, c := range lists.Filter(w.candidates, w.canAssign) {
		isUnique := w.inUniqueKey(c, false) || c != w.column && w.inUniqueKey(c, true)
		if c.Counter || isUnique {
			twin.values[c] = w.newValue(c)
		} else if n, ok := twin.number(c); ok && c.Type.Name == "numeric" {
			twin.values[c] = fmt.Sprintf("'%d.0'", n) // equal, but stored differently
		}
	}
	if w.inUniqueKey(w.column, true) {
		twin.values[w.group] = untyped(0)
	}
	return w.insertOne(twin.with(w.beyond(false)))
}

// separateTwins deletes or changes one of two rows that agree in the trial's column.
func (w *collider) separateTwins() []serial.Statement {
	c := w.column
	if !w.canAssign(c) {
		return nil
	}
	for i, row := range w.rows {
		earlier := slices.IndexFunc(w.rows[:i], func(o storedRow) bool { return o.text(c) == row.text(c) })
		if earlier < 0 || row.values[c] == "NULL" {
			continue
		}
		if w.g.chance(20) {
			row = w.rows[earlier]
		}
		if w.g.chance(50) {
			return statements(w.delete(row))
		}
		return w.edit(row, assign(c, w.newValue(c)))
	}
	return nil
}

func (w *collider) insertDeleted() []serial.Statement {
	if len(w.deleted) == 0 {
		return nil
	}
	row := w.newRow().with(w.deleted[0])
	row.region = w.newRegion()
	w.deleted = w.deleted[1:]
	return w.insertOne(row)
}

// move takes a row across the backfill, in either direction, and changes nothing else.
func (w *collider) move() []serial.Statement {
	row, edit := w.last(), w.beyond(true)
	if w.g.chance(30) {
		row, edit = w.first(), w.beyond(false)
	}
	if c := w.leadingColumn(); w.byRow != "" && w.g.chance(40) { // only the region changes
		edit.values[c] = row.values[c]
	}
	return w.edit(row, edit)
}

func (w *collider) moveSeveral() []serial.Statement {
	rows := lists.Filter(w.rows[1:], func(storedRow) bool { return w.g.chance(50) })
	c := pick(w.g, []*smith.Column{w.leadingColumn(), w.candidate()})
	return w.shift([]offset{{c, pick(w.g, []int{-candidateValues, candidateValues})}}, append(rows, w.anyRow())...)
}

// changeValue sets a column to a new value, or the one that it has.
func (w *collider) changeValue() []serial.Statement {
	row, c := w.anyRow(), w.target()
	if w.g.chance(20) {
		return w.edit(row, assign(c, row.values[c]))
	}
	return w.edit(row, assign(c, w.newValue(c)))
}

// changeGroup takes rows into or out of the partial indexes, and to another parent.
func (w *collider) changeGroup() []serial.Statement {
	if !w.canAssign(w.group) {
		return nil
	}
	edit := assign(w.group, w.newValue(w.group))
	if w.g.chance(50) {
		outside := lists.Filter(w.rows, func(row storedRow) bool { return row.values[w.group] == untyped(0) })
		return statements(w.update(edit, append(outside, w.anyRow())...))
	}
	return w.edit(w.anyRow(), edit)
}

func (w *collider) copyValue() []serial.Statement {
	from, to := w.twoRows()
	c := w.target()
	return w.edit(to, assign(c, from.values[c]))
}

// keyColumns returns the candidates that are unique, or that the job may be making unique.
func (w *collider) keyColumns() []*smith.Column {
	return lists.Filter(lists.Filter(w.candidates, w.canAssign), func(c *smith.Column) bool {
		return c.Counter || c == w.column || w.inUniqueKey(c, false) || w.inUniqueKey(c, true)
	})
}

// takeOverKey returns a statement in which one row gets the old key of another. It takes one key,
// or all secondary keys, each of which has an index of its own that a job may be filling.
func (w *collider) takeOverKey() []serial.Statement {
	taker, giver := w.twoRows()
	columns := lists.Filter(w.keyColumns(), func(c *smith.Column) bool { return !inPrimaryKey(w.table, c) })
	if len(columns) == 0 || w.g.chance(35) {
		columns = []*smith.Column{pick(w.g, w.keyColumns())}
	}
	var offsets []offset
	for _, c := range columns {
		from, hasFrom := taker.number(c)
		to, hasTo := giver.number(c)
		if hasFrom && hasTo && from != to {
			offsets = append(offsets, offset{c, to - from})
		}
	}
	return w.shift(offsets, taker, giver)
}

// swapKeys exchanges the keys of two rows by way of a third value.
func (w *collider) swapKeys() []serial.Statement {
	a, b := w.twoRows()
	c := pick(w.g, w.keyColumns())
	aside := assign(c, w.newValue(c))
	return statements(w.update(aside, a), w.update(assign(c, a.values[c]), b), w.update(assign(c, b.values[c]), a.with(aside)))
}

// writeRelative writes the other table of the latest foreign key. A write to a parent may cascade to the trial's table.
func (w *collider) writeRelative() []serial.Statement {
	f := w.reference
	if f == nil || slices.ContainsFunc(slices.Concat(f.Columns, f.ParentColumns), w.isDropping) {
		return nil
	}
	id := untyped(w.g.intN(candidateValues))
	insert := func(t *smith.Table, key []*smith.Column, values ...string) serial.Statement {
		return write("INSERT INTO %s (%s, %s) VALUES (%s, %s)", t.Name, t.Counter().Name, smith.ColumnList(key), id, strings.Join(values, ", "))
	}
	if f.Parent == w.table {
		if !lists.ContainsAll(w.columns, f.ParentColumns) {
			return nil
		}
		row := pick(w.g, []storedRow{w.anyRow(), w.anyRow(), w.newRow()})
		return []serial.Statement{insert(w.child, f.Columns, row.constants(f.ParentColumns)...)}
	}
	key, group := f.ParentColumns[0].Name, untyped(w.g.intN(groups))
	change := write("UPDATE %s SET %s = %s WHERE %[2]s = %[4]s", f.Parent.Name, key, id, group)
	if w.g.chance(40) {
		change = write("DELETE FROM %s WHERE %s = %s", f.Parent.Name, key, group)
	}
	return []serial.Statement{change, insert(f.Parent, f.ParentColumns, group)} // later writes need the group
}

// NewColumnWrite returns a write to the column that c adds, or nil if there is none to assign. It succeeds
// once the job has published the column, which transactions with the previous descriptor cannot see.
func (tr *Trial) NewColumnWrite(c *Change) []serial.Statement {
	if c.added == nil || !c.added.Computed.IsZero() {
		return nil
	}
	value := pick(tr.g, []string{"NULL", tr.g.Smith.Value(c.added)})
	return []serial.Statement{write("UPDATE %s SET %s = %s WHERE %s %% 3 <> 0", tr.table.FullName(), c.added.Name, value, tr.table.Counter().Name)}
}
