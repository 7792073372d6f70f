package usertypes

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// CreateComposite runs CREATE TYPE ... AS (...).
func CreateComposite(e *ddl.Statement, s *tree.CreateComposite) error {
	u, err := newType(e, s.Name, s.IfNotExists)
	if err != nil || u == nil {
		return err
	}
	for _, a := range s.Attributes {
		if err := addAttribute(e, u, a); err != nil {
			return err
		}
	}
	return saveType(e, u)
}

func attributeAt(u *catalog.UserType, name string) int {
	return slices.IndexFunc(u.Attributes, func(a catalog.Attribute) bool { return a.Name == name })
}

func addAttribute(e *ddl.Statement, u *catalog.UserType, d *tree.ColumnDef) error {
	if attributeAt(u, d.Name) >= 0 {
		return sqlstate.New(sqlstate.DuplicateColumn, "column %q specified more than once", d.Name).At(d.Position())
	}
	t, err := attributeType(e, u, d.Name, d.Type)
	u.Attributes = append(u.Attributes, catalog.Attribute{Name: d.Name, Type: t})
	return err
}

func attributeType(e *ddl.Statement, u *catalog.UserType, name string, n *tree.TypeName) (*types.Type, error) {
	t, err := build.ResolveType(e.Catalog, n)
	if err == nil && t.UserID() == 0 { // a row type is refused only when a column would store it
		err = CheckColumnType(e.Catalog, name, t)
	}
	if err == nil && slices.Contains(typesMadeFrom(e.Catalog, u.ID), catalog.ID(t.UserID())) {
		err = sqlstate.New(sqlstate.InvalidTableDefinition, "composite type %s cannot be made a member of itself", u.Name)
	}
	return t, err
}

// AlterComposite runs the forms of ALTER TYPE that change attributes.
func AlterComposite(e *ddl.Statement, s *tree.AlterComposite) error {
	u, err := modifyType(e, s.Name)
	if err != nil {
		return err
	}
	if u.Attributes == nil {
		return sqlstate.New(sqlstate.WrongObjectType, "%q is not a composite type", u.Name)
	}
	for _, c := range s.Commands {
		// Rows store the fields of a value by position, so only their names can change.
		if _, renames := c.(*tree.Rename); !renames {
			if err := checkNotStored(e, u); err != nil {
				return err
			}
		}
		if err := alterAttribute(e, u, c); err != nil {
			return err
		}
	}
	if len(u.Attributes) == 0 {
		return sqlstate.New(sqlstate.FeatureNotSupported, "a composite type without attributes is not supported")
	}
	if err := saveType(e, u); err != nil {
		return err
	}
	return checkUsersCompile(e, u)
}

// checkNotStored fails if a column of a table or view contains values of a type.
func checkNotStored(e *ddl.Statement, u *catalog.UserType) error {
	if users := columnsUsing(e.Catalog, u.ID); len(users) > 0 {
		return errStored(u, users[0])
	}
	return nil
}

func errStored(u *catalog.UserType, c tableColumn) error {
	return sqlstate.New(sqlstate.FeatureNotSupported, "cannot alter type %q because column \"%s.%s\" uses it", u.Name, c.table.Name, c.Name)
}

func alterAttribute(e *ddl.Statement, u *catalog.UserType, c tree.AlterCommand) (err error) {
	missing := func(name string) error {
		return sqlstate.New(sqlstate.UndefinedColumn, "column %q of relation %q does not exist", name, u.Name)
	}
	switch c := c.(type) {
	case *tree.AddColumn:
		return addAttribute(e, u, c.Column)
	case *tree.DropColumn:
		if i := attributeAt(u, c.Name); i >= 0 {
			u.Attributes = slices.Delete(u.Attributes, i, i+1)
			break
		}
		err = missing(c.Name)
		if c.IfExists {
			e.Runner.Notice("%v, skipping", err)
			return nil
		}
	case *tree.AlterColumn:
		i := attributeAt(u, c.Name)
		if i < 0 {
			return missing(c.Name)
		}
		u.Attributes[i].Type, err = attributeType(e, u, c.Name, c.Type)
	case *tree.Rename:
		i := attributeAt(u, c.From)
		if i < 0 {
			return missing(c.From)
		}
		if attributeAt(u, c.To) >= 0 {
			return sqlstate.New(sqlstate.DuplicateColumn, "column %q of relation %q already exists", c.To, u.Name)
		}
		u.Attributes[i].Name = c.To
	}
	return err
}
