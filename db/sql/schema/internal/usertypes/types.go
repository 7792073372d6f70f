package usertypes

import (
	"cmp"
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// newType returns the descriptor for a new type, or nil if the name is taken and ifNotExists is set.
func newType(e *ddl.Statement, n tree.TableName, ifNotExists bool) (*catalog.UserType, error) {
	if t := types.Named(n.Table); t != nil && t.Family.Definition() == nil && n.Schema == "" {
		return nil, errDuplicateType(n.Table)
	}
	db, in, taken, err := e.CreationSchema(n, ifNotExists, "type")
	if err != nil && sqlstate.CodeOf(err) == sqlstate.DuplicateRelation { // the row type of a table
		err = errDuplicateType(n.Table)
	}
	if err != nil || taken {
		return nil, err
	}
	id, err := e.Writer.NewID()
	u := &catalog.UserType{Database: db.ID, Schema: in.ID, Header: catalog.Header{ID: id, Version: 1, Name: n.Table, Owner: e.Session.User}}
	ddl.GrantDefaults(e.Catalog, &u.Header, db.ID, in.ID, "TYPES")
	return u, err
}

func errDuplicateType(name string) error {
	return sqlstate.New(sqlstate.DuplicateObject, "type %q already exists", name)
}

// modifyType returns the next version of a type that the user must own.
func modifyType(e *ddl.Statement, n tree.TableName) (*catalog.UserType, error) {
	u, err := e.Catalog.Type(n.Schema, n.Table)
	if err == nil {
		err = e.Catalog.CheckOwner(&u.Header, "type")
	}
	if err != nil {
		return nil, err
	}
	if u.Name == catalog.RegionType {
		return nil, sqlstate.New(sqlstate.WrongObjectType, "%q is a multi-region enum and cannot be modified using the alter type command", u.Name).
			WithHint("try adding/removing the region using ALTER DATABASE")
	}
	o, err := e.Writer.Modify(u.ID)
	if err != nil {
		return nil, err
	}
	return o.Enum, nil
}

// editType changes a type for a cascade, unless it has been dropped.
func editType(e *ddl.Statement, id catalog.ID, edit func(*catalog.UserType)) error {
	o, err := e.Writer.Modify(id)
	if err != nil || o.Enum.Dropped {
		return err
	}
	edit(o.Enum)
	return saveType(e, o.Enum)
}

// maxTypeParts limits the attributes of a composite type. Nested attributes and domains count too, because
// each descriptor that uses the type contains its whole definition.
const maxTypeParts = 1600

// countParts returns the number of attributes and domains in a type. It stops counting above maxTypeParts.
func countParts(c *lookup.Catalog, id catalog.ID) (n int) {
	o := c.Descriptor(id)
	if o == nil || o.Enum == nil {
		return 0
	}
	for _, part := range o.Enum.Parts() {
		n += 1 + countParts(c, catalog.ID(part.UserID()))
		if n > maxTypeParts {
			break
		}
	}
	return n
}

// saveType saves a type, and the tables that use it: their columns contain its definition.
func saveType(e *ddl.Statement, u *catalog.UserType) error {
	if err := e.Writer.Save(&records.Object{Enum: u}); err != nil {
		return err
	}
	for _, id := range typesMadeFrom(e.Catalog, u.ID) {
		if countParts(e.Catalog, id) > maxTypeParts {
			return sqlstate.New("54011", "type %q would have more than %d attributes", e.Catalog.Descriptor(id).Enum.Name, maxTypeParts)
		}
	}
	for _, old := range UsersOf(e.Catalog, u.ID) {
		t, err := e.ModifyTable(old)
		if err != nil {
			return err
		}
		if err := e.SaveTable(t); err != nil {
			return err
		}
	}
	return nil
}

// moveType renames a type, and moves it to another schema unless that is "".
func moveType(e *ddl.Statement, u *catalog.UserType, schema, name string) error {
	to := e.Catalog.TypeName(u)
	if to.Schema == schema && name == u.Name {
		return nil
	}
	to.Schema = cmp.Or(schema, to.Schema)
	to.Table = name
	_, in, _, err := e.CreationSchema(to, false, "type")
	if err != nil && sqlstate.CodeOf(err) == sqlstate.DuplicateRelation {
		err = errDuplicateType(name)
	}
	if err == nil {
		err = FollowTypeRename(e, u, in.Name, name)
	}
	if err != nil {
		return err
	}
	return editType(e, u.ID, func(u *catalog.UserType) {
		u.Schema = in.ID
		u.Name = name
	})
}

// Comment runs COMMENT ON TYPE and COMMENT ON DOMAIN.
func Comment(e *ddl.Statement, s *tree.CommentOn, text string) error {
	n := tree.TableName{Table: s.Name[len(s.Name)-1]}
	if len(s.Name) > 1 {
		n.Schema = s.Name[len(s.Name)-2]
	}
	if t, err := e.Catalog.Table(n); err == nil && s.Kind == "TYPE" && t.Sequence == nil {
		e.Runner.Notice("a comment on the row type of %q is ignored: use COMMENT ON TABLE", t.Name)
		return e.Catalog.CheckAlter(t)
	}
	u, err := modifyType(e, n)
	if err != nil {
		return err
	}
	if s.Kind == "DOMAIN" && u.Domain == nil {
		return errNotDomain(u)
	}
	u.Comment = text
	return e.Writer.Save(&records.Object{Enum: u})
}

// Drop runs DROP TYPE and DROP DOMAIN.
func Drop(e *ddl.Statement, s *tree.Drop) error {
	var ids []catalog.ID
	for _, n := range s.Names {
		u, err := e.Catalog.Type(n.Schema, n.Table)
		if err != nil && s.IfExists {
			e.Runner.Notice("type %q does not exist, skipping", n.Table)
			continue
		}
		if err == nil {
			err = e.Catalog.CheckOwner(&u.Header, "type")
		}
		if err != nil {
			return err
		}
		if s.Kind == "DOMAIN" && u.Domain == nil {
			return errNotDomain(u)
		}
		if users := UsersOf(e.Catalog, u.ID); len(users) > 0 && (s.Behavior != "CASCADE" || u.Name == catalog.RegionType) {
			return sqlstate.New(sqlstate.DependentObjectsStillExist, "cannot drop type %q because other objects ([%s]) still depend on it", u.Name, users[0].Name)
		}
		ids = append(ids, u.ID)
	}
	// A type is dropped before those that it is made from.
	slices.SortStableFunc(ids, func(a, b catalog.ID) int {
		return cmp.Compare(len(typesMadeFrom(e.Catalog, a)), len(typesMadeFrom(e.Catalog, b)))
	})
	for _, id := range ids {
		if err := DropByID(e, id, s.Behavior == "CASCADE"); err != nil {
			return err
		}
	}
	return nil
}

// DropByID drops a type, unless a cascade has already done so.
func DropByID(e *ddl.Statement, id catalog.ID, cascade bool) error {
	u, err := e.Catalog.TypeByID(id)
	if err != nil || slices.Contains(e.Dropping, id) {
		return nil
	}
	e.Dropping = append(e.Dropping, id)
	if err := e.DropDependents("type "+u.Name, typeDependents(e, u), cascade); err != nil {
		return err
	}
	return e.MarkDropped(e.Catalog.Descriptor(id))
}

// IsPseudoType reports whether a type is void, polymorphic or an anonymous record.
func IsPseudoType(t *types.Type) bool {
	return t.Family == types.VoidFamily || t.Family == types.AnyFamily || t.Family == types.TupleFamily && t.CompositeID() == 0
}

// ColumnType resolves the type of a column or attribute.
func ColumnType(c *lookup.Catalog, column string, n *tree.TypeName) (*types.Type, error) {
	t, err := build.ResolveType(c, n)
	if err != nil {
		return nil, err
	}
	return t, CheckColumnType(c, column, t)
}

// CheckColumnType fails if values of a type cannot be stored. The row type of a table is refused, because
// changing that table would change how they are read.
func CheckColumnType(c *lookup.Catalog, column string, t *types.Type) error {
	if IsPseudoType(t) {
		return sqlstate.New(sqlstate.InvalidTableDefinition, "column %q has pseudo-type %s", column, t)
	}
	if table, err := c.TableByID(catalog.ID(t.UserID())); err == nil {
		return sqlstate.New(sqlstate.FeatureNotSupported, "storing the row type of table %q is not supported", table.Name).
			WithHint("Define a composite type with CREATE TYPE.")
	}
	for _, field := range cmp.Or(t.Elem, t).Fields {
		if err := CheckColumnType(c, column, field); err != nil {
			return err
		}
	}
	return nil
}
