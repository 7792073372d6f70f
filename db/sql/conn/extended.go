package conn

import (
	"slices"
	"strings"

	"simulacrum/db/kv"
	"simulacrum/db/sql/internal/portal"
	"simulacrum/db/sql/internal/txnstate"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/db/sql/virtual"
	"simulacrum/sim/env"
)

// This file has the methods of the extended protocol. Each of them starts an implicit transaction
// if none is open, which lasts until Sync, and aborts the transaction if it fails.

// message runs the body of a method that returns no results.
func (c *Conn) message(t env.Task, fn func() error) error {
	c.start(t, nil)
	return c.finish(t, c.withRetry(t, func() error {
		defer c.limitTime(t)()
		return fn()
	}))
}

// Prepare parses one statement and stores it under a name. The next Prepare of "" replaces the
// unnamed statement. Placeholder types that are nil or missing are inferred.
func (c *Conn) Prepare(t env.Task, name, sql string, params []*types.Type) error {
	return c.message(t, func() error {
		all, err := c.cache.Parse(c.truncateNames(sql, nil))
		switch {
		case err != nil:
			return err
		case len(all) > 1:
			return sqlstate.New(sqlstate.SyntaxError, "cannot insert multiple commands into a prepared statement")
		case len(all) == 0:
			all = append(all, &portal.Statement{})
		}
		if err := c.admitStatement(t, all[0].Tree); err != nil {
			return err
		}
		s, err := c.prepareCopy(t, all[0], params)
		if err != nil {
			return err
		}
		return c.portals.AddStatement(name, s)
	})
}

// prepareCopy returns a described copy of a parsed statement. Drivers that prepare the same text for
// each execution get the same copy, unless its types must be inferred again.
func (c *Conn) prepareCopy(t env.Task, parsed *portal.Statement, params []*types.Type) (*portal.Statement, error) {
	if s := parsed.LastPrepared; s != nil && s.Stamp == c.stamp() && slices.Equal(s.Declared, params) {
		if stamp := s.Stamp; c.describe(t, s) == nil && s.Stamp == stamp {
			return s, nil
		}
	}
	s := &portal.Statement{Tree: parsed.Tree, Text: parsed.Text, NumParams: parsed.NumParams, Declared: params, Ints: parsed.Ints}
	if err := c.describe(t, s); err != nil {
		return nil, err
	}
	parsed.LastPrepared = s
	return s, nil
}

// describe determines the result columns and the placeholder types of a statement.
func (c *Conn) describe(t env.Task, s *portal.Statement) error {
	s.Ints.SetWidth(c.vars.Schema.IntIs32Bits())
	if s.HasPlan() {
		return c.describePlanned(t, s)
	}
	if inner := s.Inner(); inner != nil && inner.HasPlan() {
		if err := c.describePlanned(t, inner); err != nil {
			return err
		}
	}
	switch n := s.Tree.(type) {
	case *tree.Explain:
		s.Columns = columnsOf(explainResult(s.Inner(), nil))
	case *tree.Fetch:
		if s.Columns = nil; !n.Move && c.portals.Portal(n.Name) != nil {
			s.Columns = c.portals.Portal(n.Name).Columns
		}
	case *tree.Call:
		return c.describePlanned(t, s)
	case *tree.Execute:
		c.describeExecute(s, n)
	case *tree.Show:
		return c.describeShow(t, s, n)
	}
	return nil
}

// describePlanned resolves the names and types of a query or mutation.
func (c *Conn) describePlanned(t env.Task, s *portal.Statement) error {
	// Without a transaction, one get shows whether the node's descriptors are the newest.
	if version := c.s.catalogs.Version(); c.txn == nil && version != 0 {
		br, within, err := c.s.cfg.DB.ReadWithin(t, kv.Header{Patient: true}, c.s.catalogs.VersionRequest())
		if err == nil && within && schema.IsVersion(br.Responses[0], version) && c.s.catalogs.Version() == version {
			cat := c.s.catalogs.Newest(&c.vars.Schema, virtualTables())
			c.vars.FollowCluster(cat)
			return c.resolve(cat, s)
		}
	}
	_, err := lookUp(t, c, func(cat *schema.Catalog) (*portal.Statement, error) { return s, c.resolve(cat, s) })
	return err
}

// refresh describes a statement again if its description may be out of date. It asks no other node:
// if the columns still turn out to have changed, Execute fails.
func (c *Conn) refresh(t env.Task, s *portal.Statement) error {
	if s.HasPlan() && c.txn == nil && s.Prepared != nil && s.Stamp == c.stamp() {
		return nil
	}
	return c.describe(t, s)
}

// Described holds the description of a prepared statement.
type Described struct {
	Params  []*types.Type
	Columns []Column // nil if the statement returns no rows
}

// Describe describes a prepared statement.
func (c *Conn) Describe(t env.Task, name string) (d *Described, err error) {
	err = c.message(t, func() error {
		s, err := c.portals.Statement(name)
		if err != nil {
			return err
		}
		// A description without columns needs no catalog, so it is available in an aborted transaction.
		if s.Columns != nil || c.state.Check(txnstate.Statement, "") == nil {
			if err := c.admitDescribe(t, s); err != nil {
				return err
			}
			if err := c.describe(t, s); err != nil {
				return err
			}
		}
		s.FixedResult = true
		d = &Described{Params: s.Params(), Columns: s.Columns}
		return nil
	})
	return d, err
}

// admitDescribe is admitStatement for a Describe message, which does not count as a query.
func (c *Conn) admitDescribe(t env.Task, s *portal.Statement) error {
	if _, show := s.Tree.(*tree.Show); show {
		return c.admitStatement(t, s.Tree)
	}
	return c.state.Apply(t, txnstate.Statement, "")
}

// Params returns the types of a prepared statement's placeholders.
func (c *Conn) Params(t env.Task, name string) ([]*types.Type, error) {
	s, err := c.portals.Statement(name)
	if err != nil {
		return nil, c.Fail(t, err)
	}
	return s.Params(), nil
}

// Bind creates a portal from a prepared statement and values for its placeholders.
func (c *Conn) Bind(t env.Task, portalName, name string, args []types.Datum) error {
	return c.BindWith(t, portalName, name, nil, func([]*types.Type) ([]types.Datum, error) { return args, nil })
}

// BindWith is Bind for a caller that decodes values by their types. formats are the format codes of
// the result columns: none, one for all columns, or one for each. Formats returns them.
func (c *Conn) BindWith(t env.Task, portalName, name string, formats []int16, decode func(params []*types.Type) ([]types.Datum, error)) error {
	return c.message(t, func() error {
		s, err := c.portals.Statement(name)
		if err != nil {
			return err
		}
		params := s.Params()
		if c.vars.Eval.Now = c.s.now(); c.txn != nil { // for 'now' and 'today' in values
			c.vars.Eval.Now = c.txn.start
		}
		args, err := decode(params)
		if err == nil && len(args) != len(params) {
			err = sqlstate.New(sqlstate.ProtocolViolation, "bind message supplies %d parameters, but prepared statement %q requires %d", len(args), name, len(params))
		}
		if err != nil && sqlstate.CodeOf(err) == sqlstate.ProtocolViolation { // takes precedence over an aborted transaction
			return err
		}
		if refused := c.admitStatement(t, s.Tree); refused != nil {
			return refused
		}
		if err == nil {
			err = c.lookUpNames(t, params, args)
		}
		p := &portal.Portal{Statement: s, Args: args, Formats: formats, Created: c.s.now()}
		if exists := c.portals.AddPortal(portalName, p); exists != nil {
			return exists
		}
		if err == nil {
			err = c.refresh(t, s)
		}
		if err == nil && len(formats) > 1 && s.Columns != nil && len(formats) != len(s.Columns) {
			err = sqlstate.New(sqlstate.ProtocolViolation, "bind message has %d result formats but query has %d columns", len(formats), len(s.Columns))
		}
		if p.Columns = s.Columns; err != nil {
			p.Fail()
		}
		return err
	})
}

// lookUpNames replaces the names that are bound to parameters of regclass and its relatives.
func (c *Conn) lookUpNames(t env.Task, params []*types.Type, args []types.Datum) error {
	for i, d := range args {
		if _, isName := d.(types.String); !isName || params[i] == nil || params[i].Family != types.OIDFamily {
			continue
		}
		_, err := c.catalog(t)
		if err != nil {
			return err
		}
		source, err := c.virtualSource(t)
		if err == nil {
			args[i], err = virtual.Function("cast_"+params[i].Internal(), []types.Datum{d}, source)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Formats returns the result format codes with which a portal was bound.
func (c *Conn) Formats(name string) []int16 {
	if p := c.portals.Portal(name); p != nil {
		return p.Formats
	}
	return nil
}

// ReadsCopyData reports whether executing a portal reads COPY data from the client.
func (c *Conn) ReadsCopyData(name string) bool {
	p := c.portals.Portal(name)
	if p == nil {
		return false
	}
	s, ok := p.Statement.Tree.(*tree.Copy)
	return ok && !s.To
}

func (c *Conn) portal(name string) (*portal.Portal, error) {
	if p := c.portals.Portal(name); p != nil {
		return p, nil
	}
	return nil, sqlstate.New(sqlstate.InvalidCursorName, "portal %q does not exist", name)
}

// DescribePortal returns the result columns of a portal or cursor, or nil if it returns no rows.
func (c *Conn) DescribePortal(t env.Task, name string) ([]Column, error) {
	p, err := c.portal(name)
	if err == nil && p.Columns != nil {
		err = c.admitDescribe(t, p.Statement)
	}
	if err != nil {
		return nil, c.Fail(t, err)
	}
	p.Described = p.Columns
	return p.Columns, nil
}

// Execute runs or resumes a portal for at most limit rows, or for all rows if limit is 0. It reports
// whether the portal is suspended. An implicit transaction stays open until Sync.
func (c *Conn) Execute(t env.Task, name string, limit int64, out Sink) (more bool, err error) {
	return c.executePortal(t, name, limit, out, false)
}

// ExecuteSync is Execute of all rows followed by Sync. Unlike separate calls, it can commit together
// with the last write, and it retries a failed commit.
func (c *Conn) ExecuteSync(t env.Task, name string, out Sink) error {
	_, err := c.executePortal(t, name, 0, out, true)
	return err
}

func (c *Conn) executePortal(t env.Task, name string, limit int64, out Sink, sync bool) (suspended bool, err error) {
	c.start(t, out)
	p, err := c.portal(name)
	if err != nil {
		return false, c.fail(t, err)
	}
	c.out.omitColumns, c.out.described = true, p.Described
	unstarted := p.Status == portal.Bound
	err = c.withRetry(t, func() (err error) {
		if unstarted {
			p.Reset()
		}
		if suspended, err = c.runPortal(t, p, limit, sync); err == nil && sync {
			err = c.sync(t)
		}
		return err
	})
	c.activity.pipelined = c.state.State() == txnstate.Implicit && (c.activity.pipelined || err == nil && !suspended && p.Statement.Tree != nil)
	return suspended && err == nil, c.finish(t, err)
}

// runPortal sends the next rows of a portal, or runs its statement if that returns no rows.
func (c *Conn) runPortal(t env.Task, p *portal.Portal, limit int64, last bool) (suspended bool, err error) {
	s := p.Statement
	if s.Tree == nil {
		return false, c.out.done("")
	}
	if err := c.admitExecute(t, p); err != nil {
		return false, err
	}
	if p.Status == portal.Bound && (limit <= 0 || p.Columns == nil) {
		p.Status = portal.Failed // until it has succeeded; startBoundQueries must skip it
		if err := c.run(t, s, p.Args, last); err != nil {
			return false, err
		}
		if p.Status = portal.Done; c.out.lastColumns != nil {
			p.Start(c.out.lastColumns, c.out.lastTag, nil)
		}
		return false, nil
	}
	defer c.limitTime(t)()
	c.out.beginStatement()
	if limit <= 0 {
		limit = portal.All
	}
	n, err := c.read(t, p, func() (int64, error) {
		if err := portal.CheckColumns(p.Described, p.Columns); err != nil {
			return 0, err
		}
		return p.Forward(t, limit, c.emitUnlessCanceled)
	})
	if err != nil || n == limit {
		return err == nil, err
	}
	return false, c.out.done(withCount(p.Tag, n))
}

// admitExecute checks that the transaction's state allows a portal to run.
func (c *Conn) admitExecute(t env.Task, p *portal.Portal) error {
	switch p.Statement.Tree.(type) {
	case *tree.Commit, *tree.Rollback:
		return nil
	}
	return c.admitDescribe(t, p.Statement)
}

// withCount replaces the row count of a command tag, if it has one.
func withCount(tag string, n int64) string {
	if command := strings.TrimRight(tag, "0123456789"); command != tag {
		return countTag(strings.TrimSuffix(command, " "), n)
	}
	return tag
}

// Run is Bind, Execute and Sync of a prepared statement, without a portal.
func (c *Conn) Run(t env.Task, name string, args []types.Datum, out Sink) error {
	c.start(t, out)
	defer c.ReportParameters(out)
	s, err := c.portals.Statement(name)
	if err != nil {
		return c.fail(t, err)
	}
	return c.runOne(t, s, args)
}

// Sync commits an implicit transaction, which closes its portals.
func (c *Conn) Sync(t env.Task) error {
	c.start(t, nil)
	return c.finish(t, c.sync(t))
}

// CloseStatement removes a prepared statement, if it exists.
func (c *Conn) CloseStatement(name string) { c.portals.CloseStatement(name) }

// ClosePortal removes a portal, if it exists.
func (c *Conn) ClosePortal(name string) { c.portals.ClosePortal(name) }
