package columns

import (
	"cmp"
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/constraints"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/indexes"
	"simulacrum/db/sql/schema/internal/routines"
	"simulacrum/db/sql/schema/internal/sequences"
	"simulacrum/db/sql/schema/internal/sqltext"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/schema/internal/views"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// dropColumnLater starts a job that drops a column. It is hidden from clients, but nodes with the
// older descriptor must still find a value in each row, and its indexes complete. Writers therefore
// store its default or a placeholder. Its constraints are dropped at once. It returns ErrWhole if that
// is not possible, or if an index of another job must go too.
func dropColumnLater(e *ddl.Statement, t *catalog.Table, col *catalog.Column) error {
	id := col.ID
	unique := false
	touches := func(ids []catalog.ColumnID) bool { return slices.Contains(ids, id) }
	if col.Job != 0 || len(col.Owns) > 0 || col.Identity != "" || slices.ContainsFunc(t.ForeignKeys, func(f catalog.ForeignKey) bool { return touches(f.Columns) }) {
		return ddl.ErrWhole
	}
	for i := range t.Indexes {
		x := &t.Indexes[i]
		if !indexNames(x, id) && !slices.Contains(sqltext.ColumnsOf(x.Predicate), col.Name) {
			continue
		}
		if x.Job != 0 || indexes.HasOrphanedCopies(t, x) {
			return ddl.ErrWhole
		}
		x.State = catalog.WriteOnly
		x.Job = e.Job.ID
		unique = unique || x.Unique
	}
	switch {
	case col.Computed != "":
	case unique && col.NotNull:
		return ddl.ErrWhole // rows without a value of their own would be duplicates
	case unique:
		// New rows get NULL, which never conflicts in the unique index.
		col.Default = ""
	case col.NotNull && col.Default == "":
		// Clients cannot supply a value, but older nodes still expect one.
		col.Default = placeholder(col.Type)
		if col.Default == "" {
			return ddl.ErrWhole
		}
	}
	t.Checks = slices.DeleteFunc(t.Checks, func(k catalog.Check) bool { return touches(k.Columns) })
	t.Uniques = slices.DeleteFunc(t.Uniques, tabledesc.UniqueUses(id, col.Name))
	if indexes.ReleaseReferences(e, t, func(f *catalog.ForeignKey) bool { return !tabledesc.UniqueOn(t, f.RefColumns) }, false) != nil {
		return ddl.ErrWhole // the job could never remove the index that the foreign key needs
	}
	col.State = catalog.WriteOnly
	col.Job = e.Job.ID
	col.OnUpdate = ""
	e.Job.Tables = []catalog.ID{t.ID}
	e.Job.Back = true
	return nil
}

// indexNames reports whether the definition of an index lists a column. One that was part of the
// primary key at the time is included, but not stored.
func indexNames(x *catalog.Index, id catalog.ColumnID) bool {
	return tabledesc.InKey(x, id) || slices.Contains(x.Storing, id) || slices.Contains(x.Included, id)
}

// placeholder returns an expression for some value of a type; "" if none is known.
func placeholder(t *types.Type) string {
	switch t.Family {
	case types.IntFamily, types.FloatFamily, types.DecimalFamily:
		return "0"
	case types.StringFamily, types.BytesFamily, types.CITextFamily, types.TSVectorFamily, types.TSQueryFamily:
		return "''"
	case types.JSONFamily, types.RawJSONFamily:
		return "'null'"
	case types.BoolFamily:
		return "false"
	case types.UUIDFamily:
		return "'00000000-0000-0000-0000-000000000000'"
	}
	return ""
}

// Drop runs DROP COLUMN, or starts a job for it.
func Drop(e *ddl.Statement, t *catalog.Table, c *tree.DropColumn) error {
	col := t.ColumnNamed(c.Name)
	if col == nil {
		if c.IfExists {
			e.Runner.Notice("column %q of relation %q does not exist, skipping", c.Name, t.Name)
			return nil
		}
		return sqlstate.New(sqlstate.UndefinedColumn, "column %q of relation %q does not exist", c.Name, t.Name)
	}
	if err := tabledesc.CheckNotPartitionKey(t, "drop", c.Name); err != nil {
		return err
	}
	id := col.ID
	if e.Session.Postgres && !col.Hidden && tabledesc.InKey(t.Primary(), id) || slices.Contains(t.Primary().Included, id) { // the key goes with its column
		if err := constraints.DropPrimaryKey(e, t, c.Behavior == "CASCADE"); err != nil {
			return err
		}
	}
	if tabledesc.InKey(t.Primary(), id) || slices.ContainsFunc(t.Primary().Columns, func(k catalog.IndexColumn) bool {
		return slices.Contains(sqltext.ColumnsOf(t.Column(k.Column).Computed), c.Name)
	}) {
		return sqlstate.New(sqlstate.InvalidColumnReference, "column %q is referenced by the primary key", c.Name)
	}
	if user := sqltext.ComputedUser(t, c.Name); user != "" && c.Behavior != "CASCADE" {
		return sqlstate.New(sqlstate.DependentObjectsStillExist, "cannot drop column %s of table %s because other objects depend on it", c.Name, t.Name).
			WithDetail("%s depends on it.", user).WithHint("Use DROP ... CASCADE to drop the dependent objects too.")
	}
	triggerErr := routines.DropTriggersOfColumn(t, col, c.Behavior == "CASCADE")
	queryErr := views.QueryEditor{Statement: e, Table: t}.ReleaseColumn(col, "drop", c.Behavior == "CASCADE")
	if err := cmp.Or(triggerErr, queryErr); err != nil {
		return err
	}
	if err := dropComputed(e, t, c.Name); err != nil {
		return err
	}
	// Dropping other columns has moved the elements of t.Columns.
	col = t.Column(id)
	computed := func(o catalog.Column) bool { return slices.Contains(sqltext.ColumnsOf(o.Computed), c.Name) }
	// A job drops only one column, and here the column of an indexed expression goes too.
	if e.Job != nil && slices.ContainsFunc(t.Columns, computed) {
		return ddl.ErrWhole
	}
	if e.Job != nil {
		if err := indexes.ReleaseReferences(e, t, func(f *catalog.ForeignKey) bool { return slices.Contains(f.RefColumns, id) }, false); err != nil {
			return err
		}
		return dropColumnLater(e, t, col)
	}
	for i := 0; i < len(t.ForeignKeys); i++ {
		if slices.Contains(t.ForeignKeys[i].Columns, id) {
			if err := constraints.DropForeignKey(e, t, t.ForeignKeys[i].ID); err != nil {
				return err
			}
			i--
		}
	}
	if err := indexes.ReleaseReferences(e, t, func(f *catalog.ForeignKey) bool { return slices.Contains(f.RefColumns, id) }, c.Behavior == "CASCADE"); err != nil {
		return err
	}
	if err := removeColumn(e, t, col, c.Behavior == "CASCADE"); err != nil {
		return err
	}
	// A unique index that only stored the column is gone too, and a foreign key may have needed it.
	return indexes.ReleaseReferences(e, t, func(f *catalog.ForeignKey) bool { return !tabledesc.UniqueOn(t, f.RefColumns) }, c.Behavior == "CASCADE")
}

// removeColumn removes a column with the indexes, checks, sequences and computed columns that need it.
// A job's copies that enforce the rules of those indexes go too.
func removeColumn(e *ddl.Statement, t *catalog.Table, col *catalog.Column, cascade bool) error {
	id, name := col.ID, col.Name
	computed := func(o catalog.Column) bool { return slices.Contains(sqltext.ColumnsOf(o.Computed), name) }
	needsColumn := func(x catalog.Index) bool {
		return indexNames(&x, id) || slices.Contains(sqltext.ColumnsOf(x.Predicate), name) ||
			slices.ContainsFunc(t.Columns, func(o catalog.Column) bool {
				return computed(o) && indexNames(&x, o.ID)
			})
	}
	removed := indexes.RemoveAll(e, t, needsColumn)
	t.Checks = slices.DeleteFunc(t.Checks, func(k catalog.Check) bool { return slices.Contains(k.Columns, id) })
	t.Uniques = slices.DeleteFunc(t.Uniques, tabledesc.UniqueUses(id, name))
	for _, seq := range col.Owns {
		if err := sequences.DropOwned(e, seq, t, id, cascade); err != nil {
			return err
		}
	}
	t.Columns = slices.DeleteFunc(t.Columns, func(o catalog.Column) bool { return o.ID == id || computed(o) })
	for i := range removed {
		tabledesc.DropExpressionColumns(t, &removed[i])
	}
	return nil
}

// dropComputed drops the computed columns that use a column, with their own indexes and
// constraints. Indexed expressions are left to the caller.
func dropComputed(e *ddl.Statement, t *catalog.Table, name string) error {
	var names []string
	for _, c := range tabledesc.ComputedFrom(t, name) {
		if c.State == catalog.Public && !(c.Hidden && c.Virtual) && !c.IsShard() {
			names = append(names, c.Name)
		}
	}
	// Each column is dropped before those that it is computed from.
	for _, n := range slices.Backward(names) {
		if err := Drop(e, t, &tree.DropColumn{Name: n, Behavior: "CASCADE"}); err != nil {
			return err
		}
	}
	return nil
}
