package conn

import (
	"slices"

	"simulacrum/db/hlc"
	"simulacrum/db/sql/internal/admin"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// adminContext returns the environment for a statement of package admin.
func (c *Conn) adminContext(t env.Task, cat *schema.Catalog) *admin.Context {
	cfg, x := &c.s.cfg, c.txn
	a := &admin.Context{
		Task: t, Env: cfg.Env, Rand: c.s.random(), DB: cfg.DB, Topology: cfg.Topology,
		Txn: x.tx, TxnStart: x.start, PendingSplits: x.splits, Catalog: cat, Exec: &runner{c: c, t: t, cat: cat},
		User: c.vars.Schema.User, Database: c.vars.Schema.Database, Format: c.Format(),
	}
	if cfg.Topology != nil {
		a.KnowsNode = cfg.Topology.Knows
	}
	return a
}

// isAdminCommand reports whether an ALTER TABLE or ALTER INDEX leaves the descriptor unchanged.
func isAdminCommand(s *tree.AlterTable) bool {
	if len(s.Commands) != 1 {
		return false
	}
	switch s.Commands[0].(type) {
	case *tree.SplitAt, *tree.Relocate, *tree.Scatter, *tree.InjectStatistics:
		return true
	}
	return false
}

// alterAdmin runs a statement for which isAdminCommand is true.
func (c *Conn) alterAdmin(t env.Task, s *tree.AlterTable) error {
	if err := c.checkWritable(schema.Tag(s)); err != nil {
		return err
	}
	open := c.newestCatalog
	if _, writes := s.Commands[0].(*tree.InjectStatistics); writes {
		open = c.catalogForChange
	}
	cat, err := open(t)
	if err != nil {
		return err
	}
	tab, x, err := cat.Alterable(s)
	if err != nil && s.IfExists && slices.Contains([]sqlstate.Code{sqlstate.UndefinedTable, sqlstate.UndefinedObject}, sqlstate.CodeOf(err)) {
		return nil
	}
	if err != nil {
		return err
	}
	index, err := row.IndexOf(tab, x)
	if err != nil {
		return err
	}
	a := c.adminContext(t, cat)
	switch n := s.Commands[0].(type) {
	case *tree.InjectStatistics:
		c.txn.steps++
		return a.InjectStatistics(tab, n)
	case *tree.SplitAt:
		at, err := cat.SplitKeys(t, a.Exec, tab, x, n)
		c.txn.splits = append(c.txn.splits, at...)
		return err
	case *tree.Relocate:
		return a.Relocate(index, n)
	}
	return a.Scatter(index, s.Commands[0].(*tree.Scatter))
}

// createStatistics runs CREATE STATISTICS and ANALYZE. A first attempt scans without blocking schema changes.
func (c *Conn) createStatistics(t env.Task, s *tree.CreateStats) error {
	if c.vars.Modes().Historical {
		return c.checkWritable("CREATE STATISTICS")
	}
	if err := c.queueForRetry(t); err != nil {
		return err
	}
	cat, err := c.catalogForChange(t)
	if err != nil {
		return err
	}
	var asOf hlc.Timestamp
	if s.AsOf != nil {
		if asOf, err = c.timestampOf(t, s.AsOf, c.s.cfg.Clock.Now()); err != nil {
			return err
		}
		// The past is read in a separate transaction, which would wait for this one's intents on the catalog.
		if cat.Changed() && !cat.Floats() && !asOf.Less(c.txn.tx.ReadTimestamp()) {
			return sqlstate.New(sqlstate.LockNotAvailable, "could not read the catalog as of system time: this transaction has changed it").
				WithHint("Choose an earlier time, or run the statement in a transaction of its own.")
		}
	}
	c.txn.steps++
	err = c.adminContext(t, cat).CreateStatistics(s, asOf)
	for i := 0; err == nil && i < len(s.More); i++ {
		err = c.createStatistics(t, &tree.CreateStats{Analyze: true, Table: s.More[i]})
	}
	return err
}

// queueForRetry takes the turn of schema changes before a repeated scan. Frequent changes of the
// catalog could otherwise overtake each attempt.
func (c *Conn) queueForRetry(t env.Task) error {
	if err := c.begin(t); err != nil {
		return err
	}
	if x := c.txn; c.schema.conflicts > 0 && x.steps == 0 && x.cat == nil && !c.floats() {
		return schema.InTurn(t, x.tx)
	}
	return nil
}

// vacuum runs VACUUM. Only its ANALYZE option does any work.
func (c *Conn) vacuum(t env.Task, s *tree.Vacuum) error {
	return c.standalone(t, "VACUUM", func() error {
		if !s.Analyze {
			c.vars.Notice("VACUUM is accepted without effect: old row versions are removed automatically")
		} else if len(s.Tables) == 0 {
			return c.createStatistics(t, &tree.CreateStats{Analyze: true})
		}
		for _, name := range s.Tables {
			cat, err := c.newestCatalog(t)
			if err == nil {
				_, err = cat.Table(name)
			}
			if err == nil && s.Analyze {
				err = c.createStatistics(t, &tree.CreateStats{Analyze: true, Table: name})
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// controlJobs runs CANCEL JOB, PAUSE JOB and RESUME JOB.
func (c *Conn) controlJobs(t env.Task, s *tree.Cancel) (tag string, err error) {
	if err := c.checkWritable(s.Verb + " JOB"); err != nil {
		return "", err
	}
	values, err := c.evaluateList(t, s.X, types.IntType)
	if err != nil {
		return "", err
	}
	ids := make([]int64, len(values))
	for i, d := range values {
		id, ok := d.(types.Int)
		if !ok {
			return "", sqlstate.New(sqlstate.InvalidParameterValue, "%s JOB needs the number of a job", s.Verb)
		}
		ids[i] = int64(id)
	}
	x := c.txn
	x.steps++
	start, err := c.s.jobs.Control(t, x.tx, x.cat, c.vars.Schema.User, s.Verb, ids)
	x.jobs = append(x.jobs, start...)
	return countTag(s.Verb+" JOBS", int64(len(ids))), err
}
