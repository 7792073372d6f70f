package ddl

import (
	"fmt"
	"slices"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/schema/internal/sqltext"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// volatile functions give each row a value of its own.
var volatile = []string{"nextval", "random", "gen_random_uuid", "uuid_generate_v1", "uuid_generate_v1mc", "uuid_generate_v4", "gen_random_bytes",
	"unique_rowid", "clock_timestamp", "timeofday", "setval"}

// RoutinesCalled returns the user-defined functions that a stored expression of a table calls.
func (e *Statement) RoutinesCalled(t *catalog.Table, text string) (all []*catalog.Routine) {
	if len(e.Catalog.Snapshot.Overloads) == 0 {
		return nil
	}
	overloaded := false
	sqltext.RewriteCalls(text, func(name []string) []string {
		n := tree.TableName{Catalog: e.Catalog.DatabaseOf(t), Table: name[len(name)-1]}
		if len(name) > 1 {
			n.Schema = name[0]
		}
		found := e.Catalog.RoutinesNamed(n)
		all = append(all, found...)
		overloaded = overloaded || len(found) > 1 || len(found) > 0 && build.IsBuiltin(n.Table)
		return name
	})
	if !overloaded {
		return all
	}
	// Overloads differ only in their argument types. If they are not known, all may be called.
	if sqltext.ColumnsOf(text) != nil {
		text += fmt.Sprintf(" FROM [%d AS t]", t.ID)
	}
	if q, err := sqltext.ParseSelect("SELECT " + text); err == nil {
		if _, _, uses, err := e.Runner.Describe(q); err == nil {
			return slices.DeleteFunc(all, func(r *catalog.Routine) bool { return !slices.Contains(uses, r.ID) })
		}
	}
	return all
}

// IsVolatileDefault reports whether a default must be computed for each row.
func (e *Statement) IsVolatileDefault(t *catalog.Table, text string) bool {
	return sqltext.Calls(text, volatile...) || slices.ContainsFunc(e.RoutinesCalled(t, text), func(r *catalog.Routine) bool { return r.Volatility == scalar.Volatile })
}

// BindRoutines qualifies the calls in a table's stored texts. The functions must be in the table's database,
// and immutable if their results are stored or indexed. A backfill calls it first, so that it runs no other function.
func (e *Statement) BindRoutines(t *catalog.Table) error {
	if len(e.Catalog.Snapshot.Overloads) == 0 || t.Dropped {
		return nil
	}
	for _, s := range sqltext.OfTable(t) {
		*s.Text = sqltext.QualifyRoutines(e.Catalog, *s.Text)
	}
	for _, use := range e.ExpressionUses(t) {
		if err := e.checkCallsInDatabase(t, use); err != nil {
			return err
		}
		for _, r := range e.RoutinesCalled(t, use.Text) {
			if use.Immutable && !isImmutable(e.Catalog, r) {
				return sqlstate.New(sqlstate.InvalidObjectDefinition, "functions in %s must be marked IMMUTABLE", use.Description)
			}
		}
	}
	return nil
}

// checkCallsInDatabase fails if an expression calls a function that the session's database has and the
// table's lacks. Later statements look only in the table's database, so every write would fail.
func (e *Statement) checkCallsInDatabase(t *catalog.Table, use ExpressionUse) (err error) {
	database := e.Catalog.DatabaseOf(t)
	if database == e.Session.Database {
		return nil
	}
	sqltext.RewriteCalls(use.Text, func(name []string) []string {
		existsIn := func(database string) bool {
			return len(e.Catalog.RoutinesNamed(tree.TableName{Catalog: database, Schema: name[0], Table: name[1]})) > 0
		}
		// A call with a schema also finds built-in functions, and those of extensions.
		if len(name) != 2 || build.IsBuiltin(name[1]) || builtins.YieldsToRoutine(name[1]) {
			return name
		}
		if existsIn(e.Session.Database) && !existsIn(database) {
			err = sqlstate.New(sqlstate.FeatureNotSupported, "%s cannot call function %s of another database", use.Description, name[1]).
				WithHint("Create the function in database %q.", database)
		}
		return name
	})
	return err
}

// ExpressionUse is a part of a table that has a stored expression.
type ExpressionUse struct {
	Dependent
	Text      string
	Immutable bool // the expression must be immutable
}

// ExpressionUses returns the parts of a table that store an expression, each with a way to drop it.
func (e *Statement) ExpressionUses(t *catalog.Table) (all []ExpressionUse) {
	add := func(text string, immutable bool, description string, drop func(t *catalog.Table) error) {
		if text != "" {
			all = append(all, ExpressionUse{Dependent{description, func() error { return e.EditTable(t.ID, drop) }}, text, immutable})
		}
	}
	for _, c := range t.Columns {
		column := fmt.Sprintf("column %s of table %s", c.Name, t.Name)
		add(c.Default, false, "default value for "+column, func(t *catalog.Table) error {
			t.Column(c.ID).Default = ""
			return nil
		})
		add(c.OnUpdate, false, "ON UPDATE of "+column, func(t *catalog.Table) error {
			t.Column(c.ID).OnUpdate = ""
			return nil
		})
		if !c.Hidden || !c.Virtual {
			add(c.Computed, true, "generated "+column, func(t *catalog.Table) error {
				return e.Cascade.DropColumn(t, &tree.DropColumn{Name: c.Name, IfExists: true, Behavior: "CASCADE"})
			})
		}
	}
	for _, x := range t.Indexes {
		drop := func(t *catalog.Table) error {
			if at := slices.IndexFunc(t.Indexes, func(o catalog.Index) bool { return o.ID == x.ID }); at > 0 {
				return e.Cascade.DropIndex(t, at, true)
			}
			return nil
		}
		add(x.Predicate, true, "index "+x.Name, drop)
		for _, part := range x.Columns {
			if c := t.Column(part.Column); c != nil && c.Hidden && c.Virtual {
				add(c.Computed, true, "index "+x.Name, drop)
			}
		}
	}
	for i := 0; t.PartitionKey != nil && i < len(t.PartitionKey.Exprs); i++ {
		add(t.PartitionKey.Exprs[i], true, "partition key of table "+t.Name, func(t *catalog.Table) error {
			return sqlstate.New(sqlstate.FeatureNotSupported, "CASCADE to the partition key of table %q is not supported", t.Name).WithHint("Drop the table first.")
		})
	}
	for _, k := range t.Checks {
		add(k.Expr, false, fmt.Sprintf("constraint %s on table %s", k.Name, t.Name), func(t *catalog.Table) error {
			t.Checks = slices.DeleteFunc(t.Checks, func(o catalog.Check) bool { return o.ID == k.ID })
			return nil
		})
	}
	for _, u := range t.Uniques {
		add(u.Predicate, true, fmt.Sprintf("constraint %s on table %s", u.Name, t.Name), func(t *catalog.Table) error {
			t.Uniques = slices.DeleteFunc(t.Uniques, func(o catalog.Unique) bool { return o.ID == u.ID })
			return nil
		})
	}
	for _, g := range t.Triggers {
		add(g.When, false, fmt.Sprintf("trigger %s on %s %s", g.Name, tabledesc.KindNames[t.Kind], t.Name), func(t *catalog.Table) error {
			tabledesc.RemoveTrigger(t, g.ID)
			return nil
		})
	}
	return all
}
