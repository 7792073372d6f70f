package schema

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/tree"
)

// tableNamesIn returns the names of the tables that a statement reads or writes.
func tableNamesIn(root tree.Node) (names []*tree.TableName) {
	tree.Walk(root, func(n tree.Node) {
		switch n := n.(type) {
		case *tree.TableRef:
			names = append(names, &n.Name)
		case *tree.Insert:
			names = append(names, &n.Table)
		case *tree.Update:
			names = append(names, &n.Table.Name)
		case *tree.Delete:
			names = append(names, &n.Table.Name)
		}
	})
	return names
}

// renameSchemaInQueries makes the views and standard bodies that use tables of a schema follow its
// new name. Their text is stored with qualified names.
func (e *Editor) renameSchemaInQueries(db string, s *catalog.Schema, to string) error {
	inSchema := func(id catalog.ID) bool {
		o := e.snap.objects[id]
		return o != nil && o.Table != nil && o.Table.Schema == s.ID
	}
	for _, user := range e.snap.sorted(func(o *object) bool {
		return o.Table != nil && o.Table.View != nil && slices.ContainsFunc(o.Table.View.DependsOn, inSchema) ||
			o.Routine != nil && o.Routine.Standard && slices.ContainsFunc(o.Routine.DependsOn, inSchema)
	}) {
		o, err := e.modify(user.header().ID)
		if err != nil {
			return err
		}
		var text *string
		if o.Routine != nil {
			text = &o.Routine.Body
		} else {
			text = &o.Table.View.Query
		}
		root := parseStored(*text)
		for _, n := range tableNamesIn(root) {
			if n.Schema == s.Name && (n.Catalog == "" || n.Catalog == db) {
				n.Schema = to
			}
		}
		tree.Walk(root, func(n tree.Node) {
			if c, ok := n.(*tree.ColumnRef); ok && len(c.Parts) > 2 && c.Parts[len(c.Parts)-3] == s.Name {
				c.Parts[len(c.Parts)-3] = to
			}
		})
		*text = tree.String(root)
		if err := e.save(o); err != nil {
			return err
		}
	}
	return nil
}
