package databases

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/schema/internal/routines"
	"simulacrum/db/sql/schema/internal/sqltext"
	"simulacrum/db/sql/schema/internal/usertypes"
	"simulacrum/db/sql/tree"
)

func withSchemaRenamed(text, db, from, to string) string {
	root := sqltext.ParseStored(text)
	for _, n := range sqltext.TableNamesIn(root) {
		if n.Schema == from && (n.Catalog == "" || n.Catalog == db) {
			n.Schema = to
		}
	}
	tree.Walk(root, func(n tree.Node) {
		if c, ok := n.(*tree.ColumnRef); ok && len(c.Parts) > 2 && c.Parts[len(c.Parts)-3] == from {
			c.Parts[len(c.Parts)-3] = to
		}
	})
	return tree.String(root)
}

// renameSchemaInQueries makes the views, policies and standard bodies that use tables of a schema follow its
// new name. Their text is stored with qualified names.
func renameSchemaInQueries(e *ddl.Statement, db string, s *catalog.Schema, to string) error {
	inSchema := func(id catalog.ID) bool {
		o := e.Catalog.Descriptor(id)
		return o != nil && o.Table != nil && o.Table.Schema == s.ID
	}
	for _, user := range e.Catalog.Descriptors(func(o *records.Object) bool {
		return o.Table != nil && slices.ContainsFunc(o.Table.Queries(), func(v *catalog.View) bool { return slices.ContainsFunc(v.DependsOn, inSchema) }) ||
			o.Routine != nil && o.Routine.Standard && slices.ContainsFunc(o.Routine.DependsOn, inSchema)
	}) {
		o, err := e.Writer.Modify(user.Header().ID)
		if err != nil {
			return err
		}
		if o.Routine != nil {
			o.Routine.Body = withSchemaRenamed(o.Routine.Body, db, s.Name, to)
		} else {
			for _, v := range o.Table.Queries() {
				v.Query = withSchemaRenamed(v.Query, db, s.Name, to)
			}
		}
		if err := e.Writer.Save(o); err != nil {
			return err
		}
	}
	return nil
}

// followSchemaRename makes the stored names of a schema's types and routines, and the literals that
// name its relations, use its new name.
func followSchemaRename(e *ddl.Statement, s *catalog.Schema, to string) error {
	database := e.Catalog.Descriptor(s.Database).Header().Name
	if err := e.FollowRelationNames(nil, func(n tree.TableName) tree.TableName {
		if n.Catalog == database && n.Schema == s.Name {
			n.Schema = to
		}
		return n
	}); err != nil {
		return err
	}
	for _, u := range e.Catalog.Types(s.Database) {
		if u.Schema != s.ID {
			continue
		}
		if err := usertypes.FollowTypeRename(e, u, to, u.Name); err != nil {
			return err
		}
	}
	var users []catalog.ID
	for _, r := range e.Catalog.Routines(s.Database) {
		if r.Schema == s.ID {
			users = records.Union(users, routines.CallersOf(e, r))
		}
	}
	return routines.RenameCalls(e, users, func(call []string) []string {
		if len(call) == 2 && call[0] == s.Name {
			return []string{to, call[1]}
		}
		return call
	})
}
