package tables

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/columns"
	"simulacrum/db/sql/schema/internal/constraints"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/indexes"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/partitions"
	"simulacrum/db/sql/schema/internal/regions"
	"simulacrum/db/sql/schema/internal/routines"
	"simulacrum/db/sql/schema/internal/sequences"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/schema/internal/validate"
	"simulacrum/db/sql/schema/internal/views"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// Alter runs the commands of ALTER TABLE one after the other, on one descriptor.
func Alter(e *ddl.Statement, s *tree.AlterTable) error {
	old, err := e.Catalog.Table(s.Name)
	if s.Kind == "INDEX" && e.Session.Postgres && err == nil && s.Index == "" && lookup.RenamesRelation(s) && !e.Catalog.HasIndex(s.Name) {
		s = &tree.AlterTable{Kind: "TABLE", Name: s.Name, Commands: s.Commands} // PostgreSQL renames any relation
	}
	if s.Kind == "INDEX" || err != nil && s.Kind == "TABLE" && e.Session.Postgres && e.Catalog.HasIndex(s.Name) {
		return alterIndex(e, s)
	}
	if err != nil {
		if s.IfExists {
			e.Runner.Notice("relation %q does not exist, skipping", s.Name.Table)
			return nil
		}
		return err
	}
	// The DROP privilege is enough for a rename.
	if err := e.Catalog.CheckAlter(old); err != nil && !(len(s.Commands) == 1 && lookup.RenamesRelation(s) && e.Catalog.Check(old, catalog.Drop) == nil) {
		return err
	}
	if want := tabledesc.Kinds[s.Kind]; old.Kind != want && s.Kind != "TABLE" {
		return sqlstate.New(sqlstate.WrongObjectType, "%q is not a %s", old.Name, tabledesc.KindNames[want])
	}
	if old.Kind == catalog.SequenceKind && s.Kind == "TABLE" && lookup.RenamesRelation(s) && !e.Session.Postgres {
		return sqlstate.New(sqlstate.WrongObjectType, "%q is not a table", old.Name)
	}
	t, err := e.ModifyTable(old)
	if err != nil {
		return err
	}
	commands := s.Commands
	if e.Session.Postgres {
		commands = inPasses(commands)
	}
	for _, c := range commands {
		if old.Kind != catalog.TableKind && !suitsAll(c) && !views.AllowsCommand(e, old, c) {
			return sqlstate.New(sqlstate.WrongObjectType, "%q is not a table", old.Name)
		}
		if t.InHierarchy() || changesLinks(c) {
			err = alterHierarchy(e, e.Catalog.Current(t.ID), c, s.Name.Only)
		} else if err = applyCommand(e, t, c); err == nil {
			err = e.SaveTable(t)
		}
		if err != nil {
			return err
		}
		// The saved descriptor belongs to the snapshot, so the next command needs a new copy.
		if t, err = e.ModifyTable(t); err != nil {
			return err
		}
	}
	return nil
}

// suitsAll reports whether a command makes sense for views and sequences too.
func suitsAll(c tree.AlterCommand) bool {
	switch c := c.(type) {
	case *tree.Rename:
		return c.What == ""
	case *tree.SetOptions:
		return c.Sequence != nil
	case *tree.SetSchema, *tree.SetOwner, *tree.TuneTable:
		return true
	}
	return false
}

//house:flat one case a command
func applyCommand(e *ddl.Statement, t *catalog.Table, c tree.AlterCommand) error {
	switch c := c.(type) {
	case *tree.AddColumn:
		return columns.Add(e, t, c)
	case *tree.DropColumn:
		return columns.Drop(e, t, c)
	case *tree.AlterColumn:
		return columns.Alter(e, t, c)
	case *tree.AddConstraint:
		if c.IfNotExists && constraints.IsNameTaken(t, c.Constraint) {
			return nil
		}
		return constraints.AddToExisting(e, t, c.Constraint)
	case *tree.DropConstraint:
		return constraints.Drop(e, t, c)
	case *tree.AlterConstraint:
		return constraints.Alter(t, c)
	case *tree.EnableTrigger:
		return routines.EnableTrigger(e, t, c)
	case *tree.EnableRowSecurity:
		t.RowSecurity = c.Enable
		return e.Catalog.CheckOwner(&t.Header, "table")
	case *tree.ForceRowSecurity:
		t.ForceRowSecurity = c.Force
		return e.Catalog.CheckOwner(&t.Header, "table")
	case *tree.SetViewOptions:
		return views.SetOptions(e, t, c.Options, c.Reset)
	case *tree.ValidateConstraint:
		return validate.Constraint(e, t, c)
	case *tree.Rename:
		return rename(e, t, c)
	case *tree.AlterPrimaryKey:
		return constraints.AlterPrimaryKey(e, t, c.Columns, c.Buckets, "", false)
	case *tree.SetSchema:
		return setSchema(e, t, c.Schema)
	case *tree.SetOwner:
		return setOwner(e, t, c.Owner)
	case *tree.TuneTable:
		return tuneTable(e, t, c)
	case *tree.SetLogged:
		return nil
	case *tree.SetLocality:
		return regions.AlterLocality(e, t, c.Locality)
	case *tree.SetOptions:
		if c.Sequence != nil {
			return sequences.Alter(e, t, c.Sequence)
		}
		return nil
	case *tree.SplitAt:
		if len(t.Indexes) == 0 {
			return sqlstate.New(sqlstate.WrongObjectType, "%q is not a table", t.Name)
		}
		return indexes.SplitAt(e, t, t.Primary(), c)
	case *tree.Scatter, *tree.Relocate, *tree.InjectStatistics:
		return sqlstate.New(sqlstate.SyntaxError, "SCATTER, EXPERIMENTAL_RELOCATE and INJECT STATISTICS must be the only command of their statement").At(c.Position())
	}
	return sqlstate.New(sqlstate.FeatureNotSupported, "this form of ALTER TABLE is not supported yet").At(c.Position())
}

// Restructured returns the tables whose columns, indexes or rows a statement may replace. A statement
// that is running, or a trigger that is pending, must not have its table changed in that way.
func Restructured(c *lookup.Catalog, s tree.Statement) (tables []*catalog.Table) {
	var names []tree.TableName
	switch s := s.(type) {
	case *tree.AlterTable:
		if slices.ContainsFunc(s.Commands, restructures) {
			name := s.Name
			name.Only = name.Only || slices.ContainsFunc(s.Commands, changesLinks)
			names = append(names, name)
		}
	case *tree.CreateTable:
		if s.Bound != nil {
			names = append(names, s.Parents[0])
			names[0].Only = true
		}
	case *tree.CreateIndex:
		names = append(names, s.Table)
	case *tree.Refresh:
		names = append(names, s.Name)
	case *tree.Truncate:
		tables, _ = TruncatedTables(c, s) // the statement reports the error
	case *tree.Drop:
		if _, ok := tabledesc.Kinds[s.Kind]; ok {
			names = s.Names
		}
		for i, index := range s.Indexes {
			if t, _, err := c.FindIndex(s.Names[i], index); err == nil {
				tables = append(tables, t)
			}
		}
	}
	_, isIndex := s.(*tree.CreateIndex)
	for _, n := range names {
		switch t, err := c.Table(n); {
		case err != nil:
		case n.Only || isIndex && t.PartitionKey == nil:
			tables = append(tables, t)
		default:
			tables = append(tables, c.Hierarchy().Tree(t)...)
		}
	}
	return tables
}

// restructures reports whether a command of ALTER TABLE changes more than a name.
func restructures(command tree.AlterCommand) bool {
	switch command.(type) {
	case *tree.Rename, *tree.SetSchema:
		return false
	}
	return true
}

// alterIndex runs ALTER INDEX, or an ALTER TABLE that names an index.
func alterIndex(e *ddl.Statement, s *tree.AlterTable) error {
	old, i, err := e.Catalog.FindIndex(s.Name, s.Index)
	if err != nil {
		if code := sqlstate.CodeOf(err); s.IfExists && (code == sqlstate.UndefinedObject || code == sqlstate.UndefinedTable) {
			return nil
		}
		return err
	}
	if err := e.Catalog.CheckAlter(old); err != nil {
		return err
	}
	if c, ok := s.Commands[0].(*tree.AttachPartition); ok && len(s.Commands) == 1 {
		return partitions.AttachIndex(e, old, &old.Indexes[i], c.Name)
	}
	t, err := e.ModifyTable(old)
	if err != nil {
		return err
	}
	for _, c := range s.Commands {
		switch c := c.(type) {
		case *tree.Rename:
			if c.What != "" {
				return sqlstate.New(sqlstate.FeatureNotSupported, "the columns and constraints of index %q cannot be renamed", t.Indexes[i].Name)
			}
			to := c.To
			if c.New != nil {
				to = c.New.Table
			}
			if to != t.Indexes[i].Name && tabledesc.FreeName(t, to) != to {
				return sqlstate.New(sqlstate.DuplicateRelation, "index name %q already exists", to)
			}
			if err := e.Catalog.CheckIndexName(t, to); err != nil {
				return err
			}
			for _, v := range e.Catalog.ViewsOf(t) {
				if views.HintsIndex(v, t, &t.Indexes[i]) {
					return sqlstate.New(sqlstate.DependentObjectsStillExist, "cannot rename index %q because view %q depends on it", t.Indexes[i].Name, v.Name)
				}
			}
			t.Indexes[i].Name = to
		case *tree.SetOptions: // the parser has sent a notice
		case *tree.SetOwner:
			if owner := e.Catalog.ResolveRole(c.Owner); e.Catalog.Role(owner) == nil {
				return sqlstate.New(sqlstate.UndefinedObject, "role/user %q does not exist", owner)
			}
			e.Runner.Notice("cannot change owner of index %q", t.Indexes[i].Name)
		case *tree.SplitAt:
			if err := indexes.SplitAt(e, t, &t.Indexes[i], c); err != nil {
				return err
			}
		default:
			return sqlstate.New(sqlstate.FeatureNotSupported, "this form of ALTER INDEX is not supported yet").At(c.Position())
		}
	}
	return e.SaveTable(t)
}
