package lookup

import (
	"cmp"
	"slices"
	"strings"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// Routines returns the routines of a database, ordered by ID. The database 0 stands for all.
func (c *Catalog) Routines(db catalog.ID) (all []*catalog.Routine) {
	if len(c.Snapshot.Overloads) == 0 {
		return nil
	}
	for _, o := range c.Snapshot.Sorted(func(o *records.Object) bool { return o.Routine != nil && (db == 0 || o.Routine.Database == db) }) {
		all = append(all, c.Snapshot.LinkedRoutine(o.Routine))
	}
	return all
}

// RoutinesNamed implements catalog.RoutineReader.
func (c *Catalog) RoutinesNamed(n tree.TableName) (found []*catalog.Routine) {
	if len(c.Snapshot.Overloads) == 0 {
		return nil
	}
	db, err := c.Database(n.Catalog)
	if err != nil {
		return nil
	}
	path := []string{n.Schema}
	switch n.Schema {
	case "": // as in PostgreSQL, the temporary schema is never searched for routines
		path = c.SearchPath()
	case "pg_temp":
		path[0] = c.Session.Temporary
	}
	for _, schema := range path {
		if s := c.Named(records.Name{Database: db.ID, Name: schema}); s != nil {
			// A routine hides those with the same inputs later in the search path.
			earlier := found
			for _, r := range c.Overloads(db.ID, s.Schema.ID, n.Table) {
				if !slices.ContainsFunc(earlier, func(o *catalog.Routine) bool { return SameParamTypes(o.Inputs(), r.Inputs()) }) {
					found = append(found, r)
				}
			}
		}
	}
	return found
}

// Overloads returns the routines of a name in one schema.
func (c *Catalog) Overloads(db, schema catalog.ID, routine string) (all []*catalog.Routine) {
	for _, id := range c.Snapshot.Overloads[records.Name{Database: db, Schema: schema, Name: routine}] {
		all = append(all, c.Snapshot.LinkedRoutine(c.Snapshot.Objects[id].Routine))
	}
	return all
}

// SameParamTypes reports whether two lists of parameters have the same types, ignoring modifiers.
func SameParamTypes(a, b []catalog.Param) bool {
	return slices.EqualFunc(a, b, func(x, y catalog.Param) bool { return SameType(x.Type, y.Type) })
}

// SameType reports whether two types are the same apart from their modifiers.
func SameType(a, b *types.Type) bool {
	return a.OID == b.OID && a.Family == b.Family && a.DomainID == b.DomainID && (a.Elem == nil || b.Elem != nil && SameType(a.Elem, b.Elem))
}

// RoutineByID implements catalog.RoutineReader.
func (c *Catalog) RoutineByID(id catalog.ID) (*catalog.Routine, error) {
	if o := c.Snapshot.Objects[id]; o != nil && o.Routine != nil && !o.Routine.Dropped {
		return c.Snapshot.LinkedRoutine(o.Routine), nil
	}
	return nil, sqlstate.New(sqlstate.UndefinedFunction, "function with ID %d does not exist", id)
}

// RoutineName implements catalog.RoutineReader.
func (c *Catalog) RoutineName(r *catalog.Routine) tree.TableName {
	return tree.TableName{Catalog: c.Snapshot.Objects[r.Database].Database.Name, Schema: c.Snapshot.Objects[r.Schema].Schema.Name, Table: r.Name}
}

// CheckExecute implements catalog.RoutineReader.
func (c *Catalog) CheckExecute(r *catalog.Routine) error {
	if c.Has(c.Session.User, &r.Header, catalog.Execute) {
		return nil
	}
	return sqlstate.New(sqlstate.InsufficientPrivilege, "permission denied for %s %s", r.Kind(), r.Name)
}

// Symbolic returns the operators or casts of a name in all schemas of a database. The database 0 is
// the session's. They do not depend on the search path, because stored expressions cannot qualify them.
func (c *Catalog) Symbolic(database catalog.ID, symbol string) []*catalog.Routine {
	if len(c.Snapshot.Overloads) == 0 {
		return nil
	}
	return c.Overloads(cmp.Or(database, c.Snapshot.Names[records.Name{Name: c.Session.Database}]), 0, symbol)
}

// FindRoutine returns the routine that a statement names. kind is "ROUTINE", or its Kind in upper case.
func (c *Catalog) FindRoutine(kind string, ref *tree.RoutineRef) (*catalog.Routine, error) {
	noun := strings.ToLower(kind)
	name := DisplayName(ref.Name)
	all := c.RoutinesNamed(ref.Name)
	if ref.Symbolic {
		all = c.Symbolic(0, ref.Name.Table)
	}
	hasKind := func(r *catalog.Routine) bool { return kind == "ROUTINE" || r.Kind() == noun }
	if !ref.HasParams {
		all = slices.DeleteFunc(all, func(r *catalog.Routine) bool { return !hasKind(r) })
		switch len(all) {
		case 0:
			return nil, sqlstate.New(sqlstate.UndefinedFunction, "could not find a %s named %q", noun, name)
		case 1:
			return all[0], nil
		}
		return nil, sqlstate.New(sqlstate.AmbiguousFunction, "%s name %q is not unique", noun, name).
			WithHint("Specify the argument list to select the %s unambiguously.", noun)
	}
	var inputs []catalog.Param
	var names []string
	for _, def := range ref.Params {
		t, err := c.SignatureType(&catalog.Routine{}, def.Type)
		if err != nil {
			return nil, err
		}
		if def.Mode != "OUT" {
			inputs = append(inputs, catalog.Param{Type: t})
			names = append(names, t.String())
		}
	}
	name += "(" + strings.Join(names, ", ") + ")"
	i := slices.IndexFunc(all, func(r *catalog.Routine) bool { return SameParamTypes(r.Inputs(), inputs) })
	if i < 0 { // a procedure can also be named with the types of all its parameters
		i = slices.IndexFunc(all, func(r *catalog.Routine) bool { return r.Procedure && SameParamTypes(r.Params, inputs) })
	}
	switch {
	case i < 0:
		return nil, sqlstate.New(sqlstate.UndefinedFunction, "%s %s does not exist", strings.Replace(noun, "routine", "function", 1), name)
	case !hasKind(all[i]):
		return nil, sqlstate.New(sqlstate.WrongObjectType, "%s is not a %s", name, noun)
	}
	return all[i], nil
}

// SignatureType resolves the type of a parameter or result, and records r's dependency on it.
func (c *Catalog) SignatureType(r *catalog.Routine, n *tree.TypeName) (*types.Type, error) {
	if t := types.Pseudo(n.Name[0]); t != nil && len(n.Name) == 1 && n.Dims == 0 {
		return t, nil
	}
	t, err := c.VariableType(n)
	if err != nil {
		return nil, err
	}
	if id := t.UserID(); id != 0 {
		r.DependsOn = records.Union(r.DependsOn, []catalog.ID{catalog.ID(id)})
		return t, nil
	}
	return builtins.BareType(t), nil // as in PostgreSQL, modifiers are not part of a signature
}
