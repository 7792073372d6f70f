package usertypes

import (
	"fmt"
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/schema/internal/roles"
	"simulacrum/db/sql/schema/internal/sqltext"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/schema/internal/validate"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// Descriptors have no back references to the users of a type. Columns, attributes and signatures hold
// its ID. Stored expressions hold its name, so they are rewritten when that changes.

// typesMadeFrom returns a type's ID, and those of the composite types and domains that contain it at any depth.
func typesMadeFrom(c *lookup.Catalog, id catalog.ID) []catalog.ID {
	ids := []catalog.ID{id}
	all := c.Types(0)
	// The list grows during the loop, which thus reaches every depth.
	for i := 0; i < len(ids); i++ {
		for _, u := range all {
			if !slices.Contains(ids, u.ID) && slices.ContainsFunc(u.Parts(), func(t *types.Type) bool { return t.UserID() == uint64(ids[i]) }) {
				ids = append(ids, u.ID)
			}
		}
	}
	return ids
}

// tableColumn is a column with its table.
type tableColumn struct {
	table *catalog.Table
	*catalog.Column
}

// columnsUsing returns the columns of tables and views whose values contain a type, ordered by table.
func columnsUsing(c *lookup.Catalog, id catalog.ID) (all []tableColumn) {
	ids := typesMadeFrom(c, id)
	for _, t := range c.Tables(0) {
		for i := range t.Columns {
			if slices.Contains(ids, catalog.ID(t.Columns[i].Type.UserID())) {
				all = append(all, tableColumn{t, &t.Columns[i]})
			}
		}
	}
	return all
}

// UsersOf returns the tables of columnsUsing.
func UsersOf(c *lookup.Catalog, id catalog.ID) (all []*catalog.Table) {
	for _, col := range columnsUsing(c, id) {
		all = append(all, col.table)
	}
	return slices.Compact(all)
}

// objectsNaming returns the descriptors whose stored texts have a cast to a type.
func objectsNaming(c *lookup.Catalog, u *catalog.UserType) []*records.Object {
	return c.Descriptors(func(o *records.Object) bool {
		return o.Name().Database == u.Database && slices.ContainsFunc(sqltext.OfObject(o), func(text *string) bool { return sqltext.NamesType(c, *text, u, o.Table) })
	})
}

// FollowTypeRename makes the stored casts to a type use the schema and the name that it is about to get.
func FollowTypeRename(e *ddl.Statement, u *catalog.UserType, schema, name string) error {
	for _, old := range objectsNaming(e.Catalog, u) {
		o, err := e.Writer.Modify(old.Header().ID)
		if err != nil {
			return err
		}
		for _, text := range sqltext.OfObject(o) {
			*text = sqltext.RewriteTypes(*text, func(written []string) []string {
				switch {
				case !sqltext.IsNameOf(e.Catalog, u, written, old.Table):
					return written
				case len(written) == 1 && schema == e.Catalog.TypeName(u).Schema:
					return []string{name}
				}
				return []string{schema, name}
			})
		}
		if err := e.Writer.Save(o); err != nil {
			return err
		}
	}
	return nil
}

// typeDependents returns the objects that prevent a type from being dropped without CASCADE.
func typeDependents(e *ddl.Statement, u *catalog.UserType) (all []ddl.Dependent) {
	is := func(t *types.Type) bool { return t.UserID() == uint64(u.ID) }
	for _, t := range e.Catalog.Tables(0) {
		if t.View != nil {
			if sqltext.NamesType(e.Catalog, t.View.Query, u, t) && t.Database == u.Database || slices.ContainsFunc(t.Columns, func(c catalog.Column) bool { return is(c.Type) }) {
				all = append(all, ddl.Dependent{Description: tabledesc.KindNames[t.Kind] + " " + t.Name, Drop: func() error { return e.Cascade.DropTable(t, true, nil) }})
			}
			continue
		}
		for _, use := range e.ExpressionUses(t) {
			if t.Database == u.Database && sqltext.NamesType(e.Catalog, use.Text, u, t) {
				all = append(all, use.Dependent)
			}
		}
		for _, c := range t.Columns {
			if is(c.Type) && c.State == catalog.Public && !(c.Hidden && c.Virtual) {
				drop := func(t *catalog.Table) error {
					return e.Cascade.DropColumn(t, &tree.DropColumn{Name: c.Name, IfExists: true, Behavior: "CASCADE"})
				}
				all = append(all, ddl.Dependent{Description: fmt.Sprintf("column %s of table %s", c.Name, t.Name), Drop: func() error { return e.EditTable(t.ID, drop) }})
			}
		}
	}
	names := func(other *catalog.UserType, text string) bool {
		return other.ID != u.ID && sqltext.NamesType(e.Catalog, text, u, nil)
	}
	return slices.Concat(all, TypesUsing(e, u.ID), roles.PoliciesUsing(e, u.ID), DomainsUsing(e, u.Database, names), e.RoutinesUsing(u.ID))
}

// TypesUsing returns the domains and attributes that have a type, or the row type of a table.
func TypesUsing(e *ddl.Statement, id catalog.ID) (all []ddl.Dependent) {
	is := func(t *types.Type) bool { return t.UserID() == uint64(id) }
	for _, other := range e.Catalog.Types(0) {
		if other.Domain != nil && is(other.Domain.Base) {
			all = append(all, ddl.Dependent{Description: "type " + other.Name, Drop: func() error { return DropByID(e, other.ID, true) }})
		}
		for _, a := range other.Attributes {
			if is(a.Type) {
				all = append(all, ddl.Dependent{Description: fmt.Sprintf("column %s of composite type %s", a.Name, other.Name), Drop: func() error { return dropAttribute(e, other.ID, a.Name) }})
			}
		}
	}
	return all
}

// dropAttribute removes an attribute for a cascade. If it is the only one, the type goes with it.
func dropAttribute(e *ddl.Statement, id catalog.ID, name string) error {
	u, err := e.Catalog.TypeByID(id)
	if err != nil {
		return nil // an earlier cascade has dropped it
	}
	if len(u.Attributes) == 1 {
		return DropByID(e, id, true)
	}
	if err := checkNotStored(e, u); err != nil {
		return err
	}
	return editType(e, id, func(u *catalog.UserType) {
		u.Attributes = slices.DeleteFunc(u.Attributes, func(a catalog.Attribute) bool { return a.Name == name })
	})
}

// checkUsersCompile fails if a stored expression has become invalid because a type has lost a field or a label.
func checkUsersCompile(e *ddl.Statement, u *catalog.UserType) error {
	users := objectsNaming(e.Catalog, u)
	for _, t := range UsersOf(e.Catalog, u.ID) {
		users = append(users, e.Catalog.Descriptor(t.ID))
		for _, v := range e.Catalog.ViewsOf(t) {
			users = append(users, e.Catalog.Descriptor(v.ID))
		}
	}
	for _, id := range typesMadeFrom(e.Catalog, u.ID) {
		users = append(users, e.Catalog.Descriptor(id))
	}
	for _, o := range users {
		var err error
		switch {
		case o.Enum != nil && o.Enum.Domain != nil:
			err = compileDomain(e, o.Enum)
		case o.Table != nil && o.Table.View != nil:
			err = e.Runner.Prepare(o.Table.View.Query)
		case o.Table != nil:
			err = validate.Expressions(e, o.Table)
		}
		if err != nil {
			return sqlstate.New(sqlstate.DependentObjectsStillExist, "cannot alter type %q because %q depends on it", u.Name, o.Header().Name).
				WithDetail("Its definition would be invalid: %v.", err)
		}
	}
	return nil
}
