package validate

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// ForeignKey returns an error if a row of t references a missing row.
func ForeignKey(e *ddl.Statement, t *catalog.Table, f *catalog.ForeignKey) error {
	return foreignKeyOf(e, t, f, nil)
}

// NewForeignKey is ForeignKey for a key that a user adds or validates. If the user is subject to
// ForcedPolicies, the referenced rows must also be visible.
func NewForeignKey(e *ddl.Statement, t *catalog.Table, f *catalog.ForeignKey) error {
	if err := ForeignKey(e, t, f); err != nil {
		return err
	}
	parent, err := e.Catalog.TableByID(f.RefTable)
	if err != nil || !ForcedPolicies(e, t, parent) {
		return err
	}
	asUser := *e
	asUser.Runner = ddl.RunnerAs(e.Runner, e.Session.User)
	return ForeignKey(&asUser, t, f)
}

// ForcedPolicies reports whether the policies of parent apply when a foreign key of t is validated.
// PostgreSQL runs that query as the user, if the user owns parent and may read both tables.
func ForcedPolicies(e *ddl.Statement, t, parent *catalog.Table) bool {
	_, enforced, _ := e.Catalog.PoliciesOf(parent)
	user := e.Catalog.Principal(e.Session.User)
	return e.Session.Postgres && enforced && user.Owns(&parent.Header) &&
		user.Has(&parent.Header, catalog.Select) && user.Has(&t.Header, catalog.Select)
}

// foreignKeyOf checks the rows of t that have one of the keys, or all rows if keys is nil.
func foreignKeyOf(e *ddl.Statement, t *catalog.Table, f *catalog.ForeignKey, keys [][]types.Datum) error {
	parent, err := e.Catalog.TableByID(f.RefTable)
	if err != nil {
		return err
	}
	var names, notNull, equal []string
	for i, id := range f.Columns {
		n := tree.Quote(t.Column(id).Name)
		names = append(names, n)
		notNull = append(notNull, "c."+n+" IS NOT NULL")
		equal = append(equal, "c."+n+" = p."+tree.Quote(parent.Column(f.RefColumns[i]).Name))
	}
	where := "true"
	if keys != nil {
		where = keyFilter("c", t, f.Columns, keys)
	}
	// The optimizer would scan a small parent, and so wait for the writers of unrelated rows. A key
	// may be invalid in another type than its own.
	sameType := func(a, b catalog.ColumnID) bool { return t.Column(a).Type.SQL() == parent.Column(b).Type.SQL() }
	if keys != nil && slices.EqualFunc(f.Columns, f.RefColumns, sameType) {
		equal = append(equal, "("+keyFilter("p", parent, f.RefColumns, keys)+")")
	}
	fail := func(values string) error {
		err := sqlstate.New(sqlstate.ForeignKeyViolation, "insert or update on table %q violates foreign key constraint %q", t.Name, f.Name).
			WithDetail("Key (%s)=(%s) is not present in table %q.", strings.Join(names, ", "), values, parent.Name).
			Showing(t.KeyDetail(f.Columns, fmt.Sprintf("Key is not present in table %q.", parent.Name)))
		err.Table = t.Name
		err.Constraint = f.Name
		return err
	}
	all := strings.Join(notNull, " AND ")
	// MATCH FULL also rejects keys that are only partly NULL.
	if f.Full {
		some := strings.Join(notNull, " OR ")
		err := NoRows(e.Runner, fmt.Sprintf("SELECT c.%s FROM [%d AS c] WHERE (%s) AND (%s) AND NOT (%s) LIMIT 1", strings.Join(names, ", c."), t.ID, where, some, all), fail)
		if err != nil {
			return err
		}
	}
	return NoRows(e.Runner, fmt.Sprintf("SELECT c.%s FROM [%d AS c] WHERE (%s) AND %s AND NOT EXISTS (SELECT 1 FROM %s WHERE %s) LIMIT 1",
		strings.Join(names, ", c."), t.ID, where, all, keySource(e.Catalog, parent, "p"), strings.Join(equal, " AND ")), fail)
}

// EachForeignKey calls fn for the foreign keys that have a column of t on either side.
func EachForeignKey(c *lookup.Catalog, t *catalog.Table, col catalog.ColumnID, fn func(child, parent *catalog.Table, f *catalog.ForeignKey) error) error {
	table := func(id catalog.ID) (*catalog.Table, error) {
		if id == t.ID {
			return t, nil
		}
		return c.TableByID(id)
	}
	var refs []catalog.Reference
	for _, f := range t.ForeignKeys {
		refs = append(refs, catalog.Reference{Table: t.ID, Constraint: f.ID})
	}
	for _, r := range append(refs, t.References...) {
		child, err := table(r.Table)
		if err != nil {
			return err
		}
		i := slices.IndexFunc(child.ForeignKeys, func(f catalog.ForeignKey) bool { return f.ID == r.Constraint })
		if i < 0 {
			continue
		}
		f := &child.ForeignKeys[i]
		parent, err := table(f.RefTable)
		if err == nil && (child == t && slices.Contains(f.Columns, col) || parent == t && slices.Contains(f.RefColumns, col)) {
			err = fn(child, parent, f)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// keySource returns a FROM item with the rows that a foreign key to t can reference.
func keySource(c *lookup.Catalog, t *catalog.Table, alias string) string {
	if t.PartitionKey != nil { // an ID would leave out the partitions
		return tree.String(c.FullName(t)) + " AS " + alias
	}
	return fmt.Sprintf("[%d AS %s]", t.ID, alias)
}
