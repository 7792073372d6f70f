package routines

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/schema/internal/sqltext"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

var triggerEvents = map[string]catalog.TriggerEvents{
	"INSERT": catalog.OnInsert, "UPDATE": catalog.OnUpdate, "DELETE": catalog.OnDelete, "TRUNCATE": catalog.OnTruncate,
}

// CreateTrigger runs CREATE TRIGGER.
func CreateTrigger(e *ddl.Statement, s *tree.CreateTrigger) error {
	old, err := e.Catalog.Table(s.Table)
	if err != nil {
		return err
	}
	g := catalog.TriggerDef{Name: s.Name, Timing: catalog.TriggerTiming(s.Timing), ForEachRow: s.ForEachRow, Mode: catalog.FiresOnOrigin,
		Args: s.Args, OldTable: s.OldTable, NewTable: s.NewTable, Deferrable: s.Deferrable != "", Deferred: s.Deferrable == "INITIALLY DEFERRED"}
	for _, event := range s.Events {
		g.Events |= triggerEvents[event]
	}
	if s.Constraint {
		g.Constraint = s.Name
	}
	if err := cmp.Or(checkTriggerTable(old, &g), e.Catalog.Check(old, catalog.Trigger), checkTriggerForm(&g, s), checkTransition(old, &g, s)); err != nil {
		return err
	}
	if s.From != nil {
		from, err := e.Catalog.Table(*s.From)
		if err != nil {
			return err
		}
		g.From = from.ID
	}
	if g.When, err = triggerCondition(e, old, &g, s.When); err != nil {
		return err
	}
	if g.Function, err = triggerFunction(e, s.Function); err != nil {
		return err
	}
	if g.Function == 0 {
		g.Builtin = s.Function.Table
	}
	for _, name := range s.Columns {
		col := old.ColumnNamed(name)
		if col == nil {
			return sqlstate.New(sqlstate.UndefinedColumn, "column %q of relation %q does not exist", name, old.Name)
		}
		if slices.Contains(g.Columns, col.ID) {
			return sqlstate.New(sqlstate.DuplicateColumn, "column %q specified more than once", name)
		}
		g.Columns = append(g.Columns, col.ID)
	}
	t, err := e.ModifyTable(old)
	if err != nil {
		return err
	}
	if err := putTrigger(t, g, s.Replace); err != nil {
		return err
	}
	return e.SaveAndPropagate(t)
}

// putTrigger adds a trigger to a table, or replaces the one with its name.
func putTrigger(t *catalog.Table, g catalog.TriggerDef, replace bool) error {
	switch existing := t.TriggerNamed(g.Name); {
	case existing == nil && g.Constraint != "" && tabledesc.FreeName(t, g.Name) != g.Name:
		return sqlstate.New(sqlstate.DuplicateObject, "constraint %q for relation %q already exists", g.Name, t.Name)
	case existing == nil:
		g.ID = t.NextConstraint
		t.NextConstraint++
		t.Triggers = append(t.Triggers, g)
		SortTriggers(t)
	case !replace || existing.Parent != 0:
		return DuplicateTrigger(t, g.Name)
	case existing.Constraint != "":
		return sqlstate.New(sqlstate.DuplicateObject, "trigger %q for relation %q is a constraint trigger", g.Name, t.Name)
	default:
		g.ID = existing.ID
		g.Comment = existing.Comment
		*existing = g
	}
	return nil
}

// SortTriggers sorts the triggers of t by name, which is the order in which they fire.
func SortTriggers(t *catalog.Table) {
	slices.SortFunc(t.Triggers, func(a, b catalog.TriggerDef) int { return cmp.Compare(a.Name, b.Name) })
}

// DuplicateTrigger returns the error for a name that another trigger of t has.
func DuplicateTrigger(t *catalog.Table, name string) error {
	return sqlstate.New(sqlstate.DuplicateObject, "trigger %q for relation %q already exists", name, t.Name)
}

func undefinedTrigger(t *catalog.Table, name string) error {
	return sqlstate.New(sqlstate.UndefinedObject, "trigger %q for table %q does not exist", name, t.Name)
}

// checkTriggerTable fails if a relation of t's kind cannot have the trigger.
func checkTriggerTable(t *catalog.Table, g *catalog.TriggerDef) error {
	wrong := func(detail string) error {
		return sqlstate.New(sqlstate.WrongObjectType, "%q is a %s", t.Name, tabledesc.KindNames[t.Kind]).WithDetail("%s", detail)
	}
	switch {
	case t.Kind == catalog.TableKind && g.Timing == catalog.InsteadOf:
		return wrong("Tables cannot have INSTEAD OF triggers.")
	case t.Kind == catalog.TableKind:
		return nil
	case t.Kind != catalog.ViewKind:
		return sqlstate.New(sqlstate.WrongObjectType, "relation %q cannot have triggers", t.Name)
	case g.Timing != catalog.InsteadOf && g.ForEachRow:
		return wrong("Views cannot have row-level BEFORE or AFTER triggers.")
	case g.Events&catalog.OnTruncate != 0:
		return wrong("Views cannot have TRUNCATE triggers.")
	}
	return nil
}

// checkTriggerForm fails for the combinations of clauses that PostgreSQL does not support.
func checkTriggerForm(g *catalog.TriggerDef, s *tree.CreateTrigger) error {
	problem := ""
	switch {
	case g.ForEachRow && g.Events&catalog.OnTruncate != 0:
		problem = "TRUNCATE FOR EACH ROW triggers are not supported"
	case g.Timing != catalog.InsteadOf:
	case !g.ForEachRow:
		problem = "INSTEAD OF triggers must be FOR EACH ROW"
	case s.When != nil:
		problem = "INSTEAD OF triggers cannot have WHEN conditions"
	case len(s.Columns) > 0:
		problem = "INSTEAD OF triggers cannot have column lists"
	}
	if problem == "" {
		return nil
	}
	return sqlstate.New(sqlstate.FeatureNotSupported, "%s", problem)
}

// checkTransition checks the REFERENCING clause.
func checkTransition(t *catalog.Table, g *catalog.TriggerDef, s *tree.CreateTrigger) error {
	code := sqlstate.InvalidObjectDefinition
	problem := ""
	switch {
	case g.OldTable == "" && g.NewTable == "":
		return nil
	case t.Kind == catalog.ViewKind:
		return sqlstate.New(sqlstate.WrongObjectType, "%q is a view", t.Name).WithDetail("Triggers on views cannot have transition tables.")
	case g.Timing != catalog.After:
		problem = "transition table name can only be specified for an AFTER trigger"
	case g.Events&catalog.OnTruncate != 0:
		code = sqlstate.FeatureNotSupported
		problem = "TRUNCATE triggers with transition tables are not supported"
	case len(s.Events) > 1:
		code = sqlstate.FeatureNotSupported
		problem = "transition tables cannot be specified for triggers with more than one event"
	case len(s.Columns) > 0:
		code = sqlstate.FeatureNotSupported
		problem = "transition tables cannot be specified for triggers with column lists"
	case g.NewTable != "" && g.Events == catalog.OnDelete:
		problem = "NEW TABLE can only be specified for an INSERT or UPDATE trigger"
	case g.OldTable != "" && g.Events == catalog.OnInsert:
		problem = "OLD TABLE can only be specified for a DELETE or UPDATE trigger"
	case g.OldTable == g.NewTable:
		problem = "OLD TABLE name and NEW TABLE name cannot be the same"
	default:
		return nil
	}
	return sqlstate.New(code, "%s", problem)
}

// triggerCondition checks a WHEN condition, which may be nil, and returns its text.
func triggerCondition(e *ddl.Statement, t *catalog.Table, g *catalog.TriggerDef, when tree.Expr) (text string, err error) {
	if when == nil {
		return "", nil
	}
	sqltext.Walk(reflect.ValueOf(when), func(n any) {
		switch n := n.(type) {
		case *tree.Select:
			err = cmp.Or(err, error(sqlstate.New(sqlstate.FeatureNotSupported, "cannot use subquery in trigger WHEN condition")))
		case *tree.Param:
			err = cmp.Or(err, error(sqlstate.New(sqlstate.UndefinedParameter, "there is no parameter $%d", n.N)))
		case *tree.Star:
			err = cmp.Or(err, checkRowReference(t, g, n.Parts))
		case *tree.ColumnRef:
			err = cmp.Or(err, checkRowReference(t, g, n.Parts))
		}
	})
	if err != nil {
		return "", err
	}
	text = e.Bind(build.Site{Table: t, Rows: []string{"old", "new"}}, when)
	err = e.Runner.Prepare(sqltext.ConditionQuery(t) + text)
	if err != nil {
		// The position in the error refers to the generated query, not to the client's statement.
		located := *sqlstate.As(err)
		return "", located.At(when.Position())
	}
	return text, nil
}

// checkRowReference fails if a WHEN condition refers to a row or column that the trigger lacks.
// parts is old or new, followed by a column unless the whole row is meant.
func checkRowReference(t *catalog.Table, g *catalog.TriggerDef, parts []string) error {
	if len(parts) == 0 || parts[0] != "old" && parts[0] != "new" {
		return nil
	}
	problem := ""
	switch {
	case !g.ForEachRow:
		problem = "statement trigger's WHEN condition cannot reference column values"
	case parts[0] == "old" && g.Events&catalog.OnInsert != 0:
		problem = "INSERT trigger's WHEN condition cannot reference OLD values"
	case parts[0] == "new" && g.Events&catalog.OnDelete != 0:
		problem = "DELETE trigger's WHEN condition cannot reference NEW values"
	}
	for _, c := range t.Columns {
		if named := len(parts) > 1 && parts[1] == c.Name; named && c.Hidden {
			return sqlstate.New(sqlstate.UndefinedColumn, "column %s.%s does not exist", parts[0], c.Name)
		} else if (named || len(parts) == 1 && !c.Hidden) && c.Computed != "" && parts[0] == "new" && g.Timing == catalog.Before {
			problem = cmp.Or(problem, "BEFORE trigger's WHEN condition cannot reference NEW generated columns")
		}
	}
	if problem == "" {
		return nil
	}
	return sqlstate.New(sqlstate.InvalidObjectDefinition, "%s", problem)
}

// triggerFunction returns the ID of a trigger function, or 0 for a built-in one.
func triggerFunction(e *ddl.Statement, n tree.TableName) (catalog.ID, error) {
	builtin := n.Schema == "" || n.Schema == "pg_catalog"
	if builtin && slices.Contains([]string{catalog.SuppressRedundantUpdates, catalog.UpdateTSVector, catalog.UpdateTSVectorByColumn}, n.Table) {
		return 0, nil
	}
	notTrigger := sqlstate.New(sqlstate.InvalidObjectDefinition, "function %s must return type trigger", lookup.DisplayName(n))
	for _, r := range e.Catalog.RoutinesNamed(n) {
		switch {
		case len(r.Inputs()) > 0:
		case !r.IsTrigger():
			return 0, notTrigger
		default:
			return r.ID, e.Catalog.CheckExecute(r)
		}
	}
	for _, f := range builtins.Functions(n.Table) {
		if builtin && len(f.Params) == 0 {
			return 0, notTrigger
		}
	}
	return 0, sqlstate.New(sqlstate.UndefinedFunction, "function %s() does not exist", lookup.DisplayName(n))
}

// editTrigger calls change with a copy of a table and one of its triggers, and saves the table.
func editTrigger(e *ddl.Statement, table tree.TableName, name string, change func(*catalog.Table, *catalog.TriggerDef) error) error {
	old, err := e.Catalog.Table(table)
	if err != nil {
		return err
	}
	if old.TriggerNamed(name) == nil {
		return undefinedTrigger(old, name)
	}
	if err := e.Catalog.CheckOwner(&old.Header, "relation"); err != nil {
		return err
	}
	t, err := e.ModifyTable(old)
	if err != nil {
		return err
	}
	if err := change(t, t.TriggerNamed(name)); err != nil {
		return err
	}
	return e.SaveAndPropagate(t)
}

// DropTrigger runs DROP TRIGGER.
func DropTrigger(e *ddl.Statement, s *tree.DropTrigger) error {
	err := editTrigger(e, s.Table, s.Name, func(t *catalog.Table, g *catalog.TriggerDef) error {
		err := tabledesc.CheckNotCopy("trigger", g.Name, g.Parent)
		tabledesc.RemoveTrigger(t, g.ID)
		return err
	})
	if err == nil || !s.IfExists {
		return err
	}
	if code := sqlstate.CodeOf(err); code == sqlstate.UndefinedObject || code == sqlstate.UndefinedTable {
		e.Runner.Notice("trigger %q for relation %q does not exist, skipping", s.Name, lookup.DisplayName(s.Table))
		return nil
	}
	return err
}

// RenameTrigger runs ALTER TRIGGER ... RENAME.
func RenameTrigger(e *ddl.Statement, s *tree.RenameTrigger) error {
	return editTrigger(e, s.Table, s.Name, func(t *catalog.Table, g *catalog.TriggerDef) error {
		if s.To != s.Name && t.TriggerNamed(s.To) != nil {
			return DuplicateTrigger(t, s.To)
		}
		if g.Parent != 0 {
			return sqlstate.New(sqlstate.FeatureNotSupported, "cannot rename trigger %q on table %q", g.Name, t.Name).WithHint("Rename the trigger on the partitioned table instead.")
		}
		g.Name = s.To
		SortTriggers(t)
		return nil
	})
}

// CommentOnTrigger runs COMMENT ON TRIGGER. table has the parts of the table's name.
func CommentOnTrigger(e *ddl.Statement, name string, table []string, text string) error {
	parts := append(make([]string, 3-len(table)), table...)
	return editTrigger(e, tree.TableName{Catalog: parts[0], Schema: parts[1], Table: parts[2]}, name, func(_ *catalog.Table, g *catalog.TriggerDef) error {
		g.Comment = text
		return nil
	})
}

var TriggerModes = map[string]catalog.TriggerMode{
	"ENABLE": catalog.FiresOnOrigin, "ENABLE REPLICA": catalog.FiresOnReplica, "ENABLE ALWAYS": catalog.FiresAlways, "DISABLE": catalog.FiresNever,
}

// EnableTrigger runs ENABLE and DISABLE TRIGGER. PostgreSQL enforces foreign keys with triggers, so
// ALL covers the table's ends of them too.
func EnableTrigger(e *ddl.Statement, t *catalog.Table, c *tree.EnableTrigger) error {
	if c.Group == "" && t.TriggerNamed(c.Name) == nil {
		return undefinedTrigger(t, c.Name)
	}
	for i := range t.Triggers {
		if g := &t.Triggers[i]; c.Group != "" || g.Name == c.Name {
			g.Mode = TriggerModes[c.Mode]
		}
	}
	if c.Group != "ALL" || len(t.ForeignKeys)+len(t.References) == 0 {
		return nil
	}
	if !e.Catalog.IsAdmin(e.Session.User) {
		return sqlstate.New(sqlstate.InsufficientPrivilege, "permission denied: the foreign keys of %q are enforced by system triggers", t.Name).
			WithHint("Use %s TRIGGER USER.", c.Mode)
	}
	t.DisabledKeys = nil
	t.DisabledReferences = nil
	if c.Mode == "DISABLE" {
		for _, f := range t.ForeignKeys {
			t.DisabledKeys = append(t.DisabledKeys, f.ID)
		}
		t.DisabledReferences = slices.Clone(t.References)
	}
	return nil
}

// triggerUsesColumn reports whether UPDATE OF or WHEN names a column.
func triggerUsesColumn(g *catalog.TriggerDef, col *catalog.Column) bool {
	return slices.Contains(g.Columns, col.ID) || slices.Contains(sqltext.ColumnsOf(g.When), col.Name)
}

// DropTriggersOfColumn fails if triggers depend on a column, or drops them with cascade.
func DropTriggersOfColumn(t *catalog.Table, col *catalog.Column, cascade bool) error {
	for _, g := range slices.Clone(t.Triggers) {
		if !triggerUsesColumn(&g, col) {
			continue
		}
		if !cascade {
			return sqlstate.New(sqlstate.DependentObjectsStillExist, "cannot drop column %s of table %s because other objects depend on it", col.Name, t.Name).
				WithDetail("trigger %s on table %s depends on column %s of table %[2]s", g.Name, t.Name, col.Name).
				WithHint("Use DROP ... CASCADE to drop the dependent objects too.")
		}
		tabledesc.RemoveTrigger(t, g.ID)
	}
	return nil
}

// CheckTypeOfTriggerColumn fails if a trigger keeps the type of a column from changing.
func CheckTypeOfTriggerColumn(t *catalog.Table, col *catalog.Column) error {
	for i := range t.Triggers {
		if g := &t.Triggers[i]; triggerUsesColumn(g, col) {
			return sqlstate.New(sqlstate.FeatureNotSupported, "cannot alter type of a column used in a trigger definition").
				WithDetail("trigger %s on table %s depends on column %q", g.Name, t.Name, col.Name)
		}
	}
	return nil
}

// triggersWhere returns the triggers of all tables that satisfy a condition.
func triggersWhere(e *ddl.Statement, matches func(*catalog.TriggerDef) bool) (all []ddl.Dependent) {
	for _, o := range e.Catalog.Descriptors(func(o *records.Object) bool { return o.Table != nil && len(o.Table.Triggers) > 0 }) {
		for _, g := range o.Table.Triggers {
			if !matches(&g) {
				continue
			}
			description := fmt.Sprintf("trigger %s on %s %s", g.Name, tabledesc.KindNames[o.Table.Kind], o.Table.Name)
			all = append(all, ddl.Dependent{Description: description, Drop: func() error {
				t, err := e.ModifyTable(o.Table)
				if err != nil || t.Dropped {
					return err
				}
				tabledesc.RemoveTrigger(t, g.ID)
				return e.SaveTable(t)
			}})
		}
	}
	return all
}

// triggersUsing returns the triggers that execute a routine. ExpressionUses covers their conditions.
func triggersUsing(e *ddl.Statement, r *catalog.Routine) []ddl.Dependent {
	return triggersWhere(e, func(g *catalog.TriggerDef) bool { return g.Function == r.ID })
}

// DropTriggersFrom drops the constraint triggers of other tables that name t in FROM.
func DropTriggersFrom(e *ddl.Statement, t *catalog.Table) error {
	for _, d := range triggersWhere(e, func(g *catalog.TriggerDef) bool { return g.From == t.ID }) {
		if err := d.Drop(); err != nil {
			return err
		}
	}
	return nil
}
