package privileges

import (
	"cmp"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

func onlyAdmins(action string) error {
	return sqlstate.New(sqlstate.InsufficientPrivilege, "only users with the admin role are allowed to %s", action)
}

// table returns the stored relation with a name, or nil.
func (c checker) table(n tree.TableName) *catalog.Table {
	if t, err := c.cat.Table(n); err == nil && t.Kind != catalog.VirtualKind {
		return t
	}
	return nil
}

// createBeside checks CREATE on the schema of a table, in which PostgreSQL keeps its indexes and sequences.
func (c checker) createBeside(t *catalog.Table) error {
	if !c.cat.Session.Postgres {
		return nil
	}
	return c.cat.CheckCreateIn(c.cat.Descriptor(t.Database).Database, c.cat.Descriptor(t.Schema).Schema)
}

// createIndexOn is createBeside for an index, which each partition gets too.
func (c checker) createIndexOn(t *catalog.Table) (err error) {
	if t.PartitionKey == nil {
		return c.createBeside(t)
	}
	for _, member := range c.cat.Hierarchy().Tree(t) {
		err = cmp.Or(err, c.createBeside(member))
	}
	return err
}

func (c checker) createInDatabase(name string) error {
	db, err := c.cat.Database(name)
	if err != nil {
		return err
	}
	return c.cat.CheckCreateSchema(db)
}

// evaluatesRows checks a change that passes the rows of a table to an expression or a constraint,
// whose errors can show them. CockroachDB's CREATE on the table is not enough for that.
func (c checker) evaluatesRows(t *catalog.Table) error {
	if c.user.Owns(&t.Header) {
		return nil
	}
	return cmp.Or(c.cat.CheckAlter(t), c.cat.Check(t, catalog.Select))
}

// noSubquery refuses a query in an expression of a definition. A schema change evaluates those
// with the table privileges of root.
func noSubquery(n tree.Node) error {
	if _, ok := n.(*tree.Select); ok {
		return sqlstate.New(sqlstate.FeatureNotSupported, "cannot use a subquery in the definition of a table").At(n.Position())
	}
	return nil
}

func hasSequence(c *tree.ColumnDef) bool {
	return c.Identity != "" || c.Type != nil && strings.Contains(c.Type.Name[0], "serial")
}

func (c checker) createTable(s *tree.CreateTable) error {
	definition := *s
	definition.Source = nil
	return walk(reflect.ValueOf(&definition), func(n tree.Node) error {
		// PostgreSQL adds sequences and keys to the new table by its name, which needs USAGE on the schema.
		column, _ := n.(*tree.ColumnDef)
		constraint, _ := n.(*tree.ConstraintDef)
		if c.cat.Session.Postgres && (column != nil && hasSequence(column) || constraint != nil && constraint.Check == nil) {
			return c.names(&s.Name)
		}
		return noSubquery(n)
	})
}

// createView lets only the owner replace a view, because its query runs with the owner's privileges.
func (c checker) createView(s *tree.CreateView) error {
	if t := c.table(c.cat.InCreationSchema(s.Name)); t != nil && s.Replace && !s.Temporary {
		return cmp.Or(c.cat.CheckAlter(t), c.cat.CheckOwner(&t.Header, "view"), c.createBeside(t))
	}
	return nil
}

func (c checker) createIndex(s *tree.CreateIndex) error {
	t := c.table(s.Table)
	if t == nil {
		return nil
	}
	err := cmp.Or(c.cat.CheckAlter(t), c.createIndexOn(t), walk(reflect.ValueOf(s), noSubquery))
	if hasExpression(s.Columns, s.Predicate) {
		return cmp.Or(err, c.evaluatesRows(t))
	}
	return err
}

func hasExpression(key []tree.IndexElem, predicate tree.Expr) bool {
	return predicate != nil || slices.ContainsFunc(key, func(e tree.IndexElem) bool { return e.X != nil })
}

func (c checker) createSequence(s *tree.CreateSequence) error { return c.ownedBy(&s.Options) }

func (c checker) ownedBy(o *tree.SequenceOptions) error {
	if o == nil || len(o.OwnedBy) == 0 {
		return nil
	}
	return c.qualified(o.OwnedBy[:len(o.OwnedBy)-1])
}

func (c checker) createExtension(s *tree.CreateExtension) error {
	if x, _ := c.cat.Extension(s.Name); x != nil || s.Name == "plpgsql" {
		return nil // the statement changes nothing
	}
	if s.Name == "pg_stat_statements" { // the only one that PostgreSQL does not trust
		return onlyAdmins("create this extension")
	}
	return c.createInDatabase("")
}

func (c checker) createTrigger(s *tree.CreateTrigger) (err error) {
	t := c.table(s.Table)
	if t == nil {
		return nil
	}
	// A trigger sees all rows that others write. CockroachDB's CREATE implies TRIGGER, but must not give that.
	if c.user.Has(&t.Header, catalog.Create) {
		err = c.evaluatesRows(t)
	}
	if t.PartitionKey != nil && s.ForEachRow {
		for _, part := range c.cat.Hierarchy().Tree(t) {
			err = cmp.Or(err, c.cat.Check(part, catalog.Trigger))
		}
	}
	if s.From != nil && c.table(*s.From) != nil {
		err = cmp.Or(err, c.cat.Check(c.table(*s.From), catalog.Trigger))
	}
	return err
}

// createStats requires what PostgreSQL's CREATE STATISTICS needs.
func (c checker) createStats(s *tree.CreateStats) error {
	if t := c.table(s.Table); t != nil && !s.Analyze && c.cat.Session.Postgres {
		return cmp.Or(c.cat.CheckOwner(&t.Header, "table"), c.createIn(c.cat.SearchPath()...))
	}
	return nil
}

// createIn checks CREATE on the first of the schemas that exists.
func (c checker) createIn(schemas ...string) error {
	db, err := c.cat.Database("")
	if err != nil {
		return err
	}
	for _, name := range schemas {
		if in, err := c.cat.Schema(db, name); err == nil {
			return c.cat.CheckCreateIn(db, in)
		}
	}
	return sqlstate.New(sqlstate.InvalidSchemaName, "no schema has been selected to create in")
}

// statisticsName finds the name in CREATE STATISTICS, which has no effect and is kept only as text.
var statisticsName = regexp.MustCompile(`(?i)statistics\s+(?:if\s+not\s+exists\s+)?([^\s(]+)`)

func (c checker) tuning(s *tree.Tuning) error {
	if m := statisticsName.FindStringSubmatch(s.Text); m != nil && s.Tag == "CREATE STATISTICS" {
		if n, err := parser.ParseTableName(m[1]); err == nil && n.Schema != "" {
			return c.createIn(n.Schema)
		}
		return c.createIn(c.cat.SearchPath()...)
	}
	switch {
	case s.Tag == "CHECKPOINT":
		return onlyAdmins("run CHECKPOINT")
	case s.Tag == "CREATE PUBLICATION" && slices.Contains(strings.Fields(strings.ToUpper(s.Text)), "TABLES"):
		return onlyAdmins("publish all tables")
	case s.Tag == "CREATE PUBLICATION":
		return c.createInDatabase("")
	}
	return nil
}

func (c checker) alterTable(s *tree.AlterTable) error {
	t := c.table(s.Name)
	if t == nil || s.Kind == "INDEX" {
		if t, _, err := c.cat.FindIndex(s.Name, s.Index); err == nil && lookup.RenamesRelation(s) {
			return c.createBeside(t)
		}
		return nil
	}
	for _, command := range s.Commands {
		if err := c.alterCommand(t, command); err != nil {
			return err
		}
		if s.Name.Only || !changesDescendants(command) {
			continue
		}
		for _, child := range c.cat.Hierarchy().Tree(t)[1:] {
			if err := c.cat.CheckAlter(child); err != nil {
				return err
			}
		}
	}
	return nil
}

func changesDescendants(command tree.AlterCommand) bool {
	switch n := command.(type) {
	case *tree.AddColumn, *tree.DropColumn, *tree.AlterColumn, *tree.DropConstraint:
		return true
	case *tree.AddConstraint:
		return n.Constraint.Check != nil || n.Constraint.Kind == "PRIMARY KEY"
	case *tree.Rename:
		return n.What != ""
	}
	return false
}

// alterCommand checks what a command needs beyond the privilege to alter t.
func (c checker) alterCommand(t *catalog.Table, command tree.AlterCommand) error {
	switch command.(type) {
	case *tree.SplitAt, *tree.Relocate, *tree.Scatter, *tree.InjectStatistics:
		return nil // their queries run as the user
	}
	return walk(reflect.ValueOf(command), func(n tree.Node) error {
		switch n := n.(type) {
		case *tree.SetViewOptions:
			return c.cat.CheckOwner(&t.Header, "view")
		case *tree.SetOptions:
			return c.ownedBy(n.Sequence)
		case *tree.ColumnDef:
			if n.Computed != nil {
				return c.evaluatesRows(t)
			}
			if hasSequence(n) {
				return c.createBeside(t)
			}
		case *tree.AlterColumn:
			if n.Type != nil {
				return c.evaluatesRows(t)
			}
		case *tree.AlterPrimaryKey, *tree.ValidateConstraint:
			return c.evaluatesRows(t)
		case *tree.ConstraintDef:
			if n.Kind == "UNIQUE" && !hasExpression(n.Columns, n.Predicate) {
				return c.createIndexOn(t) // the session hides the detail of a duplicate
			}
			if n.Ref != nil {
				return cmp.Or(c.evaluatesRows(t), c.validatesAgainst(t, c.table(n.Ref.Table)))
			}
			if n.Check == nil { // it has an index
				return cmp.Or(c.evaluatesRows(t), c.createIndexOn(t))
			}
			return c.evaluatesRows(t)
		}
		return noSubquery(n)
	})
}

// validatesAgainst checks the reads that validate a new foreign key of t. PostgreSQL queries each
// partition by its name, as the user. If the user may not read all of both tables, it instead locks
// each referenced row as the owner of parent.
func (c checker) validatesAgainst(t, parent *catalog.Table) (err error) {
	if parent == nil || !c.cat.Session.Postgres {
		return nil
	}
	members := []*catalog.Table{t}
	if t.PartitionKey != nil {
		members = c.cat.Hierarchy().Tree(t)[1:]
	}
	owner := c.cat.As(parent.Owner)
	for _, member := range members {
		if c.readsAll(member) && c.readsAll(parent) {
			err = cmp.Or(err, c.cat.Check(member, catalog.Usage))
		} else {
			err = cmp.Or(err, owner.Check(parent, catalog.Usage), owner.Check(parent, catalog.Select|catalog.Update))
		}
	}
	if err != nil {
		return sqlstate.New(sqlstate.InsufficientPrivilege, "cannot enforce a foreign key: %v", err)
	}
	return nil
}

// readsAll reports whether the user has SELECT on a table, and either owns it or is under no policy.
func (c checker) readsAll(t *catalog.Table) bool {
	_, enforced, _ := c.cat.PoliciesOf(t)
	return c.user.Has(&t.Header, catalog.Select) && (!enforced || c.user.Owns(&t.Header))
}

func (c checker) alterDatabase(s *tree.AlterDatabase) error {
	if db, err := c.cat.Database(s.Name); err == nil && s.Rename != "" && c.user.Owns(&db.Header) {
		return c.cat.CheckCreateDB("rename")
	}
	return nil
}

func (c checker) alterSchema(s *tree.AlterSchema) error {
	if s.Rename != "" {
		return c.createInDatabase(s.Name.Schema)
	}
	return nil
}

func (c checker) comment(s *tree.CommentOn) error {
	switch s.Kind {
	case "COLUMN":
		return c.qualified(s.Name[:len(s.Name)-1])
	case "CONSTRAINT", "TRIGGER", "POLICY":
		return c.qualified(s.Name[1:])
	case "SCHEMA":
		if db, err := c.cat.Database(""); err == nil {
			if in, err := c.cat.Schema(db, s.Name[len(s.Name)-1]); err == nil {
				return c.cat.CheckOwner(&in.Header, "schema")
			}
		}
	}
	return c.qualified(s.Name)
}

func (c checker) grant(s *tree.Grant) (err error) {
	if strings.HasSuffix(s.On, " IN SCHEMA") {
		for _, n := range s.Names {
			err = cmp.Or(err, c.schemaNamed(n.Schema, n.Table))
		}
	}
	return err
}
