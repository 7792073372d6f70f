package schema

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

var actions = map[string]catalog.Action{"": catalog.NoAction, "NO ACTION": catalog.NoAction, "RESTRICT": catalog.Restrict,
	"CASCADE": catalog.Cascade, "SET NULL": catalog.SetNull, "SET DEFAULT": catalog.SetDefault}

func (e *Editor) addForeignKey(t *catalog.Table, d *tree.ConstraintDef, rows bool) error {
	ids, names, err := e.columns(t, d.Columns)
	if err != nil {
		return err
	}
	parent, err := e.parent(t, d.Ref)
	if err != nil {
		return err
	}
	f := catalog.ForeignKey{ID: t.NextConstraint, Name: d.Name, Columns: ids, RefTable: parent.ID, Full: d.Ref.Match == "FULL",
		OnDelete: actions[d.Ref.OnDelete], OnUpdate: actions[d.Ref.OnUpdate], State: catalog.Public, Valid: !d.NotValid}
	setDeferrable(&f, d.Deferrable)
	if f.Kept, err = keptColumns(names, d.Ref.SetColumns); err != nil {
		return err
	}
	for _, n := range d.Ref.Columns {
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
		if hasHiddenKey(parent) {
			return sqlstate.New(sqlstate.UndefinedObject, "there is no primary key for referenced table %q", parent.Name)
		}
		for _, c := range parent.Primary().Named() {
			f.RefColumns = append(f.RefColumns, c.Column)
		}
	}
	if f.Name == "" && e.session.Postgres {
		f.Name = e.constraintName(t, names, "fkey")
	} else if f.Name == "" {
		f.Name = free(t, "fk_"+names[0]+"_ref_"+parent.Name)
	}
	if err := checkNotDeferrable(parent, f.RefColumns); err != nil {
		return err
	}
	if err := e.fits(t, parent, &f); err != nil {
		return err
	}
	if err := e.indexForeignKey(t, &f, names, rows); err != nil {
		return err
	}
	t.NextConstraint++
	valid := f.Valid && !e.later(t, rows, &f.State, &f.Valid, &f.Job)
	f.Valid = valid && !rows // plans rest on constraints that hold
	if f.Job != 0 {
		e.job.AddsForeignKey = true
	}
	t.ForeignKeys = append(t.ForeignKeys, f)
	parent.References = append(parent.References, catalog.Reference{Table: t.ID, Constraint: f.ID})
	if parent != t {
		if err := e.saveTable(parent); err != nil {
			return err
		}
	}
	if rows && valid {
		if err := e.preview(t); err != nil {
			return err
		}
		if err := e.validateForeignKey(t, &f); err != nil {
			return err
		}
		t.ForeignKeys[len(t.ForeignKeys)-1].Valid = true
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
func (e *Editor) indexForeignKey(t *catalog.Table, f *catalog.ForeignKey, names []string, rows bool) error {
	if slices.ContainsFunc(t.Indexes, func(x catalog.Index) bool {
		if x.Predicate != "" || len(x.Named()) < len(f.Columns) {
			return false
		}
		return !slices.ContainsFunc(x.Named()[:len(f.Columns)], func(c catalog.IndexColumn) bool { return !slices.Contains(f.Columns, c.Column) })
	}) {
		return nil
	}
	d := &tree.IndexDef{Name: t.Name + "_auto_index_" + f.Name}
	if e.session.Postgres { // the user cannot see the index that may have the name
		d.Name = free(t, d.Name)
	}
	for _, n := range names {
		d.Columns = append(d.Columns, tree.IndexElem{Name: n})
	}
	x, err := e.addIndex(t, d)
	if err != nil {
		return err
	}
	if x.Automatic = true; !rows {
		return nil
	}
	return e.backfill(t, x.ID)
}

// parent returns the table that is referred to, to be changed: t itself if it is that.
func (e *Editor) parent(t *catalog.Table, r *tree.Reference) (*catalog.Table, error) {
	p, err := e.Table(r.Table)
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
	if err := e.Check(p, catalog.References); err != nil {
		return nil, err
	}
	return e.modifyTable(p)
}

// fits fails if a foreign key's columns can not refer to those of the other table.
func (e *Editor) fits(t, parent *catalog.Table, f *catalog.ForeignKey) error {
	if len(f.Columns) != len(f.RefColumns) {
		return sqlstate.New(sqlstate.InvalidForeignKey, "%d columns must reference exactly %d columns in referenced table (found %d)", len(f.Columns), len(f.Columns), len(f.RefColumns))
	}
	for _, id := range f.Columns {
		c := t.Column(id)
		assigns := f.OnUpdate >= catalog.Cascade || f.OnDelete > catalog.Cascade
		if c.Computed != "" && (!e.session.Postgres || c.Virtual || assigns) {
			return sqlstate.New(sqlstate.InvalidForeignKey, "computed column %q cannot be a foreign key reference", c.Name)
		}
		if e.session.Postgres {
			continue // PostgreSQL accepts such actions, and reports the NULL when one is carried out
		}
		null := c.NotNull && (f.OnDelete == catalog.SetNull || f.OnUpdate == catalog.SetNull)
		if null {
			return sqlstate.New(sqlstate.InvalidForeignKey, "cannot add a SET NULL cascading action on column %q which has a NOT NULL constraint", tree.String(e.FullName(t))+"."+c.Name)
		}
		if c.NotNull && c.Default == "" && (f.OnDelete == catalog.SetDefault || f.OnUpdate == catalog.SetDefault) {
			return sqlstate.New(sqlstate.InvalidForeignKey, "cannot add a SET DEFAULT cascading action on column %q which has a NOT NULL constraint and a NULL default expression", tree.String(e.FullName(t))+"."+c.Name)
		}
	}
	for i, id := range f.Columns {
		from, to := t.Column(id), parent.Column(f.RefColumns[i])
		if !types.Equivalent(from.Type.WithCollation(nil), to.Type.WithCollation(nil)) || !collationsAgree(from.Type, to.Type) {
			return sqlstate.New(sqlstate.DatatypeMismatch, "type of %q (%s) does not match foreign key %q.%q (%s)",
				from.Name, strings.ToLower(from.Type.SQL()), parent.Name, to.Name, strings.ToLower(to.Type.SQL()))
		}
	}
	if !uniqueOn(parent, f.RefColumns) {
		return sqlstate.New(sqlstate.InvalidForeignKey, "there is no unique constraint matching given keys for referenced table %q", parent.Name)
	}
	return nil
}

// uniqueOn reports that no two rows agree in exactly these columns.
func uniqueOn(t *catalog.Table, ids []catalog.ColumnID) bool {
	for i := range t.Indexes {
		x := &t.Indexes[i]
		if x.Unique && x.Predicate == "" && !(x.Invalid && t.PartitionKey != nil) && x.State == catalog.Public && len(x.Named()) == len(ids) &&
			!slices.ContainsFunc(x.Named(), func(c catalog.IndexColumn) bool { return !slices.Contains(ids, c.Column) }) {
			return true
		}
	}
	return slices.ContainsFunc(t.Uniques, func(u catalog.Unique) bool {
		return u.Predicate == "" && len(u.Columns) == len(ids) && !slices.ContainsFunc(u.Columns, func(c catalog.ColumnID) bool { return !slices.Contains(ids, c) })
	})
}

func (e *Editor) validateForeignKey(t *catalog.Table, f *catalog.ForeignKey) error {
	return e.validateForeignKeyWhere(t, f, "true")
}

// validateForeignKeyWhere checks the rows of t, under the alias c, for which a condition holds.
func (e *Editor) validateForeignKeyWhere(t *catalog.Table, f *catalog.ForeignKey, where string) error {
	parent, err := e.TableByID(f.RefTable)
	if err != nil {
		return err
	}
	var names, notNull, equal []string
	for i, id := range f.Columns {
		n := tree.Quote(t.Column(id).Name)
		names = append(names, n)
		notNull = append(notNull, "c."+n+" IS NOT NULL")
		equal = append(equal, "c."+n+" = p."+tree.Quote(parent.Column(f.RefColumns[i]).Name))
	}
	fail := func(values string) error {
		err := sqlstate.New(sqlstate.ForeignKeyViolation, "insert or update on table %q violates foreign key constraint %q", t.Name, f.Name).
			WithDetail("Key (%s)=(%s) is not present in table %q.", strings.Join(names, ", "), values, parent.Name)
		err.Table, err.Constraint = t.Name, f.Name
		return err
	}
	all := strings.Join(notNull, " AND ")
	if f.Full {
		some := strings.Join(notNull, " OR ")
		err := e.none(fmt.Sprintf("SELECT c.%s FROM [%d AS c] WHERE (%s) AND (%s) AND NOT (%s) LIMIT 1", strings.Join(names, ", c."), t.ID, where, some, all), fail)
		if err != nil {
			return err
		}
	}
	return e.none(fmt.Sprintf("SELECT c.%s FROM [%d AS c] WHERE (%s) AND %s AND NOT EXISTS (SELECT 1 FROM %s WHERE %s) LIMIT 1",
		strings.Join(names, ", c."), t.ID, where, all, e.keySource(parent, "p"), strings.Join(equal, " AND ")), fail)
}

// dropForeignKey removes a foreign key, and the mark of it at the other table.
func (e *Editor) dropForeignKey(t *catalog.Table, id catalog.ConstraintID) error {
	i := slices.IndexFunc(t.ForeignKeys, func(f catalog.ForeignKey) bool { return f.ID == id })
	if i < 0 {
		return nil
	}
	f := t.ForeignKeys[i]
	t.ForeignKeys = slices.Delete(t.ForeignKeys, i, i+1)
	parent := t
	if f.RefTable != t.ID {
		if o := e.snap.objects[f.RefTable]; o == nil || o.Table.Dropped {
			return nil
		}
		var err error
		if parent, err = e.modifyTable(&catalog.Table{Header: catalog.Header{ID: f.RefTable}}); err != nil {
			return err
		}
	}
	parent.References = slices.DeleteFunc(parent.References, func(r catalog.Reference) bool { return r.Table == t.ID && r.Constraint == id })
	if parent == t {
		return nil
	}
	return e.saveTable(parent)
}

// hasHiddenKey reports whether a table was created without a primary key.
func hasHiddenKey(t *catalog.Table) bool {
	key := t.Primary().Named()
	return len(key) == 1 && t.Column(key[0].Column).Hidden && strings.HasPrefix(t.Column(key[0].Column).Name, "rowid")
}

// eachForeignKey calls fn for the foreign keys that have a column of t on either side.
func (e *Editor) eachForeignKey(t *catalog.Table, col catalog.ColumnID, fn func(child, parent *catalog.Table, f *catalog.ForeignKey) error) error {
	table := func(id catalog.ID) (*catalog.Table, error) {
		if id == t.ID {
			return t, nil
		}
		return e.TableByID(id)
	}
	var refs []catalog.Reference
	for _, f := range t.ForeignKeys {
		refs = append(refs, catalog.Reference{Table: t.ID, Constraint: f.ID})
	}
	for _, r := range append(refs, t.References...) {
		child, err := table(r.Table)
		if err != nil {
			return err
		}
		i := slices.IndexFunc(child.ForeignKeys, func(f catalog.ForeignKey) bool { return f.ID == r.Constraint })
		if i < 0 {
			continue
		}
		f := &child.ForeignKeys[i]
		parent, err := table(f.RefTable)
		if err == nil && (child == t && slices.Contains(f.Columns, col) || parent == t && slices.Contains(f.RefColumns, col)) {
			err = fn(child, parent, f)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// checkForeignKeyTypes fails if a foreign key cannot compare col once it has another type. A key
// that a job is still adding must also meet the stricter rule of fits, since it takes effect later.
func (e *Editor) checkForeignKeyTypes(t *catalog.Table, col *catalog.Column, typ *types.Type) error {
	return e.eachForeignKey(t, col.ID, func(child, parent *catalog.Table, f *catalog.ForeignKey) error {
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
				return unfinishedForeignKey(child)
			}
		}
		return nil
	})
}

func comparableTypes(a, b *types.Type) bool {
	return (builtins.CastAllowed(a, b, types.Implicit) || builtins.CastAllowed(b, a, types.Implicit)) && collationsAgree(a, b)
}

func unfinishedForeignKey(child *catalog.Table) error {
	return sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "a schema change is under way for a foreign key of table %q", child.Name).
		WithHint("Run the statement again when SHOW JOBS lists that change as finished.")
}
