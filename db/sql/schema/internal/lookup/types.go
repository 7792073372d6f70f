package lookup

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// addedLabel is an element in the list of the enum labels that a transaction has added.
type addedLabel struct {
	enum     catalog.ID
	id       uint32
	previous *addedLabel
}

// RecordLabel adds a label to those that UncommittedLabels returns.
func (c *Catalog) RecordLabel(enum catalog.ID, label uint32) {
	c.labels = &addedLabel{enum, label, c.labels}
}

// UncommittedLabels returns the labels that ALTER TYPE has added to an enum in this transaction.
func (c *Catalog) UncommittedLabels(enum *types.Type) (labels []string) {
	for l := c.labels; l != nil; l = l.previous {
		if at := slices.Index(enum.LabelIDs, l.id); at >= 0 && l.enum == catalog.ID(enum.TypeID) {
			labels = append(labels, enum.Labels[at])
		}
	}
	return labels
}

// VariableType resolves the type of a routine's parameter or variable.
func (c *Catalog) VariableType(n *tree.TypeName) (*types.Type, error) {
	switch last := n.Name[len(n.Name)-1]; {
	case n.OfColumn:
		table := tree.TableName{Pos: n.Pos}
		// Each part shifts the earlier ones, so the last is the table however many there are.
		for _, part := range n.Name[:len(n.Name)-1] {
			table.Catalog = table.Schema
			table.Schema = table.Table
			table.Table = part
		}
		t, err := c.Table(table)
		if err != nil {
			return nil, err
		}
		if col := t.ColumnNamed(last); col != nil {
			return col.Type, nil
		}
		return nil, sqlstate.New(sqlstate.UndefinedColumn, "column %q of relation %q does not exist", last, t.Name).At(n.Position())
	case len(n.Name) == 1 && slices.Contains([]string{"event_trigger", "anyrange", "anymultirange", "anycompatiblerange", "anycompatiblemultirange", "cstring", "internal"}, last):
		return nil, sqlstate.New(sqlstate.FeatureNotSupported, "type %s is not supported", last).At(n.Position())
	}
	return build.ResolveType(c, n)
}

// Types returns the enums, composite types and domains of a database, ordered by ID. The database 0
// stands for all.
func (c *Catalog) Types(db catalog.ID) (all []*catalog.UserType) {
	for _, o := range c.Snapshot.Sorted(func(o *records.Object) bool { return o.Enum != nil && (db == 0 || o.Enum.Database == db) }) {
		all = append(all, c.Snapshot.LinkedType(o.Enum))
	}
	return all
}

// TypeName returns the name of a type with its database and schema.
func (c *Catalog) TypeName(u *catalog.UserType) tree.TableName {
	return c.FullName(&catalog.Table{Header: u.Header, Database: u.Database, Schema: u.Schema})
}

// TypeIn is Type for a schema of the named database. Jobs need it, because their sessions have no database.
func (c *Catalog) TypeIn(database, schema, name string) *catalog.UserType {
	if o, _ := c.findIn(database, schema, name); o != nil && o.Enum != nil {
		return c.Snapshot.LinkedType(o.Enum)
	}
	return nil
}
