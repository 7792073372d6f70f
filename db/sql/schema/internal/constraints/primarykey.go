package constraints

import (
	"cmp"
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/indexes"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/regions"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/schema/internal/validate"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// primaryKeyName checks the name that a statement gives to a new primary key of t. If it gives
// none, primaryKeyName picks one.
func primaryKeyName(e *ddl.Statement, t *catalog.Table, given string) (string, error) {
	old := t.Primary().Name
	switch {
	case given == "" && tabledesc.HasHiddenKey(t) && e.Session.Postgres:
		return indexes.GenerateName(e.Catalog, t, nil, nil, "pkey"), nil
	case given == "" || given == old:
		return old, nil
	case tabledesc.FreeName(t, given) != given:
		return "", lookup.DuplicateRelation(given)
	}
	return given, e.Catalog.CheckIndexName(t, given)
}

// rewriteWithKey makes key the primary index and copies all rows. values is as for indexes.Rewrite.
func rewriteWithKey(e *ddl.Statement, t *catalog.Table, key catalog.Index, values map[catalog.ColumnID]string) error {
	key.ID = t.Primary().ID // so that Rewrite schedules the old rows for deletion
	old := t.Indexes[0]
	t.Indexes[0] = key
	// Secondary entries contain the primary key, so their layout changes with it.
	for i := range t.Indexes[1:] {
		x := &t.Indexes[1+i]
		x.Suffix = tabledesc.KeySuffix(&key, x)
		x.Storing = slices.DeleteFunc(x.Storing, func(id catalog.ColumnID) bool { return tabledesc.InKey(x, id) })
	}
	if old.Buckets > 0 {
		tabledesc.DropExpressionColumns(t, &old)
	}
	if bucket := t.Column(key.Columns[0].Column); key.Buckets > 0 {
		values = map[catalog.ColumnID]string{bucket.ID: bucket.Computed}
	}
	return indexes.Rewrite(e, t, values)
}

// DropPrimaryKey replaces the primary key by a hidden one. Its columns stay NOT NULL.
func DropPrimaryKey(e *ddl.Statement, t *catalog.Table, cascade bool) error {
	switch {
	case e.Job != nil:
		return ddl.ErrWhole
	case e.Session.NeedsKeys:
		return sqlstate.New(sqlstate.InvalidTableDefinition, "table %s must have a primary key (require_explicit_primary_keys = true)", t.Name).
			WithHint("Use ALTER PRIMARY KEY.")
	case len(tabledesc.Changing(t)) > 0:
		return sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "relation %q is being changed by a job", t.Name).
			WithHint("Try again when the job has ended: see SHOW JOBS.")
	}
	// A table that got its primary key later still has the hidden column.
	i := slices.IndexFunc(t.Columns, func(c catalog.Column) bool {
		return c.Hidden && c.NotNull && c.Default == "unique_rowid()" && strings.HasPrefix(c.Name, "rowid")
	})
	var values map[catalog.ColumnID]string
	if i < 0 {
		tabledesc.AddHiddenKey(t)
		i = len(t.Columns) - 1
		values = map[catalog.ColumnID]string{t.Columns[i].ID: t.Columns[i].Default}
	}
	// Release the name, so that the hidden key can take it.
	t.Indexes[0].Name = ""
	key := catalog.Index{Name: tabledesc.FreeName(t, "primary"), Unique: true, State: catalog.Public, Constraint: true, Backfilled: true,
		Columns: []catalog.IndexColumn{{Column: t.Columns[i].ID}}}
	t.Lead(&key)
	if err := rewriteWithKey(e, t, key, values); err != nil {
		return err
	}
	return indexes.ReleaseReferences(e, t, func(f *catalog.ForeignKey) bool { return !tabledesc.UniqueOn(t, f.RefColumns) }, cascade)
}

// primaryKeyUsingIndex replaces the unique index x by a primary key on its columns.
func primaryKeyUsingIndex(e *ddl.Statement, t *catalog.Table, x *catalog.Index, name string) error {
	if e.Job != nil {
		return ddl.ErrWhole
	}
	var cols []tree.IndexElem
	for _, c := range x.Named() {
		cols = append(cols, tree.IndexElem{Name: t.Column(c.Column).Name})
	}
	// x points into t.Indexes, and is invalid after the deletion below.
	old := *x
	id := x.ID
	buckets := x.Buckets
	name = cmp.Or(name, x.Name)
	e.Writer.Discard(tabledesc.IndexSpan(t, x))
	t.Indexes = slices.DeleteFunc(t.Indexes, func(o catalog.Index) bool { return o.ID == id })
	tabledesc.DropExpressionColumns(t, &old)
	return AlterPrimaryKey(e, t, cols, buckets, name, true)
}

// CreatePrimaryKey makes the primary index, of a hidden column if no key was written.
func CreatePrimaryKey(e *ddl.Statement, t *catalog.Table, all []*tree.ConstraintDef) error {
	var key *tree.ConstraintDef
	// LIKE may have copied a primary key already.
	copied := len(t.Indexes) > 0 && slices.ContainsFunc(t.Primary().Columns, func(c catalog.IndexColumn) bool { return !t.Column(c.Column).Hidden })
	for _, d := range all {
		if d.UsingIndex != "" {
			return sqlstate.New(sqlstate.FeatureNotSupported, "cannot use an existing index in CREATE TABLE").At(d.Position())
		}
		if d.Kind != "PRIMARY KEY" || IsDeferrableUnique(d) {
			continue
		}
		if key != nil || copied || t.DeferrablePrimaryKey() != nil {
			return sqlstate.New(sqlstate.InvalidTableDefinition, "multiple primary keys for table %q are not allowed", t.Name).At(d.Position())
		}
		key = d
	}
	if err := regions.EnsureRegionColumn(e, t); err != nil {
		return err
	}
	if key == nil && len(t.Indexes) > 0 { // of LIKE
		return nil
	}
	if key == nil && e.Session.NeedsKeys && t.Kind == catalog.TableKind {
		return sqlstate.New(sqlstate.InvalidTableDefinition, "no primary key specified for table %s (require_explicit_primary_keys = true)", t.Name)
	}
	def := &tree.IndexDef{Name: "primary", Unique: true}
	if key != nil {
		def.Columns = key.Columns
		def.Buckets = key.Buckets
		if key.Name != "" {
			def.Name = key.Name
		} else if e.Session.Postgres {
			def.Name = indexes.GenerateName(e.Catalog, t, nil, nil, "pkey")
		}
	} else {
		rowID := tabledesc.AddHiddenKey(t)
		def.Columns = []tree.IndexElem{{Name: rowID}}
	}
	x, err := indexes.Add(e, t, def)
	if err != nil {
		return err
	}
	x.Constraint = true
	for _, c := range x.Columns {
		t.Column(c.Column).NotNull = true
	}
	return nil
}

// primaryKeyLater starts a job that changes the primary key. The job fills a unique index that
// stores all columns, which has the encoding of a primary index. Unless keepOld is "", the old key
// stays as a unique index of that name.
func primaryKeyLater(e *ddl.Statement, t *catalog.Table, key catalog.Index, keepOld string) error {
	if err := indexes.BeginReplacement(e, t); err != nil {
		return err
	}
	old := *t.Primary()
	all := slices.Clone(t.Indexes[1:])
	indexes.CopyAll(e, t, key, all)
	if keepOld != "" {
		old.Name = keepOld
		old.Suffix = tabledesc.KeySuffix(&key, &old)
		old.Copy = true
		indexes.AddCopy(e, t, old, 0)
		// AddCopy has chosen a temporary name, but this index replaces none and keeps its own.
		t.Indexes[len(t.Indexes)-1].Name = keepOld
	}
	// The new key follows the existing indexes. It gets Job.Name at the swap.
	t.Indexes[len(all)+1].Name = tabledesc.FreeName(t, key.Name+"_new")
	e.Job.Name = key.Name
	return nil
}

// AlterPrimaryKey changes the primary key. The old one becomes a unique index, unless it was
// hidden. If adds is set, the table must not have a declared key. No column may be repeated.
func AlterPrimaryKey(e *ddl.Statement, t *catalog.Table, cols []tree.IndexElem, buckets int, name string, adds bool) error {
	old := *t.Primary()
	if e.Job != nil && buckets+old.Buckets > 0 {
		return ddl.ErrWhole
	}
	was := old.Named()
	hidden := tabledesc.HasHiddenKey(t)
	if adds && !hidden || t.DeferrablePrimaryKey() != nil {
		return sqlstate.New(sqlstate.InvalidTableDefinition, "multiple primary keys for table %q are not allowed", t.Name)
	}
	name, err := primaryKeyName(e, t, name)
	if err != nil {
		return err
	}
	key := catalog.Index{ID: t.NextIndex, Name: name, Unique: true, State: catalog.Public, Constraint: true, Backfilled: true}
	t.NextIndex++
	for _, c := range cols {
		col := t.ColumnNamed(c.Name)
		if col == nil {
			return sqlstate.New(sqlstate.UndefinedColumn, "column %q does not exist", c.Name).At(c.Position())
		}
		if slices.ContainsFunc(key.Columns, func(k catalog.IndexColumn) bool { return k.Column == col.ID }) {
			return indexes.DuplicateColumn(name, col)
		}
		if err := checkKeyColumn(t, col); err != nil {
			return err
		}
		if err := indexes.CheckClass(e.Catalog, "btree", catalog.IndexColumn{}, col.Type); err != nil {
			return err
		}
		// During a job, nodes with the older descriptor could still write NULL.
		if e.Job != nil && !col.NotNull {
			return ddl.ErrWhole
		}
		if e.Job == nil {
			if err := validate.NotNull(e, t, col); err != nil {
				return err
			}
		}
		col.NotNull = true
		key.Columns = append(key.Columns, catalog.IndexColumn{Column: col.ID, Desc: c.Desc})
	}
	if err := indexes.Shard(t, &key, buckets, true); err != nil {
		return err
	}
	t.Lead(&key)
	names := t.Name
	for _, c := range was {
		names += "_" + t.Column(c.Column).Name
	}
	if e.Job != nil {
		if hidden {
			return primaryKeyLater(e, t, key, "")
		}
		return primaryKeyLater(e, t, key, tabledesc.FreeName(t, names+"_key"))
	}
	if !hidden {
		t.Indexes[0].Name = key.Name
		old.ID = key.ID
		old.Name = tabledesc.FreeName(t, names+"_key")
		t.Indexes = append(t.Indexes, old)
	}
	return rewriteWithKey(e, t, key, nil)
}

// checkKeyColumn returns an error if its type or its indexes keep a column out of the primary key.
func checkKeyColumn(t *catalog.Table, col *catalog.Column) error {
	if !row.Keyable(col.Type) {
		return sqlstate.New(sqlstate.FeatureNotSupported, "column %s is of type %s and thus is not indexable", col.Name, strings.ToLower(col.Type.String()))
	}
	if slices.ContainsFunc(t.Indexes, func(x catalog.Index) bool { return x.Inverted && x.Named()[0].Column == col.ID }) {
		return sqlstate.New(sqlstate.FeatureNotSupported, "column %q has an inverted index and cannot be in the primary key", col.Name)
	}
	// CREATE INDEX refuses to store a column of the primary key, so its job must not succeed after this change.
	if slices.ContainsFunc(t.Indexes, func(x catalog.Index) bool {
		return x.Job != 0 && !x.Copy && !x.Constraint && slices.Contains(x.Storing, col.ID)
	}) {
		return sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "a schema change is under way for an index that stores column %q", col.Name).
			WithHint("Run the statement again when SHOW JOBS lists that change as finished.")
	}
	return nil
}
