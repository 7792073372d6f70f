package tables

import (
	"cmp"
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/columns"
	"simulacrum/db/sql/schema/internal/constraints"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/indexes"
	"simulacrum/db/sql/schema/internal/partitions"
	"simulacrum/db/sql/schema/internal/regions"
	"simulacrum/db/sql/schema/internal/sequences"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/schema/internal/usertypes"
	"simulacrum/db/sql/schema/internal/validate"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// Create returns the table, or nil if there was one and that is no error.
func Create(e *ddl.Statement, s *tree.CreateTable) (*catalog.Table, error) {
	if s.Partition != nil {
		return nil, sqlstate.New(sqlstate.FeatureNotSupported, "%s is not supported with a list of partitions", s.Partition.What).
			WithHint("Create each with CREATE TABLE ... PARTITION OF.").At(s.Partition.Position())
	}
	n := s.Name
	if s.Temporary {
		var err error
		if n, err = e.TemporaryName(n); err != nil {
			return nil, err
		}
	}
	t, err := e.NewTable(n, s.IfNotExists, catalog.TableKind)
	if err != nil || t == nil {
		return nil, err
	}
	t.Temporary = s.Temporary
	if err := regions.SetLocality(e, t, s.Locality); err != nil {
		return nil, err
	}
	if s.Source != nil {
		return t, createAs(e, t, s)
	}
	defs, err := createColumns(e, t, s)
	if err != nil {
		return nil, err
	}
	// The primary index must be the first, and the others contain its columns.
	if err := constraints.CreatePrimaryKey(e, t, defs); err != nil {
		return nil, err
	}
	for _, f := range s.Families {
		tabledesc.AddToFamily(t, f.Name, f.Columns...)
	}
	if s.Interleave != nil {
		if err := interleave(e, t, s.Interleave); err != nil {
			return nil, err
		}
	}
	for _, o := range s.Options {
		t.Options = append(t.Options, o.Name+"="+o.Value)
	}
	for _, d := range s.Indexes {
		if _, err := indexes.Add(e, t, d); err != nil {
			return nil, err
		}
	}
	if err := e.Preview(t); err != nil { // foreign keys may refer to the table itself
		return nil, err
	}
	for _, d := range defs {
		if d.Kind != "PRIMARY KEY" || constraints.IsDeferrableUnique(d) {
			if err := constraints.Add(e, t, d, false); err != nil {
				return nil, err
			}
		}
	}
	if err := validate.Expressions(e, t); err != nil {
		return nil, err
	}
	if err := validate.OnUpdate(e, t); err != nil {
		return nil, err
	}
	return t, partitions.SaveNewTable(e, t, s)
}

// createColumns adds the columns of a new table, and returns its constraints in the order of creation.
func createColumns(e *ddl.Statement, t *catalog.Table, s *tree.CreateTable) ([]*tree.ConstraintDef, error) {
	defs, err := partitions.InheritColumns(e, t, s)
	if err != nil {
		return nil, err
	}
	var references []*tree.ConstraintDef
	for i, d := range s.Columns {
		if err := likesAfter(e, t, s, i); err != nil {
			return nil, err
		}
		if err := partitions.CreateColumn(e, t, d, s.Bound != nil); err != nil {
			return nil, err
		}
		for _, k := range d.Constraints {
			if k.Kind == "FOREIGN KEY" {
				references = append(references, k)
			} else {
				defs = append(defs, k)
			}
		}
	}
	if err := likesAfter(e, t, s, len(s.Columns)); err != nil {
		return nil, err
	}
	for i := range t.Columns {
		if err := columns.BindComputed(e, t, &t.Columns[i]); err != nil {
			return nil, err
		}
	}
	// Foreign keys come last, since they may refer to another constraint, or use its index.
	var tableReferences []*tree.ConstraintDef
	for _, k := range s.Constraints {
		if k.Kind == "FOREIGN KEY" {
			tableReferences = append(tableReferences, k)
		} else {
			defs = append(defs, k)
		}
	}
	return slices.Concat(defs, tableReferences, references), nil
}

// interleave records INTERLEAVE IN PARENT. Only SHOW CREATE uses it.
func interleave(e *ddl.Statement, t *catalog.Table, s *tree.Interleave) error {
	parent, err := e.Catalog.Table(s.Parent)
	if err != nil {
		return err
	}
	t.Interleave = &catalog.Interleave{Parent: parent.ID}
	for _, n := range s.Columns {
		c := t.ColumnNamed(n)
		if c == nil {
			return sqlstate.New(sqlstate.UndefinedColumn, "column %q does not exist", n)
		}
		t.Interleave.Columns = append(t.Interleave.Columns, c.ID)
	}
	return nil
}

// likesAfter applies the LIKE clauses that directly follow the first n column definitions.
func likesAfter(e *ddl.Statement, t *catalog.Table, s *tree.CreateTable, n int) error {
	for _, l := range s.Like {
		if l.After != n {
			continue
		}
		if err := like(e, t, l); err != nil {
			return err
		}
	}
	return nil
}

// like copies the columns of a table that the user may read, and the parts that INCLUDING lists.
// A column may have the name of an inherited one, but of no other.
func like(e *ddl.Statement, t *catalog.Table, l *tree.LikeDef) error {
	from, err := e.Catalog.Table(l.Table)
	if err != nil {
		return err
	}
	if err := cmp.Or(e.Catalog.Check(from, catalog.Select), e.Catalog.CheckTypeUsage(from.RowType().Fields...)); err != nil {
		return err
	}
	includes := func(what string) bool { return likeIncludes(l, what) }
	// The copies get new IDs. ids translates those in checks and indexes.
	ids := map[catalog.ColumnID]catalog.ColumnID{}
	for _, c := range from.Columns {
		if c.State != catalog.Public || c.Hidden && (!includes("INDEXES") || from.ByRow() && c.ID == from.Locality.Column) {
			continue
		}
		if old := t.ColumnNamed(c.Name); old != nil && !old.Inherited && !c.Hidden {
			return sqlstate.New(sqlstate.DuplicateColumn, "column %q specified more than once", c.Name)
		}
		if err := partitions.DefineColumn(t, c.Name, func() error {
			ids[c.ID] = t.NextColumn
			return likeColumn(e, t, c, includes)
		}); err != nil {
			return err
		}
	}
	if includes("CONSTRAINTS") {
		for _, c := range from.Checks {
			c.ID = t.NextConstraint
			c.Columns = slices.Clone(c.Columns)
			c.Inherited = false
			c.Valid = c.Valid || e.Session.Postgres // the new table is empty
			t.NextConstraint++
			for i, id := range c.Columns {
				c.Columns[i] = ids[id]
			}
			t.Checks = append(t.Checks, c)
		}
	}
	if includes("INDEXES") {
		likeIndexes(t, from, ids)
		if e.Session.Postgres {
			indexes.NameCopies(e.Catalog, t)
		}
	}
	return nil
}

// likeIndexes appends copies of another table's indexes. ids maps its columns to those of t. If an
// earlier LIKE has given t its primary index, all copies become secondary indexes.
func likeIndexes(t, from *catalog.Table, ids map[catalog.ColumnID]catalog.ColumnID) {
	hadPrimary := len(t.Indexes) > 0
	for _, x := range from.Indexes {
		x.ID = t.NextIndex
		x.Link = 0
		x.Parent = 0
		x.Invalid = false
		t.NextIndex++
		if d := x.Deferrable; d != nil {
			x.Deferrable = &catalog.DeferrableUnique{ID: t.NextConstraint, Deferred: d.Deferred, Primary: d.Primary}
			t.NextConstraint++
		}
		if x.Exclusion != nil {
			x.Exclusion = new(*x.Exclusion)
			x.Exclusion.ID = t.NextConstraint
			t.NextConstraint++
		}
		if x.HasImplicitRegion() {
			x.Columns = x.Named()
			x.Implicit = 0
		}
		x.Columns = slices.Clone(x.Columns)
		x.Suffix = slices.Clone(x.Suffix)
		x.Storing = slices.Clone(x.Storing)
		for i := range x.Columns {
			x.Columns[i].Column = ids[x.Columns[i].Column]
		}
		x.Included = slices.Clone(x.Included)
		for i, id := range x.Included {
			x.Included[i] = ids[id]
		}
		for i := range x.Suffix {
			x.Suffix[i] = ids[x.Suffix[i]]
		}
		for i := range x.Storing {
			x.Storing[i] = ids[x.Storing[i]]
		}
		if hadPrimary {
			x.Suffix = tabledesc.KeySuffix(t.Primary(), &x)
		}
		t.Indexes = append(t.Indexes, x)
	}
}

// likeColumn appends a copy of another table's column.
func likeColumn(e *ddl.Statement, t *catalog.Table, c catalog.Column, includes func(string) bool) error {
	identity := sequences.IDentitySequence(e.Catalog, &c)
	c.ID = t.NextColumn
	c.Missing = nil
	c.Owns = nil
	c.Inherited = false
	if !includes("DEFAULTS") && !c.Hidden || c.Identity != "" {
		c.Default = ""
		c.OnUpdate = ""
		c.Sequences = nil
	}
	if !includes("GENERATED") && !c.Hidden {
		c.Computed = ""
		c.Virtual = false
	}
	if identity == nil || !includes("IDENTITY") {
		c.Identity = ""
	} else if err := sequences.MakeIdentity(e, t, &c, c.Identity, sequences.OptionsOf(identity.Sequence)); err != nil {
		return err
	}
	t.Columns = append(t.Columns, c)
	t.NextColumn++
	return nil
}

// likeIncludes reports whether the last option of LIKE that covers what is INCLUDING.
func likeIncludes(l *tree.LikeDef, what string) bool {
	in := false
	for _, o := range l.Options {
		if strings.HasSuffix(o, " "+what) || strings.HasSuffix(o, " ALL") {
			in = strings.HasPrefix(o, "INCLUDING")
		}
	}
	return in
}

// createAs makes a table of the columns of a query, and fills it.
func createAs(e *ddl.Statement, t *catalog.Table, s *tree.CreateTable) error {
	names, cols, _, err := e.Runner.Describe(s.Source)
	if err != nil {
		return err
	}
	given := s.ColumnNames
	for _, d := range s.Columns {
		given = append(given, d.Name)
	}
	if e.Session.Postgres && len(given) < len(names) {
		given = slices.Concat(given, names[len(given):])
	}
	if len(given) > 0 && len(given) != len(names) {
		return sqlstate.New(sqlstate.SyntaxError, "CREATE TABLE specifies %d column names, but data source has %d columns", len(given), len(names))
	}
	if len(given) > 0 {
		names = given
	}
	var list []string
	for i, n := range names {
		if t.ColumnNamed(n) != nil {
			return sqlstate.New(sqlstate.DuplicateColumn, "column %q specified more than once", n)
		}
		typ := cols[i]
		if typ.Family == types.UnknownFamily {
			typ = types.StringType
		}
		if err := cmp.Or(usertypes.CheckColumnType(e.Catalog, n, typ), e.Catalog.CheckTypeUsage(typ)); err != nil {
			return err
		}
		t.Columns = append(t.Columns, catalog.Column{ID: t.NextColumn, Name: n, Type: typ, State: catalog.Public})
		t.NextColumn++
		list = append(list, tree.Quote(n))
	}
	var defs []*tree.ConstraintDef
	for _, d := range s.Columns {
		defs = append(defs, d.Constraints...)
	}
	if err := constraints.CreatePrimaryKey(e, t, append(defs, s.Constraints...)); err != nil {
		return err
	}
	for _, d := range s.Columns {
		if d.Family != "" {
			tabledesc.AddToFamily(t, d.Family, d.Name)
		}
	}
	for _, f := range s.Families {
		tabledesc.AddToFamily(t, f.Name, f.Columns...)
	}
	if err := e.SaveTable(t); err != nil || s.NoData {
		return err
	}
	return insertAsOwner(e, t, strings.Join(list, ", "), tree.String(s.Source))
}
