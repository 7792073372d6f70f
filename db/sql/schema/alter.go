package schema

import (
	"cmp"
	"fmt"
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// alterTable runs the commands of ALTER TABLE one after the other, on one descriptor.
func (e *Editor) alterTable(s *tree.AlterTable) error {
	old, err := e.Table(s.Name)
	if s.Kind == "INDEX" && e.session.Postgres && err == nil && s.Index == "" && renames(s) && !e.HasIndex(s.Name) {
		s = &tree.AlterTable{Kind: "TABLE", Name: s.Name, Commands: s.Commands} // PostgreSQL renames any relation
	}
	if s.Kind == "INDEX" || err != nil && s.Kind == "TABLE" && e.session.Postgres && e.HasIndex(s.Name) {
		return e.alterIndex(s)
	}
	if err != nil {
		if s.IfExists {
			e.run.Notice("relation %q does not exist, skipping", s.Name.Table)
			return nil
		}
		return err
	}
	if err := e.changeable(old); err != nil && !(len(s.Commands) == 1 && renames(s) && e.Check(old, catalog.Drop) == nil) {
		return err
	}
	if want := kinds[s.Kind]; old.Kind != want && s.Kind != "TABLE" {
		return sqlstate.New(sqlstate.WrongObjectType, "%q is not a %s", old.Name, kindNames[want])
	}
	if old.Kind == catalog.SequenceKind && s.Kind == "TABLE" && renames(s) && !e.session.Postgres {
		return sqlstate.New(sqlstate.WrongObjectType, "%q is not a table", old.Name)
	}
	t, err := e.modifyTable(old)
	if err != nil {
		return err
	}
	commands := s.Commands
	if e.session.Postgres {
		commands = inPasses(commands)
	}
	for _, c := range commands {
		if old.Kind != catalog.TableKind && !suitsAll(c) && !e.suitsView(old, c) {
			return sqlstate.New(sqlstate.WrongObjectType, "%q is not a table", old.Name)
		}
		if t.InHierarchy() || changesLinks(c) {
			err = e.alterHierarchy(e.current(t.ID), c, s.Name.Only)
		} else if err = e.alter(t, c); err == nil {
			err = e.saveTable(t)
		}
		if err != nil {
			return err
		}
		if t, err = e.modifyTable(t); err != nil {
			return err
		}
	}
	return nil
}

// renames reports that a statement gives the relation itself another name. As in CockroachDB, ALTER TABLE does that for tables and views, and
// not for sequences.
func renames(s *tree.AlterTable) bool {
	return slices.ContainsFunc(s.Commands, func(c tree.AlterCommand) bool {
		r, ok := c.(*tree.Rename)
		return ok && r.What == ""
	})
}

// suitsAll reports that a command makes sense for views and sequences too.
func suitsAll(c tree.AlterCommand) bool {
	switch c := c.(type) {
	case *tree.Rename:
		return c.What == ""
	case *tree.SetOptions:
		return c.Sequence != nil
	case *tree.SetSchema, *tree.SetOwner, *tree.TuneTable:
		return true
	}
	return false
}

// changeable fails if the session's user may not change the table, or no user may.
func (e *Editor) changeable(t *catalog.Table) error {
	if t.Kind == catalog.VirtualKind {
		return e.catalogError(t.Name)
	}
	return e.check(&t.Header, catalog.Create, "relation")
}

//house:flat one case a command
func (e *Editor) alter(t *catalog.Table, c tree.AlterCommand) error {
	switch c := c.(type) {
	case *tree.AddColumn:
		return e.alterAddColumn(t, c)
	case *tree.DropColumn:
		return e.dropColumn(t, c)
	case *tree.AlterColumn:
		return e.alterColumn(t, c)
	case *tree.AddConstraint:
		if c.IfNotExists && c.Constraint.Name != "" && free(t, c.Constraint.Name) != c.Constraint.Name {
			return nil
		}
		return e.alterAddConstraint(t, c.Constraint)
	case *tree.DropConstraint:
		return e.dropConstraint(t, c)
	case *tree.AlterConstraint:
		return e.alterConstraint(t, c)
	case *tree.EnableTrigger:
		return e.enableTrigger(t, c)
	case *tree.EnableRowSecurity:
		t.RowSecurity = c.Enable
		return e.own(&t.Header, "table")
	case *tree.ForceRowSecurity:
		t.ForceRowSecurity = c.Force
		return e.own(&t.Header, "table")
	case *tree.SetViewOptions:
		return e.setViewOptions(t, c.Options, c.Reset)
	case *tree.ValidateConstraint:
		return e.validate(t, c)
	case *tree.Rename:
		return e.rename(t, c)
	case *tree.AlterPrimaryKey:
		return e.alterPrimaryKey(t, c.Columns, c.Buckets, "", false)
	case *tree.SetSchema:
		return e.setSchema(t, c.Schema)
	case *tree.SetOwner:
		return e.setOwner(&t.Header, c.Owner)
	case *tree.TuneTable:
		return e.tuneTable(t, c)
	case *tree.SetLogged:
		return nil
	case *tree.SetLocality:
		return e.relocate(t, c.Locality)
	case *tree.SetOptions:
		if c.Sequence != nil {
			return e.setSequence(t, c.Sequence)
		}
		return nil
	case *tree.SplitAt:
		if len(t.Indexes) == 0 {
			return sqlstate.New(sqlstate.WrongObjectType, "%q is not a table", t.Name)
		}
		return e.splitAt(t, t.Primary(), c)
	case *tree.Scatter, *tree.Relocate, *tree.InjectStatistics:
		return sqlstate.New(sqlstate.SyntaxError, "SCATTER, EXPERIMENTAL_RELOCATE and INJECT STATISTICS must be the only command of their statement").At(c.Position())
	}
	return sqlstate.New(sqlstate.FeatureNotSupported, "this form of ALTER TABLE is not supported yet").At(c.Position())
}

// volatile functions give each row a value of its own.
var volatile = []string{"nextval", "random", "gen_random_uuid", "uuid_generate_v1", "uuid_generate_v1mc", "uuid_generate_v4", "gen_random_bytes",
	"unique_rowid", "clock_timestamp", "timeofday", "setval"}

func (e *Editor) alterAddColumn(t *catalog.Table, c *tree.AddColumn) error {
	if t.ColumnNamed(c.Column.Name) != nil {
		if c.IfNotExists {
			e.run.Notice("column %q of relation %q already exists, skipping", c.Column.Name, t.Name)
			return nil
		}
		return sqlstate.New(sqlstate.DuplicateColumn, "column %q of relation %q already exists", c.Column.Name, t.Name)
	}
	if err := unchanged(t, c.Column.Name); err != nil {
		return err
	}
	for _, d := range c.Column.Constraints {
		if d.Kind == "PRIMARY KEY" && hasPrimaryKey(t) {
			return sqlstate.New(sqlstate.InvalidTableDefinition, "multiple primary keys for table %q are not allowed", t.Name)
		}
	}
	if err := e.addColumn(t, c.Column); err != nil {
		return err
	}
	col := &t.Columns[len(t.Columns)-1]
	if e.job != nil && col.Type.DomainID != 0 {
		return ErrWhole
	}
	if e.job != nil {
		return e.addColumnLater(t, col)
	}
	if err := e.fillColumn(t, col); err != nil {
		return err
	}
	for _, d := range c.Column.Constraints {
		if err := e.alterAddConstraint(t, d); err != nil {
			return err
		}
	}
	return nil
}

// fillColumn computes a new column for the existing rows.
func (e *Editor) fillColumn(t *catalog.Table, col *catalog.Column) error {
	notNull := col.NotNull
	col.NotNull = false // until that is certain
	var err error
	switch {
	case col.Virtual:
	case col.Computed != "":
		err = e.rewrite(t, map[catalog.ColumnID]string{col.ID: col.Computed})
	case col.Type.DomainID != 0: // even NULL has to be checked, if there are rows
		err = e.rewrite(t, map[catalog.ColumnID]string{col.ID: cmp.Or(col.Default, e.domainDefault(col.Type), "NULL")})
	case col.Default != "" && e.isVolatileDefault(t, col.Default):
		err = e.rewrite(t, map[catalog.ColumnID]string{col.ID: col.Default})
	case col.Default != "":
		col.Missing, err = e.constant(col)
	}
	if err != nil {
		return err
	}
	if err := e.validateStored(t); err != nil {
		return err
	}
	if notNull {
		if err := e.validateNotNull(t, col); err != nil {
			return err
		}
		col.NotNull = true
	}
	return nil
}

// alterAddConstraint adds a constraint of any kind to a table that may have rows.
func (e *Editor) alterAddConstraint(t *catalog.Table, d *tree.ConstraintDef) error {
	switch {
	case isDeferrableUnique(d):
		return e.addConstraint(t, d, true)
	case d.UsingIndex != "":
		return e.constraintUsingIndex(t, d)
	case d.Kind == "PRIMARY KEY":
		return e.alterPrimaryKey(t, d.Columns, d.Buckets, d.Name, true)
	}
	return e.addConstraint(t, d, true)
}

func (e *Editor) validateNotNull(t *catalog.Table, c *catalog.Column) error {
	return e.none(fmt.Sprintf("SELECT 1 FROM [%d AS t] WHERE %s IS NOT DISTINCT FROM NULL LIMIT 1", t.ID, tree.Quote(c.Name)), func(string) error {
		err := sqlstate.New(sqlstate.NotNullViolation, "column %q of relation %q contains null values", c.Name, t.Name)
		err.Table, err.Column = t.Name, c.Name
		return err
	})
}

func (e *Editor) dropColumn(t *catalog.Table, c *tree.DropColumn) error {
	col := t.ColumnNamed(c.Name)
	if col == nil {
		if c.IfExists {
			e.run.Notice("column %q of relation %q does not exist, skipping", c.Name, t.Name)
			return nil
		}
		return sqlstate.New(sqlstate.UndefinedColumn, "column %q of relation %q does not exist", c.Name, t.Name)
	}
	if err := checkNotPartitionKey(t, "drop", c.Name); err != nil {
		return err
	}
	id := col.ID
	if e.session.Postgres && !col.Hidden && inKey(t.Primary(), id) { // the key goes with its column
		if err := e.dropPrimaryKey(t, c.Behavior == "CASCADE"); err != nil {
			return err
		}
	}
	if inKey(t.Primary(), id) || slices.ContainsFunc(t.Primary().Columns, func(k catalog.IndexColumn) bool {
		return slices.Contains(columnsOf(t.Column(k.Column).Computed), c.Name)
	}) {
		return sqlstate.New(sqlstate.InvalidColumnReference, "column %q is referenced by the primary key", c.Name)
	}
	if user := uses(t, c.Name); user != "" && c.Behavior != "CASCADE" {
		return sqlstate.New(sqlstate.DependentObjectsStillExist, "cannot drop column %s of table %s because other objects depend on it", c.Name, t.Name).
			WithDetail("%s depends on it.", user).WithHint("Use DROP ... CASCADE to drop the dependent objects too.")
	}
	if err := cmp.Or(dropTriggersOfColumn(t, col, c.Behavior == "CASCADE"), queryEditor{e, t}.releaseColumn(col, "drop", c.Behavior == "CASCADE")); err != nil {
		return err
	}
	if err := e.dropDependents(t, c.Name); err != nil {
		return err
	}
	col = t.Column(id)
	computed := func(o catalog.Column) bool { return slices.Contains(columnsOf(o.Computed), c.Name) }
	if e.job != nil && slices.ContainsFunc(t.Columns, computed) {
		return ErrWhole
	}
	if e.job != nil {
		if err := e.unreferenced(t, func(f *catalog.ForeignKey) bool { return slices.Contains(f.RefColumns, id) }, false); err != nil {
			return err
		}
		return e.dropColumnLater(t, col)
	}
	for i := 0; i < len(t.ForeignKeys); i++ {
		if slices.Contains(t.ForeignKeys[i].Columns, id) {
			if err := e.dropForeignKey(t, t.ForeignKeys[i].ID); err != nil {
				return err
			}
			i--
		}
	}
	if err := e.unreferenced(t, func(f *catalog.ForeignKey) bool { return slices.Contains(f.RefColumns, id) }, c.Behavior == "CASCADE"); err != nil {
		return err
	}
	if err := e.removeColumn(t, col, c.Behavior == "CASCADE"); err != nil {
		return err
	}
	// A unique index that only stored the column is gone too, and a foreign key may have needed it.
	return e.unreferenced(t, func(f *catalog.ForeignKey) bool { return !uniqueOn(t, f.RefColumns) }, c.Behavior == "CASCADE")
}

// removeColumn removes a column with the indexes, checks, sequences and computed columns that need it.
func (e *Editor) removeColumn(t *catalog.Table, col *catalog.Column, cascade bool) error {
	id, name := col.ID, col.Name
	computed := func(o catalog.Column) bool { return slices.Contains(columnsOf(o.Computed), name) }
	var removed []catalog.Index
	t.Indexes = slices.DeleteFunc(t.Indexes, func(x catalog.Index) bool {
		gone := inKey(&x, id) || slices.Contains(x.Storing, id) || slices.Contains(columnsOf(x.Predicate), name) ||
			slices.ContainsFunc(t.Columns, func(o catalog.Column) bool {
				return computed(o) && (inKey(&x, o.ID) || slices.Contains(x.Storing, o.ID))
			})
		if gone {
			e.Garbage, removed = append(e.Garbage, indexSpan(t, &x)), append(removed, x)
		}
		return gone
	})
	t.Checks = slices.DeleteFunc(t.Checks, func(k catalog.Check) bool { return slices.Contains(k.Columns, id) })
	t.Uniques = slices.DeleteFunc(t.Uniques, uniqueUses(id, name))
	for _, seq := range col.Owns {
		if err := e.dropSequence(seq, t, id, cascade); err != nil {
			return err
		}
	}
	t.Columns = slices.DeleteFunc(t.Columns, func(o catalog.Column) bool { return o.ID == id || computed(o) })
	for i := range removed {
		dropExpressionColumns(t, &removed[i])
	}
	return nil
}

func (e *Editor) alterColumn(t *catalog.Table, c *tree.AlterColumn) error {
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
		return e.addIdentity(t, col, c)
	case "SET IDENTITY", "DROP IDENTITY":
		return e.alterIdentity(t, col, c)
	case "SET DEFAULT":
		if col.Computed != "" {
			return sqlstate.New(sqlstate.SyntaxError, "column %q of relation %q is a generated column", c.Name, t.Name)
		}
		if err := storable(c.Value, "DEFAULT", false); err != nil {
			return err
		}
		if col.Default = tree.String(c.Value); col.Default == "NULL" && col.Type.DomainID == 0 {
			col.Default = ""
		}
		if e.useSequences(t, col, c.Value); t.View != nil {
			return e.checkDefaultType(c.Value, col.Type)
		}
		return e.validateStored(t)
	case "DROP DEFAULT":
		col.Default, col.Sequences = "", slices.Clone(col.Owns)
	case "SET ON UPDATE":
		col.OnUpdate = tree.String(c.Value)
		return e.validateStored(t)
	case "DROP ON UPDATE":
		col.OnUpdate = ""
	case "SET NOT NULL":
		if err := e.validateNotNull(t, col); err != nil {
			return err
		}
		col.NotNull = true
	case "DROP NOT NULL":
		if inKey(cmp.Or(t.DeferrablePrimaryKey(), t.Primary()), col.ID) {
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
		if err := e.alterType(t, col, c); err != nil {
			return err
		}
		return e.changeIdentitySequence(col, nil)
	}
	return nil
}

// alterType changes a column's type: the rows are written anew, unless every value is stored as it was.
func (e *Editor) alterType(t *catalog.Table, col *catalog.Column, c *tree.AlterColumn) error {
	typ, err := e.columnType(col.Name, c.Type)
	if err != nil {
		return err
	}
	if err := cmp.Or(checkNotPartitionKey(t, "alter", col.Name), checkTypeOfTriggerColumn(t, col), queryEditor{e, t}.releaseColumn(col, "alter type of", false)); err != nil {
		if refused := sqlstate.As(err); e.session.Postgres && refused.Code == sqlstate.DependentObjectsStillExist {
			refused.Code = sqlstate.FeatureNotSupported
		}
		return err
	}
	for i := range t.Indexes {
		if x := &t.Indexes[i]; x.Inverted && x.Named()[0].Column == col.ID && !row.Invertible(typ) {
			return sqlstate.New(sqlstate.DatatypeMismatch, "inverted index %q cannot hold values of type %s", x.Name, typ).WithHint("Drop the index first.")
		}
	}
	if err := e.checkForeignKeyTypes(t, col, typ); err != nil {
		return err
	}
	if err := cmp.Or(e.checkNewType(t, col.ID, typ), e.checkIndexedType(t, col.ID, typ)); err != nil {
		return err
	}
	from := col.Type
	value := tree.Quote(col.Name)
	if c.Using != nil {
		value = tree.String(c.Using)
	} else if wider(from, typ) {
		if e.job != nil {
			return ErrWhole
		}
		col.Type = typ
		return nil
	}
	if e.job != nil {
		if c.Using != nil && col.NotNull || typ.HasDomain() || slices.ContainsFunc(t.Indexes, func(x catalog.Index) bool { return x.Deferrable != nil || x.Exclusion != nil || x.Buckets > 0 }) {
			return ErrWhole // it may give NULL, or duplicates that no index rejects
		}
		in := *col
		in.Type = typ
		return e.typeLater(t, in, assigned(value, typ))
	}
	col.Type, col.Missing = typ, nil
	if err := e.rewrite(t, map[catalog.ColumnID]string{col.ID: value}); err != nil {
		return err
	}
	if err := e.revalidateIndexConstraints(t); err != nil {
		return err
	}
	for _, dependent := range dependents(t, col.Name) {
		if err := e.validateColumn(t, dependent); err != nil {
			return err
		}
	}
	return e.validateColumn(t, col)
}

// wider reports that each value of a type is one of the other, and stored in the same way.
func wider(from, to *types.Type) bool {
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

// dropConstraint removes a constraint. A key that a foreign key needs is removed only with CASCADE.
func (e *Editor) dropConstraint(t *catalog.Table, c *tree.DropConstraint) error {
	if i := slices.IndexFunc(t.Indexes, func(x catalog.Index) bool { return x.Name == c.Name && (x.IsUnique() || x.Exclusion != nil) }); i == 0 && !hasHiddenKey(t) {
		return e.dropPrimaryKey(t, c.Behavior == "CASCADE")
	} else if i > 0 && t.Indexes[i].State == catalog.Public {
		return e.removeIndex(t, i, c.Behavior == "CASCADE")
	}
	switch k := constraint(t, c.Name).(type) {
	case *catalog.Check:
		id := k.ID
		t.Checks = slices.DeleteFunc(t.Checks, func(o catalog.Check) bool { return o.ID == id })
	case *catalog.Unique:
		id := k.ID
		t.Uniques = slices.DeleteFunc(t.Uniques, func(o catalog.Unique) bool { return o.ID == id })
		return e.unreferenced(t, func(f *catalog.ForeignKey) bool { return !uniqueOn(t, f.RefColumns) }, c.Behavior == "CASCADE")
	case *catalog.ForeignKey:
		return e.dropForeignKey(t, k.ID)
	case *catalog.TriggerDef:
		removeTrigger(t, k.ID)
	default:
		if c.IfExists {
			e.run.Notice("constraint %q of relation %q does not exist, skipping", c.Name, t.Name)
			return nil
		}
		return sqlstate.New(sqlstate.UndefinedObject, "constraint %q of relation %q does not exist", c.Name, t.Name)
	}
	return nil
}

func (e *Editor) validate(t *catalog.Table, c *tree.ValidateConstraint) error {
	var err error
	switch k := constraint(t, c.Name).(type) {
	case *catalog.Check:
		err, k.Valid = e.validateCheck(t, k), true
	case *catalog.Unique:
		var names []string
		for _, id := range k.Columns {
			names = append(names, t.Column(id).Name)
		}
		err, k.Valid = e.validateUnique(t, k, names), true
	case *catalog.ForeignKey:
		err, k.Valid = e.validateForeignKey(t, k), true
	default:
		if !slices.ContainsFunc(t.Indexes, func(x catalog.Index) bool { return x.Name == c.Name }) {
			err = sqlstate.New(sqlstate.UndefinedObject, "constraint %q of relation %q does not exist", c.Name, t.Name)
		} else if e.session.Postgres {
			err = sqlstate.New(sqlstate.WrongObjectType, "constraint %q of relation %q is not a foreign key or check constraint", c.Name, t.Name)
		}
	}
	return err
}
