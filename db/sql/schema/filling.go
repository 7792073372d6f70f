package schema

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/fetch"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// fillSome gives the next rows values in the columns, and entries in the indexes, that a job adds. All nodes maintain these for what they
// write, once no lease is left that is older than the table's descriptor; what was written before that is read here.
func (e *Editor) fillSome(t *catalog.Table, j *Job) (err error) {
	if rows := e.bulkRows(t, j); rows > 0 {
		return e.fillBulk(t, j, rows)
	}
	j.Filled, err = e.some(t, j, func() error {
		if err := e.fillColumns(t, j); err != nil {
			return err
		}
		return e.fillIndexes(t, j, e.enter)
	})
	return err
}

// unfilled returns the part of the primary index that a job has not been through yet.
func (e *Editor) unfilled(t *catalog.Table, j *Job) (keys.Span, error) {
	all := indexSpan(t, t.Primary())
	from := j.Resume
	if !all.ContainsKey(from) { // at the beginning, or the table has been written anew meanwhile
		from = all.Key
		if err := e.noneBelow(e.snap.changed[t.ID]); err != nil {
			if e.cache.Online() {
				e.cache.online.Env.Probe(rules.BackfillWaits)
			}
			return keys.Span{}, err
		}
		if o := e.opened.objects[t.ID]; o != nil {
			e.Backfills = append(e.Backfills, plan.Version{ID: t.ID, Version: o.header().Version})
		}
	}
	return keys.Span{Key: from, EndKey: all.EndKey}, nil
}

// some has do concern the next rows of a table, and reports whether they were the last.
func (e *Editor) some(t *catalog.Table, j *Job, do func() error) (done bool, err error) {
	part, err := e.unfilled(t, j)
	if err != nil {
		return false, err
	}
	var lock kv.Locking
	if e.Retried { // writers have changed the rows under an earlier attempt, and would again
		lock.Lock = kv.LockExclusive
	}
	fillRows := e.chunkRows(j)
	rows, err := e.tx.ScanLocked(e.t, part.Key, part.EndKey, int64(fillRows)+1, lock)
	if err != nil {
		return false, err
	}
	if done = len(rows) <= fillRows; !done {
		part.EndKey = rows[fillRows].Key
		rows = rows[:fillRows]
	}
	if len(rows) > 0 {
		e.run.Within(t.ID, part)
		defer e.run.Within(t.ID, keys.Span{})
		if err := do(); err != nil {
			return false, err
		}
	}
	j.Rows += int64(len(rows))
	j.Resume = part.EndKey
	return done, nil
}

// chunkRows returns the number of rows for this attempt of a backfill step. Rows can be slow, as
// when each calls nextval in another region, and a long step conflicts with every other schema
// change. Steps therefore shrink while they are retried, and grow again when they succeed.
func (e *Editor) chunkRows(j *Job) int {
	rows := e.cache.sizes.backfillChunk(j.Rows)
	if j.MaxRows > 0 {
		rows = min(rows, j.MaxRows)
	}
	if e.Attempts > 1 {
		rows = max(1, rows>>(2*(e.Attempts-1)))
	}
	if j.MaxRows > 0 || e.Attempts > 1 {
		j.MaxRows = rows + rows/2 + 1
	}
	return rows
}

// emptySome takes the values of columns that a job drops out of the next rows. Their earlier versions leave when the GC TTL has passed.
func (e *Editor) emptySome(t *catalog.Table, j *Job) (err error) {
	j.Emptied, err = e.some(t, j, func() error {
		view := backfillView(t)
		var set, some []string
		for i := range view.Columns {
			c := &view.Columns[i]
			c.OnUpdate, c.Identity = "", ""
			if c.Job == j.ID && !c.Virtual {
				c.State, c.NotNull, c.Computed, c.Default = catalog.Public, false, "", ""
				set, some = append(set, tree.Quote(c.Name)+" = NULL"), append(some, tree.Quote(c.Name)+" IS NOT NULL")
			}
		}
		if len(set) == 0 {
			return nil
		}
		if err := e.preview(&view); err != nil {
			return err
		}
		err := e.run.Run(fmt.Sprintf("UPDATE [%d AS t] SET %s WHERE %s", t.ID, strings.Join(set, ", "), strings.Join(some, " OR ")), nil)
		if err != nil {
			return err
		}
		return e.preview(t)
	})
	return err
}

// backfillView returns a copy of t for the UPDATE of a backfill step. It has no constraints, and
// its secondary indexes are write-only, because a step covers a span of the primary index.
func backfillView(t *catalog.Table) catalog.Table {
	view := *t
	view.Columns, view.Indexes = slices.Clone(t.Columns), slices.Clone(t.Indexes)
	view.Checks, view.Uniques, view.ForeignKeys, view.References = nil, nil, nil, nil
	for i := range view.Indexes[1:] {
		x := &view.Indexes[1+i]
		x.State = min(x.State, catalog.WriteOnly)
	}
	return view
}

// fillIndexes gives rows entries in the indexes that a job adds. If it adds a column as well, these may have it.
func (e *Editor) fillIndexes(t *catalog.Table, j *Job, enter func(*catalog.Table, *catalog.Index) error) error {
	view := t
	if j.Replace != nil {
		c := *t
		c.Columns = slices.Clone(t.Columns)
		for i := range c.Columns {
			if c.Columns[i].Job == j.ID {
				c.Columns[i].State = catalog.Public
			}
		}
		view = &c
	}
	if err := e.preview(view); err != nil {
		return err
	}
	for i := range t.Indexes {
		if t.Indexes[i].Job == j.ID {
			if err := enter(view, &t.Indexes[i]); err != nil {
				return err
			}
		}
	}
	return e.preview(t)
}

// fillColumns computes the columns that a job adds. That is an update of rows as if the columns were public, and nothing else were
// to be looked after.
func (e *Editor) fillColumns(t *catalog.Table, j *Job) error {
	var set []string
	where := ""
	view := backfillView(t)
	for i := range view.Columns {
		c := &view.Columns[i]
		c.OnUpdate, c.Identity = "", ""
		if c.Job != j.ID || c.Virtual {
			continue
		}
		c.State, c.NotNull = catalog.Public, false
		if name := tree.Quote(c.Name); c.Computed != "" {
			set, c.Computed = append(set, name+" = "+c.Computed), ""
		} else if e.isVolatileDefault(t, c.Default) {
			set, where = append(set, name+" = "+c.Default), " WHERE "+name+" IS NULL"
		}
	}
	if len(set) == 0 {
		return nil
	}
	if err := e.preview(&view); err != nil {
		return err
	}
	err := e.run.Run(fmt.Sprintf("UPDATE [%d AS t] SET %s%s", t.ID, set[0], where), nil)
	if err != nil {
		return err
	}
	return e.preview(t)
}

// addColumnLater makes a new column write-only, so that a job can backfill it. It returns ErrWhole if
// that is not possible, as for a NOT NULL column whose values may be NULL.
func (e *Editor) addColumnLater(t *catalog.Table, c *catalog.Column) error {
	fills := c.Default != "" && e.isVolatileDefault(t, c.Default)
	if c.Virtual || len(c.Owns) > 0 || c.OnUpdate != "" || c.Computed != "" && c.NotNull {
		return ErrWhole
	}
	if c.Default != "" && !fills {
		var err error
		if c.Missing, err = e.constant(c); err != nil {
			return err
		}
	}
	if c.NotNull && c.Missing == nil && !(fills && isCall(c.Default) && e.routinesCalled(t, c.Default) == nil) {
		return ErrWhole
	}
	if err := e.validateStored(t); err != nil {
		return err
	}
	c.Backfilling = fills
	c.State, c.Job = catalog.WriteOnly, e.job.ID
	e.job.Tables, e.job.Filled = []catalog.ID{t.ID}, !fills && c.Computed == ""
	return nil
}

// isCall reports that an expression is a call of a function and nothing else: those that are volatile never give NULL.
func isCall(text string) bool {
	x, err := parser.ParseExpr(text)
	_, call := x.(*tree.Func)
	return err == nil && call
}

// enter adds the entries of rows to an index, which may have some of them: writers maintain it.
func (e *Editor) enter(t *catalog.Table, x *catalog.Index) error {
	spec, sql := e.entrySource(t, x)
	w, err := fetch.NewWriter(e.tx, spec)
	if err != nil {
		return err
	}
	if err := e.forEachRow(sql, w.Write); err != nil {
		return err
	}
	return w.Finish(e.t, false)
}

// inEntry reports whether the entries of a secondary index contain a column.
func inEntry(x *catalog.Index, id catalog.ColumnID) bool {
	return inKey(x, id) || slices.Contains(x.Suffix, id) || slices.Contains(x.Storing, id)
}

// entrySource returns how to write the entries of an index, and the query for their rows.
func (e *Editor) entrySource(t *catalog.Table, x *catalog.Index) (spec fetch.WriteSpec, sql string) {
	var names []string
	spec = fetch.WriteSpec{Table: t, Only: x.ID, Fill: true, Sizes: e.cache.sizes.write}
	for i := range t.Columns {
		c := &t.Columns[i]
		if c.State == catalog.Public && inEntry(x, c.ID) {
			names, spec.Columns = append(names, tree.Quote(c.Name)), append(spec.Columns, c.ID)
		}
	}
	sql = fmt.Sprintf("SELECT %s FROM [%d AS %s]@%s", strings.Join(names, ", "), t.ID, tree.Quote(t.Name), tree.Quote(t.Primary().Name))
	if x.Predicate != "" {
		sql += " WHERE " + x.Predicate
	}
	return spec, sql
}

// forEachRow runs a query, and passes each row to write as an inserted one.
func (e *Editor) forEachRow(sql string, write func(env.Task, *fetch.Change) error) error {
	var change fetch.Change
	return e.run.Run(sql, func(b *types.Batch) error {
		for i := range b.N {
			change.New = change.New[:0]
			for _, v := range b.Cols {
				change.New = append(change.New, v.Get(i))
			}
			if err := write(e.t, &change); err != nil {
				return err
			}
		}
		return nil
	})
}

// validateAll checks the constraints that a job adds against the rows that were there before them. Every writer has obeyed them since no
// older lease is left.
func (e *Editor) validateAll(t *catalog.Table, j *Job) error {
	if err := e.noneBelow(e.snap.changed[t.ID]); err != nil {
		return err
	}
	for i := range t.Checks {
		if c := &t.Checks[i]; c.Job == j.ID {
			if err := e.validateCheck(t, c); err != nil {
				return err
			}
		}
	}
	for i := range t.Indexes {
		if x := &t.Indexes[i]; x.Job == j.ID && !x.Copy {
			if err := e.uniqueAcross(t, x); err != nil {
				return err
			}
		}
	}
	for i := range t.Uniques {
		if u := &t.Uniques[i]; u.Job == j.ID {
			if err := e.validateUnique(t, u, nameList(t, u.Columns)); err != nil {
				return err
			}
		}
	}
	for i := range t.ForeignKeys {
		if f := &t.ForeignKeys[i]; f.Job == j.ID {
			if err := e.validateForeignKey(t, f); err != nil {
				return err
			}
		}
	}
	j.Valid = true
	return nil
}

func nameList(t *catalog.Table, ids []catalog.ColumnID) []string {
	var names []string
	for _, id := range ids {
		names = append(names, t.Column(id).Name)
	}
	return names
}
