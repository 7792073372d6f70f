package indexes

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/sqltext"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// DuplicateColumn returns the error for an index that repeats a column. A scan could not decode its keys.
func DuplicateColumn(index string, col *catalog.Column) error {
	return sqlstate.New(sqlstate.InvalidObjectDefinition, "index %q contains duplicate column %q", index, col.Name)
}

// Add adds an index to the descriptor. Backfill writes its entries.
func Add(e *ddl.Statement, t *catalog.Table, d *tree.IndexDef) (*catalog.Index, error) {
	if d.Raw != nil {
		return nil, sqlstate.New(sqlstate.FeatureNotSupported, "%s is not supported yet", d.Raw.What).At(d.Raw.Position())
	}
	x := catalog.Index{ID: t.NextIndex, Name: d.Name, Unique: d.Unique, State: catalog.Public, Backfilled: true, Inverted: d.Inverted,
		NullsNotDistinct: d.Unique && d.NullsNotDistinct}
	var names []string
	for _, c := range d.Columns {
		col, err := elementColumn(e, t, &c)
		if err != nil {
			return nil, err
		}
		if col.Type.Family == types.RawJSONFamily {
			return nil, sqlstate.New(sqlstate.UndefinedObject, "data type json has no default operator class for an index").WithHint("Use jsonb.")
		}
		if !row.Keyable(col.Type) {
			return nil, sqlstate.New(sqlstate.FeatureNotSupported, "column %s is of type %s and thus is not indexable", col.Name, strings.ToLower(col.Type.String()))
		}
		if slices.ContainsFunc(x.Columns, func(k catalog.IndexColumn) bool { return k.Column == col.ID }) {
			return nil, DuplicateColumn(d.Name, col)
		}
		x.Columns = append(x.Columns, catalog.IndexColumn{Column: col.ID, Desc: c.Desc})
		names = append(names, col.Name)
	}
	if err := declareIndex(e.Catalog, t, &x, d); err != nil {
		return nil, err
	}
	if err := Shard(t, &x, d.Buckets, len(t.Indexes) == 0); err != nil {
		return nil, err
	}
	if err := nameIndex(e.Catalog, t, &x, d, names); err != nil {
		return nil, err
	}
	if d.Predicate != nil {
		if err := sqltext.CheckStorable(d.Predicate, "index predicates", true); err != nil {
			return nil, err
		}
		if err := sqltext.Dequalify(e.Catalog, t, d.Predicate); err != nil {
			return nil, err
		}
		predicate, err := e.BindImmutable(build.Site{Table: t}, d.Predicate, "index predicate")
		if err != nil {
			return nil, err
		}
		x.Predicate = predicate
	}
	t.Lead(&x)
	if len(t.Indexes) > 0 {
		x.Suffix = tabledesc.KeySuffix(t.Primary(), &x)
	}
	for _, n := range d.Storing {
		col := t.ColumnNamed(n)
		if col == nil {
			return nil, sqlstate.New(sqlstate.UndefinedColumn, "column %q does not exist", n)
		}
		if e.Session.Postgres {
			x.Included = append(x.Included, col.ID)
		}
		if tabledesc.InKey(&x, col.ID) || slices.Contains(x.Storing, col.ID) {
			if e.Session.Postgres { // the index has the column, which is all that INCLUDE asks for
				continue
			}
			return nil, sqlstate.New(sqlstate.DuplicateColumn, "index %q already contains column %q", x.Name, n)
		}
		x.Storing = append(x.Storing, col.ID)
	}
	t.NextIndex++
	t.Indexes = append(t.Indexes, x)
	return &t.Indexes[len(t.Indexes)-1], nil
}

// nameIndex generates a name for a new index on the given columns, or checks the one that it has.
func nameIndex(c *lookup.Catalog, t *catalog.Table, x *catalog.Index, d *tree.IndexDef, columns []string) error {
	switch {
	case x.Name == "" && c.Session.Postgres:
		x.Name = GenerateName(c, t, d.Columns, d.Storing, "idx")
	case x.Name == "" && d.Unique:
		x.Name = tabledesc.FreeName(t, t.Name+"_"+strings.Join(columns, "_")+"_key")
	case x.Name == "":
		x.Name = tabledesc.FreeName(t, t.Name+"_"+strings.Join(columns, "_")+"_idx")
	case slices.ContainsFunc(t.Indexes, func(o catalog.Index) bool { return o.Name == x.Name }):
		return sqlstate.New(sqlstate.DuplicateRelation, "duplicate index name: %q", x.Name).At(d.Position())
	default:
		return c.CheckIndexName(t, x.Name)
	}
	return nil
}

// expressionColumn starts the names of the hidden columns that compute the expressions of indexes.
const expressionColumn = "crdb_internal_idx_expr"

// elementColumn returns the column of an index element. An expression has a hidden column, even if a declared
// one computes the same: that one may have another type, and can be dropped.
func elementColumn(e *ddl.Statement, t *catalog.Table, c *tree.IndexElem) (*catalog.Column, error) {
	if c.X == nil {
		if col := t.ColumnNamed(c.Name); col != nil {
			return col, nil
		}
		return nil, sqlstate.New(sqlstate.UndefinedColumn, "column %q does not exist", c.Name).At(c.Position())
	}
	if err := sqltext.CheckStorable(c.X, "index expressions", true); err != nil {
		return nil, err
	}
	text, err := e.BindImmutable(build.Site{Table: t}, c.X, "index expression")
	if err != nil {
		return nil, err
	}
	for i := range t.Columns {
		if col := &t.Columns[i]; col.Hidden && col.Virtual && col.Computed == text && strings.HasPrefix(col.Name, expressionColumn) {
			return col, nil
		}
	}
	var typ *types.Type
	// The expression may use columns that this statement has added.
	if err := e.Preview(t); err != nil {
		return nil, err
	}
	q, err := sqltext.ParseSelect(fmt.Sprintf("SELECT %s FROM [%d AS %s]", text, t.ID, tree.Quote(t.Name)))
	if err != nil {
		return nil, err
	}
	_, cols, _, err := e.Runner.Describe(q)
	if err != nil {
		return nil, err
	}
	typ = cols[0].WithoutDomain()
	name := expressionColumn
	for n := 1; t.ColumnNamed(name) != nil; n++ {
		name = fmt.Sprintf("%s_%d", expressionColumn, n)
	}
	t.Columns = append(t.Columns, catalog.Column{ID: t.NextColumn, Name: name, Type: typ, State: catalog.Public, Hidden: true, Virtual: true, Computed: text})
	t.NextColumn++
	return &t.Columns[len(t.Columns)-1], nil
}

// Create runs CREATE INDEX.
func Create(e *ddl.Statement, s *tree.CreateIndex) error {
	old, err := e.Catalog.Table(s.Table)
	if err != nil {
		return err
	}
	if old.Kind != catalog.TableKind && old.Kind != catalog.MaterializedViewKind {
		return sqlstate.New(sqlstate.WrongObjectType, "%q is not a table", s.Table.Table)
	}
	if err := cmp.Or(e.Catalog.CheckAlter(old), checkConcurrently(old, s.Concurrently)); err != nil {
		return err
	}
	if s.IfNotExists && (slices.ContainsFunc(old.Indexes, func(x catalog.Index) bool { return x.Name == s.Name }) || e.Catalog.CheckIndexName(old, s.Name) != nil) {
		e.Runner.Notice("relation %q already exists, skipping", s.Name)
		return nil
	}
	t, err := e.ModifyTable(old)
	if err != nil {
		return err
	}
	def := s.IndexDef
	def.AccessMethod = s.Method
	x, err := Add(e, t, &def)
	if err != nil {
		return err
	}
	if x.Method == "gin" {
		e.Runner.Notice("index %q is an ordered one: only an index on one array, JSONB or tsvector is inverted", x.Name)
	}
	id := x.ID
	// An index ON ONLY a parent becomes valid when each partition has attached one.
	x.Invalid = s.Table.Only && t.PartitionKey != nil && len(t.Children) > 0
	if err := Backfill(e, t, id); err != nil {
		return err
	}
	return e.SaveAndPropagate(t)
}

// checkConcurrently fails for CREATE INDEX or DROP INDEX with CONCURRENTLY on a partitioned table.
func checkConcurrently(t *catalog.Table, concurrently bool) error {
	if concurrently && t.PartitionKey != nil {
		return sqlstate.New(sqlstate.FeatureNotSupported, "cannot create or drop an index on partitioned table %q concurrently", t.Name).
			WithHint("Create it ON ONLY the table and concurrently on each partition, then use ALTER INDEX ... ATTACH PARTITION.")
	}
	return nil
}
