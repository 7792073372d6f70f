package routines

import (
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/sqltext"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/schema/internal/usertypes"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// Descriptors keep expressions and queries as text. A call of a user-defined function is stored with
// its schema, so that it does not depend on the search path. There are no back references: the users
// of a function are found by reading those texts.

// usesOf returns the parts of a table that call a routine.
func usesOf(e *ddl.Statement, t *catalog.Table, r *catalog.Routine) []ddl.ExpressionUse {
	return slices.DeleteFunc(e.ExpressionUses(t), func(use ddl.ExpressionUse) bool {
		if r.IsSymbolic() {
			return !appliesSymbolic(e, t, use.Text, r)
		}
		return !strings.Contains(use.Text, tree.Quote(r.Name)) ||
			!slices.ContainsFunc(e.RoutinesCalled(t, use.Text), func(called *catalog.Routine) bool { return called.ID == r.ID })
	})
}

// expressionDependents returns the views, routines and parts of tables that call a routine.
func expressionDependents(e *ddl.Statement, r *catalog.Routine) (all []ddl.Dependent) {
	mayUse := func(text *string) bool { return r.IsSymbolic() || strings.Contains(*text, tree.Quote(r.Name)+"(") }
	for _, t := range e.Catalog.Tables(r.Database) {
		for _, use := range usesOf(e, t, r) {
			if !slices.ContainsFunc(all, func(d ddl.Dependent) bool { return d.Description == use.Description }) {
				all = append(all, use.Dependent)
			}
		}
		if t.View != nil && slices.Contains(t.View.DependsOn, r.ID) && mayUse(&t.View.Query) {
			all = append(all, ddl.Dependent{Description: tabledesc.KindNames[t.Kind] + " " + t.Name, Drop: func() error { return e.Cascade.DropTable(t, true, nil) }})
		}
	}
	for _, other := range e.Catalog.Routines(r.Database) {
		// DependsOn also has the functions that the tables of a body use in their own expressions.
		if slices.Contains(other.DependsOn, r.ID) && slices.ContainsFunc(sqltext.OfRoutine(other), mayUse) {
			all = append(all, ddl.Dependent{Description: other.Kind() + " " + other.Signature(), Drop: func() error { return DropByID(e, other.ID, true) }})
		}
	}
	return all
}

// CallersOf returns the IDs of the tables, views, routines and domains whose stored texts may call a routine.
func CallersOf(e *ddl.Statement, r *catalog.Routine) (ids []catalog.ID) {
	for _, t := range e.Catalog.Tables(r.Database) {
		if len(usesOf(e, t, r)) > 0 || slices.ContainsFunc(t.Queries(), func(v *catalog.View) bool { return slices.Contains(v.DependsOn, r.ID) }) {
			ids = append(ids, t.ID)
		}
	}
	for _, other := range e.Catalog.Routines(r.Database) {
		if slices.Contains(other.DependsOn, r.ID) {
			ids = append(ids, other.ID)
		}
	}
	for _, u := range e.Catalog.Types(r.Database) {
		if slices.ContainsFunc(sqltext.OfDomain(u), func(text *string) bool { return usertypes.DomainCalls(e.Catalog, *text, r) }) {
			ids = append(ids, u.ID)
		}
	}
	return ids
}

// RenameCalls applies RewriteCalls to the stored texts of descriptors.
func RenameCalls(e *ddl.Statement, ids []catalog.ID, rename func([]string) []string) error {
	for _, id := range ids {
		o, err := e.Writer.Modify(id)
		if err != nil {
			return err
		}
		for _, text := range sqltext.OfObject(o) {
			*text = sqltext.RewriteCalls(*text, rename)
		}
		if err := e.Writer.Save(o); err != nil {
			return err
		}
	}
	return nil
}

// checkStaysImmutable fails if the next version of a routine is not immutable although an index or a
// generated column calls it.
func checkStaysImmutable(e *ddl.Statement, r *catalog.Routine) error {
	if r.Volatility == scalar.Immutable {
		return nil
	}
	for _, t := range e.Catalog.Tables(r.Database) {
		for _, use := range usesOf(e, t, r) {
			if use.Immutable {
				return sqlstate.New(sqlstate.InvalidObjectDefinition, "function %s must stay IMMUTABLE because %s depends on it", r.Signature(), use.Description)
			}
		}
	}
	return nil
}
