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

// dropColumnLater has a job drop a column. Clients do not see it from here on, but nodes that still know it find a value in each row, and
// its indexes complete: writers give it its default, or another value that older descriptors allow. Its constraints go at once: no plan
// rests on them.
func dropColumnLater(e *ddl.Statement, t *catalog.Table, col *catalog.Column) error {
	id, unique := col.ID, false
	touches := func(ids []catalog.ColumnID) bool { return slices.Contains(ids, id) }
	if col.Job != 0 || len(col.Owns) > 0 || col.Identity != "" || slices.ContainsFunc(t.ForeignKeys, func(f catalog.ForeignKey) bool { return touches(f.Columns) }) {
		return ddl.ErrWhole
	}
	for i := range t.Indexes {
		x := &t.Indexes[i]
		if !tabledesc.InKey(x, id) && !touches(x.Storing) && !slices.Contains(sqltext.ColumnsOf(x.Predicate), col.Name) {
			continue
		}
		if x.Job != 0 {
			return ddl.ErrWhole
		}
		x.State, x.Job, unique = catalog.WriteOnly, e.Job.ID, unique || x.Unique
	}
	switch {
	case col.Computed != "":
	case unique && col.NotNull:
		return ddl.ErrWhole // rows without a value of their own would be duplicates
	case unique:
		col.Default = ""
	case col.NotNull && col.Default == "":
		if col.Default = placeholder(col.Type); col.Default == "" {
			return ddl.ErrWhole
		}
	}
	t.Checks = slices.DeleteFunc(t.Checks, func(k catalog.Check) bool { return touches(k.Columns) })
	t.Uniques = slices.DeleteFunc(t.Uniques, tabledesc.UniqueUses(id, col.Name))
	if indexes.ReleaseReferences(e, t, func(f *catalog.ForeignKey) bool { return !tabledesc.UniqueOn(t, f.RefColumns) }, false) != nil {
		return ddl.ErrWhole // the job could never remove the index that the foreign key needs
	}
	col.State, col.Job, col.OnUpdate = catalog.WriteOnly, e.Job.ID, ""
	e.Job.Tables, e.Job.Back = []catalog.ID{t.ID}, true
	return nil
}

// placeholder is an expression for some value of a type; "" if none is known.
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
	if e.Session.Postgres && !col.Hidden && tabledesc.InKey(t.Primary(), id) { // the key goes with its column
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
	if err := cmp.Or(routines.DropTriggersOfColumn(t, col, c.Behavior == "CASCADE"), views.QueryEditor{Statement: e, Table: t}.ReleaseColumn(col, "drop", c.Behavior == "CASCADE")); err != nil {
		return err
	}
	if err := dropComputed(e, t, c.Name); err != nil {
		return err
	}
	col = t.Column(id)
	computed := func(o catalog.Column) bool { return slices.Contains(sqltext.ColumnsOf(o.Computed), c.Name) }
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
func removeColumn(e *ddl.Statement, t *catalog.Table, col *catalog.Column, cascade bool) error {
	id, name := col.ID, col.Name
	computed := func(o catalog.Column) bool { return slices.Contains(sqltext.ColumnsOf(o.Computed), name) }
	var removed []catalog.Index
	t.Indexes = slices.DeleteFunc(t.Indexes, func(x catalog.Index) bool {
		gone := tabledesc.InKey(&x, id) || slices.Contains(x.Storing, id) || slices.Contains(sqltext.ColumnsOf(x.Predicate), name) ||
			slices.ContainsFunc(t.Columns, func(o catalog.Column) bool {
				return computed(o) && (tabledesc.InKey(&x, o.ID) || slices.Contains(x.Storing, o.ID))
			})
		if gone {
			e.Writer.Discard(tabledesc.IndexSpan(t, &x))
			removed = append(removed, x)
		}
		return gone
	})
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
	for _, n := range slices.Backward(names) {
		if err := Drop(e, t, &tree.DropColumn{Name: n, Behavior: "CASCADE"}); err != nil {
			return err
		}
	}
	return nil
}
