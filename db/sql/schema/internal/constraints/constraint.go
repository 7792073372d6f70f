package constraints

import (
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/indexes"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/sqltext"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/schema/internal/validate"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// IsNameTaken reports whether the name of a new constraint conflicts with one in t. A check or foreign key
// may share its name with a non-unique index. This holds in both dialects, so that SHOW CREATE is valid in both.
func IsNameTaken(t *catalog.Table, d *tree.ConstraintDef) bool {
	if d.Name == "" {
		return false
	}
	if tabledesc.ConstraintNamed(t, d.Name) != nil {
		return true
	}
	x := t.IndexNamed(d.Name)
	if x != nil && !x.IsUnique() && x.Exclusion == nil && (d.Ref != nil || d.Check != nil) {
		return false
	}
	return tabledesc.FreeName(t, d.Name) != d.Name
}

// Add adds a constraint other than a primary key, if its name is free. If rows is set, existing rows must satisfy it.
func Add(e *ddl.Statement, t *catalog.Table, d *tree.ConstraintDef, rows bool) error {
	if e.Job != nil && d.NotValid {
		return ddl.ErrWhole
	}
	if IsNameTaken(t, d) {
		return sqlstate.New(sqlstate.DuplicateObject, "duplicate constraint name: %q", d.Name).At(d.Position())
	}
	if IsDeferrableUnique(d) {
		return addDeferrableUnique(e, t, d, rows)
	}
	switch d.Kind {
	case "UNIQUE":
		return addUnique(e, t, d, rows)
	case "EXCLUDE":
		return addExclusion(e, t, d, rows)
	case "CHECK":
		return addCheck(e, t, d, rows)
	case "FOREIGN KEY":
		return AddForeignKey(e, t, d, rows)
	}
	return sqlstate.New(sqlstate.FeatureNotSupported, "%s constraints are not supported yet", d.Kind)
}

func resolveColumns(t *catalog.Table, list []tree.IndexElem) (ids []catalog.ColumnID, names []string, err error) {
	for _, c := range list {
		col := t.ColumnNamed(c.Name)
		if col == nil {
			return nil, nil, sqlstate.New(sqlstate.UndefinedColumn, "column %q does not exist", c.Name).At(c.Position())
		}
		ids = append(ids, col.ID)
		names = append(names, c.Name)
	}
	return ids, names, nil
}

// addUnique adds a unique constraint, with or without an index. If rows is not set, the table is
// new and the caller compiles its expressions.
func addUnique(e *ddl.Statement, t *catalog.Table, d *tree.ConstraintDef, rows bool) error {
	if d.NoIndex {
		ids, names, err := resolveColumns(t, d.Columns)
		if err != nil {
			return err
		}
		u := catalog.Unique{ID: t.NextConstraint, Name: d.Name, Columns: ids, State: catalog.Public, Valid: !d.NotValid}
		if u.Name == "" {
			u.Name = tabledesc.FreeName(t, "unique_"+strings.Join(names, "_"))
		}
		if d.Predicate != nil {
			if err := sqltext.CheckStorable(d.Predicate, "index predicates", true); err != nil {
				return err
			}
			if err := sqltext.Dequalify(e.Catalog, t, d.Predicate); err != nil {
				return err
			}
			if u.Predicate, err = e.BindImmutable(build.Site{Table: t}, d.Predicate, "index predicate"); err != nil {
				return err
			}
		}
		if rows {
			if err := validate.Predicate(e, t, u.Predicate); err != nil {
				return err
			}
		}
		t.NextConstraint++
		later := validateLater(e, t, rows, &u.State, &u.Valid, &u.Job)
		if later {
			t.Uniques = append(t.Uniques, u)
			return nil
		}
		if rows && u.Valid {
			if err := e.Preview(t); err != nil {
				return err
			}
			if err := validate.Unique(e, t, &u, names); err != nil {
				return err
			}
		}
		// The constraint is added only now, so that the validation could not rely on it.
		t.Uniques = append(t.Uniques, u)
		return nil
	}
	def := &tree.IndexDef{Name: d.Name, Unique: true, Columns: d.Columns, Storing: d.Storing, Predicate: d.Predicate, NullsNotDistinct: d.NullsNotDistinct, Buckets: d.Buckets}
	if def.Name == "" && e.Session.Postgres {
		def.Name = indexes.GenerateName(e.Catalog, t, d.Columns, d.Storing, "key")
	}
	x, err := indexes.Add(e, t, def)
	if err != nil {
		return err
	}
	x.Constraint = true
	if rows {
		return indexes.Backfill(e, t, x.ID)
	}
	return nil
}

func addCheck(e *ddl.Statement, t *catalog.Table, d *tree.ConstraintDef, rows bool) error {
	if err := sqltext.CheckStorable(d.Check, "CHECK", true); err != nil {
		return err
	}
	if err := sqltext.Dequalify(e.Catalog, t, d.Check); err != nil {
		return err
	}
	c := catalog.Check{ID: t.NextConstraint, Name: d.Name, Expr: e.Bind(build.Site{Table: t}, d.Check), State: catalog.Public, Valid: !d.NotValid || !rows && e.Session.Postgres, NoInherit: d.NoInherit}
	name := "check"
	for _, n := range sqltext.ColumnNames(d.Check) {
		if col := t.ColumnNamed(n); col != nil && !slices.Contains(c.Columns, col.ID) {
			c.Columns = append(c.Columns, col.ID)
			name += "_" + n
		}
	}
	switch {
	case c.Name != "":
	case !e.Session.Postgres:
		c.Name = tabledesc.FreeName(t, name)
	case len(c.Columns) == 1:
		c.Name = constraintName(e.Catalog, t, []string{t.Column(c.Columns[0]).Name}, "check")
	default:
		c.Name = constraintName(e.Catalog, t, nil, "check")
	}
	t.NextConstraint++
	valid := c.Valid
	later := validateLater(e, t, rows, &c.State, &c.Valid, &c.Job)
	c.Valid = c.Valid && !rows // plans rest on constraints that hold
	t.Checks = append(t.Checks, c)
	if !rows {
		return nil
	}
	if err := validate.Expressions(e, t); err != nil || !valid || later {
		return err
	}
	if err := validate.Check(e, t, &c); err != nil {
		return err
	}
	t.Checks[len(t.Checks)-1].Valid = true
	return nil
}

// validateLater hands a new constraint to the job, if there is one and existing rows must be
// checked, and reports whether it did. Writers enforce the constraint meanwhile.
func validateLater(e *ddl.Statement, t *catalog.Table, rows bool, state *catalog.State, valid *bool, job *int64) bool {
	if e.Job == nil || !rows || !*valid {
		return false
	}
	*state = catalog.WriteOnly
	*valid = false
	*job = e.Job.ID
	e.Job.Tables = []catalog.ID{t.ID}
	return true
}

// constraintName returns PostgreSQL's name for a constraint of t.
func constraintName(c *lookup.Catalog, t *catalog.Table, columns []string, label string) string {
	return lookup.GeneratedName(t.Name, columns, label, func(n string) bool { return indexes.ConstraintNameTaken(c, t, n) })
}
