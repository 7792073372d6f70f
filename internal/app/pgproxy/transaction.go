package pgproxy

import (
	"errors"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/internal/app/sqlscan"
)

// abortTransaction is a syntax error, which fails the server's transaction as a real error would.
const abortTransaction = "simulate exec fails this statement"

// hidden runs a statement of the proxy's own. The client sees only what is not its result.
func (c *Conn) hidden(sql string) {
	c.server.send(&pgproto3.Query{String: sql})
	for m := c.receive(); m != nil && m.kind() != 'Z'; m = c.receive() {
		switch kind := m.kind(); {
		case kind == 'E' && sql == "COMMIT":
			c.retractCompletion()
			c.relay(m)
		case kind == 'A', kind == 'S', kind == 'N' && sql == "COMMIT":
			c.relay(m)
		}
	}
}

// retractCompletion removes the CommandComplete of a statement whose commit has failed.
func (c *Conn) retractCompletion() {
	if n := len(c.client.outgoing) - c.completion; n >= 0 {
		c.client.outgoing = c.client.outgoing[:n]
	}
	c.completion = 0
}

// fail carries out an observer's error, if there is one. sql, unless it is empty, brings the server
// into the state that the error implies.
func (c *Conn) fail(err error, sql string) {
	if _, forClient := errors.AsType[*sqlstate.Error](err); !forClient {
		c.check(err)
		return
	}
	c.settle()
	if !c.ok() {
		return
	}
	if sql != "" {
		c.hidden(sql)
	}
	if sql != abortTransaction {
		c.retractCompletion()
	}
	c.failure = errorResponse("ERROR", err)
	c.client.send(c.failure)
}

// start announces a statement, and the commit if it is one.
func (c *Conn) start(s *Statement) {
	s.started, s.InBlock, s.Aborted = true, c.status != statusIdle, c.status == statusFailed
	c.open, c.completion = true, 0
	c.fail(c.observer.BeforeStatement(c.request, s), abortTransaction)
	if s.Kind == sqlscan.Commit && !s.Aborted {
		c.announceCommit()
	}
}

// finish reports a statement's result, and follows its effect on the transaction.
func (c *Conn) finish(s *Statement) {
	if c.failure != nil {
		s.Code = c.failure.Code
	}
	c.observer.AfterStatement(s)
	switch {
	case !c.ok(): // ReadyForQuery will bring the status
	case s.Kind == sqlscan.Begin, s.Kind == sqlscan.Savepoint:
		c.status = statusInBlock
	case s.Kind == sqlscan.Commit, s.Kind == sqlscan.Rollback:
		c.status = statusIdle
		if chains(s) {
			c.status = statusInBlock
		}
		if s.Tag == "COMMIT" {
			c.committed()
		}
		c.rollback()
	}
}

// chains reports whether a COMMIT or ROLLBACK begins the next transaction.
func chains(s *Statement) bool { return s.Is(s.Index("chain")-1, "and") }

func (c *Conn) announceCommit() {
	if c.ok() && c.open && !c.announced {
		c.announced = true
		c.fail(c.observer.BeforeCommit(c.request), "ROLLBACK")
	}
}

// committed reports that the transaction has committed, unless the request has failed.
func (c *Conn) committed() {
	c.announceCommit()
	if c.ok() && c.open {
		c.open = false
		c.fail(c.observer.AfterCommit(), "")
	}
}

// rollback ends the transaction for the observer, unless it has committed.
func (c *Conn) rollback() {
	if c.open {
		c.observer.Rollback()
	}
	c.open, c.announced, c.intercepted = false, false, false
}

func (c *Conn) execute(m message) {
	var e pgproto3.Execute
	c.check(e.Decode(m.body()))
	s := c.portals[e.Portal]
	if s == nil || s.started { // it continues a cursor, or fails
		c.server.forward(m)
		c.server.send(&pgproto3.Flush{})
		c.awaitResult(&Statement{})
		return
	}
	intercepts := c.observer.Intercepts([]*Statement{s})
	c.intercepted = c.intercepted || intercepts
	c.start(s)
	// Sending Sync along saves a round trip. The server would ignore it during COPY.
	withSync := c.ok() && c.client.nextIs('S') && !c.intercepted && !s.Is(0, "copy")
	if withSync {
		c.server.forward(m)
		c.server.forward(c.client.next())
	} else if c.ok() {
		c.server.forward(m)
		c.server.send(&pgproto3.Flush{})
	}
	c.awaitResult(s)
	c.finish(s)
	if withSync {
		c.awaitImplicitCommit()
	}
}

func (c *Conn) sync() {
	if c.status == statusIdle && c.open {
		c.settle()
		c.announceCommit()
	}
	c.server.send(&pgproto3.Sync{})
	c.awaitImplicitCommit()
}

// awaitImplicitCommit finishes a request that is completely at the server.
func (c *Conn) awaitImplicitCommit() {
	status := c.awaitReady()
	if status == statusIdle {
		c.committed()
	}
	c.finishRequest(status)
}

func (c *Conn) query(m message) {
	var q pgproto3.Query
	c.check(q.Decode(m.body()))
	c.settle()
	if !c.ok() {
		return
	}
	var all []*Statement
	var texts []string
	for _, scanned := range sqlscan.Split(q.String) {
		s := c.newStatement(scanned)
		all = append(all, s)
		texts = append(texts, s.rewritten)
	}
	if slices.ContainsFunc(all, func(s *Statement) bool { return s.rewritten != s.Text }) {
		q.String = strings.Join(texts, "\n;") // a statement may end with a comment
	}
	intercepts := c.ok() && c.observer.Intercepts(all)
	// The server would run all statements, or a statement and its commit, with no pause for a fault.
	autocommits := len(all) == 1 && c.status == statusIdle && all[0].Kind == sqlscan.Data
	if intercepts && (len(all) > 1 || autocommits) {
		c.stepThrough(all)
		return
	}
	sent := false
	for i := 0; i < len(all) && c.ok(); i++ {
		c.start(all[i])
		if intercepts && c.status == statusIdle && all[i].Kind != sqlscan.Begin {
			c.announceCommit()
		}
		if !sent && c.ok() {
			c.server.send(&q)
			sent = true
		}
		c.awaitResult(all[i])
		c.finish(all[i])
	}
	if !sent {
		c.server.send(&pgproto3.Sync{}) // for the status
	}
	c.awaitImplicitCommit()
}

// stepThrough runs the statements of a simple query one at a time, with a block of the proxy's own
// in place of the server's implicit transaction.
func (c *Conn) stepThrough(all []*Statement) {
	ownBlock := false
	for i := 0; i < len(all) && c.ok(); i++ {
		s := all[i]
		controls := s.Kind == sqlscan.Begin || s.Kind == sqlscan.Commit || s.Kind == sqlscan.Rollback
		c.start(s)
		// The server refuses these in an implicit transaction, but would accept them in the proxy's block.
		needsBlock := s.Kind == sqlscan.Savepoint || controls && chains(s)
		if c.ok() && c.status == statusIdle && needsBlock {
			c.fail(sqlstate.New("25P01", "%s can only be used in transaction blocks", s.Text), abortTransaction)
		}
		beginsImplicitly := c.status == statusIdle && !ownBlock && !controls
		if c.ok() && beginsImplicitly {
			c.hidden("BEGIN")
			ownBlock = true
		}
		if c.ok() {
			c.server.send(&pgproto3.Query{String: s.rewritten})
			c.awaitResult(s)
			c.awaitReady()
		}
		ownBlock = ownBlock && !(controls && c.ok())
		c.finish(s)
	}
	if ownBlock {
		c.announceCommit()
		if c.ok() {
			c.hidden("COMMIT")
		} else {
			c.hidden("ROLLBACK")
		}
	}
	c.server.send(&pgproto3.Sync{}) // for the status
	c.awaitImplicitCommit()
}
