package columns

import (
	"cmp"
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/schema/internal/constraints"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/indexes"
	"simulacrum/db/sql/schema/internal/sequences"
	"simulacrum/db/sql/schema/internal/sqltext"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/schema/internal/usertypes"
	"simulacrum/db/sql/schema/internal/validate"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// Add runs ADD COLUMN, and fills the column for existing rows or leaves that to the job.
func Add(e *ddl.Statement, t *catalog.Table, c *tree.AddColumn) error {
	if t.ColumnNamed(c.Column.Name) != nil {
		if c.IfNotExists {
			e.Runner.Notice("column %q of relation %q already exists, skipping", c.Column.Name, t.Name)
			return nil
		}
		return sqlstate.New(sqlstate.DuplicateColumn, "column %q of relation %q already exists", c.Column.Name, t.Name)
	}
	if err := tabledesc.CheckColumnIdle(t, c.Column.Name); err != nil {
		return err
	}
	for _, d := range c.Column.Constraints {
		if d.Kind == "PRIMARY KEY" && tabledesc.HasPrimaryKey(t) {
			return sqlstate.New(sqlstate.InvalidTableDefinition, "multiple primary keys for table %q are not allowed", t.Name)
		}
	}
	if err := Define(e, t, c.Column); err != nil {
		return err
	}
	col := &t.Columns[len(t.Columns)-1]
	if err := BindComputed(e, t, col); err != nil {
		return err
	}
	// As in PostgreSQL, the privilege is needed even if there is no row to fill.
	value := cmp.Or(col.Computed, col.Default)
	if value == "" && col.Type.DomainID != 0 {
		value = usertypes.DomainDefault(e.Catalog, col.Type)
	}
	for _, r := range e.RoutinesCalled(t, value) {
		if err := e.Catalog.CheckExecute(r); err != nil {
			return err
		}
	}
	// An invalid expression must not be evaluated, and must fail in the same way with and without a job.
	if value != "" {
		if err := validate.Expressions(e, t); err != nil {
			return err
		}
	}
	if col.OnUpdate != "" {
		if err := validate.OnUpdate(e, t); err != nil {
			return err
		}
	}
	// A domain may reject even NULL, which only a rewrite of all rows checks.
	if e.Job != nil && col.Type.DomainID != 0 {
		return ddl.ErrWhole
	}
	if e.Job != nil {
		return addColumnLater(e, t, col)
	}
	if err := Fill(e, t, col); err != nil {
		return err
	}
	// The constraints come last, because they are checked against the new values.
	for _, d := range c.Column.Constraints {
		if err := constraints.AddToExisting(e, t, d); err != nil {
			return err
		}
	}
	return nil
}

// Fill computes a new column for the existing rows.
func Fill(e *ddl.Statement, t *catalog.Table, col *catalog.Column) error {
	notNull := col.NotNull
	col.NotNull = false // until that is certain
	var err error
	switch {
	case col.Virtual:
	case col.Computed != "":
		if err := e.BindRoutines(t); err != nil {
			return err
		}
		err = indexes.Rewrite(e, t, map[catalog.ColumnID]string{col.ID: col.Computed})
	case col.Type.DomainID != 0: // even NULL has to be checked, if there are rows
		err = indexes.Rewrite(e, t, map[catalog.ColumnID]string{col.ID: cmp.Or(build.QualifiedDefault(e.Catalog, col), usertypes.DomainDefault(e.Catalog, col.Type), "NULL")})
	case col.Default != "" && e.IsVolatileDefault(t, col.Default):
		err = indexes.Rewrite(e, t, map[catalog.ColumnID]string{col.ID: build.QualifiedDefault(e.Catalog, col)})
	case col.Default != "":
		// Rows without the column read Missing, so a constant default needs no rewrite.
		col.Missing, err = evaluateDefault(e, col)
	}
	if err != nil {
		return err
	}
	if err := validate.Expressions(e, t); err != nil {
		return err
	}
	if notNull {
		if err := validate.NotNull(e, t, col); err != nil {
			return err
		}
		col.NotNull = true
	}
	return nil
}

// looksUpSequence reports whether a default names a sequence that is found only when it is called.
func looksUpSequence(c *catalog.Column) bool {
	if len(c.Sequences) == 0 {
		return sqltext.Calls(c.Default, "nextval", "currval", "setval")
	}
	x, err := parser.ParseExpr(c.Default)
	return err == nil && slices.ContainsFunc(build.SequenceLiterals(x), func(l build.SequenceLiteral) bool { return l.Late })
}

// addColumnLater makes a new column write-only, so that a job can backfill it. It returns ErrWhole if
// that is not possible, as for a NOT NULL column whose values may be NULL.
func addColumnLater(e *ddl.Statement, t *catalog.Table, c *catalog.Column) error {
	fills := c.Default != "" && e.IsVolatileDefault(t, c.Default)
	if c.Virtual || len(c.Owns) > 0 || c.OnUpdate != "" || c.Computed != "" && c.NotNull {
		return ddl.ErrWhole
	}
	// The job's session has another database and search path, so it finds only the sequences that are recorded.
	if fills && looksUpSequence(c) {
		return ddl.ErrWhole
	}
	if c.Default != "" && !fills {
		var err error
		if c.Missing, err = evaluateDefault(e, c); err != nil {
			return err
		}
	}
	// The job does not validate NOT NULL, so the default must be known to give no NULL.
	if c.NotNull && c.Missing == nil && !(fills && sqltext.IsCall(c.Default) && e.RoutinesCalled(t, c.Default) == nil) {
		return ddl.ErrWhole
	}
	if err := validate.Expressions(e, t); err != nil {
		return err
	}
	c.Backfilling = fills
	c.State = catalog.WriteOnly
	c.Job = e.Job.ID
	e.Job.Tables = []catalog.ID{t.ID}
	// With a constant default or none, no row has to be written.
	e.Job.Filled = !fills && c.Computed == ""
	return nil
}

// computedExpr returns the expression of a computed column. It casts a CASE to the column's enum,
// because its labels would otherwise be text.
func computedExpr(t *types.Type, d *tree.ColumnDef) tree.Expr {
	if _, ok := d.Computed.(*tree.Case); ok && t.Family == types.EnumFamily {
		return &tree.Cast{Pos: tree.Pos(d.Computed.Position()), X: d.Computed, Type: d.Type}
	}
	return d.Computed
}

// checkColumnName fails if PostgreSQL reserves the name for a system column.
func checkColumnName(e *ddl.Statement, n string) error {
	if e.Session.Postgres && build.IsSystemColumn(n) {
		return sqlstate.New(sqlstate.DuplicateColumn, "column name %q conflicts with a system column name", n)
	}
	return nil
}

// serials are the pseudo-types of columns that count by themselves.
var serials = map[string]*types.Type{"serial": types.IntType, "serial4": types.Int4Type, "serial8": types.IntType, "serial2": types.Int2Type}

// Define adds a public column to a table that no other transaction sees yet, or that is about to get values for it.
func Define(e *ddl.Statement, t *catalog.Table, d *tree.ColumnDef) error {
	if slices.ContainsFunc(t.Columns, func(c catalog.Column) bool { return c.Name == d.Name }) {
		return sqlstate.New(sqlstate.DuplicateColumn, "column %q specified more than once", d.Name).At(d.Position())
	}
	if err := checkColumnName(e, d.Name); err != nil {
		return err
	}
	c := catalog.Column{ID: t.NextColumn, Name: d.Name, State: catalog.Public, NotNull: d.NotNull, Hidden: d.Hidden, Virtual: d.Virtual, Identity: d.Identity}
	if d.Type == nil {
		return sqlstate.New(sqlstate.SyntaxError, "column %q needs a type", d.Name).At(d.Position())
	}
	serial := serials[d.Type.Name[len(d.Type.Name)-1]]
	if serial != nil && len(d.Type.Name) == 1 {
		c.Type = serial
		c.NotNull = true
	} else {
		typ, err := build.ResolveType(e.Catalog, d.Type)
		if err != nil {
			return err
		}
		c.Type = typ
		serial = nil
	}
	if d.Type.Sized && d.Type.Dims == 0 && e.Session.NarrowInt {
		c.Type = types.Int4Type
	}
	if err := usertypes.CheckColumnType(e.Catalog, d.Name, c.Type); err != nil {
		return err
	}
	if c.Virtual && c.Type.HasDomain() { // no write would check it
		return sqlstate.New(sqlstate.FeatureNotSupported, "a virtual computed column of a domain is not supported")
	}
	if err := SetExpressions(e, t, &c, d); err != nil {
		return err
	}
	if d.Identity != "" {
		if serial != nil || d.Default != nil || d.Computed != nil || d.Null {
			return sqlstate.New(sqlstate.SyntaxError, "identity column %q of table %q cannot have a default or a generation expression, or allow NULL", d.Name, t.Name)
		}
		if err := sequences.MakeIdentity(e, t, &c, d.Identity, d.IdentityOpt); err != nil {
			return err
		}
	} else if serial != nil {
		if err := setSerialDefault(e, t, &c, d); err != nil {
			return err
		}
	} else if d.Default != nil {
		sequences.RecordUses(e.Catalog, t, &c, d.Default)
	}
	t.Columns = append(t.Columns, c)
	t.NextColumn++
	if d.Family != "" {
		tabledesc.AddToFamily(t, d.Family, d.Name)
	}
	return nil
}

// setSerialDefault sets the default of a SERIAL column as the session asks. Row IDs need 64 bits,
// whatever the declared type.
func setSerialDefault(e *ddl.Statement, t *catalog.Table, c *catalog.Column, d *tree.ColumnDef) error {
	switch {
	case d.Default != nil:
		return sqlstate.New(sqlstate.SyntaxError, "multiple default values specified for column %q of table %q", d.Name, t.Name)
	case d.Null:
		return sqlstate.New(sqlstate.SyntaxError, "conflicting NULL/NOT NULL declarations for column %q of table %q", d.Name, t.Name)
	case d.Computed != nil:
		return sqlstate.New(sqlstate.SyntaxError, "SERIAL column %q of table %q cannot be computed", d.Name, t.Name)
	case e.Session.Serial == "rowid":
		c.Type = types.IntType
		c.Default = "unique_rowid()"
		return nil
	case e.Session.Serial == "virtual_sequence":
		c.Type = types.IntType
		return sequences.CreateOwned(e, t, c, &tree.SequenceOptions{Virtual: true})
	}
	return sequences.CreateOwned(e, t, c, nil)
}

// SetExpressions sets a column's default, ON UPDATE and generation expression. The last may use later
// columns, so it needs BindComputed once the table has them.
func SetExpressions(e *ddl.Statement, t *catalog.Table, c *catalog.Column, d *tree.ColumnDef) error {
	if d.Default != nil {
		if d.Computed != nil {
			return sqlstate.New(sqlstate.InvalidTableDefinition, "computed columns cannot have default values")
		}
		if err := sqltext.CheckStorable(d.Default, "DEFAULT", false); err != nil {
			return err
		}
		c.Default = bindValue(e, t, c, d.Default, true)
		if c.Default == "NULL" && c.Type.DomainID == 0 { // otherwise it overrides the default of the domain
			c.Default = ""
		}
	}
	if d.OnUpdate != nil {
		if err := sqltext.CheckStorable(d.OnUpdate, "ON UPDATE", false); err != nil {
			return err
		}
		c.OnUpdate = bindValue(e, t, c, d.OnUpdate, false)
	}
	if d.Computed == nil {
		return nil
	}
	if err := sqltext.CheckStorable(d.Computed, "computed column", true); err != nil {
		return err
	}
	if err := sqltext.Dequalify(e.Catalog, t, d.Computed); err != nil {
		return err
	}
	for _, n := range sqltext.ColumnNames(d.Computed) {
		if o := t.ColumnNamed(n); n == c.Name || o != nil && o.Computed != "" {
			return sqlstate.New(sqlstate.InvalidTableDefinition, "computed columns cannot reference other computed columns")
		}
	}
	for _, k := range d.Constraints {
		if k.Kind == "FOREIGN KEY" && !e.Session.Postgres {
			return sqlstate.New(sqlstate.InvalidForeignKey, "computed column %q cannot be a foreign key reference", c.Name)
		}
	}
	c.Computed = tree.String(computedExpr(c.Type, d))
	return nil
}

// evaluateDefault evaluates a constant default, and returns it encoded for Column.Missing.
func evaluateDefault(e *ddl.Statement, c *catalog.Column) ([]byte, error) {
	var d types.Datum
	err := e.Runner.Run("SELECT "+sqltext.AssignmentCast(c.Default, c.Type), func(b *types.Batch) error {
		d = b.Cols[0].Get(0)
		return nil
	})
	if err != nil || d == nil {
		return nil, err
	}
	return row.EncodeValue(c.Type, d), nil
}
