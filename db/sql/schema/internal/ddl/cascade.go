package ddl

import (
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/sqlstate"
)

// DropDependents drops the dependents of the named object, or without cascade fails if there are any.
func (e *Statement) DropDependents(what string, all []Dependent, cascade bool) error {
	var lines []string
	for _, d := range all {
		if !cascade {
			lines = append(lines, d.Description+" depends on "+what)
			continue
		}
		e.Runner.Notice("drop cascades to %s", d.Description)
		if err := d.Drop(); err != nil {
			return err
		}
	}
	if lines == nil {
		return nil
	}
	return sqlstate.New(sqlstate.DependentObjectsStillExist, "cannot drop %s because other objects depend on it", what).
		WithDetail("%s", strings.Join(lines, "\n")).WithHint("Use DROP ... CASCADE to drop the dependent objects too.")
}

// RoutinesUsing returns the routines whose signature, defaults or standard body use a descriptor.
func (e *Statement) RoutinesUsing(id catalog.ID) (all []Dependent) {
	for _, r := range e.Catalog.Routines(0) {
		if slices.Contains(r.DependsOn, id) {
			all = append(all, Dependent{r.Kind() + " " + r.Signature(), func() error { return e.Cascade.DropRoutine(r.ID, true) }})
		}
	}
	return all
}

// Dependent is an object that prevents another from being dropped without CASCADE.
type Dependent struct {
	// Description names it as PostgreSQL does, such as "trigger g on table t".
	Description string
	// Drop removes it. It must read the descriptors again, because other dependents go first.
	Drop func() error
}
