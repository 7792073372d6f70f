package conn

import (
	"cmp"
	"simulacrum/db/rules"
	"simulacrum/db/sql/internal/portal"
	"simulacrum/db/sql/internal/txnstate"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// openPortal starts the statement of a portal whose rows are fetched in parts. A query without side
// effects is read on demand, from a snapshot that later writes of the transaction do not change.
// Any other statement runs to completion, and the portal buffers its rows.
func (c *Conn) openPortal(t env.Task, p *portal.Portal) error {
	s := p.Statement
	p.Status = portal.Failed // until it has started
	run := func() error { return c.run(t, s, p.Args, false) }
	if s.IsQuery() {
		planned := cmp.Or(p.KeyQuery, s)
		plan, err := c.planInTxn(t, planned, p.Args, false)
		if err != nil {
			return err
		}
		c.observed.record(s, p.Args)
		if !plan.Mutation && len(plan.Checks)+len(plan.Cascades) == 0 {
			c.txn.steps++
			if err := c.takeSnapshot(t, plan); err != nil {
				return err
			}
			ctx := c.execContext(t, p.Args)
			c.s.cfg.Env.Probe(rules.CursorSnapshot)
			if ctx.Txn, err = c.txn.tx.Snapshot(); err != nil {
				return err
			}
			source, err := ctx.Open(plan)
			if err == nil {
				p.Start(planned.Columns[:len(planned.Columns)-len(p.KeyTables)], rowsTag(s.Tree, 0), source)
			}
			return err
		}
		run = func() error { return c.runPlan(t, s, plan, p.Args, false) }
	}
	cols, tag, err := c.capture(p.Append, run)
	if err == nil {
		p.Start(cols, tag, nil)
	}
	return err
}

// startBoundQueries opens the queries that are bound but not yet executed, before a statement that may
// write. A portal sees the data as of its Bind; opening it only now keeps the common case cheap.
func (c *Conn) startBoundQueries(t env.Task, next *portal.Statement) {
	switch next.Tree.(type) {
	case *tree.Set, *tree.SetTransaction, *tree.Show, *tree.Fetch, *tree.CloseCursor, *tree.Prepare, *tree.Deallocate:
		return
	}
	for _, p := range c.portals.Portals() {
		if s := p.Statement; p.Status != portal.Bound || !s.IsQuery() || asOfClause(s.Tree) != nil {
			continue
		}
		// A query with side effects must wait for its Execute, which also reports planning errors.
		if plan, err := c.planInTxn(t, p.Statement, p.Args, false); err == nil && !plan.Mutation && c.openPortal(t, p) != nil {
			p.Reset()
		}
	}
}

// read opens a portal if necessary and calls fetch. An error makes the portal unusable.
func (c *Conn) read(t env.Task, p *portal.Portal, fetch func() (int64, error)) (n int64, err error) {
	switch {
	case p.Status == portal.Bound:
		err = c.openPortal(t, p)
	case p.Status != portal.Open:
		return 0, sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "portal %q cannot be run", p.Name)
	case p.Held(): // a retry could not restore its position
		err = c.out.stream()
	}
	if err == nil {
		n, err = fetch()
	}
	if err != nil {
		p.Fail()
	}
	return n, err
}

func (c *Conn) emitUnlessCanceled(b *types.Batch) error {
	if c.activity.canceled {
		return errCanceled
	}
	return c.out.rows(b)
}

// declareCursor runs DECLARE.
func (c *Conn) declareCursor(t env.Task, s *tree.DeclareCursor, query *portal.Statement, args []types.Datum) error {
	if s.Binary {
		return sqlstate.New(sqlstate.FeatureNotSupported, "DECLARE BINARY CURSOR is not supported").WithHint("Ask for the binary format when you bind FETCH.")
	}
	if s.Scroll && s.NoScroll {
		return sqlstate.New("42P11", "cannot specify both SCROLL and NO SCROLL")
	}
	plan, err := c.planInTxn(t, query, args, false)
	switch {
	case err != nil:
		return err
	case plan.Mutation:
		return sqlstate.New(sqlstate.FeatureNotSupported, "DECLARE CURSOR must not contain data-modifying statements in WITH")
	case !s.Hold && !c.inBlock():
		return txnstate.NeedsBlock("DECLARE CURSOR")
	}
	p := &portal.Portal{Statement: query, Args: args, Scroll: s.Scroll, Hold: s.Hold, Definition: cmp.Or(c.call.text, tree.String(s)), Created: c.activity.started}
	if core, ok := s.Query.Body.(*tree.SelectCore); !s.Scroll && !s.NoScroll && len(s.Query.Locking) == 0 && (!ok || len(core.From) > 0) {
		p.Scroll, p.ScrollLimit = true, portal.DefaultScrollLimit
	}
	c.selectCursorKeys(t, p)
	if err := c.portals.AddPortal(s.Name, p); err != nil {
		return err
	}
	return c.openPortal(t, p)
}

func (c *Conn) cursor(name string) (*portal.Portal, error) {
	if p := c.portals.Portal(name); p != nil {
		return p, nil
	}
	return nil, sqlstate.New(sqlstate.InvalidCursorName, "cursor %q does not exist", name)
}

// fetch runs FETCH and MOVE.
func (c *Conn) fetch(t env.Task, s *tree.Fetch) (tag string, err error) {
	p, err := c.cursor(s.Name)
	if err != nil {
		return "", err
	}
	if p.Columns == nil {
		return "", sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "portal %q returns no rows", s.Name)
	}
	n, err := c.read(t, p, func() (int64, error) {
		if s.Move {
			return p.Fetch(t, s, func(*types.Batch) error { return c.interrupted() })
		}
		if err := c.out.columns(p.Columns); err != nil {
			return 0, err
		}
		return p.Fetch(t, s, c.emitUnlessCanceled)
	})
	if s.Move {
		return countTag("MOVE", n), err
	}
	return countTag("FETCH", n), err
}

// closeCursor runs CLOSE.
func (c *Conn) closeCursor(s *tree.CloseCursor) (tag string, err error) {
	tag = "CLOSE CURSOR ALL"
	if s.Name != "" {
		if _, err := c.cursor(s.Name); err != nil {
			return "", err
		}
		tag = "CLOSE CURSOR"
	}
	held := false
	c.portals.ClosePortals(func(p *portal.Portal) bool {
		// The portal that is running this statement stays.
		closes := p.Name == s.Name && s.Name != "" || s.Name == "" && p.Statement.Tree != s
		held = held || closes && p.Held()
		return closes
	})
	if c.routines.depth > 0 && !held { // a retry runs the routine again, which opens its cursors again
		return tag, nil
	}
	return tag, c.out.stream() // a retry could not reopen them
}

// persistCursors reads the rest of WITH HOLD cursors before the commit.
func (c *Conn) persistCursors(t env.Task) error {
	if !c.portals.NeedsPersist() {
		return nil
	}
	defer c.limitTime(t)()
	return c.portals.Persist(t)
}
