package lookup

import (
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// TruncateName returns a name as the PostgreSQL dialect stores it.
func TruncateName(name string) string { return clip(name, maxNameLength) }

// With the PostgreSQL dialect, indexes share the namespace of their schema with tables, and
// generated names are the ones that PostgreSQL picks. Migrations refer to constraints by them.

const maxNameLength = parser.MaxNameLength

// GeneratedName returns table_columns_label, shortened to maxNameLength. While taken reports
// true, it appends 1, 2, ... to the label.
func GeneratedName(table string, columns []string, label string, taken func(string) bool) string {
	middle := strings.Join(columns, "_")
	name := shortenedName(table, middle, label)
	for n := 1; taken(name); n++ {
		name = shortenedName(table, middle, label+strconv.Itoa(n))
	}
	return name
}

// shortenedName joins the parts of a name, and cuts the longer of the first two until it fits.
func shortenedName(first, second, label string) string {
	if second == "" {
		return clip(first, maxNameLength-len(label)-1) + "_" + label
	}
	available := maxNameLength - len(label) - 2
	n := min(len(second), max(available/2, available-len(first)))
	return clip(first, available-n) + "_" + clip(second, n) + "_" + label
}

// clip returns the longest prefix of s that has at most n bytes and ends with a whole character.
func clip(s string, n int) string {
	if len(s) <= n {
		return s
	}
	for n > 0 && !utf8.RuneStart(s[n]) {
		n--
	}
	return s[:n]
}

// AnyNeighbor reports whether match holds for another table in the schema of t.
func (c *Catalog) AnyNeighbor(t *catalog.Table, match func(*catalog.Table) bool) bool {
	return len(c.Snapshot.Sorted(func(o *records.Object) bool {
		return o.Table != nil && o.Table.Schema == t.Schema && o.Table.ID != t.ID && match(o.Table)
	})) > 0
}

// IndexNameTaken reports whether the dialect is PostgreSQL's and the name is that of an index of
// another table in the schema of t. "primary" is exempt, because the default dialect gives it to
// every table.
func (c *Catalog) IndexNameTaken(t *catalog.Table, n string) bool {
	return c.Session.Postgres && n != "primary" && c.AnyNeighbor(t, func(o *catalog.Table) bool {
		x := o.IndexNamed(n)
		return x != nil && !x.Automatic
	})
}

// CheckIndexName fails if, in the PostgreSQL dialect, an index of t cannot have the name because
// another relation in the schema has it.
func (c *Catalog) CheckIndexName(t *catalog.Table, n string) error {
	if !c.Session.Postgres || n == "primary" {
		return nil
	}
	o := c.Named(records.Name{Database: t.Database, Schema: t.Schema, Name: n})
	if n == t.Name || o != nil && (o.Table != nil || o.Enum != nil && o.Enum.Attributes != nil) || c.IndexNameTaken(t, n) {
		return DuplicateRelation(n)
	}
	return nil
}

// DuplicateRelation returns the error for a name that another relation has.
func DuplicateRelation(n string) error {
	return sqlstate.New(sqlstate.DuplicateRelation, "relation %q already exists", n)
}

// FindIndex finds an index by name: of the table, if one is named, else of any table of the schemas that are looked through.
func (c *Catalog) FindIndex(n tree.TableName, index string) (*catalog.Table, int, error) {
	if index != "" {
		t, err := c.Table(n)
		if err != nil {
			return nil, 0, err
		}
		if i := slices.IndexFunc(t.Indexes, func(x catalog.Index) bool { return x.Name == index && x.State == catalog.Public }); i >= 0 {
			return t, i, nil
		}
		return nil, 0, sqlstate.New(sqlstate.UndefinedObject, "index %q does not exist", index)
	}
	schemas, err := c.IndexSchemas(n)
	if err != nil {
		return nil, 0, err
	}
	if c.Session.Postgres { // the first schema of the search path wins
		all := c.Tables(0)
		if i := slices.IndexFunc(schemas, func(s catalog.ID) bool {
			return slices.ContainsFunc(all, func(t *catalog.Table) bool { return t.Schema == s && t.IndexNamed(n.Table) != nil })
		}); i >= 0 {
			schemas = schemas[i : i+1]
		}
	}
	var found *catalog.Table
	at := 0
	for _, t := range c.Tables(0) {
		i := slices.IndexFunc(t.Indexes, func(x catalog.Index) bool { return x.Name == n.Table && x.State == catalog.Public })
		if i < 0 || !slices.Contains(schemas, t.Schema) {
			continue
		}
		if found != nil {
			return nil, 0, sqlstate.New(sqlstate.AmbiguousColumn, "index name %q is ambiguous (found in %s and %s)", n.Table, found.Name, t.Name)
		}
		found = t
		at = i
	}
	if found == nil {
		return nil, 0, sqlstate.New(sqlstate.UndefinedObject, "index %q does not exist", n.Table)
	}
	return found, at, nil
}

// IndexSchemas returns the schemas in which the name of an index without its table is looked for:
// the named one, or those of the search path.
func (c *Catalog) IndexSchemas(n tree.TableName) ([]catalog.ID, error) {
	db, err := c.Database(n.Catalog)
	if err != nil {
		return nil, err
	}
	names := []string{n.Schema}
	switch n.Schema {
	case "":
		names = append([]string{c.Session.Temporary}, c.SearchPath()...)
	case "pg_temp":
		names = []string{c.Session.Temporary}
	}
	var out []catalog.ID
	for _, s := range names {
		if s, err := c.Schema(db, s); err == nil {
			out = append(out, s.ID)
		}
	}
	if len(out) == 0 && n.Schema != "" && n.Catalog == "" { // CockroachDB's older database.index
		if db, err := c.Database(n.Schema); err == nil {
			if s, err := c.Schema(db, "public"); err == nil {
				out = append(out, s.ID)
			}
		}
	}
	if len(out) == 0 {
		return nil, sqlstate.New(sqlstate.UndefinedObject, "schema or database was not found while searching index: %q", DisplayName(n)).At(n.Position())
	}
	return out, nil
}

// HasIndex reports whether a name without a table refers to an index.
func (c *Catalog) HasIndex(name tree.TableName) bool {
	_, _, err := c.FindIndex(name, "")
	return err == nil || sqlstate.CodeOf(err) == sqlstate.AmbiguousColumn
}
