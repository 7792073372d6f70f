package virtual

import (
	"cmp"
	"fmt"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/types"
)

// Source is what rows are computed from.
type Source struct {
	Catalog  *schema.Catalog
	Database string // the session's
	User     string
	Settings [][2]string // for pg_settings and session_variables: names and values
	Format   *types.Format
	Jobs     []*schema.Job // for crdb_internal.jobs
	Prepared []Prepared    // for pg_prepared_statements

	Locks      []AdvisoryLock // for pg_locks
	Cursors    []Cursor       // for pg_cursors
	Activities []Activity     // for pg_stat_activity

	LastValues map[catalog.ID]types.Datum // for pg_sequences: of those ReadableSequences that have been used

	// private: tables on which the user has no privilege are left out, as everywhere but in pg_catalog.
	private bool
	cache   *Cache          // may be nil
	session *schema.Session // set with cache
}

// Prepared is a prepared statement of the session.
type Prepared struct {
	Name, Text string
	Params     []*types.Type // nil where the type is not known
	FromSQL    bool          // PREPARE has made it, not the protocol
}

// definition is a virtual table.
type definition struct {
	schema, name string
	// columns are names and types: "oid oid, relname name!, relpages int4=0". An exclamation mark is NOT NULL; what stands behind = is
	// the value where a row does not say another, which otherwise is NULL. A question mark leaves the column out of SELECT *.
	columns string
	rows    func(w *writer)

	table      *catalog.Table
	postgres   *catalog.Table // table as the PostgreSQL dialect has it
	at         map[string]int
	defaults   []types.Datum
	statistics *catalog.Statistics
}

// The schemas, and their IDs. IDs of virtual things are taken from the end of the space of OIDs, downwards.
const (
	firstTable  catalog.ID = 4294960000
	pgCatalog              = "pg_catalog"
	information            = "information_schema"
	internal               = "crdb_internal"
)

// postgresIDs are the IDs of the catalogs whose OIDs clients such as pg_dump have compiled in.
// Package schema does not give them to other descriptors.
var postgresIDs = map[string]catalog.ID{
	"pg_am": 2601, "pg_attrdef": 2604, "pg_attribute": 1249, "pg_authid": 1260, "pg_cast": 2605,
	"pg_class": 1259, "pg_collation": 3456, "pg_constraint": 2606, "pg_database": 1262,
	"pg_extension": 3079, "pg_language": 2612, "pg_namespace": 2615, "pg_operator": 2617, "pg_policy": 3256,
	"pg_proc": 1255, "pg_rewrite": 2618, "pg_trigger": 2620, "pg_type": 1247,
}

// virtualOwner is the owner of virtual tables, as in CockroachDB. It is not a role.
const virtualOwner = "node"

// schemaIDs has schema.System too, which stands for the schema "public" of the database "system".
var schemaIDs = map[string]catalog.ID{pgCatalog: 4294959001, information: 4294959002, internal: 4294959003, schema.System: 4294959004}

// schemaNames lists them in order.
var schemaNames = []string{internal, information, pgCatalog}

// definitions are all virtual tables, and byName finds one by schema.table.
var (
	definitions []*definition
	byName      map[string]*definition
	byID        map[catalog.ID]*definition
)

// The functions that make rows refer to the tables: so these are filled in when all of them are there.
func init() {
	definitions, byName = define(classes, kinds, others, informationTables, internalTables, systemTables, privilegeTables, featureTables, triggerTables, typeTables)
	byID = map[catalog.ID]*definition{}
	for _, d := range definitions {
		byID[d.table.ID] = d
	}
}

func define(parts ...[]*definition) ([]*definition, map[string]*definition) {
	var all []*definition
	names := map[string]*definition{}
	for _, part := range parts {
		for _, d := range part {
			d.build(cmp.Or(postgresIDs[d.name], firstTable+catalog.ID(len(all))))
			all = append(all, d)
			names[d.schema+"."+d.name] = d
		}
	}
	return all, names
}

// build makes the descriptor.
func (d *definition) build(id catalog.ID) {
	d.at = map[string]int{}
	d.table = &catalog.Table{Header: catalog.Header{ID: id, Version: 1, Name: d.name, Owner: virtualOwner}, Kind: catalog.VirtualKind, Schema: schemaIDs[d.schema]}
	for i, c := range strings.Split(d.columns, ",") {
		name, typ, _ := strings.Cut(strings.TrimSpace(c), " ")
		name = strings.Trim(name, `"`)
		typ, value, given := strings.Cut(typ, "=")
		typ, hidden := strings.CutSuffix(typ, "?")
		notNull := strings.HasSuffix(typ, "!")
		t := typeOf(strings.TrimSuffix(typ, "!"))
		d.at[name] = i
		d.table.Columns = append(d.table.Columns, catalog.Column{ID: catalog.ColumnID(i + 1), Name: name, Type: t, State: catalog.Public, NotNull: notNull, Hidden: hidden})
		var def types.Datum
		if given {
			def, _ = types.ParseText(value, t, nil) // a test compares the defaults with their text
		}
		d.defaults = append(d.defaults, def)
	}
	if d.schema == pgCatalog { // pg_dump identifies each object by its OID and that of its catalog
		d.table.Columns = append(d.table.Columns, catalog.Column{ID: catalog.ColumnID(len(d.defaults) + 1), Name: "tableoid", Type: typeOf("oid"), State: catalog.Public, Hidden: true})
		d.defaults = append(d.defaults, types.OID{ID: uint32(id)})
	}
	d.table.NextColumn = catalog.ColumnID(len(d.table.Columns) + 1)
	d.postgres, d.statistics = d.postgresTable(), d.estimate()
}

func typeOf(name string) *types.Type {
	elem, array := strings.CutSuffix(name, "[]")
	t := types.Named(elem)
	if t == nil {
		panic("virtual: no type " + name) // a mistake in this package, which shows when any program starts
	}
	if array {
		return types.ArrayOf(t)
	}
	return t
}

// Tables finds virtual tables. It implements schema.Virtual.
type Tables struct{}

var _ schema.Virtual = Tables{}

// Table implements schema.Virtual.
func (Tables) Table(schema, name string) *catalog.Table {
	if d := byName[schema+"."+name]; d != nil {
		return d.table
	}
	return nil
}

// TableByID implements schema.Virtual.
func (Tables) TableByID(id catalog.ID) *catalog.Table {
	if d := byID[id]; d != nil {
		return d.table
	}
	return nil
}

// Schema implements schema.Virtual.
func (Tables) Schema(t *catalog.Table) string {
	for _, n := range schemaNames {
		if schemaIDs[n] == t.Schema {
			return n
		}
	}
	if t.Schema == schemaIDs[schema.System] {
		return schema.System
	}
	return ""
}

// compute returns the rows of the table. If keys is not nil, it may omit rows that have none of them.
func (d *definition) compute(s *Source, keys keySet) [][]types.Datum {
	w := &writer{Source: s, of: d, keys: keys}
	s.private = w.of.schema != pgCatalog
	w.of.rows(w)
	if s.postgres() && w.of.schema == pgCatalog {
		w.fillOwners()
	}
	return w.rows
}

// writer collects the rows of one table.
type writer struct {
	*Source
	of   *definition
	keys keySet
	rows [][]types.Datum
}

// add writes a row: names of columns, each followed by its value.
func (w *writer) add(pairs ...any) {
	row := append([]types.Datum(nil), w.of.defaults...)
	for i := 0; i < len(pairs); i += 2 {
		at, ok := w.of.at[pairs[i].(string)]
		if !ok {
			panic(fmt.Sprintf("virtual: %s has no column %s", w.of.name, pairs[i])) // a mistake in this package, which its tests find
		}
		row[at] = datum(pairs[i+1], w.of.table.Columns[at].Type)
	}
	w.rows = append(w.rows, row)
}

// datum turns a Go value into that of a column.
func datum(v any, t *types.Type) types.Datum {
	switch v := v.(type) {
	case nil:
		return nil
	case types.Datum:
		return v
	case string:
		return types.String(v)
	case bool:
		return types.Bool(v)
	case int:
		return number(int64(v), t)
	case int64:
		return number(v, t)
	case uint32:
		return number(int64(v), t)
	case catalog.ID:
		return number(int64(v), t)
	case catalog.ColumnID:
		return number(int64(v), t)
	case float64:
		return types.Float(v)
	case []string:
		var items []types.Datum
		for _, s := range v {
			items = append(items, types.String(s))
		}
		return types.NewArray(t.Elem, items)
	case []int:
		var items []types.Datum
		for _, n := range v {
			items = append(items, number(int64(n), t.Elem))
		}
		return types.NewArray(t.Elem, items)
	}
	panic(fmt.Sprintf("virtual: no datum for %T", v))
}

func number(n int64, t *types.Type) types.Datum {
	if t.Family == types.OIDFamily {
		return types.OID{ID: uint32(n)}
	}
	return types.Int(n)
}

// some returns a text, or nil for "".
func some(s string) any {
	if s == "" {
		return nil
	}
	return s
}

// relation is a table, stored or virtual, with the schema that it is in.
type relation struct {
	*catalog.Table
	schema   string
	schemaID catalog.ID
}

// database is the session's, or nil.
func (s *Source) database() *catalog.Database {
	for _, d := range s.Catalog.Databases() {
		if d.Name == s.Database {
			return d
		}
	}
	return nil
}

// stored are the tables, views and sequences of the session's database.
func (s *Source) stored() []relation {
	db := s.database()
	if db == nil {
		return nil
	}
	schemas := map[catalog.ID]string{}
	for _, x := range s.Catalog.Schemas(db.ID) {
		schemas[x.ID] = x.Name
	}
	tables, seesAll := s.Catalog.Tables(db.ID), !s.private || s.Catalog.IsAdmin(s.User)
	all := make([]relation, 0, len(tables)+len(definitions))
	for _, t := range tables {
		if seesAll || s.Catalog.Sees(s.User, t) {
			all = append(all, relation{t, schemas[t.Schema], t.Schema})
		}
	}
	return all
}

// relations are the stored ones and then the virtual ones.
func (s *Source) relations() []relation {
	all := s.stored()
	for _, d := range definitions {
		switch {
		case d.schema == internal && s.postgres():
		case d.schema == information && s.postgres():
			all = append(all, relation{d.postgres, d.schema, d.table.Schema})
		case d.schema != schema.System:
			all = append(all, relation{d.table, d.schema, d.table.Schema})
		case s.Database == schema.System:
			all = append(all, relation{d.table, "public", s.schemaID("public")})
		}
	}
	return all
}

// shown are the columns of a table that people see, in their order.
func shown(t *catalog.Table) []*catalog.Column {
	var all []*catalog.Column
	for i := range t.Columns {
		if c := &t.Columns[i]; c.State == catalog.Public && !indexed(c) && !(c.Hidden && t.Kind == catalog.VirtualKind) {
			all = append(all, c)
		}
	}
	return all
}

// indexed reports whether a column was made for an index on an expression.
func indexed(c *catalog.Column) bool { return c.Hidden && c.Virtual && c.Computed != "" }
