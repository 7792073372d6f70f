package smith

import (
	"cmp"
	"slices"
	"strconv"

	"simulacrum/internal/base/lists"
	"simulacrum/internal/sqlgen/sqltext"
)

// Schema describes the objects that exist in the database. Objects refer to each other by pointer,
// so renaming one is a single assignment.
type Schema struct {
	Tables    []*Table // and views
	Enums     []*Enum
	Sequences []string
	Schemas   []string // other than public
	Databases []string // other than the current one
}

// Table is a table or a view.
type Table struct {
	Database, Schema string // empty for the current database and for public
	Name             string
	Columns          []*Column
	PrimaryKey       []IndexColumn // empty if the table has a hidden row ID
	Indexes          []*Index
	Checks           []*Check
	ForeignKeys      []*ForeignKey
	Locality         string   // the text after LOCALITY
	View             string   // the query of a view
	Reads            []*Table // the relations that a view reads
	Rows             int      // an estimate, which limits the size of joins

	// dense is the number of rows loaded, if it is certain that none of them was skipped.
	dense int
	// readRows has the estimated rows of each of Reads at the time when Rows of a view was estimated.
	readRows []int
}

// maxEstimatedRows keeps products of estimates from overflowing.
const maxEstimatedRows = 1 << 15

// estimatedRows returns Rows, or at least 1. For a view, it multiplies that by the growth of each
// relation that the view reads.
func (t *Table) estimatedRows() int {
	rows := max(t.Rows, 1)
	for i, before := range t.readRows {
		if now := t.Reads[i].estimatedRows(); now > before {
			rows = max(rows, min(rows*now/before, maxEstimatedRows))
		}
	}
	return rows
}

// Column is a column of a table or view.
type Column struct {
	Name            string
	Type            Type
	NotNull         bool
	Default         string
	VolatileDefault bool // deterministic statements never use the default
	Computed        Expr
	Virtual         bool
	Identity        string // the identity clause
	Hidden          bool   // the database adds the column itself, as it does crdb_region
	Counter         bool   // holds row numbers, which keep keys distinct
	Unpredictable   bool   // deterministic statements never read the column

	// domain holds the text of the values that most rows have, and stored the value of each loaded
	// row. Both are valid only while Type equals sampledAs.
	domain    []string
	stored    []string
	sampledAs Type
}

// Expr is an expression over the columns of one table.
type Expr struct {
	Format  string // $1 stands for Columns[0]
	Columns []*Column
	Type    Type
}

// IndexColumn is one part of an index key.
type IndexColumn struct {
	Column *Column
	Expr   Expr // if Column is nil
	Desc   bool
}

// Index is a secondary index.
type Index struct {
	Name             string
	Columns          []IndexColumn
	Storing          []*Column
	Unique, Inverted bool
	Where            Expr
	Method           string // of an ordered index; "" means btree
	Buckets          int    // of a hash-sharded index
}

// Check is a CHECK constraint.
type Check struct {
	Name string
	Expr Expr
}

// ForeignKey is a FOREIGN KEY constraint.
type ForeignKey struct {
	Name               string
	Columns            []*Column
	Parent             *Table
	ParentColumns      []*Column
	OnDelete, OnUpdate string
	MatchFull          bool
}

// Enum is an enum type.
type Enum struct {
	Name   string
	Labels []string
	// Incomplete is set if the type has further labels at some times. No statement lists its labels.
	Incomplete bool
}

// IsZero reports whether e is absent.
func (e Expr) IsZero() bool { return e.Format == "" }

// Uses reports whether e reads c.
func (e Expr) Uses(c *Column) bool { return slices.Contains(e.Columns, c) }

// String returns the expression with unqualified column names.
func (e Expr) String() string { return substitute(e.Format, ColumnNames(e.Columns)) }

// in returns the expression with its columns qualified by a table alias.
func (e Expr) in(alias string) term {
	return term{substitute(e.Format, each(e.Columns, func(c *Column) string { return alias + "." + c.Name })), e.Type.base()}
}

func (e Expr) unpredictable() bool {
	return slices.ContainsFunc(e.Columns, func(c *Column) bool { return c.Unpredictable })
}

func columnExpr(c *Column) Expr { return Expr{Format: "$1", Columns: []*Column{c}, Type: c.Type} }

// ColumnNames returns the names of the columns.
func ColumnNames(cols []*Column) []string {
	return each(cols, func(c *Column) string { return c.Name })
}

// ColumnList returns the names of the columns, separated by commas.
func ColumnList(columns []*Column) string { return commas(ColumnNames(columns)) }

// expr returns the indexed value.
func (k IndexColumn) expr() Expr {
	if k.Column != nil {
		return columnExpr(k.Column)
	}
	return k.Expr
}

// sql returns the key part without its direction.
func (k IndexColumn) sql() string {
	if k.Column != nil {
		return k.Column.Name
	}
	return "(" + k.Expr.String() + ")"
}

// KeyList returns the parts of an index key with their directions, separated by commas.
func KeyList(key []IndexColumn) string {
	return commas(each(key, func(k IndexColumn) string { return k.sql() + descending(k.Desc) }))
}

// BaseTables returns the tables that are not views.
func (s *Schema) BaseTables() []*Table {
	return filter(s.Tables, func(t *Table) bool { return t.View == "" })
}

// WithDependents returns c and the computed columns that use it.
func (t *Table) WithDependents(c *Column) []*Column {
	return filter(t.Columns, func(o *Column) bool { return o == c || o.Computed.Uses(c) })
}

// FullName returns the name by which statements refer to the table.
func (t *Table) FullName() string {
	switch {
	case t.Database != "":
		return t.Database + "." + cmp.Or(t.Schema, "public") + "." + t.Name
	case t.Schema != "":
		return t.Schema + "." + t.Name
	}
	return t.Name
}

// Column returns the column with the given name, or nil.
func (t *Table) Column(name string) *Column {
	return lists.Find(t.Columns, func(c *Column) bool { return c.Name == name })
}

// CreateSQL returns CREATE VIEW, or CREATE TABLE without the secondary indexes.
func (t *Table) CreateSQL() string {
	if t.View != "" {
		return "CREATE VIEW " + t.FullName() + " (" + ColumnList(t.Columns) + ") AS " + t.View
	}
	parts := each(filter(t.Columns, func(c *Column) bool { return !c.Hidden }), (*Column).Definition)
	if len(t.PrimaryKey) > 0 {
		parts = append(parts, "PRIMARY KEY ("+KeyList(t.PrimaryKey)+")")
	}
	parts = append(parts, each(t.Checks, (*Check).Definition)...)
	parts = append(parts, each(t.ForeignKeys, (*ForeignKey).Definition)...)
	return "CREATE TABLE " + t.FullName() + " (" + commas(parts) + ")" + sqltext.Clause(" LOCALITY ", t.Locality)
}

// allIndexes returns the primary index, if the table has a key, followed by the secondary indexes.
func (t *Table) allIndexes() []*Index {
	if len(t.PrimaryKey) == 0 {
		return t.Indexes
	}
	return append([]*Index{{Columns: t.PrimaryKey, Unique: true}}, t.Indexes...)
}

func (t *Table) uniqueIndexes() []*Index {
	return filter(t.allIndexes(), func(x *Index) bool { return x.Unique })
}

// uniqueKeys returns the column sets that are unique over all rows.
func (t *Table) uniqueKeys() [][]*Column {
	var keys [][]*Column
	for _, x := range t.uniqueIndexes() {
		key := each(x.Columns, func(k IndexColumn) *Column { return k.Column })
		if x.Where.IsZero() && !slices.Contains(key, nil) && !x.unpredictable() {
			keys = append(keys, key)
		}
	}
	return keys
}

// Counter returns the column that holds row numbers, or nil.
func (t *Table) Counter() *Column {
	return lists.Find(t.Columns, func(c *Column) bool { return c.Counter && c.Type.isInteger() })
}

// Definition returns the column as CREATE TABLE and ADD COLUMN declare it.
func (c *Column) Definition() string {
	sql := c.Name + " " + c.Type.SQL() + sqltext.If(c.NotNull, " NOT NULL")
	switch {
	case c.Identity != "":
		sql += " " + c.Identity
	case c.Default != "":
		sql += " DEFAULT " + c.Default
	case c.Virtual:
		sql += " AS (" + c.Computed.String() + ") VIRTUAL"
	case !c.Computed.IsZero():
		sql += " GENERATED ALWAYS AS (" + c.Computed.String() + ") STORED"
	}
	return sql
}

// CreateSQL returns the statement that creates the index on t.
func (x *Index) CreateSQL(t *Table) string {
	method := cmp.Or(sqltext.If(x.Inverted, "gin"), x.Method)
	return "CREATE " + sqltext.If(x.Unique, "UNIQUE ") + "INDEX " + x.Name + " ON " + t.FullName() +
		sqltext.Clause(" USING ", method) + " (" + KeyList(x.Columns) + ")" +
		sqltext.If(x.Buckets > 0, " USING HASH WITH (bucket_count = "+strconv.Itoa(x.Buckets)+")") +
		sqltext.If(len(x.Storing) > 0, " INCLUDE ("+ColumnList(x.Storing)+")") +
		sqltext.Clause(" WHERE ", x.Where.String())
}

// Uses reports whether the index has c in its key, its stored columns or its predicate.
func (x *Index) Uses(c *Column) bool {
	return x.Where.Uses(c) || slices.Contains(x.Storing, c) || x.hasKey(c)
}

func (x *Index) hasKey(c *Column) bool {
	return slices.ContainsFunc(x.Columns, func(k IndexColumn) bool { return k.expr().Uses(c) })
}

func (x *Index) unpredictable() bool {
	return x.Where.unpredictable() || slices.ContainsFunc(x.Columns, func(k IndexColumn) bool { return k.expr().unpredictable() })
}

// Definition returns the constraint as CREATE TABLE and ALTER TABLE ADD declare it.
func (c *Check) Definition() string {
	return "CONSTRAINT " + c.Name + " CHECK (" + c.Expr.String() + ")"
}

// Definition returns the constraint as CREATE TABLE and ALTER TABLE ADD declare it.
func (f *ForeignKey) Definition() string {
	return "CONSTRAINT " + f.Name + " FOREIGN KEY (" + ColumnList(f.Columns) + ") REFERENCES " +
		f.Parent.FullName() + " (" + ColumnList(f.ParentColumns) + ")" +
		sqltext.If(f.MatchFull, " MATCH FULL") +
		sqltext.Clause(" ON DELETE ", f.OnDelete) +
		sqltext.Clause(" ON UPDATE ", f.OnUpdate)
}

// CreateSQL returns the statement that creates the type.
func (e *Enum) CreateSQL() string {
	return "CREATE TYPE " + e.Name + " AS ENUM (" + commas(each(e.Labels, quote)) + ")"
}
