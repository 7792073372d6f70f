package tables

import (
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/partitions"
	"simulacrum/db/sql/schema/internal/sqltext"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/schema/internal/validate"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// changesLinks reports whether a command links or unlinks two tables.
func changesLinks(c tree.AlterCommand) bool {
	switch c.(type) {
	case *tree.AttachPartition, *tree.DetachPartition, *tree.Inherit:
		return true
	}
	return false
}

// alterHierarchy runs a command of ALTER TABLE on a table of a hierarchy and, unless only is set, on
// the descendants that it concerns. It refuses the commands that it does not know.
//
//house:flat one case a command
func alterHierarchy(e *ddl.Statement, t *catalog.Table, command tree.AlterCommand, only bool) error {
	a := &treeAlteration{Statement: e, table: t, command: command, only: only && len(t.Children) > 0}
	switch c := command.(type) {
	case *tree.AttachPartition:
		child, err := e.Catalog.OwnedTable(c.Name)
		if err != nil {
			return err
		}
		return partitions.Link(e, t, child, c.Bound, false)
	case *tree.DetachPartition:
		return detachPartition(e, t, c)
	case *tree.Inherit:
		return a.changeParent(c)
	case *tree.AddColumn:
		return a.addColumnToTree(c)
	case *tree.DropColumn:
		return a.dropHeritable("column", c.Name, catalog.HeritableColumn(c.Name))
	case *tree.AlterColumn:
		return a.alterColumnOfTree(c)
	case *tree.AddConstraint:
		return a.addConstraintToTree(c.Constraint)
	case *tree.DropConstraint:
		if isCopy(t, c.Name) {
			return tabledesc.InvalidTable("cannot drop inherited constraint %q of relation %q", c.Name, t.Name)
		}
		e.CascadeCopies = c.Behavior == "CASCADE"
		return a.dropHeritable("constraint", c.Name, catalog.HeritableCheck(c.Name))
	case *tree.AlterConstraint:
		if isCopy(t, c.Name) {
			return sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "cannot alter inherited constraint %q on relation %q", c.Name, t.Name)
		}
		return a.applyAndPropagate(t)
	case *tree.ValidateConstraint:
		if k, ok := tabledesc.ConstraintNamed(t, c.Name).(*catalog.Check); ok && !k.NoInherit && !k.Valid {
			return a.applyToAll()
		}
		return a.apply(t)
	case *tree.Rename:
		if r := map[string]catalog.Heritable{"COLUMN": catalog.HeritableColumn(c.From), "CONSTRAINT": catalog.HeritableCheck(c.From)}[c.What]; r != nil {
			return a.redefine(c.From, r)
		}
		return a.apply(t)
	case *tree.ForceRowSecurity, *tree.TuneTable:
		return a.apply(t)
	case *tree.EnableTrigger:
		if err := a.apply(t); err != nil || only || t.PartitionKey == nil {
			return err
		}
		return partitions.EnableCopies(e, t, c)
	case *tree.SetSchema, *tree.SetOwner, *tree.SetOptions, *tree.SetLogged, *tree.SetLocality, *tree.SplitAt, *tree.EnableRowSecurity:
		return a.apply(t)
	}
	return sqlstate.New(sqlstate.FeatureNotSupported, "this form of ALTER TABLE is not supported with partitions or inheritance").
		WithHint("Detach the table first.").At(command.Position())
}

// isCopy reports whether a key or constraint trigger of a partition belongs to one of its parent.
func isCopy(t *catalog.Table, name string) bool {
	switch k := tabledesc.ConstraintNamed(t, name).(type) {
	case *catalog.ForeignKey:
		return k.Parent != 0
	case *catalog.TriggerDef:
		return k.Parent != 0
	}
	x := t.IndexNamed(name)
	return x != nil && x.Parent != 0
}

// treeAlteration is one command of ALTER TABLE in a hierarchy.
type treeAlteration struct {
	*ddl.Statement
	table   *catalog.Table // before the command
	command tree.AlterCommand
	only    bool // the command leaves out children
}

// apply runs the command on tables in reverse order. Children go first, because they use the parent's
// sequences, and the foreign keys to the parent read them.
func (a *treeAlteration) apply(tables ...*catalog.Table) error {
	for _, t := range slices.Backward(tables) {
		if err := partitions.Update(a.Statement, t.ID, func(t *catalog.Table) error { return applyCommand(a.Statement, t, a.command) }); err != nil {
			return err
		}
	}
	return nil
}

func (a *treeAlteration) applyAndPropagate(tables ...*catalog.Table) error {
	if err := a.apply(tables...); err != nil {
		return err
	}
	return partitions.Propagate(a.Statement, a.table.ID)
}

func (a *treeAlteration) applyToAll() error {
	if a.only {
		return a.needsChildren()
	}
	return a.apply(a.Catalog.Hierarchy().Tree(a.table)...)
}

func (a *treeAlteration) needsChildren() error {
	return sqlstate.New(sqlstate.InvalidTableDefinition, "this change of %q must be applied to its child tables too", a.table.Name).
		WithHint("Do not specify the ONLY keyword.")
}

func (a *treeAlteration) changeParent(c *tree.Inherit) error {
	parent, err := a.Catalog.Table(c.Parent)
	switch {
	case a.table.Bound != nil:
		return tabledesc.WrongObject("cannot change inheritance of a partition")
	case err != nil:
		return err
	case c.No && !slices.Contains(a.table.Parents, parent.ID):
		return sqlstate.New(sqlstate.UndefinedTable, "relation %q is not a parent of relation %q", parent.Name, a.table.Name)
	case c.No:
		return partitions.Unlink(a.Statement, parent.ID, a.table.ID)
	}
	if _, err := a.Catalog.OwnedTable(c.Parent); err != nil {
		return err
	}
	return partitions.Link(a.Statement, parent, a.table, nil, false)
}

func (a *treeAlteration) addColumnToTree(c *tree.AddColumn) error {
	switch t := a.table; {
	case t.Bound != nil:
		return tabledesc.WrongObject("cannot add column to a partition")
	case t.ColumnNamed(c.Column.Name) != nil:
	case a.only:
		return a.needsChildren()
	case c.Column.Identity != "" && len(t.Children) > 0:
		return tabledesc.InvalidTable("cannot recursively add identity column to table that has child tables")
	}
	return a.applyAndPropagate(a.table)
}

// inheritsOnlyFrom reports whether all parents from which t inherits something are among tables.
func (a *treeAlteration) inheritsOnlyFrom(tables []*catalog.Table, t *catalog.Table, find catalog.Heritable) bool {
	return !slices.ContainsFunc(a.Catalog.Hierarchy().Sources(t, find), func(p *catalog.Table) bool { return !slices.Contains(tables, p) })
}

// dropHeritable drops a column or constraint, also from the descendants that have no other source for it.
func (a *treeAlteration) dropHeritable(kind, name string, find catalog.Heritable) error {
	tables := []*catalog.Table{a.table}
	switch {
	case find(a.table) == nil:
		return a.applyAndPropagate(a.table)
	case !a.inheritsOnlyFrom(nil, a.table, find):
		return tabledesc.InvalidTable("cannot drop inherited %s %q of relation %q", kind, name, a.table.Name)
	case a.only && a.table.PartitionKey != nil:
		return a.needsChildren()
	}
	// The list grows during the loop, which thus visits the descendants breadth first.
	for i := 0; i < len(tables); i++ {
		for _, child := range a.Catalog.Hierarchy().Tables(tables[i].Children) {
			if a.only {
				// With ONLY, the child keeps the definition as its own.
				if err := partitions.Update(a.Statement, child.ID, func(t *catalog.Table) error {
					*find(t) = false
					return nil
				}); err != nil {
					return err
				}
			} else if *find(child) && !slices.Contains(tables, child) && a.inheritsOnlyFrom(tables, child, find) {
				tables = append(tables, child)
			}
		}
	}
	return a.applyAndPropagate(tables...)
}

// redefine changes the name or type of a column or check, on which all descendants must agree.
func (a *treeAlteration) redefine(name string, find catalog.Heritable) error {
	if find(a.table) == nil {
		return a.apply(a.table)
	}
	tables := a.Catalog.Hierarchy().Tree(a.table)
	for _, t := range tables {
		if !a.inheritsOnlyFrom(tables, t, find) {
			return tabledesc.InvalidTable("cannot alter or rename %q, which relation %q inherits", name, t.Name)
		}
	}
	return a.applyToAll()
}

// nullableBelow reports whether a descendant allows NULL in a column.
func (a *treeAlteration) nullableBelow(name string) bool {
	return slices.ContainsFunc(a.Catalog.Hierarchy().Tree(a.table)[1:], func(t *catalog.Table) bool {
		c := t.ColumnNamed(name)
		return c != nil && !c.NotNull
	})
}

func (a *treeAlteration) alterColumnOfTree(c *tree.AlterColumn) error {
	t := a.table
	find := catalog.HeritableColumn(c.Name)
	switch onlyPartitioned := a.only && t.PartitionKey != nil; {
	case find(t) == nil || strings.HasSuffix(c.Action, "IDENTITY"):
		return a.apply(t)
	case c.Action == "TYPE" || c.Action == "DROP STORED":
		return a.redefine(c.Name, find)
	case c.Action == "DROP NOT NULL" && t.Bound != nil && a.Catalog.Current(t.Parents[0]).ColumnNamed(c.Name).NotNull:
		return tabledesc.InvalidTable("column %q is marked NOT NULL in parent table", c.Name)
	case onlyPartitioned && (c.Action == "DROP NOT NULL" || c.Action == "SET NOT NULL" && a.nullableBelow(c.Name)):
		return a.needsChildren()
	case a.only:
		return a.apply(t)
	}
	return a.applyToAll()
}

func (a *treeAlteration) addConstraintToTree(d *tree.ConstraintDef) error {
	t := a.table
	partitioned := a.table.PartitionKey != nil
	switch have, _ := tabledesc.ConstraintNamed(t, d.Name).(*catalog.Check); {
	case d.Kind == "CHECK" && have != nil && have.Inherited && t.Bound == nil && !d.NoInherit && (have.Valid || d.NotValid) && sqltext.Same(have.Expr, a.Bind(build.Site{Table: t}, d.Check)):
		// The table already inherits the same check, which now becomes its own too.
		return partitions.Update(a.Statement, t.ID, func(t *catalog.Table) error {
			*catalog.HeritableCheck(d.Name)(t) = false
			return nil
		})
	case d.Kind == "CHECK" && have == nil && a.only && !d.NoInherit:
		return a.needsChildren()
	case d.Kind == "PRIMARY KEY" && partitioned && a.only && slices.ContainsFunc(d.Columns, func(c tree.IndexElem) bool { return a.nullableBelow(c.Name) }):
		return a.needsChildren()
	case d.Kind == "FOREIGN KEY" && partitioned && (a.only || d.NotValid):
		return tabledesc.WrongObject("cannot use ONLY or NOT VALID for a foreign key on partitioned table %q", t.Name)
	case d.UsingIndex != "" && (partitioned || d.Kind == "PRIMARY KEY" && (t.IsParent() || isCopy(t, d.UsingIndex))):
		return sqlstate.New(sqlstate.FeatureNotSupported, "ADD CONSTRAINT ... USING INDEX is not supported on parent tables and attached indexes").WithHint("List the columns.")
	}
	if err := partitions.Update(a.Statement, t.ID, func(changed *catalog.Table) error {
		err := applyCommand(a.Statement, changed, a.command)
		for _, x := range tabledesc.DeclaredIndexes(changed) {
			x.Invalid = x.Invalid || partitioned && a.only && x.Link == 0
		}
		return err
	}); err != nil {
		return err
	}
	// Children inherit the NOT NULL of a primary key, even where they do not inherit the key.
	for i := 0; d.Kind == "PRIMARY KEY" && i < len(d.Columns); i++ {
		if err := alterHierarchy(a.Statement, a.Catalog.Current(t.ID), &tree.AlterColumn{Name: d.Columns[i].Name, Action: "SET NOT NULL"}, a.only); err != nil {
			return err
		}
	}
	return partitions.Propagate(a.Statement, t.ID)
}

func detachPartition(e *ddl.Statement, parent *catalog.Table, c *tree.DetachPartition) error {
	t, err := e.Catalog.Table(c.Name)
	switch {
	case parent.PartitionKey == nil:
		return tabledesc.InvalidObject("table %q is not partitioned", parent.Name)
	case err != nil:
		return err
	case !slices.Contains(parent.Children, t.ID):
		return sqlstate.New(sqlstate.UndefinedTable, "relation %q is not a partition of relation %q", t.Name, parent.Name)
	case c.Concurrently && partitions.DefaultPartition(e.Catalog, parent) != nil:
		return sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "cannot detach partitions concurrently when a default partition exists")
	}
	// Both follow from the link, so they are read before it is removed.
	references := e.Catalog.InheritedReferences(t)
	condition := e.Catalog.Hierarchy().Constraint(t)
	if err := partitions.Unlink(e, parent.ID, t.ID); err != nil {
		return err
	}
	for _, r := range references {
		from := e.Catalog.Current(r.Table)
		i := slices.IndexFunc(from.ForeignKeys, func(f catalog.ForeignKey) bool { return f.ID == r.Constraint })
		if err := validate.ForeignKey(e, from, &from.ForeignKeys[i]); err != nil {
			if sqlstate.CodeOf(err) == sqlstate.ForeignKeyViolation {
				return sqlstate.New(sqlstate.ForeignKeyViolation, "removing partition %q violates foreign key constraint %q", t.Name, from.ForeignKeys[i].Name)
			}
			return err
		}
	}
	if !c.Concurrently || sqltext.Calls(condition, catalog.HashFunction) {
		return nil
	}
	check, err := parser.ParseExpr(condition) // PostgreSQL leaves the bound behind as a check
	if err != nil {
		return err
	}
	return alterHierarchy(e, e.Catalog.Current(t.ID), &tree.AddConstraint{Constraint: &tree.ConstraintDef{Kind: "CHECK", Check: check}}, false)
}
