package routines

import (
	"cmp"
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/schema/internal/roles"
	"simulacrum/db/sql/schema/internal/usertypes"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// modifyRoutine returns the next version of a routine that the user must own.
func modifyRoutine(e *ddl.Statement, kind string, ref *tree.RoutineRef) (*catalog.Routine, error) {
	r, err := e.Catalog.FindRoutine(kind, ref)
	if err == nil {
		err = e.Catalog.CheckOwner(&r.Header, r.Kind())
	}
	if err != nil {
		return nil, err
	}
	o, err := e.Writer.Modify(r.ID)
	if err != nil {
		return nil, err
	}
	return o.Routine, nil
}

// Alter runs ALTER FUNCTION, PROCEDURE and ROUTINE.
func Alter(e *ddl.Statement, s *tree.AlterRoutine) error {
	r, err := modifyRoutine(e, s.Kind, s.Routine)
	if err != nil {
		return err
	}
	switch {
	case s.Rename != "" || s.Schema != "":
		return moveRoutine(e, r, s.Schema, cmp.Or(s.Rename, r.Name))
	case s.Owner != "":
		err = e.SetOwner(&r.Header, s.Owner)
	default:
		if err = setRoutineOptions(e, r, &s.Options); err == nil {
			err = cmp.Or(checkStaysImmutable(e, r), checkConfig(e, r))
		}
	}
	if err != nil {
		return err
	}
	return e.Writer.Save(&records.Object{Routine: r})
}

// checkConfig validates the SET clauses of a routine, but not its body.
func checkConfig(e *ddl.Statement, r *catalog.Routine) error {
	checker, err := routineChecker(e)
	if err == nil {
		_, err = checker.CheckRoutine(&catalog.Routine{Language: "sql", Returns: types.VoidType, Config: r.Config})
	}
	return err
}

// moveRoutine changes the name or schema of a routine, and makes the stored expressions follow it.
func moveRoutine(e *ddl.Statement, r *catalog.Routine, schema, name string) error {
	from := e.Catalog.RoutineName(r)
	to := tree.TableName{Catalog: from.Catalog, Schema: cmp.Or(schema, from.Schema)}
	_, in, _, err := e.CreationSchema(to, false, "function")
	if err != nil {
		return err
	}
	// Calls are rewritten by name, which cannot distinguish overloads within one caller.
	users := CallersOf(e, r)
	for _, other := range e.Catalog.Overloads(r.Database, r.Schema, r.Name) {
		if other.ID != r.ID && slices.ContainsFunc(CallersOf(e, other), func(id catalog.ID) bool { return slices.Contains(users, id) }) {
			return sqlstate.New(sqlstate.FeatureNotSupported, "renaming %s is not supported while an object calls both it and %s", r.Signature(), other.Signature())
		}
	}
	r.Schema = in.ID
	r.Name = name
	if sameSignature(e.Catalog, r) != nil || schema == "" && name == from.Table {
		return sqlstate.New("42723", "function %s already exists in schema %q", r.Signature(), in.Name)
	}
	if err := saveRoutine(e, r); err != nil {
		return err
	}
	return RenameCalls(e, append(users, r.ID), func(call []string) []string {
		if slices.Equal(call, []string{from.Schema, from.Table}) {
			return []string{in.Name, name}
		}
		return call
	})
}

// Comment runs COMMENT ON for a routine.
func Comment(e *ddl.Statement, s *tree.CommentOn, text string) error {
	r, err := modifyRoutine(e, s.Kind, s.Routine)
	if err != nil {
		return err
	}
	r.Comment = text
	return e.Writer.Save(&records.Object{Routine: r})
}

// missingCodes are the errors for a routine that does not exist, or for a type in its signature, or
// for the column of a %TYPE there.
var missingCodes = []sqlstate.Code{sqlstate.UndefinedFunction, sqlstate.UndefinedObject, sqlstate.UndefinedTable, sqlstate.UndefinedColumn}

// Drop runs DROP for routines of any kind. IF EXISTS skips those that fail with one of missingCodes.
func Drop(e *ddl.Statement, s *tree.DropRoutine) error {
	var all []*catalog.Routine
	for _, ref := range s.Routines {
		r, err := e.Catalog.FindRoutine(s.Kind, ref)
		if code := sqlstate.As(err); err != nil && s.IfExists && slices.Contains(missingCodes, code.Code) {
			e.Runner.Notice("%s, skipping", strings.Replace(code.Message, "could not find a", "found no", 1))
			continue
		}
		if err == nil {
			err = e.Catalog.CheckOwner(&r.Header, r.Kind())
		}
		if err != nil {
			return err
		}
		all = append(all, r)
	}
	// A routine with a standard body is younger than those that it calls, unless it was replaced.
	slices.SortFunc(all, func(a, b *catalog.Routine) int { return cmp.Compare(b.ID, a.ID) })
	for _, r := range all {
		if err := DropByID(e, r.ID, s.Behavior == "CASCADE"); err != nil {
			return err
		}
	}
	return nil
}

// DropByID drops a routine, unless a cascade has already done so.
func DropByID(e *ddl.Statement, id catalog.ID, cascade bool) error {
	o := e.Catalog.Descriptor(id)
	if o.Routine.Dropped {
		return nil
	}
	if slices.Contains(e.Dropping, id) {
		return nil // routines that call each other
	}
	e.Dropping = append(e.Dropping, id)
	if err := e.DropDependents(o.Routine.Kind()+" "+o.Routine.Signature(), routineDependents(e, o.Routine), cascade); err != nil {
		return err
	}
	return e.MarkDropped(o)
}

// routineDependents returns the objects that use a routine.
func routineDependents(e *ddl.Statement, r *catalog.Routine) (all []ddl.Dependent) {
	all = append(all, triggersUsing(e, r)...)
	all = append(all, roles.PoliciesUsing(e, r.ID)...)
	all = append(all, expressionDependents(e, r)...)
	all = append(all, usertypes.DomainsUsing(e, r.Database, func(_ *catalog.UserType, text string) bool { return usertypes.DomainCalls(e.Catalog, text, r) })...)
	return all
}
