package schema

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// Types returns the enums, composite types and domains of a database, ordered by ID. The database 0
// stands for all.
func (c *Catalog) Types(db catalog.ID) (all []*catalog.UserType) {
	for _, o := range c.snap.sorted(func(o *object) bool { return o.Enum != nil && (db == 0 || o.Enum.Database == db) }) {
		all = append(all, c.snap.linkedType(o.Enum))
	}
	return all
}

// TypeName returns the name of a type with its database and schema.
func (c *Catalog) TypeName(u *catalog.UserType) tree.TableName {
	return c.FullName(&catalog.Table{Header: u.Header, Database: u.Database, Schema: u.Schema})
}

// linkedType returns a composite type or a domain with the current definitions of the types that it is
// made from.
func (s *snapshot) linkedType(u *catalog.UserType) *catalog.UserType {
	if u.IsEnum() {
		return u
	}
	linked := *u
	if u.Domain != nil {
		domain := *u.Domain
		domain.Base, linked.Domain = s.linked(domain.Base), &domain
	}
	linked.Attributes = slices.Clone(u.Attributes)
	for i, a := range u.Attributes {
		linked.Attributes[i].Type = s.linked(a.Type)
	}
	return &linked
}

// linked returns the current definition of a user-defined type, or of an array of one. It returns other
// types unchanged, including the row types of tables.
func (s *snapshot) linked(t *types.Type) *types.Type {
	if t == nil || t.UserID() == 0 {
		return t
	}
	o := s.objects[catalog.ID(t.UserID())]
	switch {
	case o == nil || o.Enum == nil:
		return t
	case t.IsUserArray():
		return types.ArrayOf(s.linkedType(o.Enum).Type())
	}
	return s.linkedType(o.Enum).Type()
}
