package conn

import (
	"fmt"

	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/tree"
	"simulacrum/sim/env"
)

// temporarySchema returns the name of the schema for a connection's temporary tables.
func temporarySchema(node uint32, id uint64) string { return fmt.Sprintf("pg_temp_%d_%d", node, id) }

// prepareTemporary runs before each DDL statement. Before the session's first temporary object, it
// drops what a connection with the same number left behind when its gateway crashed.
func (c *Conn) prepareTemporary(e *schema.Editor, s tree.Statement) error {
	if !schema.MakesTemporary(s) {
		return nil
	}
	if c.routines.restricted {
		return errRestricted("create a temporary object")
	}
	if t, ok := s.(*tree.CreateTable); ok && t.OnCommit == "DROP" {
		c.txn.dropOnCommit = append(c.txn.dropOnCommit, t.Name)
	}
	if c.hasTemporary || c.txn.createdTemporary {
		return nil
	}
	c.txn.createdTemporary = true
	return e.DropTemporary()
}

// dropOnCommit drops the tables that were created with ON COMMIT DROP.
func (c *Conn) dropOnCommit(t env.Task) error {
	names := c.txn.dropOnCommit
	if len(names) == 0 {
		return nil
	}
	c.txn.dropOnCommit = nil
	return c.editSchema(t, func(e *schema.Editor) error {
		for _, n := range names {
			n.Schema = "pg_temp"
			if table, err := e.Table(n); err != nil || table == nil {
				continue // the transaction has dropped it
			}
			if err := e.Run(&tree.Drop{Kind: "TABLE", Names: []tree.TableName{n}, Behavior: "CASCADE"}); err != nil {
				return err
			}
		}
		return nil
	})
}

// dropTemporary drops the temporary objects of a connection that is closing. If that fails, the next
// connection with the same number drops them.
func (c *Conn) dropTemporary(t env.Task) {
	if !c.hasTemporary {
		return
	}
	c.activity.clientGone = nil // the statement must be retried even though the client has left
	_ = c.Query(t, "SET TRANSACTION READ WRITE; DROP SCHEMA IF EXISTS "+tree.Quote(c.vars.Schema.Temporary)+" CASCADE", rowSink{rows: discardRows})
}

// discardTemporary runs DISCARD TEMP.
func (c *Conn) discardTemporary(t env.Task) error {
	if !c.hasTemporary && (c.txn == nil || !c.txn.createdTemporary) {
		return nil
	}
	return c.editSchema(t, (*schema.Editor).DropTemporary)
}
