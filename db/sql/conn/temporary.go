package conn

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/tree"
	"simulacrum/sim/env"
)

// temporaryPrefixes returns the prefix of all temporary schemas of this node, and that of the ones
// created since its start. Connection numbers repeat after a restart, so without the start time a
// session would find the tables that a crash has left behind.
func (s *Server) temporaryPrefixes() (ofNode, sinceStart string) {
	ofNode = fmt.Sprintf("pg_temp_%d_", s.Node())
	return ofNode, fmt.Sprintf("%s%x_", ofNode, s.started/1000)
}

// temporarySchema returns the name of the schema for a connection's temporary tables.
func (s *Server) temporarySchema(id uint64) string {
	_, prefix := s.temporaryPrefixes()
	return fmt.Sprint(prefix, id)
}

// prepareTemporary runs before each DDL statement. Before the session's first temporary object, it
// looks for the schemas that crashes of this gateway have left behind in the database.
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
	ofNode, sinceStart := c.s.temporaryPrefixes()
	names, err := schema.SchemaNames(e)
	c.leftovers.database = c.vars.Schema.Database
	c.leftovers.schemas = slices.DeleteFunc(names, func(name string) bool {
		return !strings.HasPrefix(name, ofNode) || strings.HasPrefix(name, sinceStart)
	})
	return err
}

// leftovers are the temporary schemas of sessions from before the gateway's start.
type leftovers struct {
	database string
	schemas  []string
}

// dropLeftovers drops what prepareTemporary has found. It runs when the connection closes, and as root,
// so that no client waits for it or needs privileges on what other users have created.
func (c *Conn) dropLeftovers(t env.Task) {
	for _, name := range c.leftovers.schemas {
		// After an error, the next session with temporary objects tries again.
		_ = c.s.queryAsRoot(t, c.leftovers.database, discardRows, "DROP SCHEMA IF EXISTS "+tree.Quote(name)+" CASCADE")
	}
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

// dropTemporary drops the temporary objects of a connection that is closing. If that fails, they
// stay until the gateway has restarted; see dropLeftovers.
func (c *Conn) dropTemporary(t env.Task) {
	defer c.dropLeftovers(t)
	if !c.hasTemporary {
		return
	}
	c.activity.client = nil // the statement must be retried even though the client has left
	_ = c.Query(t, "SET TRANSACTION READ WRITE; DROP SCHEMA IF EXISTS "+tree.Quote(c.vars.Schema.Temporary)+" CASCADE", rowSink{rows: discardRows})
}

// discardTemporary runs DISCARD TEMP.
func (c *Conn) discardTemporary(t env.Task) error {
	if !c.hasTemporary && (c.txn == nil || !c.txn.createdTemporary) {
		return nil
	}
	return c.editSchema(t, (*schema.Editor).DropTemporary)
}
