package schema

import (
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/exec"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// ForbidsBlock returns the name of a statement that cannot run in a transaction block, or "".
func ForbidsBlock(s tree.Statement) string {
	switch s := s.(type) {
	case *tree.CreateIndex:
		if s.Concurrently {
			return "CREATE INDEX CONCURRENTLY"
		}
	case *tree.AlterTable:
		if c, ok := s.Commands[0].(*tree.DetachPartition); ok && c.Concurrently {
			return "ALTER TABLE ... DETACH CONCURRENTLY"
		}
	case *tree.Drop:
		if s.Concurrently {
			return "DROP INDEX CONCURRENTLY"
		}
	}
	return ""
}

// CheckFreeze fails unless the table was created or truncated after the mark, as COPY FREEZE
// requires. The zero Mark stands for the start of the transaction.
func (c *Catalog) CheckFreeze(n tree.TableName, since Mark) error {
	t, err := c.Table(n)
	if err != nil || t.Kind != catalog.TableKind {
		return err
	}
	before := since.snap
	if before == nil {
		before = c.opened
	}
	if before == nil {
		before = c.view.Snapshot
	}
	if old := before.Objects[t.ID]; old != nil && old.Table.Primary().ID == t.Primary().ID {
		return sqlstate.New(sqlstate.ObjectNotInPrerequisiteState,
			"cannot perform COPY FREEZE because the table was not created or truncated in the current subtransaction")
	}
	return nil
}

// CheckPending fails if a statement drops a constraint whose deferred check is still pending.
func (c *Catalog) CheckPending(s tree.Statement, d *exec.DeferredChecks) error {
	alter, ok := s.(*tree.AlterTable)
	if !ok || !d.Pending() {
		return nil
	}
	t, _ := c.Table(alter.Name) // the statement reports a missing table
	for _, command := range alter.Commands {
		drop, ok := command.(*tree.DropConstraint)
		if !ok || t == nil {
			continue
		}
		id := tabledesc.DeferrableID(t, drop.Name)
		for _, v := range d.Violations {
			if v.Key.Table == t.ID && v.Key.Constraint == id && d.IsDeferred(v.Key) {
				return sqlstate.New(sqlstate.ObjectInUse, "cannot ALTER TABLE %q because it has pending trigger events", t.Name).
					WithHint("Run SET CONSTRAINTS %s IMMEDIATE first.", tree.Quote(drop.Name))
			}
		}
	}
	return nil
}
