package virtual

import (
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// With the PostgreSQL dialect, pg_catalog and information_schema.columns show only what statements
// have declared, in PostgreSQL's words. Tools that compare schemas would try to drop anything else.

// columnsOf returns the columns of t that the catalogs list.
func (s *Source) columnsOf(t *catalog.Table) []*catalog.Column {
	return slices.DeleteFunc(shown(t), func(c *catalog.Column) bool { return c.Hidden && s.postgres() })
}

// indexesOf returns the indexes of t that pg_catalog lists.
func (s *Source) indexesOf(t *catalog.Table) []*catalog.Index {
	return slices.DeleteFunc(public(t), func(x *catalog.Index) bool {
		return s.postgres() && (x.Automatic || x == t.Primary() && hiddenKey(t))
	})
}

// keyOf returns the key columns of x that pg_catalog lists.
func (s *Source) keyOf(x *catalog.Index) []catalog.IndexColumn {
	if s.postgres() {
		return x.Named()
	}
	return x.Columns
}

// attributesOf returns the columns of an index in pg_attribute: its key, and those of INCLUDE.
func (s *Source) attributesOf(t *catalog.Table, x *catalog.Index) (ids []catalog.ColumnID) {
	for _, k := range s.keyOf(x) {
		ids = append(ids, k.Column)
	}
	if s.postgres() {
		ids = append(ids, included(t, x)...)
	}
	return ids
}

// expression returns a stored expression over the columns of t as the catalogs show it.
func (s *Source) expression(t *catalog.Table, text string) string {
	return s.columnExpression(t, &catalog.Column{}, text)
}

// columnExpression is expression for the default or the generation expression of c.
func (s *Source) columnExpression(t *catalog.Table, c *catalog.Column, text string) string {
	return (&deparser{source: s, table: t}).stored(text, c.Type)
}

// defaultOf returns the default of a column. PostgreSQL's identity columns have none.
func (s *Source) defaultOf(t *catalog.Table, c *catalog.Column) string {
	if c.Identity != "" && s.postgres() {
		return ""
	}
	return s.columnExpression(t, c, c.Default)
}

// postgresKey returns the key of an index as pg_get_indexdef of PostgreSQL writes it.
func (s *Source) postgresKey(t *catalog.Table, x *catalog.Index) string {
	var parts []string
	for _, k := range x.Named() {
		parts = append(parts, s.keyElement(t, t.Column(k.Column))+s.keyOptions(t, x, k))
	}
	text := "(" + strings.Join(parts, ", ") + ")" + shardClause(x)
	if ids := included(t, x); len(ids) > 0 {
		text += " INCLUDE (" + columnNames(t, ids) + ")"
	}
	return text
}

// keyElement returns a column of an index, or the expression that it was made for.
func (s *Source) keyElement(t *catalog.Table, c *catalog.Column) string {
	if !indexed(c) {
		return tree.Quote(c.Name)
	}
	x, err := parser.ParseExpr(s.shown(c.Computed))
	if err != nil {
		return "(" + c.Computed + ")"
	}
	collation := ""
	if collate, ok := outerCollate(x).(*tree.Collate); ok {
		x, collation = collate.X, " COLLATE "+tree.Quote(collate.Locale)
	}
	d := deparser{source: s, table: t}
	d.requalify(x)
	text := d.expr(x).text
	if isA[*tree.Func](x) || isA[*tree.ColumnRef](x) {
		return text + collation
	}
	return "(" + text + ")" + collation
}

// relationName returns the name of a table, with its schema unless the search path finds it.
func (s *Source) relationName(t *catalog.Table) string {
	if s.Catalog.IsVisible(t) {
		return tree.Quote(t.Name)
	}
	return s.qualifiedName(t)
}

func (s *Source) qualifiedName(t *catalog.Table) string {
	n := s.Catalog.FullName(t)
	if n.Catalog == s.Database {
		n.Catalog = ""
	}
	return tree.String(n)
}

// systemSchemas returns the virtual schemas that the catalogs list. Tools for PostgreSQL would take
// crdb_internal for a schema of the user.
func (s *Source) systemSchemas() []string {
	return slices.DeleteFunc(slices.Clone(schemaNames), func(n string) bool { return n == internal && s.postgres() })
}

// fillOwners shows root as the owner of built-in objects: pg_dump fails on an owner that is no role,
// and PostgreSQL has no role admin.
func (w *writer) fillOwners() {
	root := types.OID{ID: roleOID(schema.Root)}
	for i, c := range w.of.table.Columns {
		if c.Type.OID != types.OIDOID || !strings.HasSuffix(c.Name, "owner") {
			continue
		}
		for _, row := range w.rows {
			if id := oidOf(row[i]); id == 0 || id == roleOID("") || id == roleOID(virtualOwner) || id == roleOID(schema.Admin) {
				row[i] = root
			}
		}
	}
}

// viewQuery returns the query of a view. In the PostgreSQL dialect it is as pg_dump needs it: with
// exactly the view's columns, with the names that the search path requires, and with a semicolon.
func (s *Source) viewQuery(t *catalog.Table) string {
	if !s.postgres() {
		return t.View.Query
	}
	query := schema.WithoutDatabase(t.View.Query, s.Database)
	hasStar := false
	if all, err := parser.Parse(query); err == nil && len(all) == 1 {
		(&deparser{source: s, table: t}).requalify(all[0].Tree)
		tree.Walk(all[0].Tree, func(n tree.Node) {
			_, star := n.(*tree.Star)
			hasStar = hasStar || star
		})
		query = tree.String(all[0].Tree)
	}
	var names []string
	for _, c := range s.columnsOf(t) {
		names = append(names, tree.Quote(c.Name))
	}
	grown := slices.ContainsFunc(t.View.DependsOn, func(id catalog.ID) bool {
		used, err := s.Catalog.TableByID(id)
		// NextColumn would also count hidden columns, and those of changes that were rolled back.
		return err == nil && slices.ContainsFunc(used.RowColumns(), func(c *catalog.Column) bool { return c.ID >= t.View.Known[id] })
	})
	switch list := strings.Join(names, ", "); {
	case t.View.NamesColumns:
		query = "SELECT " + list + " FROM (" + query + ") AS " + tree.Quote(t.Name) + " (" + list + ")"
	case hasStar && grown: // * would now stand for more columns
		query = "SELECT " + list + " FROM (" + query + ") AS " + tree.Quote(t.Name)
	}
	return query + ";"
}

// cockroachColumns are the columns of information_schema that PostgreSQL lacks.
var cockroachColumns = []string{"column_comment", "crdb_sql_type", "is_hidden", "referenced_table_name", "version"}

// postgresTable returns the descriptor for the PostgreSQL dialect, in which the numbers of
// information_schema have 32 bits: drivers for JavaScript return larger ones as strings.
func (d *definition) postgresTable() *catalog.Table {
	if d.schema != information {
		return d.table
	}
	t := *d.table
	t.Columns = slices.Clone(t.Columns)
	for i := range t.Columns {
		c := &t.Columns[i]
		if slices.Contains(cockroachColumns, c.Name) { // the rows have a value for it, so it keeps its place
			c.Name, c.Hidden = "crdb_internal_"+c.Name, true
		} else if c.Type.OID == types.OIDInt8 && !c.Hidden {
			c.Type = types.Int4Type
		}
	}
	return &t
}

// ForPostgres returns a virtual table as the PostgreSQL dialect has it.
func (Tables) ForPostgres(t *catalog.Table) *catalog.Table { return byID[t.ID].postgres }

// shown returns a stored expression without its mark, if that names the session's dialect. Another mark
// stays, so that a dump restores the same meaning.
func (s *Source) shown(text string) string {
	if inner, d, _ := tree.CutDialect(text); d == tree.DefaultDialect(s.postgres()) {
		return inner
	}
	return text
}
