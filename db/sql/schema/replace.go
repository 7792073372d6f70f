package schema

import (
	"cmp"
	"fmt"
	"slices"

	"simulacrum/db/keys"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/sqlstate"
)

// Replacement is what a job puts in the place of something else when it has been filled: indexes with another primary key, or a column of
// another type with its indexes. Writers maintain both until then. The change from one to the other is a single transaction without leases,
// so that no node has to maintain what it does not know how to compute.
type Replacement struct {
	Indexes []ReplacedIndex
	Column  catalog.ColumnID // the new one; 0: none
	Of      catalog.ColumnID // that it replaces
	// NotNull is set if column Of was NOT NULL when the job started. The conversion then gives no NULL.
	NotNull bool `json:",omitempty"`
	// Locality is that of the table from then on; nil: it stays.
	Locality *catalog.Locality `json:",omitempty"`
}

// ReplacedIndex is an index and the one that it replaces; 0: none.
type ReplacedIndex struct{ New, Old catalog.IndexID }

// addCopy adds an index that the job fills, to replace another.
func (e *Editor) addCopy(t *catalog.Table, x catalog.Index, old catalog.IndexID) {
	x.ID = t.NextIndex
	t.NextIndex++
	x.Name = free(t, fmt.Sprintf("%s_%d", x.Name, x.ID))
	x.State, x.Backfilled, x.Job = catalog.DeleteOnly, false, e.job.ID
	t.Indexes = append(t.Indexes, x)
	e.job.Replace.Indexes = append(e.job.Replace.Indexes, ReplacedIndex{x.ID, old})
}

// replacing begins a job that replaces parts of a table.
func (e *Editor) replacing(t *catalog.Table) error {
	if len(changing(t)) > 0 {
		return ErrWhole
	}
	e.job.Tables, e.job.Replace = []catalog.ID{t.ID}, &Replacement{}
	return nil
}

// primaryKeyLater has a job give the table another primary key. An index that is unique, and has all columns, is stored like a primary one.
func (e *Editor) primaryKeyLater(t *catalog.Table, key catalog.Index, keepOld string) error {
	if err := e.replacing(t); err != nil {
		return err
	}
	old := *t.Primary()
	all := slices.Clone(t.Indexes[1:])
	e.copyAll(t, key, all)
	if keepOld != "" {
		old.Name, old.Suffix, old.Copy = keepOld, suffix(&key, &old), true
		e.addCopy(t, old, 0)
		t.Indexes[len(t.Indexes)-1].Name = keepOld
	}
	t.Indexes[len(all)+1].Name = free(t, key.Name+"_new")
	e.job.Name = key.Name
	return nil
}

// copyAll adds the indexes that take the places of all that the table has: a primary key, and secondary ones with the IDs of those that they
// replace.
func (e *Editor) copyAll(t *catalog.Table, key catalog.Index, secondary []catalog.Index) {
	old := *t.Primary()
	full := key
	full.Suffix, full.Storing = suffix(&old, &key), nil
	for i := range t.Columns {
		if c := &t.Columns[i]; !c.Virtual && !inKey(&full, c.ID) {
			full.Storing = append(full.Storing, c.ID)
		}
	}
	e.addCopy(t, full, old.ID)
	for _, x := range secondary {
		x.Suffix, x.Copy = suffix(&key, &x), true
		x.Storing = slices.DeleteFunc(slices.Clone(x.Storing), func(id catalog.ColumnID) bool { return inKey(&x, id) })
		e.addCopy(t, x, x.ID)
	}
}

// typeLater has a job change the type of a column: another column is computed from it, and takes its place.
func (e *Editor) typeLater(t *catalog.Table, col catalog.Column, computed string) error {
	touches := func(ids []catalog.ColumnID) bool { return slices.Contains(ids, col.ID) }
	if inKey(t.Primary(), col.ID) || len(t.References) > 0 || col.Computed != "" || col.Identity != "" || len(col.Owns) > 0 || len(dependents(t, col.Name)) > 0 ||
		slices.ContainsFunc(t.ForeignKeys, func(f catalog.ForeignKey) bool { return touches(f.Columns) }) ||
		slices.ContainsFunc(t.Uniques, uniqueUses(col.ID, col.Name)) ||
		slices.ContainsFunc(t.Checks, func(c catalog.Check) bool { return touches(c.Columns) }) ||
		slices.ContainsFunc(t.Across(), func(x *catalog.Index) bool { return inKey(x, col.ID) }) ||
		slices.ContainsFunc(t.Indexes, func(x catalog.Index) bool { return slices.Contains(columnsOf(x.Predicate), col.Name) }) {
		return ErrWhole
	}
	if err := e.replacing(t); err != nil {
		return err
	}
	r := e.job.Replace
	r.Of, r.Column, r.NotNull = col.ID, t.NextColumn, col.NotNull
	t.NextColumn++
	col.ID, col.Name = r.Column, fmt.Sprintf("%s_%d", col.Name, r.Column)
	col.Computed, col.Default, col.OnUpdate, col.Missing, col.NotNull = computed, "", "", nil, false
	col.State, col.Job = catalog.WriteOnly, e.job.ID
	t.Columns = append(t.Columns, col)
	if e.validateStored(t) != nil {
		return ErrWhole // such as a cast that depends on the session
	}
	for _, x := range slices.Clone(t.Indexes[1:]) {
		from := x.ID
		if !inKey(&x, r.Of) && !slices.Contains(x.Storing, r.Of) {
			continue
		}
		x.Columns, x.Storing = slices.Clone(x.Columns), slices.Clone(x.Storing)
		for i := range x.Columns {
			if x.Columns[i].Column == r.Of {
				x.Columns[i].Column = r.Column
			}
		}
		for i := range x.Storing {
			if x.Storing[i] == r.Of {
				x.Storing[i] = r.Column
			}
		}
		e.addCopy(t, x, from)
	}
	return nil
}

// replace puts what the job has filled in its place. All that was added to the table meanwhile has to be a part of it, or the job goes back.
func (e *Editor) replace(t *catalog.Table, j *Job) error {
	t.InheritAttnum(j.Replace.Column, j.Replace.Of)
	r := j.Replace
	e.swaps = true
	var gone []keys.Span
	for _, x := range r.Indexes {
		at := slices.IndexFunc(t.Indexes, func(o catalog.Index) bool { return o.ID == x.New })
		if at < 0 {
			return changedMeanwhile(t)
		}
		in := t.Indexes[at]
		in.State, in.Backfilled, in.Job, in.Copy = catalog.Public, true, 0, false
		if x.Old == 0 {
			t.Indexes[at] = in
			continue
		}
		to := slices.IndexFunc(t.Indexes, func(o catalog.Index) bool { return o.ID == x.Old })
		// The copy of an index that another job is dropping would bring it back.
		if to < 0 || t.Indexes[to].State != catalog.Public {
			return changedMeanwhile(t)
		}
		in.Name = t.Indexes[to].Name
		if to == 0 {
			if slices.ContainsFunc(t.Columns, func(c catalog.Column) bool {
				return !c.Virtual && !inKey(&in, c.ID) && !slices.Contains(in.Storing, c.ID)
			}) {
				return changedMeanwhile(t)
			}
			in.Name, in.Suffix, in.Storing = j.Name, nil, nil
		}
		gone = append(gone, indexSpan(t, &t.Indexes[to]))
		t.Indexes[to] = in
		t.Indexes = slices.Delete(t.Indexes, at, at+1)
	}
	for i := range t.Indexes[1:] {
		x := &t.Indexes[1+i]
		if r.Column == 0 && !slices.Equal(x.Suffix, suffix(t.Primary(), x)) || r.Column != 0 && (inKey(x, r.Of) || slices.Contains(x.Storing, r.Of)) {
			return changedMeanwhile(t)
		}
	}
	if r.Locality != nil {
		if err := e.replaceLocality(t, j); err != nil {
			return err
		}
	}
	if r.Column != 0 {
		if err := e.replaceColumn(t, j); err != nil {
			return err
		}
	} else {
		e.end(j)
	}
	e.Garbage = append(e.Garbage, gone...)
	return e.saveTable(t)
}

// replaceColumn puts the new column in the place of the old one, which the job then drops. It fails if
// something has come to depend on the old one since the job began.
func (e *Editor) replaceColumn(t *catalog.Table, j *Job) error {
	r := j.Replace
	from, to := t.Column(r.Column), t.Column(r.Of)
	if from == nil || to == nil || to.State != catalog.Public || slices.ContainsFunc(t.Columns, func(c catalog.Column) bool {
		return c.ID != r.Column && c.ID != r.Of && slices.Contains(columnsOf(c.Computed), to.Name)
	}) {
		return changedMeanwhile(t)
	}
	if len(e.viewsOf(t))+len(t.References) > 0 || slices.ContainsFunc(t.Checks, func(c catalog.Check) bool { return slices.Contains(c.Columns, r.Of) }) ||
		slices.ContainsFunc(t.ForeignKeys, func(f catalog.ForeignKey) bool { return slices.Contains(f.Columns, r.Of) }) {
		return changedMeanwhile(t)
	}
	if to.NotNull && !r.NotNull || slices.ContainsFunc(t.Indexes, func(x catalog.Index) bool { return slices.Contains(columnsOf(x.Predicate), to.Name) }) ||
		slices.ContainsFunc(t.Uniques, uniqueUses(r.Of, to.Name)) {
		return changedMeanwhile(t)
	}
	if cmp.Or(checkTypeOfTriggerColumn(t, to), queryEditor{e, t}.releaseColumn(to, "alter type of", false)) != nil {
		return changedMeanwhile(t)
	}
	old := *to
	to.ID, to.Type, to.Missing = from.ID, from.Type, nil
	old.Name, old.State, old.Job = from.Name, catalog.DeleteOnly, j.ID
	old.Default, old.OnUpdate, old.Sequences, old.NotNull = "", "", nil, false
	*from = old
	j.Replace, j.Back, j.Empties, j.Resume = nil, true, true, nil
	return e.validateStored(t)
}

func changedMeanwhile(t *catalog.Table) error {
	return sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "another statement has changed relation %q while the schema change was under way", t.Name).
		WithHint("Run the statement again.")
}
