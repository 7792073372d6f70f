package constraints

import (
	"cmp"
	"slices"
	"strings"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/indexes"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/schema/internal/validate"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

var actions = map[string]catalog.Action{"": catalog.NoAction, "NO ACTION": catalog.NoAction, "RESTRICT": catalog.Restrict,
	"CASCADE": catalog.Cascade, "SET NULL": catalog.SetNull, "SET DEFAULT": catalog.SetDefault}

// AddForeignKey adds a foreign key to t, and saves its back reference in the referenced table. If
// rows is set, existing rows are validated now or by the job.
func AddForeignKey(e *ddl.Statement, t *catalog.Table, d *tree.ConstraintDef, rows bool) error {
	ids, names, err := resolveColumns(t, d.Columns)
	if err != nil {
		return err
	}
	parent, err := modifyReferenced(e, t, d.Ref)
	if err != nil {
		return err
	}
	if e.Job != nil && validate.ForcedPolicies(e, t, parent) {
		return ddl.ErrWhole // policies can depend on the session, which a job lacks
	}
	f := catalog.ForeignKey{ID: t.NextConstraint, Name: d.Name, Columns: ids, RefTable: parent.ID, Full: d.Ref.Match == "FULL",
		OnDelete: actions[d.Ref.OnDelete], OnUpdate: actions[d.Ref.OnUpdate], State: catalog.Public, Valid: !d.NotValid}
	tabledesc.SetDeferrable(&f, d.Deferrable)
	if f.Kept, err = keptColumns(names, d.Ref.SetColumns); err != nil {
		return err
	}
	if err := setReferencedColumns(&f, parent, d.Ref.Columns); err != nil {
		return err
	}
	if f.Name == "" && e.Session.Postgres {
		f.Name = constraintName(e.Catalog, t, names, "fkey")
	} else if f.Name == "" {
		f.Name = tabledesc.FreeName(t, "fk_"+names[0]+"_ref_"+parent.Name)
	}
	if err := checkNotDeferrable(parent, f.RefColumns); err != nil {
		return err
	}
	if err := checkReference(e, t, parent, &f); err != nil {
		return err
	}
	if err := indexForeignKey(e, t, &f, names, rows); err != nil {
		return err
	}
	t.NextConstraint++
	later := validateLater(e, t, rows, &f.State, &f.Valid, &f.Job)
	valid := f.Valid && !later
	f.Valid = valid && !rows // plans rest on constraints that hold
	if f.Job != 0 {
		e.Job.AddsForeignKey = true
	}
	t.ForeignKeys = append(t.ForeignKeys, f)
	parent.References = append(parent.References, catalog.Reference{Table: t.ID, Constraint: f.ID})
	// With a self-reference both ends are in t, which the caller saves.
	if parent != t {
		if err := e.SaveTable(parent); err != nil {
			return err
		}
	}
	if rows && valid {
		if err := e.Preview(t); err != nil {
			return err
		}
		if err := validate.NewForeignKey(e, t, &f); err != nil {
			return err
		}
		t.ForeignKeys[len(t.ForeignKeys)-1].Valid = true
	}
	return nil
}

// setReferencedColumns sets f.RefColumns to the named columns of parent, or else to its primary key.
func setReferencedColumns(f *catalog.ForeignKey, parent *catalog.Table, names []string) error {
	for _, n := range names {
		col := parent.ColumnNamed(n)
		if col == nil {
			return sqlstate.New(sqlstate.UndefinedColumn, "column %q referenced in foreign key constraint does not exist", n)
		}
		f.RefColumns = append(f.RefColumns, col.ID)
	}
	if len(f.RefColumns) == 0 {
		if parent.DeferrablePrimaryKey() != nil {
			return sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "cannot use a deferrable primary key for referenced table %q", parent.Name)
		}
		if tabledesc.HasHiddenKey(parent) {
			return sqlstate.New(sqlstate.UndefinedObject, "there is no primary key for referenced table %q", parent.Name)
		}
		for _, c := range parent.Primary().Named() {
			f.RefColumns = append(f.RefColumns, c.Column)
		}
	}
	return nil
}

// keptColumns returns ForeignKey.Kept for the column list of ON DELETE, which may be nil.
func keptColumns(key, set []string) (kept []int, err error) {
	for _, name := range set {
		if !slices.Contains(key, name) {
			return nil, sqlstate.New(sqlstate.InvalidColumnReference, "column %q referenced in ON DELETE SET action must be part of foreign key", name)
		}
	}
	for i, name := range key {
		if set != nil && !slices.Contains(set, name) {
			kept = append(kept, i)
		}
	}
	return kept, nil
}

// indexForeignKey makes an index of the referring columns, unless one begins with them: a change of the other
// table has to find the rows that refer to it.
func indexForeignKey(e *ddl.Statement, t *catalog.Table, f *catalog.ForeignKey, names []string, rows bool) error {
	if slices.ContainsFunc(t.Indexes, func(x catalog.Index) bool {
		if x.Predicate != "" || len(x.Named()) < len(f.Columns) {
			return false
		}
		return !slices.ContainsFunc(x.Named()[:len(f.Columns)], func(c catalog.IndexColumn) bool { return !slices.Contains(f.Columns, c.Column) })
	}) {
		return nil
	}
	d := &tree.IndexDef{Name: t.Name + "_auto_index_" + f.Name}
	if e.Session.Postgres { // the user cannot see the index that may have the name
		d.Name = tabledesc.FreeName(t, d.Name)
	}
	for _, n := range names {
		d.Columns = append(d.Columns, tree.IndexElem{Name: n})
	}
	x, err := indexes.Add(e, t, d)
	if err != nil {
		return err
	}
	x.Automatic = true
	if !rows {
		return nil
	}
	return indexes.Backfill(e, t, x.ID)
}

// modifyReferenced returns a modifiable copy of the referenced table, or t for a self-reference.
func modifyReferenced(e *ddl.Statement, t *catalog.Table, r *tree.Reference) (*catalog.Table, error) {
	p, err := e.Catalog.Table(r.Table)
	if err != nil {
		return nil, err
	}
	if p.ID == t.ID {
		return t, nil
	}
	if p.Kind != catalog.TableKind {
		return nil, sqlstate.New(sqlstate.WrongObjectType, "referenced relation %q is not a table", p.Name)
	}
	if p.Temporary != t.Temporary {
		return nil, sqlstate.New(sqlstate.InvalidTableDefinition, "constraints on permanent tables may reference only permanent tables, and those on temporary tables only temporary ones")
	}
	if err := checkMayReference(e, p, r.Columns); err != nil {
		return nil, err
	}
	return e.ModifyTable(p)
}

// checkMayReference requires REFERENCES on a table, or on each of the referenced columns.
func checkMayReference(e *ddl.Statement, parent *catalog.Table, names []string) error {
	err := e.Catalog.Check(parent, catalog.References)
	var key catalog.ForeignKey
	if err == nil || setReferencedColumns(&key, parent, names) != nil {
		return err
	}
	for _, id := range key.RefColumns {
		if !e.Catalog.MayUseColumn(parent, id, catalog.References) {
			return err
		}
	}
	return nil
}

// checkReference fails if a foreign key's columns can not refer to those of the other table.
func checkReference(e *ddl.Statement, t, parent *catalog.Table, f *catalog.ForeignKey) error {
	if len(f.Columns) != len(f.RefColumns) {
		return sqlstate.New(sqlstate.InvalidForeignKey, "%d columns must reference exactly %d columns in referenced table (found %d)", len(f.Columns), len(f.Columns), len(f.RefColumns))
	}
	for _, id := range f.Columns {
		c := t.Column(id)
		assigns := f.OnUpdate >= catalog.Cascade || f.OnDelete > catalog.Cascade
		if c.Computed != "" && (!e.Session.Postgres || c.Virtual || assigns) {
			return sqlstate.New(sqlstate.InvalidForeignKey, "computed column %q cannot be a foreign key reference", c.Name)
		}
		if e.Session.Postgres {
			continue // PostgreSQL accepts such actions, and reports the NULL when one is carried out
		}
		null := c.NotNull && (f.OnDelete == catalog.SetNull || f.OnUpdate == catalog.SetNull)
		if null {
			return sqlstate.New(sqlstate.InvalidForeignKey, "cannot add a SET NULL cascading action on column %q which has a NOT NULL constraint", tree.String(e.Catalog.FullName(t))+"."+c.Name)
		}
		if c.NotNull && c.Default == "" && (f.OnDelete == catalog.SetDefault || f.OnUpdate == catalog.SetDefault) {
			return sqlstate.New(sqlstate.InvalidForeignKey, "cannot add a SET DEFAULT cascading action on column %q which has a NOT NULL constraint and a NULL default expression", tree.String(e.Catalog.FullName(t))+"."+c.Name)
		}
	}
	for i, id := range f.Columns {
		from, to := t.Column(id), parent.Column(f.RefColumns[i])
		if !types.Equivalent(from.Type.WithCollation(nil), to.Type.WithCollation(nil)) || !collationsAgree(from.Type, to.Type) {
			return sqlstate.New(sqlstate.DatatypeMismatch, "type of %q (%s) does not match foreign key %q.%q (%s)",
				from.Name, strings.ToLower(from.Type.SQL()), parent.Name, to.Name, strings.ToLower(to.Type.SQL()))
		}
	}
	// Rows may still violate a constraint that has not been validated.
	validated := *parent
	validated.Uniques = slices.DeleteFunc(slices.Clone(parent.Uniques), func(u catalog.Unique) bool { return !u.Valid })
	if !tabledesc.UniqueOn(&validated, f.RefColumns) {
		return sqlstate.New(sqlstate.InvalidForeignKey, "there is no unique constraint matching given keys for referenced table %q", parent.Name)
	}
	return nil
}

// DropForeignKey removes a foreign key, and the mark of it at the other table.
func DropForeignKey(e *ddl.Statement, t *catalog.Table, id catalog.ConstraintID) error {
	i := slices.IndexFunc(t.ForeignKeys, func(f catalog.ForeignKey) bool { return f.ID == id })
	if i < 0 {
		return nil
	}
	f := t.ForeignKeys[i]
	t.ForeignKeys = slices.Delete(t.ForeignKeys, i, i+1)
	parent := t
	if f.RefTable != t.ID {
		// The same statement may have dropped the referenced table already.
		if o := e.Catalog.Descriptor(f.RefTable); o == nil || o.Table.Dropped {
			return nil
		}
		var err error
		if parent, err = e.ModifyTable(&catalog.Table{Header: catalog.Header{ID: f.RefTable}}); err != nil {
			return err
		}
	}
	parent.References = slices.DeleteFunc(parent.References, func(r catalog.Reference) bool { return r.Table == t.ID && r.Constraint == id })
	if parent == t {
		return nil
	}
	return e.SaveTable(parent)
}

// CheckForeignKeyTypes fails if a foreign key cannot compare col once it has another type. A key
// that a job is still adding must also meet the stricter rule of checkReference, since it takes effect later.
func CheckForeignKeyTypes(c *lookup.Catalog, t *catalog.Table, col *catalog.Column, typ *types.Type) error {
	return validate.EachForeignKey(c, t, col.ID, func(child, parent *catalog.Table, f *catalog.ForeignKey) error {
		for i, id := range f.Columns {
			from, to := child.Column(id), parent.Column(f.RefColumns[i])
			other := from
			if from == col {
				other = to
			} else if to != col {
				continue
			}
			if other != col && !comparableTypes(typ, other.Type) {
				return sqlstate.New(sqlstate.DatatypeMismatch, "foreign key constraint %q cannot be implemented", f.Name).
					WithDetail("Key columns %q and %q would be of incompatible types: %s and %s.", col.Name, other.Name, typ, other.Type)
			}
			if other != col && f.Job != 0 && !types.Equivalent(typ.WithCollation(nil), other.Type.WithCollation(nil)) {
				return UnfinishedForeignKey(child)
			}
		}
		return nil
	})
}

func comparableTypes(a, b *types.Type) bool {
	return (builtins.CastAllowed(a, b, types.Implicit) || builtins.CastAllowed(b, a, types.Implicit)) && collationsAgree(a, b)
}

// UnfinishedForeignKey returns the error for a change that must wait for the job of a foreign key.
func UnfinishedForeignKey(child *catalog.Table) error {
	return sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "a schema change is under way for a foreign key of table %q", child.Name).
		WithHint("Run the statement again when SHOW JOBS lists that change as finished.")
}

// collationsAgree reports whether the two ends of a foreign key can be compared, and agree on which values are equal.
func collationsAgree(a, b *types.Type) bool {
	x, y := a.Collation(), b.Collation()
	return types.SameCollation(a, b) || (x == nil || y == nil) && !cmp.Or(x, y).Nondeterministic
}
