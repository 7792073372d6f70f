package steps

import (
	"cmp"
	"slices"

	"simulacrum/db/keys"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/schema/internal/regions"
	"simulacrum/db/sql/schema/internal/routines"
	"simulacrum/db/sql/schema/internal/sqltext"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/schema/internal/validate"
	"simulacrum/db/sql/schema/internal/views"
)

// replace swaps in the indexes and the column that a job has filled. It returns an error, which
// reverts the job, if the table has gained something that they lack, or lost a NOT NULL that they need.
func replace(e *ddl.Statement, t *catalog.Table, j *records.Job) error {
	t.InheritAttnum(j.Replace.Column, j.Replace.Of)
	r := j.Replace
	// Nodes with the older descriptor would continue to use the replaced indexes.
	e.Writer.RequireNoLeases()
	var gone []keys.Span
	for _, x := range r.Indexes {
		at := slices.IndexFunc(t.Indexes, func(o catalog.Index) bool { return o.ID == x.New })
		if at < 0 {
			return tabledesc.ConcurrentChange(t)
		}
		in := t.Indexes[at]
		in.State = catalog.Public
		in.Backfilled = true
		in.Job = 0
		in.Copy = false
		if x.Old == 0 {
			t.Indexes[at] = in
			continue
		}
		to := slices.IndexFunc(t.Indexes, func(o catalog.Index) bool { return o.ID == x.Old })
		// The copy of an index that another job is dropping would bring it back.
		if to < 0 || t.Indexes[to].State != catalog.Public {
			return tabledesc.ConcurrentChange(t)
		}
		if to != 0 || t.Indexes[at].Copy {
			inheritDeclarations(&in, &t.Indexes[to])
		} else { // it is another primary key
			in.Name = j.Name
		}
		if to == 0 {
			// The new primary index has no values for a column that was added during the job.
			if slices.ContainsFunc(t.Columns, func(c catalog.Column) bool {
				return !c.Virtual && !tabledesc.InKey(&in, c.ID) && !slices.Contains(in.Storing, c.ID)
			}) {
				return tabledesc.ConcurrentChange(t)
			}
			if hasNullableColumn(t, &in) {
				return tabledesc.ConcurrentChange(t)
			}
			in.Suffix = nil
			in.Storing = nil
		}
		gone = append(gone, tabledesc.IndexSpan(t, &t.Indexes[to]))
		t.Indexes[to] = in
		t.Indexes = slices.Delete(t.Indexes, at, at+1)
	}
	// An index that was added during the job still has the old key or the old column.
	for i := range t.Indexes[1:] {
		x := &t.Indexes[1+i]
		if r.Column == 0 && !slices.Equal(x.Suffix, tabledesc.KeySuffix(t.Primary(), x)) || r.Column != 0 && (tabledesc.InKey(x, r.Of) || slices.Contains(x.Storing, r.Of)) {
			return tabledesc.ConcurrentChange(t)
		}
	}
	if r.Locality != nil {
		if err := regions.ReplaceLocality(e, t, j); err != nil {
			return err
		}
	}
	if r.Column != 0 {
		if err := replaceColumn(e, t, j); err != nil {
			return err
		}
	} else {
		End(e, j)
	}
	e.Writer.Discard(gone...)
	return e.SaveTable(t)
}

// inheritDeclarations copies the attributes that do not affect the entries from an original to x. Other
// statements may have changed them since the job began.
func inheritDeclarations(x, original *catalog.Index) {
	x.Name, x.Comment, x.Automatic, x.Invalid = original.Name, original.Comment, original.Automatic, original.Invalid
	x.Constraint, x.ConstraintComment = original.Constraint, original.ConstraintComment
	x.Link, x.Parent = original.Link, original.Parent
}

// hasNullableColumn reports whether a public column of a new primary key allows NULL. DROP NOT NULL can
// cause that during the job, since it checks only the present key.
func hasNullableColumn(t *catalog.Table, key *catalog.Index) bool {
	return slices.ContainsFunc(key.Columns, func(k catalog.IndexColumn) bool {
		c := t.Column(k.Column)
		return c != nil && c.State == catalog.Public && !c.NotNull
	})
}

// replaceColumn puts the new column in the place of the old one, which the job then drops. It fails if
// something has come to depend on the old one since the job began.
func replaceColumn(e *ddl.Statement, t *catalog.Table, j *records.Job) error {
	r := j.Replace
	from, to := t.Column(r.Column), t.Column(r.Of)
	if from == nil || to == nil || to.State != catalog.Public || slices.ContainsFunc(t.Columns, func(c catalog.Column) bool {
		return c.ID != r.Column && c.ID != r.Of && slices.Contains(sqltext.ColumnsOf(c.Computed), to.Name)
	}) {
		return tabledesc.ConcurrentChange(t)
	}
	if len(e.Catalog.ViewsOf(t))+len(t.References) > 0 || slices.ContainsFunc(t.Checks, func(c catalog.Check) bool { return slices.Contains(c.Columns, r.Of) }) ||
		slices.ContainsFunc(t.ForeignKeys, func(f catalog.ForeignKey) bool { return slices.Contains(f.Columns, r.Of) }) {
		return tabledesc.ConcurrentChange(t)
	}
	if to.NotNull && !r.NotNull || slices.ContainsFunc(t.Indexes, func(x catalog.Index) bool { return slices.Contains(sqltext.ColumnsOf(x.Predicate), to.Name) }) ||
		slices.ContainsFunc(t.Uniques, tabledesc.UniqueUses(r.Of, to.Name)) {
		return tabledesc.ConcurrentChange(t)
	}
	triggerErr := routines.CheckTypeOfTriggerColumn(t, to)
	queryErr := views.QueryEditor{Statement: e, Table: t}.ReleaseColumn(to, "alter type of", false)
	if cmp.Or(triggerErr, queryErr) != nil {
		return tabledesc.ConcurrentChange(t)
	}
	// The public column keeps its name and position, and takes over the new values by their ID.
	old := *to
	to.ID = from.ID
	to.Type = from.Type
	to.Missing = nil
	old.Name = from.Name
	old.State = catalog.DeleteOnly
	old.Job = j.ID
	old.Default = ""
	old.OnUpdate = ""
	old.Sequences = nil
	old.NotNull = false
	*from = old
	// From here on the job drops the old values, like that of DROP COLUMN.
	j.Replace = nil
	j.Back = true
	j.Empties = true
	j.Resume = nil
	return validate.Expressions(e, t)
}
