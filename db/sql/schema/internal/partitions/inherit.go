package partitions

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/schema/internal/columns"
	"simulacrum/db/sql/schema/internal/constraints"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/indexes"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/schema/internal/sequences"
	"simulacrum/db/sql/schema/internal/sqltext"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// This file links children to their parents. Such changes are never jobs, so all nodes see the same
// hierarchy. The functions take IDs where a step may replace the descriptors of earlier steps.

// Update changes and saves a table of a hierarchy.
func Update(e *ddl.Statement, id catalog.ID, change func(t *catalog.Table) error) error {
	if e.Job != nil {
		return ddl.ErrWhole
	}
	return e.EditTable(id, func(t *catalog.Table) error {
		if err := change(t); err != nil {
			return err
		}
		return e.SaveTable(t)
	})
}

// checkLink fails if the kinds of two tables rule out that one becomes a child or partition of the other.
func checkLink(c *lookup.Catalog, parent, child *catalog.Table, partition bool) error {
	switch {
	case partition && parent.PartitionKey == nil:
		return sqlstate.New(sqlstate.InvalidObjectDefinition, "table %q is not partitioned", parent.Name)
	case child.Bound != nil:
		return tabledesc.WrongObject("%q is already a partition", child.Name)
	case partition && (len(child.Parents) > 0 || child.PartitionKey == nil && child.IsParent()):
		return tabledesc.WrongObject("cannot attach inheritance parent or child %q as partition", child.Name)
	case !partition && (parent.PartitionKey != nil || parent.Bound != nil || child.PartitionKey != nil):
		return tabledesc.WrongObject("partitioned tables and partitions cannot take part in inheritance")
	case slices.ContainsFunc(c.Hierarchy().Tree(child), func(t *catalog.Table) bool { return t.ID == parent.ID }):
		return sqlstate.New(sqlstate.DuplicateRelation, "circular inheritance not allowed")
	case slices.Contains(child.Parents, parent.ID):
		return sqlstate.New(sqlstate.DuplicateRelation, "relation %q would be inherited from more than once", parent.Name)
	case parent.Temporary != child.Temporary && (partition || parent.Temporary):
		return tabledesc.WrongObject("cannot mix temporary and permanent relations: %q and %q", parent.Name, child.Name)
	case parent.Temporary != child.Temporary || parent.Database != child.Database:
		return sqlstate.New(sqlstate.FeatureNotSupported, "a temporary child of a permanent table, or a child in another database, is not supported").
			WithHint("Use CREATE TABLE ... (LIKE %s).", tree.Quote(parent.Name))
	}
	return nil
}

// inheritedColumn returns the column that t gets for one of its parent's. Identity is not inherited.
func inheritedColumn(t *catalog.Table, from *catalog.Column) catalog.Column {
	c := catalog.Column{ID: t.NextColumn, Name: from.Name, Type: from.Type, State: catalog.Public, NotNull: from.NotNull, Computed: from.Computed, Inherited: true}
	if from.Identity == "" {
		c.Default = from.Default
		c.Sequences = slices.Clone(from.Sequences)
	}
	return c
}

// InheritColumns copies the columns of its parents to a new table. It returns the primary key that a
// partition needs, so that the table is not rewritten for it.
func InheritColumns(e *ddl.Statement, t *catalog.Table, s *tree.CreateTable) (key []*tree.ConstraintDef, err error) {
	if s.Parents != nil && s.Bound == nil && s.PartitionBy != nil {
		return nil, sqlstate.New(sqlstate.InvalidObjectDefinition, "cannot create partitioned table as inheritance child")
	}
	for _, n := range s.Parents {
		parent, err := e.Catalog.OwnedTable(n)
		if err != nil {
			return nil, err
		}
		if err := checkLink(e.Catalog, parent, t, s.Bound != nil); err != nil {
			return nil, err
		}
		for _, from := range parent.RowColumns() {
			c := inheritedColumn(t, from)
			have := t.ColumnNamed(from.Name)
			if have == nil {
				t.Columns = append(t.Columns, c)
				t.NextColumn++
				continue
			}
			overridden := slices.ContainsFunc(s.Columns, func(d *tree.ColumnDef) bool { return d.Name == c.Name && d.Default != nil })
			if err := mergeColumn(have, &c); err != nil {
				return nil, err
			} else if c.Default != "" && !sqltext.Same(c.Default, have.Default) && !overridden || !sqltext.Same(c.Computed, have.Computed) {
				return nil, sqlstate.New(sqlstate.InvalidColumnDefinition, "column %q inherits conflicting default values", c.Name)
			}
		}
		if s.Bound != nil && !tabledesc.HasHiddenKey(parent) {
			_, primary, err := indexDefinition(parent, parent.Primary())
			return []*tree.ConstraintDef{primary}, err
		}
	}
	return nil, nil
}

// mergeColumn adds an inherited definition to a column of the same name.
func mergeColumn(c, from *catalog.Column) error {
	if !sameColumnType(c.Type, from.Type) {
		return tabledesc.Mismatch("column %q has a type conflict", c.Name)
	}
	if from.Computed != "" && c.Default != "" {
		return sqlstate.New(sqlstate.InvalidColumnDefinition, "column %q inherits from generated column but specifies default", c.Name)
	}
	c.NotNull = c.NotNull || from.NotNull
	if c.Default+c.Computed == "" {
		c.Default = from.Default
		c.Computed = from.Computed
		c.Sequences = from.Sequences
	}
	return nil
}

func sameColumnType(a, b *types.Type) bool { return types.Equal(a, b) && a.DomainID == b.DomainID }

// DefineColumn calls add, which appends a column to a new table. If the table has inherited one with
// that name, the two are merged in its place.
func DefineColumn(t *catalog.Table, name string, add func() error) error {
	at := slices.IndexFunc(t.Columns, func(c catalog.Column) bool { return c.Name == name && c.Inherited })
	if at < 0 {
		return add()
	}
	// Take the inherited column out and rewind the counter, so that add reuses its name and ID.
	from := t.Columns[at]
	next := t.NextColumn
	t.Columns = slices.Delete(t.Columns, at, at+1)
	t.NextColumn = from.ID
	if err := add(); err != nil {
		return err
	}
	// Move the new column to the inherited position, and restore the counter.
	last := len(t.Columns) - 1
	t.Columns = slices.Insert(t.Columns[:last], at, t.Columns[last])
	t.NextColumn = next
	return mergeColumn(&t.Columns[at], &from)
}

// CreateColumn handles a column of CREATE TABLE. In a partition it only has options for an inherited one.
func CreateColumn(e *ddl.Statement, t *catalog.Table, d *tree.ColumnDef, partition bool) error {
	c := t.ColumnNamed(d.Name)
	switch {
	case !partition:
		if c != nil && c.Inherited && d.Default != nil { // even DEFAULT NULL overrides the parent's
			c.Default = ""
			c.Sequences = nil
		}
		return DefineColumn(t, d.Name, func() error { return columns.Define(e, t, d) })
	case d.Type != nil:
		return sqlstate.New(sqlstate.SyntaxError, "column %q of a partition cannot have a type", d.Name).At(d.Position())
	case c == nil:
		return sqlstate.New(sqlstate.UndefinedColumn, "column %q does not exist", d.Name).At(d.Position())
	case d.Identity != "" || d.Computed != nil || d.Default != nil && c.Computed != "":
		return sqlstate.New(sqlstate.FeatureNotSupported, "identity and generated columns are not supported on partitions").WithHint("Define them in the partitioned table.")
	}
	c.NotNull = c.NotNull || d.NotNull
	c.Hidden = d.Hidden
	c.Virtual = d.Virtual
	if d.Default != nil {
		sequences.RecordUses(e.Catalog, t, c, d.Default)
	}
	return columns.SetExpressions(e, t, c, d)
}

// SaveNewTable saves a table with its partition key, and links it to its parents.
func SaveNewTable(e *ddl.Statement, t *catalog.Table, s *tree.CreateTable) (err error) {
	if s.PartitionBy != nil {
		if t.PartitionKey, err = partitionKey(e, t, s.PartitionBy); err != nil {
			return err
		}
	}
	if err := e.SaveTable(t); err != nil {
		return err
	}
	for _, n := range s.Parents {
		parent, err := e.Catalog.Table(n)
		if n.Table == t.Name { // the new table may hide its parent in the search path
			e.Catalog.Snapshot.Remove(t.ID)
			parent, err = e.Catalog.Table(n)
			e.Catalog.Snapshot.Put(&records.Object{Table: t})
		}
		if err == nil {
			err = Link(e, parent, t, s.Bound, true)
		}
		if err != nil {
			return err
		}
		// Link has saved a newer copy.
		t = e.Catalog.Current(t.ID)
	}
	return nil
}

// Link makes child a child of parent, or a partition if there is a bound. Unless it is new, it must
// already have the parent's columns and checks.
func Link(e *ddl.Statement, parent, child *catalog.Table, spec *tree.PartitionBound, isNew bool) (err error) {
	if err := checkLink(e.Catalog, parent, child, spec != nil); err != nil {
		return err
	}
	var bound *catalog.PartitionBound
	// Children are ordered by ID, and partitions by their bounds.
	at, _ := slices.BinarySearch(parent.Children, child.ID)
	if spec != nil {
		if bound, at, err = placePartition(e, parent, child, spec); err != nil {
			return err
		}
	}
	if !isNew {
		if err := checkConforms(parent, child); err != nil {
			return err
		}
	}
	if err := Update(e, parent.ID, func(t *catalog.Table) error {
		t.Children = slices.Insert(t.Children, at, child.ID)
		return nil
	}); err != nil {
		return err
	}
	if err := Update(e, child.ID, func(t *catalog.Table) error {
		t.Parents = append(t.Parents, parent.ID)
		t.Bound = bound
		return nil
	}); err != nil {
		return err
	}
	if err := inherit(e, parent.ID, child.ID, true); err != nil || spec == nil {
		return err
	}
	return validatePartition(e, e.Catalog.Current(child.ID), isNew)
}

// checkConforms fails if child lacks a column, NOT NULL or check of parent.
func checkConforms(parent, child *catalog.Table) error {
	for _, from := range parent.RowColumns() {
		switch c := child.ColumnNamed(from.Name); {
		case c == nil || c.Hidden:
			return tabledesc.Mismatch("child table is missing column %q", from.Name)
		case !sameColumnType(c.Type, from.Type):
			return tabledesc.Mismatch("child table %q has different type for column %q", child.Name, c.Name)
		case from.NotNull && !c.NotNull:
			return tabledesc.Mismatch("column %q in child table must be marked NOT NULL", c.Name)
		case from.Computed != "" && !sqltext.Same(c.Computed, from.Computed):
			return tabledesc.Mismatch("column %q in child table must have the generation expression of its parent", c.Name)
		}
	}
	for _, from := range parent.Checks {
		switch c, _ := tabledesc.ConstraintNamed(child, from.Name).(*catalog.Check); {
		case from.NoInherit:
		case c == nil:
			return tabledesc.Mismatch("child table is missing constraint %q", from.Name)
		case !sqltext.Same(c.Expr, from.Expr):
			return tabledesc.Mismatch("child table %q has different definition for check constraint %q", child.Name, c.Name)
		}
	}
	return nil
}

// CheckChildren fails if a statement has left a child without something that it inherits, as a
// CASCADE can. Plans rely on finding each column of a parent in its children.
func CheckChildren(cat *lookup.Catalog, changed []*catalog.Table) error {
	for _, t := range changed {
		for _, parent := range cat.Hierarchy().Tables(t.Parents) {
			columns := parent.RowColumns()
			if t.Bound != nil && len(t.RowColumns()) != len(columns) ||
				slices.ContainsFunc(columns, func(c *catalog.Column) bool { return t.ColumnNamed(c.Name) == nil }) {
				return sqlstate.New(sqlstate.FeatureNotSupported, "the columns of %q would differ from those of its parent %q", t.Name, parent.Name).
					WithHint("Detach the table first.")
			}
		}
	}
	return nil
}

// Propagate brings the descendants of a table up to date with it.
func Propagate(e *ddl.Statement, id catalog.ID) error {
	for _, child := range e.Catalog.Current(id).Children {
		if err := inherit(e, id, child, false); err != nil {
			return err
		}
	}
	return nil
}

// inherit copies a parent's missing definitions to a child and its descendants. attaching is set for a new link.
func inherit(e *ddl.Statement, parentID, childID catalog.ID, attaching bool) error {
	parent := e.Catalog.Current(parentID)
	err := Update(e, childID, func(t *catalog.Table) error {
		for _, from := range parent.RowColumns() {
			if err := inheritColumn(e, t, from); err != nil {
				return err
			}
		}
		for i := range parent.Checks {
			if err := inheritCheck(e, t, &parent.Checks[i], attaching); err != nil {
				return err
			}
		}
		if !attaching || t.Bound != nil { // a new table may have columns of parents that are linked later
			updateOrigins(e, t)
		}
		// Only partitions inherit indexes, triggers and foreign keys.
		if t.Bound == nil {
			return nil
		}
		if err := inheritIndexes(e, parent, t, attaching); err != nil {
			return err
		}
		if err := inheritTriggers(parent, t); err != nil {
			return err
		}
		return inheritForeignKeys(e, parent, t)
	})
	if err != nil {
		return err
	}
	return Propagate(e, childID)
}

// inheritColumn adds a parent's column to t, unless t has a matching one.
func inheritColumn(e *ddl.Statement, t *catalog.Table, from *catalog.Column) error {
	if c := t.ColumnNamed(from.Name); c == nil {
		for _, name := range sqltext.ColumnsOf(from.Computed) {
			if input := t.ColumnNamed(name); input != nil && input.Computed != "" { // only the child generates it
				return tabledesc.InvalidObject("cannot use generated column %q in column generation expression", name)
			}
		}
		t.Columns = append(t.Columns, inheritedColumn(t, from))
		t.NextColumn++
		return columns.Fill(e, t, &t.Columns[len(t.Columns)-1])
	} else if c.Hidden || !sameColumnType(c.Type, from.Type) {
		return tabledesc.Mismatch("child table %q has different type for column %q", t.Name, c.Name)
	}
	return nil
}

func inheritCheck(e *ddl.Statement, t *catalog.Table, from *catalog.Check, isEmpty bool) error {
	switch c, _ := tabledesc.ConstraintNamed(t, from.Name).(*catalog.Check); {
	case from.NoInherit:
		return nil
	case c == nil || !sqltext.Same(c.Expr, from.Expr): // constraints.Add reports the conflict
	case c.NoInherit || from.Valid && !c.Valid:
		return sqlstate.New(sqlstate.InvalidObjectDefinition, "constraint %q conflicts with non-inherited or NOT VALID constraint on relation %q", c.Name, t.Name)
	default:
		return nil
	}
	x, err := parser.ParseExpr(from.Expr)
	if err == nil {
		err = constraints.Add(e, t, &tree.ConstraintDef{Name: from.Name, Kind: "CHECK", Check: x, NotValid: !from.Valid && !isEmpty}, !isEmpty)
	}
	if err == nil {
		t.Checks[len(t.Checks)-1].Inherited = true
	}
	return err
}

// updateOrigins makes the columns and checks of t its own if no parent has them. Those that a
// partition shares with its parent are never its own.
func updateOrigins(e *ddl.Statement, t *catalog.Table) {
	set := func(find catalog.Heritable) {
		if inherited := find(t); inherited != nil {
			*inherited = (*inherited || t.Bound != nil) && len(e.Catalog.Hierarchy().Sources(t, find)) > 0
		}
	}
	for _, c := range t.Columns {
		set(catalog.HeritableColumn(c.Name))
	}
	for _, c := range t.Checks {
		set(catalog.HeritableCheck(c.Name))
	}
}

// Unlink separates a child from a parent. It keeps all that it has inherited, except triggers.
func Unlink(e *ddl.Statement, parent, child catalog.ID) error {
	if err := Update(e, parent, func(t *catalog.Table) error {
		t.Children = slices.DeleteFunc(t.Children, func(id catalog.ID) bool { return id == child })
		return nil
	}); err != nil {
		return err
	}
	if err := Update(e, child, func(t *catalog.Table) error {
		t.Parents = slices.DeleteFunc(t.Parents, func(id catalog.ID) bool { return id == parent })
		t.Bound = nil
		updateOrigins(e, t)
		for i := range t.Indexes {
			t.Indexes[i].Parent = 0
		}
		for i := range t.ForeignKeys {
			t.ForeignKeys[i].Parent = 0
		}
		t.Triggers = slices.DeleteFunc(t.Triggers, func(g catalog.TriggerDef) bool { return g.Parent != 0 })
		return nil
	}); err != nil {
		return err
	}
	return Propagate(e, child)
}

// DropLinks drops the descendants of a table that is being dropped, and unlinks it from its parents.
// The arguments are those of tables.Drop.
func DropLinks(e *ddl.Statement, t *catalog.Table, cascade bool, with []*catalog.Table) error {
	goes := func(id catalog.ID) bool {
		return slices.ContainsFunc(with, func(o *catalog.Table) bool { return o.ID == id })
	}
	for _, child := range e.Catalog.Hierarchy().Tables(t.Children) {
		if t.PartitionKey == nil && !cascade && !goes(child.ID) {
			return sqlstate.New(sqlstate.DependentObjectsStillExist, "cannot drop table %s because other objects depend on it", t.Name).
				WithDetail("table %s depends on table %s", child.Name, t.Name).WithHint("Use DROP ... CASCADE to drop the dependent objects too.")
		}
		if err := e.Cascade.DropTable(child, cascade, with); err != nil {
			return err
		}
	}
	// A foreign key to a partitioned table above t may reference rows of t.
	for _, above := range e.Catalog.Hierarchy().Ancestors(t) {
		if len(above.References) == 0 || goes(above.ID) {
			continue
		}
		force := cascade || !slices.ContainsFunc(above.References, func(r catalog.Reference) bool { return !goes(r.Table) })
		if err := Update(e, above.ID, func(t *catalog.Table) error {
			return indexes.ReleaseReferences(e, t, func(*catalog.ForeignKey) bool { return true }, force)
		}); err != nil {
			return err
		}
	}
	for _, parent := range t.Parents {
		if err := Unlink(e, parent, t.ID); err != nil {
			return err
		}
	}
	return nil
}
