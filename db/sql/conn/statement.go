package conn

import (
	"errors"
	"slices"
	"strconv"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/exec"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/scalar"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/search"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// statement is one statement, and what is remembered of planning it.
type statement struct {
	tree     tree.Statement
	text     string
	params   int
	declared string        // the PREPARE that made it; "": the protocol did
	types    []*types.Type // of placeholders, that the client said

	prep *search.Prepared
	cols []Column
	// promised: a client had the statement described, and reads its rows by the columns that it was told then.
	promised bool
	point    *point     // nil: prep is none, or has not run
	parsed   *statement // of a text: as it was last prepared; nil: never
	// What prep was made with: another version of the schema, or other settings, make it void.
	version    int64
	generation uint64
}

// placeholders are the types that are known of them. Those that were inferred stay, as in PostgreSQL: a client may have sent
// values for them already. An enum may have got other values.
func (s *statement) placeholders() []*types.Type {
	if s.prep == nil {
		return s.types
	}
	known := slices.Clone(s.prep.Params)
	for i, t := range known {
		if t != nil && (t.Family == types.EnumFamily || t.Elem != nil && t.Elem.Family == types.EnumFamily) {
			known[i] = nil
		}
	}
	return known
}

// planned reports that a statement is a query or a change of rows: it has a plan, and may have placeholders and columns.
func (s *statement) planned() bool {
	switch s.tree.(type) {
	case *tree.Select, *tree.Insert, *tree.Update, *tree.Delete:
		return true
	}
	return false
}

// cacheable reports that a statement is worth remembering by its text.
func (s *statement) cacheable() bool { return s.planned() && len(s.text) <= 4096 }

// run runs one statement in the transaction that is open, or begins one. last says that nothing follows: then an implicit transaction may be
// committed with its last write.
//
//house:flat one case a kind of statement
func (c *Conn) run(t env.Task, s *statement, args []types.Datum, last bool) error {
	if c.running == nil {
		c.current, c.began = s, c.s.cfg.Env.Wall()/1000
		c.served++
	}
	defer c.limitTime(t)()
	c.out.begin()
	c.task = t
	if _, other := s.tree.(*tree.Execute); c.follower != nil && !other { // EXECUTE runs another
		c.said(s, args)
	}
	if c.txn != nil && c.txn.failed != nil && !endsFailed(s.tree) {
		return errFailed()
	}
	if c.txn != nil && c.txn.released && !endsFailed(s.tree) {
		return sqlstate.New(sqlstate.InFailedTransaction, "current transaction is committed, commands ignored until end of transaction block")
	}
	if c.safeUpdates {
		if err := c.dangerous(t, s.tree); err != nil {
			return err
		}
	}
	switch n := s.tree.(type) {
	case *tree.Begin, *tree.Commit, *tree.Rollback, *tree.Savepoint, *tree.Release, *tree.SetTransaction:
		tag, err := c.control(t, n)
		if err != nil {
			return err
		}
		c.notePriority(n)
		return c.out.add(event{done: true, tag: tag})
	case *tree.Set:
		return c.setStatement(t, n, args)
	case *tree.Show:
		return c.show(t, n)
	case *tree.Prepare:
		return c.prepareStatement(t, n)
	case *tree.Execute:
		return c.executeStatement(t, n, last)
	case *tree.Deallocate:
		return c.deallocate(n)
	case *tree.Discard:
		return c.discard(t, n)
	case *tree.Explain:
		return c.explain(t, n, args)
	case *tree.DeclareCursor, *tree.Fetch, *tree.CloseCursor:
		return c.cursor(t, n)
	case *tree.Copy:
		return c.copyStatement(t, n)
	case *tree.Vacuum:
		return c.out.add(event{done: true, tag: "VACUUM"})
	case *tree.Lock:
		return c.lockTables(t, n)
	case *tree.CreateStats:
		return c.createStatistics(t, n)
	case *tree.AlterTable:
		if done, err := c.alterUnversioned(t, n); done {
			return err
		}
	case *tree.Cancel:
		if n.What != "JOB" {
			return c.cancelOthers(t, n)
		}
		return c.jobStatement(t, n)
	case *tree.Unsupported:
		return sqlstate.New(sqlstate.FeatureNotSupported, "%s is not supported yet", n.What).At(n.Position())
	case *tree.Select, *tree.Insert, *tree.Update, *tree.Delete:
		return c.data(t, s, args, last)
	}
	if schema.Changes(s.tree) {
		return c.change1(t, s, last)
	}
	return sqlstate.New(sqlstate.FeatureNotSupported, "this statement is not supported yet").At(s.tree.Position())
}

// endsFailed reports that a statement may run in a transaction that has failed.
func endsFailed(s tree.Statement) bool {
	switch s := s.(type) {
	case *tree.Rollback, *tree.Commit:
		return true
	case *tree.Show:
		return s.What == "TRANSACTION STATUS"
	}
	return false
}

// data runs a query or a mutation.
func (c *Conn) data(t env.Task, s *statement, args []types.Datum, last bool) error {
	alone := last && c.txn == nil
	if alone {
		if ok, err := c.runPoint(t, s, args); ok {
			return err
		}
	}
	if err := c.begin(t, false); err != nil {
		return err
	}
	if at := asOfClause(s.tree); at != nil && !c.txn.fixed {
		at, err := c.newestNear(t, s.tree, at)
		if err != nil {
			return err
		}
		if err := c.asOf(t, at); err != nil {
			return err
		}
	}
	if c.leased(t) == nil && alone && !c.stale && !c.txn.fixed {
		c.txn.cat = c.s.catalogs.Assume(t, c.txn.tx, &c.session, c.virtual())
	}
	c.stale = false
	cat, err := c.catalog(t)
	if err == nil {
		err = c.followCluster(cat)
	}
	if err != nil {
		return err
	}
	p, err := c.plan(cat, s, args)
	if err != nil {
		if cat := c.newer(t); cat != nil {
			p, err = c.plan(cat, s, args)
		}
	}
	if err != nil {
		if alone && c.txn.lease == nil && !c.checked(t) {
			return schema.ErrStale
		}
		return err
	}
	if c.s.cfg.Schema != nil {
		c.txn.used = append(c.txn.used, p.Versions...)
	}
	if alone && readsOnce(p) {
		c.txn.tx.EndWithRead()
		if s.point == nil && s.version >= 0 {
			s.point = newPoint(p)
		}
	}
	if p.Mutation && c.txn.readOnly {
		return sqlstate.New(sqlstate.ReadOnlyTransaction, "cannot execute %s in a read-only transaction", verb(s.tree))
	}
	if !p.Count {
		if err := sameColumns(c.told, s.cols); err != nil {
			return err
		}
		if err := c.out.add(event{cols: s.cols}); err != nil {
			return err
		}
	}
	if c.opening && !p.Mutation && len(p.Checks)+len(p.Cascades) == 0 {
		c.opened, err = c.open(t, p, args)
		return err
	}
	rows, committed, err := c.spread(t, p, args, func(b *types.Batch) error {
		if p.Count {
			return nil
		}
		return c.out.rows(b)
	}, last && !c.txn.explicit)
	if err != nil {
		return err
	}
	if err := c.out.add(event{done: true, tag: dataTag(s.tree, rows), data: true}); err != nil {
		return err
	}
	c.txn.noteChanges(p, rows)
	if committed {
		return c.committed(t)
	}
	return nil
}

// checked reports whether the descriptors that a statement without a plan has seen are the newest.
func (c *Conn) checked(t env.Task) bool {
	cat, err := c.s.catalogs.Open(t, c.txn.tx, &c.session, nil)
	return !errors.Is(err, schema.ErrStale) && (err != nil || cat.Version() == c.txn.cat.Version())
}

// readsOnce reports that a plan reads some whole keys and nothing else: all in one batch.
func readsOnce(p *plan.Plan) bool {
	n := p.Root
	for {
		project, ok := n.(*plan.Project)
		if !ok {
			break
		}
		for _, x := range project.Exprs {
			if _, ok := x.(*scalar.Var); !ok {
				return false
			}
		}
		n = project.Input
	}
	s, ok := n.(*plan.Scan)
	if !ok || s.Locking.Strength != 0 || s.Filter != nil || len(s.Spans) != 1 || !s.Index.Unique || len(p.Checks)+len(p.Cascades) > 0 {
		return false
	}
	span := &s.Spans[0]
	if span.StartOut || span.EndOut || len(span.Start) != len(s.Index.Columns) || len(span.End) != len(span.Start) {
		return false
	}
	for i := range span.Start {
		if k, ok := span.Start[i].(*scalar.Const); ok && k.Value == nil {
			return false // NULLs are many
		}
		if !scalar.Equal(span.Start[i], span.End[i]) || scalar.VolatilityOf(span.Start[i]) == scalar.Volatile {
			return false
		}
	}
	return true
}

// plan plans a statement, or finds the plan of an earlier time.
func (c *Conn) plan(cat *schema.Catalog, s *statement, args []types.Datum) (*plan.Plan, error) {
	if err := c.prepare(cat, s); err != nil {
		return nil, err
	}
	return s.prep.Plan(c.plans, cat, args)
}

// prepare resolves names and types, unless that was done with the same schema and settings.
func (c *Conn) prepare(cat *schema.Catalog, s *statement) error {
	if s.prep != nil && s.version == cat.Version() && s.generation == c.generation && !cat.Changed() {
		return nil
	}
	c.showed = false
	p, err := search.Prepare(c.plans, cat, s.tree, s.placeholders())
	if err != nil {
		return err
	}
	before := s.cols
	s.prep, s.point, s.version, s.generation = p, nil, cat.Version(), c.generation
	if cat.Changed() || c.showed { // another transaction may come to the same version in another way, and what was shown may change
		s.version = -1
	}
	s.cols = nil
	if _, query := s.tree.(*tree.Select); !query && len(p.Names) == 0 {
		return nil // drivers take an empty list of columns for a result
	}
	s.cols = make([]Column, len(p.Names))
	for i, n := range p.Names {
		s.cols[i] = Column{Name: n, Type: p.Types[i]}
	}
	if s.promised && !slices.EqualFunc(before, s.cols, func(a, b Column) bool { return a.Type.OID == b.Type.OID }) {
		s.cols, s.version = before, -1
		return sqlstate.New(sqlstate.FeatureNotSupported, "cached plan must not change result type")
	}
	return nil
}

// execute runs a plan. With commit the transaction may be committed with the last write, which committed tells.
func (c *Conn) execute(t env.Task, p *plan.Plan, args []types.Datum, out func(b *types.Batch) error, commit bool) (rows int64, committed bool, err error) {
	x := c.txn
	x.ran++
	if err := x.tx.Step(); err != nil {
		return 0, false, err
	}
	ctx := c.context(t, args)
	defer func() {
		if err == nil && !committed {
			err = x.doomed()
		}
	}()
	rows, committed, err = ctx.Run(p, exec.RunOptions{Commit: commit, Step: x.tx.Step, Out: func(b *types.Batch) error {
		if c.canceled {
			return errCanceled
		}
		return out(b)
	}})
	if err != nil && commit {
		err = errCommit{err}
	}
	return rows, committed, err
}

// context is what the operators of one statement share.
func (c *Conn) context(t env.Task, args []types.Datum) *exec.Context {
	ctx := &exec.Context{Task: t, Env: c.s.cfg.Env, Txn: c.txn.tx, Budget: &exec.Budget{Limit: c.memory}, LockTimeout: c.lockTimeout, Within: c.within}
	ctx.Virtual = func(tab *catalog.Table) ([][]types.Datum, error) { return c.virtualRows(ctx.Task, tab) }
	ctx.Eval = &scalar.Context{Settings: c.settings, Args: args, TxnStart: c.txn.start, StatementStart: c.s.cfg.Env.Wall() / 1000,
		Session: &outside{c: c, exec: ctx}}
	if c.s.cfg.Flows != nil {
		ctx.Gather = c.s.cfg.Flows.Gather
	}
	return ctx
}

func verb(s tree.Statement) string {
	switch s := s.(type) {
	case *tree.Insert:
		if s.Upsert {
			return "UPSERT"
		}
		return "INSERT"
	case *tree.Update:
		return "UPDATE"
	case *tree.Delete:
		return "DELETE"
	}
	return "SELECT"
}

func dataTag(s tree.Statement, rows int64) string {
	v := verb(s)
	if v == "INSERT" || v == "UPSERT" {
		v = "INSERT 0"
	}
	return v + " " + strconv.FormatInt(rows, 10)
}

// change1 runs a statement that changes the schema. last says that nothing follows in its transaction, which then may be the first of several.
func (c *Conn) change1(t env.Task, n *statement, last bool) error {
	s := n.tree
	stepwise := c.s.catalogs.Online() && last && (c.txn == nil || !c.txn.explicit && c.txn.ran == 0) && !c.whole && schema.Stepwise(s)
	if c.txn == nil && c.spare == nil && !c.readOnly && c.s.catalogs.Online() && !stepwise && schema.Alters(s) {
		if err := c.claim(t); err != nil { // while it waits others change the schema, too
			return err
		}
	}
	if err := c.begin(t, false); err != nil {
		return err
	}
	if c.txn.readOnly {
		return sqlstate.New(sqlstate.ReadOnlyTransaction, "cannot execute %s in a read-only transaction", schema.Tag(s))
	}
	var job *schema.Job
	if stepwise {
		job = &schema.Job{ID: c.s.rowID(), Kind: "SCHEMA CHANGE", Text: n.text, User: c.session.User}
	}
	c.whole = false
	err := c.edit(t, func(e *schema.Editor) error {
		c.s.count(e, s)
		e.Begin(job)
		if err := c.makesTemporary(e, s); err != nil {
			return err
		}
		return e.Run(s)
	})
	if err != nil {
		return err
	}
	if job != nil && slices.Contains(c.txn.jobs, job.ID) {
		c.txn.job = job.ID
	}
	return c.out.add(event{done: true, tag: schema.Tag(s), data: true})
}
