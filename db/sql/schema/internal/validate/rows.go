package validate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"simulacrum/db/rules"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/sqltext"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// Column checks the constraints on a column again after its values were rewritten: a
// cast may round them, and USING may change them at will.
func Column(e *ddl.Statement, t *catalog.Table, col *catalog.Column) error {
	if col.NotNull {
		nullable := *t // the optimizer would conclude from NOT NULL that there is no NULL
		nullable.Columns = slices.Clone(t.Columns)
		nullable.Column(col.ID).NotNull = false
		if err := e.Preview(&nullable); err != nil {
			return err
		}
		if err := NotNull(e, t, col); err != nil {
			return err
		}
		if err := e.Preview(t); err != nil {
			return err
		}
	}
	for i := range t.Checks {
		if c := &t.Checks[i]; c.Valid && slices.Contains(c.Columns, col.ID) {
			if err := Check(e, t, c); err != nil {
				return err
			}
		}
	}
	for _, u := range t.Uniques {
		if u.Valid && slices.Contains(u.Columns, col.ID) {
			if err := Constraint(e, t, &tree.ValidateConstraint{Name: u.Name}); err != nil {
				return err
			}
		}
	}
	return EachForeignKey(e.Catalog, t, col.ID, func(child, _ *catalog.Table, f *catalog.ForeignKey) error {
		if !f.Valid {
			return nil
		}
		return ForeignKey(e, child, f)
	})
}

// AllAcrossRegions checks the unique indexes of a REGIONAL BY ROW table after its rows were
// rewritten. Writing the entries finds only duplicates within one region. The caller must preview t afterwards.
func AllAcrossRegions(e *ddl.Statement, t *catalog.Table) error {
	indexes := t.Across()
	if len(indexes) == 0 {
		return nil
	}
	perRegion := *t // the optimizer treats such an index as a key, and must not assume what the query checks
	perRegion.Indexes = slices.Clone(t.Indexes)
	for i := range perRegion.Indexes {
		perRegion.Indexes[i].Implicit = 0
	}
	if err := e.Preview(&perRegion); err != nil {
		return err
	}
	for _, x := range indexes {
		if err := UniqueAcrossRegions(e, t, x); err != nil {
			return err
		}
	}
	return nil
}

// NotNull returns an error if a row has NULL in a column.
func NotNull(e *ddl.Statement, t *catalog.Table, c *catalog.Column) error {
	// IS NULL would also match a composite value whose fields are all NULL.
	return NoRows(e.Runner, fmt.Sprintf("SELECT 1 FROM [%d AS t] WHERE %s IS NOT DISTINCT FROM NULL LIMIT 1", t.ID, tree.Quote(c.Name)), func(string) error {
		err := sqlstate.New(sqlstate.NotNullViolation, "column %q of relation %q contains null values", c.Name, t.Name)
		err.Table = t.Name
		err.Column = c.Name
		return err
	})
}

// Constraint runs VALIDATE CONSTRAINT.
func Constraint(e *ddl.Statement, t *catalog.Table, c *tree.ValidateConstraint) error {
	var err error
	switch k := tabledesc.ConstraintNamed(t, c.Name).(type) {
	case *catalog.Check:
		err = Check(e, t, k)
		k.Valid = true
	case *catalog.Unique:
		var names []string
		for _, id := range k.Columns {
			names = append(names, t.Column(id).Name)
		}
		err = Unique(e, t, k, names)
		k.Valid = true
	case *catalog.ForeignKey:
		err = NewForeignKey(e, t, k)
		k.Valid = true
	default:
		if !slices.ContainsFunc(t.Indexes, func(x catalog.Index) bool { return x.Name == c.Name }) {
			err = sqlstate.New(sqlstate.UndefinedObject, "constraint %q of relation %q does not exist", c.Name, t.Name)
		} else if e.Session.Postgres {
			err = sqlstate.New(sqlstate.WrongObjectType, "constraint %q of relation %q is not a foreign key or check constraint", c.Name, t.Name)
		}
	}
	return err
}

// Unique returns an error if two rows violate a unique constraint on the named columns.
func Unique(e *ddl.Statement, t *catalog.Table, u *catalog.Unique, names []string) error {
	where := ""
	for _, n := range names {
		// IS NOT NULL would also skip a composite value with a NULL field.
		where += " AND " + tree.Quote(n) + " IS DISTINCT FROM NULL"
	}
	if u.Predicate != "" {
		where += " AND (" + u.Predicate + ")"
	}
	list := sqltext.QuoteNames(names)
	return NoRows(e.Runner, fmt.Sprintf("SELECT %s FROM [%d AS t] WHERE true%s GROUP BY %s HAVING count(*) > 1 LIMIT 1", list, t.ID, where, list), func(string) error {
		err := sqlstate.New(sqlstate.UniqueViolation, "could not create unique constraint %q", u.Name)
		err.Constraint = u.Name
		return err
	})
}

// NoRows runs a query. If that finds a row, it returns the error that fail makes from the row's
// values.
func NoRows(run ddl.Runner, sql string, fail func(values string) error) error {
	return run.Run(sql, func(b *types.Batch) error {
		var vals []string
		for _, c := range b.Cols {
			if c.IsNull(0) {
				vals = append(vals, "null")
			} else {
				vals = append(vals, types.FormatText(c.Get(0), c.Type, nil))
			}
		}
		return fail(strings.Join(vals, ", "))
	})
}

// Check returns an error if a row violates a check constraint.
func Check(e *ddl.Statement, t *catalog.Table, c *catalog.Check) error {
	return NoRows(e.Runner, fmt.Sprintf("SELECT * FROM [%d AS %s] WHERE NOT (%s) LIMIT 1", t.ID, tree.Quote(t.Name), c.Expr), func(string) error {
		err := sqlstate.New(sqlstate.CheckViolation, "check constraint %q of relation %q is violated by some row", c.Name, t.Name)
		err.Table = t.Name
		err.Constraint = c.Name
		return err
	})
}

// DeferrableUnique checks a new constraint against the rows that the table has.
func DeferrableUnique(e *ddl.Statement, t *catalog.Table, x *catalog.Index, ids []catalog.ColumnID) error {
	var names []string
	for _, id := range ids {
		names = append(names, t.Column(id).Name)
		if !x.Deferrable.Primary {
			continue
		}
		if err := NotNull(e, t, t.Column(id)); err != nil {
			return err
		}
	}
	return Unique(e, t, &catalog.Unique{Name: x.Name}, names)
}

// IndexConstraints checks the constraints that an index does not enforce by itself, after
// the values of all rows were converted.
func IndexConstraints(e *ddl.Statement, t *catalog.Table) (err error) {
	for i := 0; i < len(t.Indexes) && err == nil; i++ {
		if x := &t.Indexes[i]; x.Deferrable != nil {
			err = DeferrableUnique(e, t, x, tabledesc.KeyColumns(x))
		} else if x.Exclusion != nil {
			err = Exclusion(e, t, x)
		}
	}
	return err
}

// Exclusion checks the constraint of x against the rows that the table has.
func Exclusion(e *ddl.Statement, t *catalog.Table, x *catalog.Index) error {
	var left, on []string
	for _, k := range x.Named() {
		name := tree.Quote(t.Column(k.Column).Name)
		left = append(left, "a."+name)
		on = append(on, fmt.Sprintf("a.%s %s b.%[1]s", name, k.Operator))
	}
	query := fmt.Sprintf(`WITH r AS MATERIALIZED (SELECT %s, row_number() OVER () AS crdb_internal_row FROM [%d AS %s] WHERE %s)
		SELECT %s FROM r AS a JOIN r AS b ON %s AND a.crdb_internal_row < b.crdb_internal_row LIMIT 1`,
		sqltext.QuoteNames(tabledesc.ColumnNames(t, tabledesc.KeyColumns(x))), t.ID, tree.Quote(t.Name), cmp.Or(x.Predicate, "true"), strings.Join(left, ", "), strings.Join(on, " AND "))
	return NoRows(e.Runner, query, func(values string) error {
		err := sqlstate.New(sqlstate.ExclusionViolation, "could not create exclusion constraint %q", x.Name)
		err.Table = t.Name
		err.Constraint = x.Name
		return err.WithDetail("Key (%s) conflicts with another key.", values)
	})
}

// UniqueAcrossRegions fails if rows of several regions break the uniqueness of a new index, which notices only those of one region by itself.
func UniqueAcrossRegions(e *ddl.Statement, t *catalog.Table, x *catalog.Index) error {
	if !x.Unique || !x.HasImplicitRegion() {
		return nil
	}
	var names []string
	for _, c := range x.Named() {
		names = append(names, t.Column(c.Column).Name)
	}
	if e.Env != nil {
		e.Env.Probe(rules.UniqueValidatedAcrossRegions)
	}
	return Unique(e, t, &catalog.Unique{Name: x.Name, Predicate: x.Predicate}, names)
}
