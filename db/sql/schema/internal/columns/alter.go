package columns

import (
	"cmp"
	"fmt"
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/schema/internal/constraints"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/indexes"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/schema/internal/routines"
	"simulacrum/db/sql/schema/internal/sequences"
	"simulacrum/db/sql/schema/internal/sqltext"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/schema/internal/usertypes"
	"simulacrum/db/sql/schema/internal/validate"
	"simulacrum/db/sql/schema/internal/views"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// Alter runs ALTER COLUMN.
func Alter(e *ddl.Statement, t *catalog.Table, c *tree.AlterColumn) error {
	col := t.ColumnNamed(c.Name)
	if col == nil {
		return sqlstate.New(sqlstate.UndefinedColumn, "column %q of relation %q does not exist", c.Name, t.Name).At(c.Position())
	}
	if col.Identity != "" && (c.Action == "SET DEFAULT" || c.Action == "DROP DEFAULT" || c.Action == "DROP NOT NULL") {
		return sqlstate.New(sqlstate.SyntaxError, "column %q of relation %q is an identity column", c.Name, t.Name).
			WithHint("Use ALTER COLUMN ... DROP IDENTITY first.")
	}
	switch c.Action {
	case "ADD IDENTITY":
		return sequences.AddIdentity(e, t, col, c)
	case "SET IDENTITY", "DROP IDENTITY":
		return sequences.AlterIdentity(e, t, col, c)
	case "SET DEFAULT":
		if col.Computed != "" {
			return sqlstate.New(sqlstate.SyntaxError, "column %q of relation %q is a generated column", c.Name, t.Name)
		}
		if err := sqltext.CheckStorable(c.Value, "DEFAULT", false); err != nil {
			return err
		}
		col.Default = bindValue(e, t, col, c.Value, true)
		// NULL overrides the default of a domain. A view's column does not record whether it has one.
		if col.Default == "NULL" && col.Type.DomainID == 0 && t.View == nil {
			col.Default = ""
		}
		sequences.RecordUses(e.Catalog, t, col, c.Value)
		// The default of a view's column is checked alone, because the view may not accept an INSERT.
		if t.View != nil {
			return validate.DefaultType(e, c.Value, col.Type)
		}
		return validate.Expressions(e, t)
	case "DROP DEFAULT":
		col.Default = ""
		col.Sequences = slices.Clone(col.Owns)
	case "SET ON UPDATE":
		if err := sqltext.CheckStorable(c.Value, "ON UPDATE", false); err != nil {
			return err
		}
		col.OnUpdate = bindValue(e, t, col, c.Value, false)
		return validate.OnUpdate(e, t)
	case "DROP ON UPDATE":
		col.OnUpdate = ""
	case "SET NOT NULL":
		if err := validate.NotNull(e, t, col); err != nil {
			return err
		}
		col.NotNull = true
	case "DROP NOT NULL":
		if tabledesc.InKey(cmp.Or(t.DeferrablePrimaryKey(), t.Primary()), col.ID) {
			return sqlstate.New(sqlstate.InvalidTableDefinition, "column %q is in a primary key", c.Name)
		}
		col.NotNull = false
	case "DROP STORED":
		if col.Computed == "" {
			return sqlstate.New(sqlstate.InvalidColumnDefinition, "column %q is not a computed column", c.Name)
		}
		col.Computed = ""
	case "SET VISIBLE", "SET NOT VISIBLE":
		col.Hidden = c.Action == "SET NOT VISIBLE"
	case "TYPE":
		if err := alterType(e, t, col, c); err != nil {
			return err
		}
		return sequences.ChangeIdentitySequence(e, col, nil)
	}
	return nil
}

// alterType changes a column's type: the rows are written anew, unless every value is stored as it was.
func alterType(e *ddl.Statement, t *catalog.Table, col *catalog.Column, c *tree.AlterColumn) error {
	typ, err := usertypes.ColumnType(e.Catalog, col.Name, c.Type)
	if err != nil {
		return err
	}
	keyErr := tabledesc.CheckNotPartitionKey(t, "alter", col.Name)
	triggerErr := routines.CheckTypeOfTriggerColumn(t, col)
	queryErr := views.QueryEditor{Statement: e, Table: t}.ReleaseColumn(col, "alter type of", false)
	if err := cmp.Or(keyErr, triggerErr, queryErr); err != nil {
		// PostgreSQL has another code for this than for a blocked DROP.
		if refused := sqlstate.As(err); e.Session.Postgres && refused.Code == sqlstate.DependentObjectsStillExist {
			refused.Code = sqlstate.FeatureNotSupported
		}
		return err
	}
	for i := range t.Indexes {
		if x := &t.Indexes[i]; x.Inverted && x.Named()[0].Column == col.ID && !row.Invertible(typ) {
			return sqlstate.New(sqlstate.DatatypeMismatch, "inverted index %q cannot hold values of type %s", x.Name, typ).WithHint("Drop the index first.")
		}
	}
	if err := constraints.CheckForeignKeyTypes(e.Catalog, t, col, typ); err != nil {
		return err
	}
	expressionErr := checkNewType(e, t, col.ID, typ)
	if err := cmp.Or(expressionErr, indexes.CheckIndexedType(e.Catalog, t, col.ID, typ)); err != nil {
		return err
	}
	from := col.Type
	value := tree.Quote(col.Name)
	if c.Using != nil {
		value = tree.String(c.Using)
	} else if isWider(from, typ) && (types.Equal(from, typ) || !storesResultsOf(t, col)) {
		// No row changes, so there is nothing for a job to do.
		if e.Job != nil {
			return ddl.ErrWhole
		}
		changed := !types.Equal(from, typ)
		if col.Type = typ; !changed { // no index is rebuilt, so the expressions must stay as they are
			return nil
		}
		return rebindUsers(e, t, col)
	}
	if e.Job != nil {
		if c.Using != nil && col.NotNull || typ.HasDomain() || slices.ContainsFunc(t.Indexes, func(x catalog.Index) bool { return x.Deferrable != nil || x.Exclusion != nil || x.Buckets > 0 }) {
			return ddl.ErrWhole // it may give NULL, or duplicates that no index rejects
		}
		in := *col
		in.Type = typ
		return alterTypeLater(e, t, in, sqltext.AssignmentCast(value, typ))
	}
	col.Type = typ
	col.Missing = nil
	if err := rebindUsers(e, t, col); err != nil {
		return err
	}
	if err := indexes.Rewrite(e, t, map[catalog.ColumnID]string{col.ID: value}); err != nil {
		return err
	}
	// The conversion may have made distinct values equal, or valid ones invalid.
	if err := validate.IndexConstraints(e, t); err != nil {
		return err
	}
	for _, dependent := range tabledesc.ComputedFrom(t, col.Name) {
		if err := validate.Column(e, t, dependent); err != nil {
			return err
		}
	}
	return validate.Column(e, t, col)
}

// isWider reports whether each value of a type is one of the other, and stored in the same way.
func isWider(from, to *types.Type) bool {
	if from.Family != to.Family || to.HasDomain() {
		return false
	}
	switch from.Family {
	case types.StringFamily:
		return to.Width == 0 && to.OID != types.OIDChar || from.Width > 0 && from.Width <= to.Width && from.OID == to.OID
	case types.IntFamily:
		return from.Width <= to.Width
	case types.BytesFamily, types.BoolFamily, types.DateFamily:
		return true
	case types.DecimalFamily:
		return to.Precision == 0
	}
	return types.Equal(from, to)
}

// checkNewType fails if some expression of the table does not fit the column's new type. It runs before
// any row is converted, so that the statement reports the same error whether or not it becomes a job.
func checkNewType(e *ddl.Statement, t *catalog.Table, id catalog.ColumnID, typ *types.Type) error {
	changed := (&records.Object{Table: t}).Clone().Table
	for i := range changed.Columns {
		changed.Columns[i].Type = t.Columns[i].Type // the clones lack the labels of enums
	}
	c := changed.Column(id)
	c.Type = typ
	c.Missing = nil
	if err := rebindUsers(e, changed, c); err != nil {
		return err
	}
	if err := cmp.Or(validate.Expressions(e, changed), validate.OnUpdate(e, changed)); err != nil {
		return err
	}
	// The check has previewed the changed copy. Later queries must read the old type again.
	return e.Preview(t)
}

// Rename runs RENAME COLUMN, and rewrites the stored expressions and queries that name the column.
func Rename(e *ddl.Statement, t *catalog.Table, r *tree.Rename) error {
	c := t.ColumnNamed(r.From)
	if c == nil {
		return sqlstate.New(sqlstate.UndefinedColumn, "column %q does not exist", r.From)
	}
	if r.From == r.To && !e.Session.Postgres {
		return nil
	}
	if t.ColumnNamed(r.To) != nil {
		return sqlstate.New(sqlstate.DuplicateColumn, "column name %q already exists", r.To)
	}
	// The queries go first, while they still resolve with the old name.
	queryErr := views.QueryEditor{Statement: e, Table: t}.FollowColumn(c, r.To)
	if err := cmp.Or(checkColumnName(e, r.To), queryErr); err != nil {
		return err
	}
	c.Name = r.To
	if t.View != nil {
		// The view's column names override those of its query.
		t.View.NamesColumns = true
	}
	for _, s := range sqltext.OfPartitioning(t, "") {
		*s.Text = sqltext.RenameColumn(*s.Text, r.From, r.To)
	}
	for i := range t.Columns {
		t.Columns[i].Computed = sqltext.RenameColumn(t.Columns[i].Computed, r.From, r.To)
	}
	for i := range t.Checks {
		t.Checks[i].Expr = sqltext.RenameColumn(t.Checks[i].Expr, r.From, r.To)
	}
	for i := range t.Indexes {
		t.Indexes[i].Predicate = sqltext.RenameColumn(t.Indexes[i].Predicate, r.From, r.To)
	}
	for i := range t.Triggers {
		t.Triggers[i].When = sqltext.RenameColumn(t.Triggers[i].When, r.From, r.To)
	}
	for i := range t.Uniques {
		t.Uniques[i].Predicate = sqltext.RenameColumn(t.Uniques[i].Predicate, r.From, r.To)
	}
	return nil
}

// alterTypeLater starts a job that changes the type of a column. The job fills a new column that is
// computed from the old one, and then swaps the two. It returns ErrWhole if the swap is not possible.
func alterTypeLater(e *ddl.Statement, t *catalog.Table, col catalog.Column, computed string) error {
	// The swap would take any view for one that was created during the job, and fail.
	if len(e.Catalog.ViewsOf(t)) > 0 {
		return ddl.ErrWhole
	}
	touches := func(ids []catalog.ColumnID) bool { return slices.Contains(ids, col.ID) }
	// The swap changes the column's ID, and only plain secondary indexes can follow that.
	if tabledesc.InKey(t.Primary(), col.ID) || len(t.References) > 0 || col.Computed != "" || col.Identity != "" || len(col.Owns) > 0 || len(tabledesc.ComputedFrom(t, col.Name)) > 0 ||
		slices.ContainsFunc(t.ForeignKeys, func(f catalog.ForeignKey) bool { return touches(f.Columns) }) ||
		slices.ContainsFunc(t.Uniques, tabledesc.UniqueUses(col.ID, col.Name)) ||
		slices.ContainsFunc(t.Checks, func(c catalog.Check) bool { return touches(c.Columns) }) ||
		slices.ContainsFunc(t.Across(), func(x *catalog.Index) bool { return tabledesc.InKey(x, col.ID) }) ||
		slices.ContainsFunc(t.Indexes, func(x catalog.Index) bool { return slices.Contains(sqltext.ColumnsOf(x.Predicate), col.Name) }) {
		return ddl.ErrWhole
	}
	if err := indexes.BeginReplacement(e, t); err != nil {
		return err
	}
	r := e.Job.Replace
	r.Of = col.ID
	r.Column = t.NextColumn
	r.NotNull = col.NotNull
	t.NextColumn++
	// col is a copy. It becomes the new column, which writers compute from the old one.
	col.ID = r.Column
	col.Name = fmt.Sprintf("%s_%d", col.Name, r.Column)
	col.Computed = computed
	col.Default = ""
	col.OnUpdate = ""
	col.Missing = nil
	col.NotNull = false
	col.State = catalog.WriteOnly
	col.Job = e.Job.ID
	t.Columns = append(t.Columns, col)
	if BindComputed(e, t, t.Column(col.ID)) != nil || validate.Expressions(e, t) != nil || e.BindRoutines(t) != nil {
		return ddl.ErrWhole // such as a cast that depends on the session, or a volatile function
	}
	// Each index on the old column gets a copy on the new one. AddCopy appends to t.Indexes.
	for _, x := range slices.Clone(t.Indexes[1:]) {
		from := x.ID
		if !tabledesc.InKey(&x, r.Of) && !slices.Contains(x.Storing, r.Of) {
			continue
		}
		x.Columns = slices.Clone(x.Columns)
		x.Storing = slices.Clone(x.Storing)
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
		indexes.AddCopy(e, t, x, from)
	}
	return nil
}
