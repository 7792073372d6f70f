package steps

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/fetch"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/schema/internal/validate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// fillSome backfills the job's columns, and the indexes of its current pass, for the next rows. It needs to
// cover only rows from before the job: once no older lease is left, all writers maintain both.
func fillSome(e *ddl.Statement, t *catalog.Table, j *records.Job) error {
	p := currentPass(t, j)
	return p.run(t, j, func() (err error) {
		if rows := bulkRows(e, t, j); rows > 0 {
			return fillBulk(e, t, j, p, rows)
		}
		j.Filled, err = nextChunk(e, t, j, func() error {
			if err := fillColumns(e, t, j); err != nil {
				return err
			}
			return fillIndexes(e, t, j, p, writeEntries)
		})
		return err
	})
}

// unfilled returns the part of the primary index that the job's current pass has not been through yet.
func unfilled(e *ddl.Statement, t *catalog.Table, j *records.Job) (keys.Span, error) {
	all := tabledesc.IndexSpan(t, t.Primary())
	from := j.Resume
	if !all.ContainsKey(from) { // at the beginning, or the table has been written anew meanwhile
		from = all.Key
		if err := e.Writer.CheckNoOlderLease(e.Catalog.Snapshot.Changed[t.ID]); err != nil {
			if e.Env != nil {
				e.Env.Probe(rules.BackfillWaits)
			}
			return keys.Span{}, err
		}
		e.Writer.RecordBackfill(t.ID)
	}
	return keys.Span{Key: from, EndKey: all.EndKey}, nil
}

// nextChunk calls do with the Runner restricted to the next rows of a table, and reports whether
// they were the last.
func nextChunk(e *ddl.Statement, t *catalog.Table, j *records.Job, do func() error) (done bool, err error) {
	part, err := unfilled(e, t, j)
	if err != nil {
		return false, err
	}
	var lock kv.Locking
	if e.Retried { // writers have changed the rows under an earlier attempt, and would again
		lock.Lock = kv.LockExclusive
	}
	fillRows := chunkRows(e, j)
	// The key of one more row is the end of this chunk, and the start of the next.
	rows, err := e.Txn.ScanLocked(e.Task, part.Key, part.EndKey, int64(fillRows)+1, lock)
	if err != nil {
		return false, err
	}
	done = len(rows) <= fillRows
	if !done {
		part.EndKey = rows[fillRows].Key
		rows = rows[:fillRows]
	}
	if len(rows) > 0 {
		e.Runner.Within(t.ID, part)
		defer e.Runner.Within(t.ID, keys.Span{})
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
func chunkRows(e *ddl.Statement, j *records.Job) int {
	rows := e.Sizes.BackfillChunk(j.Rows)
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

// emptySome clears the columns that a job drops in the next rows. Older versions stay until the GC
// TTL has passed.
func emptySome(e *ddl.Statement, t *catalog.Table, j *records.Job) (err error) {
	j.Emptied, err = nextChunk(e, t, j, func() error {
		view := backfillView(t)
		var set, some []string
		for i := range view.Columns {
			c := &view.Columns[i]
			// This UPDATE is no client's, so it must not change other columns.
			c.OnUpdate = ""
			c.Identity = ""
			if c.Job == j.ID && !c.Virtual {
				c.State = catalog.Public
				c.NotNull = false
				c.Computed = ""
				c.Default = ""
				set = append(set, tree.Quote(c.Name)+" = NULL")
				some = append(some, tree.Quote(c.Name)+" IS DISTINCT FROM NULL") // also a composite with NULL fields
			}
		}
		if len(set) == 0 {
			return nil
		}
		if err := e.Preview(&view); err != nil {
			return err
		}
		err := e.Runner.Run(fmt.Sprintf("UPDATE [%d AS t] SET %s WHERE %s", t.ID, strings.Join(set, ", "), strings.Join(some, " OR ")), nil)
		if err != nil {
			return err
		}
		return e.Preview(t)
	})
	return err
}

// backfillView returns a copy of t for the UPDATE of a backfill step. It has no constraints, and
// its secondary indexes are write-only, because a step covers a span of the primary index.
func backfillView(t *catalog.Table) catalog.Table {
	view := *t
	view.Columns = slices.Clone(t.Columns)
	view.Indexes = slices.Clone(t.Indexes)
	view.Checks = nil
	view.Uniques = nil
	view.ForeignKeys = nil
	view.References = nil
	for i := range view.Indexes[1:] {
		x := &view.Indexes[1+i]
		x.State = min(x.State, catalog.WriteOnly)
	}
	return view
}

// fillIndexes calls write for each index of a pass.
func fillIndexes(e *ddl.Statement, t *catalog.Table, j *records.Job, p pass, write func(*ddl.Statement, *catalog.Table, *catalog.Index) error) error {
	view := t
	// The copies may index the job's new column, which a query can read only if it is public.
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
	if err := e.Preview(view); err != nil {
		return err
	}
	for _, x := range p.indexes {
		if err := write(e, view, x); err != nil {
			return err
		}
	}
	// Restore the real descriptor.
	return e.Preview(t)
}

// fillColumns computes the columns that a job adds. It updates the rows through a descriptor in which
// those columns are public.
func fillColumns(e *ddl.Statement, t *catalog.Table, j *records.Job) error {
	var set []string
	where := ""
	view := backfillView(t)
	for i := range view.Columns {
		c := &view.Columns[i]
		// This UPDATE is no client's, so it must not change other columns.
		c.OnUpdate = ""
		c.Identity = ""
		if c.Job != j.ID || c.Virtual {
			continue
		}
		c.State = catalog.Public
		c.NotNull = false
		if name := tree.Quote(c.Name); c.Computed != "" {
			set = append(set, name+" = "+c.Computed)
			c.Computed = ""
		} else if e.IsVolatileDefault(t, c.Default) {
			set = append(set, name+" = DEFAULT") // its text could name another sequence in this session
			// Rows that were written since the job began keep the value that they got.
			where = " WHERE " + name + " IS NULL"
		}
	}
	if len(set) == 0 {
		return nil
	}
	if err := e.Preview(&view); err != nil {
		return err
	}
	err := e.Runner.Run(fmt.Sprintf("UPDATE [%d AS t] SET %s%s", t.ID, set[0], where), nil)
	if err != nil {
		return err
	}
	return e.Preview(t)
}

// writeEntries adds the entries of rows to an index, which may have some of them: writers maintain it.
func writeEntries(e *ddl.Statement, t *catalog.Table, x *catalog.Index) error {
	spec, sql := entrySource(e, t, x)
	w, err := fetch.NewWriter(e.Txn, spec)
	if err != nil {
		return err
	}
	if err := forEachRow(e, sql, w.Write); err != nil {
		return err
	}
	return w.Finish(e.Task, false)
}

// entrySource returns how to write the entries of an index, and the query for their rows.
func entrySource(e *ddl.Statement, t *catalog.Table, x *catalog.Index) (spec fetch.WriteSpec, sql string) {
	var names []string
	spec = fetch.WriteSpec{Table: t, Only: x.ID, Fill: true, Sizes: e.Sizes.Write}
	for i := range t.Columns {
		c := &t.Columns[i]
		if c.State == catalog.Public && tabledesc.InEntry(x, c.ID) {
			names = append(names, tree.Quote(c.Name))
			spec.Columns = append(spec.Columns, c.ID)
		}
	}
	sql = fmt.Sprintf("SELECT %s FROM [%d AS %s]@%s", strings.Join(names, ", "), t.ID, tree.Quote(t.Name), tree.Quote(t.Primary().Name))
	if x.Predicate != "" {
		sql += " WHERE " + x.Predicate
	}
	return spec, sql
}

// forEachRow runs a query, and passes each row to write as an inserted one.
func forEachRow(e *ddl.Statement, sql string, write func(env.Task, *fetch.Change) error) error {
	var change fetch.Change
	return e.Runner.Run(sql, func(b *types.Batch) error {
		for i := range b.N {
			change.New = change.New[:0]
			for _, v := range b.Cols {
				change.New = append(change.New, v.Get(i))
			}
			if err := write(e.Task, &change); err != nil {
				return err
			}
		}
		return nil
	})
}

// validateAll checks the constraints that a job adds against the rows that were there before them. Every writer has obeyed them since no
// older lease is left.
func validateAll(e *ddl.Statement, t *catalog.Table, j *records.Job) error {
	if err := e.Writer.CheckNoOlderLease(e.Catalog.Snapshot.Changed[t.ID]); err != nil {
		return err
	}
	for i := range t.Checks {
		if c := &t.Checks[i]; c.Job == j.ID {
			if err := validate.Check(e, t, c); err != nil {
				return err
			}
		}
	}
	for i := range t.Indexes {
		if x := &t.Indexes[i]; x.Job == j.ID && !x.Copy {
			if err := validate.UniqueAcrossRegions(e, t, x); err != nil {
				return err
			}
		}
	}
	for i := range t.Uniques {
		if u := &t.Uniques[i]; u.Job == j.ID {
			if err := validate.Unique(e, t, u, tabledesc.ColumnNames(t, u.Columns)); err != nil {
				return err
			}
		}
	}
	for i := range t.ForeignKeys {
		if f := &t.ForeignKeys[i]; f.Job == j.ID {
			if err := validate.ForeignKey(e, t, f); err != nil {
				return err
			}
		}
	}
	j.Valid = true
	return nil
}
