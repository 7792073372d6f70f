package schema

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// primaryKey makes the primary index, of a hidden column if no key was written.
func (e *Editor) primaryKey(t *catalog.Table, all []*tree.ConstraintDef) error {
	var key *tree.ConstraintDef
	for _, d := range all {
		if d.UsingIndex != "" {
			return sqlstate.New(sqlstate.FeatureNotSupported, "cannot use an existing index in CREATE TABLE").At(d.Position())
		}
		if d.Kind != "PRIMARY KEY" || isDeferrableUnique(d) {
			continue
		}
		if key != nil {
			return sqlstate.New(sqlstate.InvalidTableDefinition, "multiple primary keys for table %q are not allowed", t.Name).At(d.Position())
		}
		key = d
	}
	if err := e.rowRegion(t); err != nil {
		return err
	}
	if key == nil && len(t.Indexes) > 0 { // of LIKE
		return nil
	}
	if key == nil && e.session.NeedsKeys && t.Kind == catalog.TableKind {
		return sqlstate.New(sqlstate.InvalidTableDefinition, "no primary key specified for table %s (require_explicit_primary_keys = true)", t.Name)
	}
	def := &tree.IndexDef{Name: "primary", Unique: true}
	if key != nil {
		def.Columns, def.Buckets = key.Columns, key.Buckets
		if key.Name != "" {
			def.Name = key.Name
		} else if e.session.Postgres {
			def.Name = e.indexName(t, nil, nil, "pkey")
		}
	} else {
		def.Columns = []tree.IndexElem{{Name: e.hiddenKey(t)}}
	}
	x, err := e.addIndex(t, def)
	if err != nil {
		return err
	}
	x.Constraint = true
	for _, c := range x.Columns {
		t.Column(c.Column).NotNull = true
	}
	return nil
}

// free makes a name that no index or constraint of the table has.
func free(t *catalog.Table, name string) string {
	taken := func(n string) bool {
		return slices.ContainsFunc(t.Indexes, func(x catalog.Index) bool { return x.Name == n }) || constraint(t, n) != nil
	}
	for n, base := 1, name; taken(name); n++ {
		name = fmt.Sprintf("%s%d", base, n)
	}
	return name
}

// constraint finds a constraint that is no index by its name: a *catalog.Check, *catalog.Unique,
// *catalog.ForeignKey or *catalog.TriggerDef.
func constraint(t *catalog.Table, name string) any {
	for i := range t.Checks {
		if t.Checks[i].Name == name {
			return &t.Checks[i]
		}
	}
	for i := range t.Uniques {
		if t.Uniques[i].Name == name {
			return &t.Uniques[i]
		}
	}
	for i := range t.ForeignKeys {
		if t.ForeignKeys[i].Name == name {
			return &t.ForeignKeys[i]
		}
	}
	for i := range t.Triggers {
		if name != "" && t.Triggers[i].Constraint == name {
			return &t.Triggers[i]
		}
	}
	return nil
}

// addIndex adds an index to the descriptor. Its entries are another matter: see backfill.
func (e *Editor) addIndex(t *catalog.Table, d *tree.IndexDef) (*catalog.Index, error) {
	if d.Raw != nil {
		return nil, sqlstate.New(sqlstate.FeatureNotSupported, "%s is not supported yet", d.Raw.What).At(d.Raw.Position())
	}
	x := catalog.Index{ID: t.NextIndex, Name: d.Name, Unique: d.Unique, State: catalog.Public, Backfilled: true, Inverted: d.Inverted,
		NullsNotDistinct: d.Unique && d.NullsNotDistinct}
	var names []string
	for _, c := range d.Columns {
		col, err := e.indexed(t, &c)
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
			return nil, sqlstate.New(sqlstate.InvalidObjectDefinition, "index %q contains duplicate column %q", d.Name, col.Name)
		}
		x.Columns = append(x.Columns, catalog.IndexColumn{Column: col.ID, Desc: c.Desc})
		names = append(names, col.Name)
	}
	if err := e.declareIndex(t, &x, d); err != nil {
		return nil, err
	}
	if err := shard(t, &x, d.Buckets, len(t.Indexes) == 0); err != nil {
		return nil, err
	}
	if err := e.nameIndex(t, &x, d, names); err != nil {
		return nil, err
	}
	if d.Predicate != nil {
		if err := storable(d.Predicate, "index predicates", true); err != nil {
			return nil, err
		}
		if err := e.dequalify(t, d.Predicate); err != nil {
			return nil, err
		}
		x.Predicate = tree.String(d.Predicate)
	}
	t.Lead(&x)
	if len(t.Indexes) > 0 {
		x.Suffix = suffix(t.Primary(), &x)
	}
	for _, n := range d.Storing {
		col := t.ColumnNamed(n)
		if col == nil {
			return nil, sqlstate.New(sqlstate.UndefinedColumn, "column %q does not exist", n)
		}
		if e.session.Postgres {
			x.Included = append(x.Included, col.ID)
		}
		if inKey(&x, col.ID) || slices.Contains(x.Storing, col.ID) {
			if e.session.Postgres { // the index has the column, which is all that INCLUDE asks for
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
func (e *Editor) nameIndex(t *catalog.Table, x *catalog.Index, d *tree.IndexDef, columns []string) error {
	switch {
	case x.Name == "" && e.session.Postgres:
		x.Name = e.indexName(t, d.Columns, d.Storing, "idx")
	case x.Name == "" && d.Unique:
		x.Name = free(t, t.Name+"_"+strings.Join(columns, "_")+"_key")
	case x.Name == "":
		x.Name = free(t, t.Name+"_"+strings.Join(columns, "_")+"_idx")
	case slices.ContainsFunc(t.Indexes, func(o catalog.Index) bool { return o.Name == x.Name }):
		return sqlstate.New(sqlstate.DuplicateRelation, "duplicate index name: %q", x.Name).At(d.Position())
	default:
		return e.checkIndexName(t, x.Name)
	}
	return nil
}

// invertible fails if CREATE INVERTED INDEX uses a feature that such an index lacks.
func invertible(t *catalog.Table, x *catalog.Index, d *tree.IndexDef) error {
	refuse := func(what string) error {
		return sqlstate.New(sqlstate.FeatureNotSupported, "inverted indexes %s", what).At(d.Position())
	}
	switch {
	case len(d.Storing) > 0:
		return refuse("don't support stored columns")
	case d.Unique:
		return refuse("can't be unique")
	case len(x.Columns) > 1:
		return refuse("of several columns are not supported: index the array or JSONB alone")
	}
	col := t.Column(x.Columns[0].Column)
	if !row.Invertible(col.Type) {
		return sqlstate.New(sqlstate.UndefinedObject, "column %s is of type %s and thus is not indexable with an inverted index", col.Name, col.Type.Short()).
			WithHint("An inverted index is for an array or a JSONB.")
	}
	if len(t.Indexes) > 0 && inKey(t.Primary(), col.ID) {
		return refuse("of a column of the primary key are not supported")
	}
	return nil
}

// suffix are the columns of the primary key that an index lacks.
func suffix(primary, x *catalog.Index) []catalog.ColumnID {
	var out []catalog.ColumnID
	for _, k := range primary.Columns {
		if !slices.ContainsFunc(x.Columns, func(c catalog.IndexColumn) bool { return c.Column == k.Column }) {
			out = append(out, k.Column)
		}
	}
	return out
}

func inKey(x *catalog.Index, id catalog.ColumnID) bool {
	return slices.Contains(x.Suffix, id) || slices.ContainsFunc(x.Columns, func(c catalog.IndexColumn) bool { return c.Column == id })
}

// expressionColumn starts the names of the hidden columns that compute the expressions of indexes.
const expressionColumn = "crdb_internal_idx_expr"

// indexed returns the column of an index element. An expression has a hidden column, even if a declared
// one computes the same: that one may have another type, and can be dropped.
func (e *Editor) indexed(t *catalog.Table, c *tree.IndexElem) (*catalog.Column, error) {
	if c.X == nil {
		if col := t.ColumnNamed(c.Name); col != nil {
			return col, nil
		}
		return nil, sqlstate.New(sqlstate.UndefinedColumn, "column %q does not exist", c.Name).At(c.Position())
	}
	if err := storable(c.X, "index expressions", true); err != nil {
		return nil, err
	}
	text := tree.String(c.X)
	for i := range t.Columns {
		if col := &t.Columns[i]; col.Hidden && col.Virtual && col.Computed == text && strings.HasPrefix(col.Name, expressionColumn) {
			return col, nil
		}
	}
	var typ *types.Type
	if err := e.preview(t); err != nil {
		return nil, err
	}
	q, err := parseSelect(fmt.Sprintf("SELECT %s FROM [%d AS %s]", text, t.ID, tree.Quote(t.Name)))
	if err != nil {
		return nil, err
	}
	_, cols, _, err := e.run.Describe(q)
	if err != nil {
		return nil, err
	}
	typ = cols[0]
	name := expressionColumn
	for n := 1; t.ColumnNamed(name) != nil; n++ {
		name = fmt.Sprintf("%s_%d", expressionColumn, n)
	}
	t.Columns = append(t.Columns, catalog.Column{ID: t.NextColumn, Name: name, Type: typ, State: catalog.Public, Hidden: true, Virtual: true, Computed: text})
	t.NextColumn++
	return &t.Columns[len(t.Columns)-1], nil
}

// addConstraint adds a constraint other than a primary key. With rows it also holds for those that are there.
func (e *Editor) addConstraint(t *catalog.Table, d *tree.ConstraintDef, rows bool) error {
	if e.job != nil && d.NotValid {
		return ErrWhole
	}
	// In PostgreSQL, a check or foreign key may have the name of an index.
	besideIndex := e.session.Postgres && (d.Ref != nil || d.Check != nil) && constraint(t, d.Name) == nil && t.IndexNamed(d.Name) != nil && !t.IndexNamed(d.Name).IsUnique()
	if d.Name != "" && free(t, d.Name) != d.Name && !besideIndex {
		return sqlstate.New(sqlstate.DuplicateObject, "duplicate constraint name: %q", d.Name).At(d.Position())
	}
	if isDeferrableUnique(d) {
		return e.addDeferrableUnique(t, d, rows)
	}
	switch d.Kind {
	case "UNIQUE":
		return e.addUnique(t, d, rows)
	case "EXCLUDE":
		return e.addExclusion(t, d, rows)
	case "CHECK":
		return e.addCheck(t, d, rows)
	case "FOREIGN KEY":
		return e.addForeignKey(t, d, rows)
	}
	return sqlstate.New(sqlstate.FeatureNotSupported, "%s constraints are not supported yet", d.Kind)
}

func (e *Editor) columns(t *catalog.Table, list []tree.IndexElem) (ids []catalog.ColumnID, names []string, err error) {
	for _, c := range list {
		col := t.ColumnNamed(c.Name)
		if col == nil {
			return nil, nil, sqlstate.New(sqlstate.UndefinedColumn, "column %q does not exist", c.Name).At(c.Position())
		}
		ids, names = append(ids, col.ID), append(names, c.Name)
	}
	return ids, names, nil
}

func (e *Editor) addUnique(t *catalog.Table, d *tree.ConstraintDef, rows bool) error {
	if d.NoIndex {
		ids, names, err := e.columns(t, d.Columns)
		if err != nil {
			return err
		}
		u := catalog.Unique{ID: t.NextConstraint, Name: d.Name, Columns: ids, State: catalog.Public, Valid: !d.NotValid}
		if u.Name == "" {
			u.Name = free(t, "unique_"+strings.Join(names, "_"))
		}
		if d.Predicate != nil {
			if err := e.dequalify(t, d.Predicate); err != nil {
				return err
			}
			u.Predicate = tree.String(d.Predicate)
		}
		t.NextConstraint++
		if e.later(t, rows, &u.State, &u.Valid, &u.Job) {
			t.Uniques = append(t.Uniques, u)
			return nil
		}
		if rows && u.Valid {
			if err := e.preview(t); err != nil {
				return err
			}
			if err := e.validateUnique(t, &u, names); err != nil {
				return err
			}
		}
		t.Uniques = append(t.Uniques, u)
		return nil
	}
	def := &tree.IndexDef{Name: d.Name, Unique: true, Columns: d.Columns, Storing: d.Storing, Predicate: d.Predicate, NullsNotDistinct: d.NullsNotDistinct, Buckets: d.Buckets}
	if def.Name == "" && e.session.Postgres {
		def.Name = e.indexName(t, d.Columns, d.Storing, "key")
	}
	x, err := e.addIndex(t, def)
	if err != nil {
		return err
	}
	x.Constraint = true
	if rows {
		return e.backfill(t, x.ID)
	}
	return nil
}

func (e *Editor) validateUnique(t *catalog.Table, u *catalog.Unique, names []string) error {
	where := ""
	for _, n := range names {
		where += " AND " + tree.Quote(n) + " IS NOT NULL"
	}
	if u.Predicate != "" {
		where += " AND (" + u.Predicate + ")"
	}
	list := quoted(names)
	return e.none(fmt.Sprintf("SELECT %s FROM [%d AS t] WHERE true%s GROUP BY %s HAVING count(*) > 1 LIMIT 1", list, t.ID, where, list), func(string) error {
		err := sqlstate.New(sqlstate.UniqueViolation, "could not create unique constraint %q", u.Name)
		err.Constraint = u.Name
		return err
	})
}

func quoted(names []string) string {
	var out []string
	for _, n := range names {
		out = append(out, tree.Quote(n))
	}
	return strings.Join(out, ", ")
}

// none fails with what fail returns if a query finds a row, whose values it is told.
func (e *Editor) none(sql string, fail func(values string) error) error {
	return e.run.Run(sql, func(b *types.Batch) error {
		var vals []string
		for _, c := range b.Cols {
			if c.IsNull(0) {
				vals = append(vals, "null")
			} else {
				vals = append(vals, types.FormatText(c.Get(0), c.Type, nil))
			}
		}
		return fail(strings.Join(vals, ", "))
	})
}

func (e *Editor) addCheck(t *catalog.Table, d *tree.ConstraintDef, rows bool) error {
	if err := storable(d.Check, "CHECK", true); err != nil {
		return err
	}
	if err := e.dequalify(t, d.Check); err != nil {
		return err
	}
	c := catalog.Check{ID: t.NextConstraint, Name: d.Name, Expr: tree.String(d.Check), State: catalog.Public, Valid: !d.NotValid || !rows && e.session.Postgres, NoInherit: d.NoInherit}
	name := "check"
	for _, n := range columnNames(d.Check) {
		if col := t.ColumnNamed(n); col != nil && !slices.Contains(c.Columns, col.ID) {
			c.Columns = append(c.Columns, col.ID)
			name += "_" + n
		}
	}
	switch {
	case c.Name != "":
	case !e.session.Postgres:
		c.Name = free(t, name)
	case len(c.Columns) == 1:
		c.Name = e.constraintName(t, []string{t.Column(c.Columns[0]).Name}, "check")
	default:
		c.Name = e.constraintName(t, nil, "check")
	}
	t.NextConstraint++
	valid := c.Valid
	later := e.later(t, rows, &c.State, &c.Valid, &c.Job)
	c.Valid = c.Valid && !rows // plans rest on constraints that hold
	t.Checks = append(t.Checks, c)
	if !rows {
		return nil
	}
	if err := e.validateStored(t); err != nil || !valid || later {
		return err
	}
	if err := e.validateCheck(t, &c); err != nil {
		return err
	}
	t.Checks[len(t.Checks)-1].Valid = true
	return nil
}

// later leaves it to a job to check a new constraint against the rows that are there: writers obey it meanwhile.
func (e *Editor) later(t *catalog.Table, rows bool, state *catalog.State, valid *bool, job *int64) bool {
	if e.job == nil || !rows || !*valid {
		return false
	}
	*state, *valid, *job = catalog.WriteOnly, false, e.job.ID
	e.job.Tables = []catalog.ID{t.ID}
	return true
}

func (e *Editor) validateCheck(t *catalog.Table, c *catalog.Check) error {
	return e.none(fmt.Sprintf("SELECT * FROM [%d AS %s] WHERE NOT (%s) LIMIT 1", t.ID, tree.Quote(t.Name), c.Expr), func(string) error {
		err := sqlstate.New(sqlstate.CheckViolation, "check constraint %q of relation %q is violated by some row", c.Name, t.Name)
		err.Table, err.Constraint = t.Name, c.Name
		return err
	})
}

// uniqueUses returns a function that reports whether a unique constraint has the column in its key or in its predicate.
func uniqueUses(id catalog.ColumnID, name string) func(catalog.Unique) bool {
	return func(u catalog.Unique) bool {
		return slices.Contains(u.Columns, id) || slices.Contains(columnsOf(u.Predicate), name)
	}
}
