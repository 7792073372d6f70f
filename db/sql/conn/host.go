package conn

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"simulacrum/db/sql/exec"
	"simulacrum/db/sql/internal/plpgsql"
	"simulacrum/db/sql/internal/portal"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/internal/txnstate"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/search"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// host runs the statements of one call of a routine. It implements plpgsql.Host.
type host struct {
	// standard is set for a body whose names were resolved at its creation.
	standard bool

	c       *Conn
	t       env.Task
	sqlBody bool // the routine is in LANGUAGE sql
	// readOnly is set for a stable or immutable function. Its queries read from the caller's snapshot.
	readOnly   bool
	savepoints int   // that this call has open
	bytes      int64 // the size of its largest result, which is charged until the call ends
}

// nestedStatement is what the host caches for a statement of a routine.
type nestedStatement struct {
	portal.Statement
	// catalog and settings identify what Prepared was resolved with. Unlike Statement.Stamp they also
	// hold in a transaction that has changed the schema.
	catalog  schema.Mark
	settings uint64
	scalar   scalar.Expr // set if the statement is a single expression
	names    []string
	types    []*types.Type
}

// close releases what the call still holds. Savepoints stay open after an error that no handler may catch.
func (h *host) close() {
	h.c.routines.bytes -= h.bytes
	if h.bytes > 0 {
		h.c.s.cfg.Env.Memory(-h.bytes)
	}
	if x := h.c.txn; h.savepoints > 0 && x != nil {
		h.c.popSavepoints(len(x.savepoints) - h.savepoints)
	}
}

// lookup is lookUp for a function without a result.
func (h *host) lookup(fn func(*schema.Catalog) error) error {
	_, err := lookUp(h.t, h.c, func(cat *schema.Catalog) (struct{}, error) { return struct{}{}, fn(cat) })
	return err
}

// Type implements plpgsql.Catalog.
func (h *host) Type(name *tree.TypeName) (typ *types.Type, err error) {
	err = h.lookup(func(cat *schema.Catalog) (err error) {
		typ, err = cat.VariableType(name)
		return err
	})
	return typ, err
}

// RowType implements plpgsql.Catalog.
func (h *host) RowType(name *tree.TableName) (typ *types.Type, err error) {
	err = h.lookup(func(cat *schema.Catalog) (err error) {
		typ, err = cat.RowType(*name)
		return err
	})
	return typ, err
}

// Setting implements plpgsql.Catalog.
func (h *host) Setting(name string) string {
	value, _ := h.c.variable(name)
	return value
}

// Notice implements plpgsql.Catalog. Notices count toward the size of the result buffer, because a
// loop can raise any number of them. A weak transaction sends them at once, as PostgreSQL does,
// because conflicts do not make it retry.
func (h *host) Notice(n *sqlstate.Error) {
	out := h.c.routines.client
	if h.c.routines.depth == 0 {
		out = h.c.out
	}
	before := len(out.events)
	h.c.vars.Send(n)
	if h.c.isolation().Weak() {
		out.sendNotices(before)
	}
	if len(out.events) == before {
		return
	}
	if out.size += int64(len(n.Message) + len(n.Detail) + len(n.Hint) + len(n.Context)); out.size > out.limit && out.sink != nil {
		_ = out.stream() // a client that has gone fails the next write too
	}
}

// Translate implements plpgsql.Host.
func (h *host) Translate(err error) *sqlstate.Error { return translate(err, false) }

// Format implements plpgsql.Host.
func (h *host) Format() *types.Format { return h.c.Format() }

// Session implements plpgsql.Host.
func (h *host) Session() *plpgsql.Session { return &h.c.routines.pl }

// A statement of a routine is charged as rowsPerStatement rows. After statementsPerYield of them,
// about a millisecond of work, other tasks may run.
const rowsPerStatement, statementsPerYield = 10, 1000

// Yield implements plpgsql.Host.
func (h *host) Yield() error {
	c := h.c
	if c.activity.canceled {
		return errCanceled
	}
	c.s.cfg.Env.Charge(env.ClassRow, rowsPerStatement)
	if c.routines.yields++; c.routines.yields%statementsPerYield != 0 {
		return h.t.Err()
	}
	if err := c.interrupted(); err != nil {
		return err
	}
	return h.t.Sleep(0)
}

func nestedOf(s *plpgsql.Statement) *nestedStatement {
	n, ok := s.Prepared.(*nestedStatement)
	if !ok {
		n = &nestedStatement{Statement: portal.Statement{Tree: s.Tree, Text: s.Text, Declared: s.Params, Variables: s.Resolve}}
		s.Prepared = n
	}
	return n
}

// Describe implements routine.Describer.
func (h *host) Describe(s *plpgsql.Statement) (*search.Prepared, error) {
	n := nestedOf(s)
	defer func(outer bool) { h.c.call.planning = outer }(h.c.call.planning)
	h.c.call.planning = false
	err := h.prepare(n)
	return n.Prepared, err
}

// prepare resolves a query or mutation, unless nothing has changed since the last time.
func (h *host) prepare(n *nestedStatement) error {
	return h.lookup(func(cat *schema.Catalog) error {
		c := h.c
		if n.Prepared != nil && n.catalog == cat.Mark() && n.settings == c.vars.Generation() {
			return nil
		}
		n.Prepared = nil
		n.NamesChecked = h.standard
		if err := c.resolve(cat, &n.Statement); err != nil {
			return err
		}
		n.catalog, n.settings, n.scalar = cat.Mark(), c.vars.Generation(), n.Prepared.Scalar()
		if n.names, n.types = columnTypes(n.Columns); c.call.ranNested {
			n.catalog = schema.Mark{}
		}
		return nil
	})
}

// columnTypes returns nil types only for a statement that has no result set.
func columnTypes(cols []Column) (names []string, typs []*types.Type) {
	if cols != nil {
		typs = make([]*types.Type, len(cols))
	}
	for i, col := range cols {
		names, typs[i] = append(names, col.Name), col.Type
	}
	return names, typs
}

// Run implements plpgsql.Host.
func (h *host) Run(s *plpgsql.Statement, args []types.Datum, limit int) (*plpgsql.Rows, error) {
	n := nestedOf(s)
	if err := h.checkAllowed(&n.Statement); err != nil {
		return nil, err
	}
	if !n.HasPlan() {
		return h.runUtility(&n.Statement, args, limit)
	}
	h.c.call.planning = true // WHERE CURRENT OF needs the cursor's row; inRoutine restores the field
	if err := (tableLocker{h.c, h.t}).resolveAndLock(&n.Statement, func() error { return h.prepare(n) }); err != nil {
		return nil, err
	}
	prepared, cat := n.Prepared, h.c.txn.cat
	if need := len(prepared.Params); need > len(args) {
		return nil, sqlstate.New(sqlstate.UndefinedParameter, "there is no parameter $%d", need)
	}
	h.noteVersions(prepared.Versions)
	rows := &plpgsql.Rows{Names: n.names, Types: n.types}
	if n.scalar != nil {
		value, err := h.evaluate(n.scalar, args, cat.HasRoutines(prepared.Versions))
		rows.Values, rows.Count = [][]types.Datum{{value}}, 1
		return rows, err
	}
	p, err := prepared.Plan(h.c.vars.Planner, cat, args[:len(prepared.Params)])
	if err == nil {
		err = h.c.checkPlanWritable(&n.Statement, p)
	}
	if err != nil {
		return nil, err
	}
	return rows, h.runPlan(n.Tree, p, args, rows, limit)
}

// checkAllowed returns an error for a statement that this routine must not contain.
func (h *host) checkAllowed(s *portal.Statement) error {
	switch s.Tree.(type) {
	case *tree.Begin, *tree.Commit, *tree.Rollback, *tree.Savepoint, *tree.Release:
		return errControlInRoutine()
	case *tree.Copy:
		return sqlstate.New(sqlstate.FeatureNotSupported, "cannot COPY to/from client in a function")
	case *tree.Select:
		if asOfClause(s.Tree) != nil {
			return sqlstate.New(sqlstate.FeatureNotSupported, "AS OF SYSTEM TIME is not supported in a function")
		}
	case *tree.DeclareCursor, *tree.Fetch, *tree.CloseCursor: // PL/pgSQL's cursors
	default:
		if h.readOnly && !s.HasPlan() {
			command, _, _ := strings.Cut(tree.String(s.Tree), " ")
			return errNotVolatile(command)
		}
	}
	return nil
}

func errControlInRoutine() error {
	return sqlstate.New(sqlstate.FeatureNotSupported, "transaction control statements are not allowed in a SQL function or in EXECUTE")
}

func errNotVolatile(command string) error {
	return sqlstate.New(sqlstate.FeatureNotSupported, "%s is not allowed in a non-volatile function", command)
}

// noteVersions records the descriptors of a statement for a SchemaObserver.
func (h *host) noteVersions(versions []plan.Version) {
	for _, v := range versions {
		if x := h.c.txn; h.c.s.cfg.Schema != nil && !slices.Contains(x.usedVersions, v) {
			x.usedVersions = append(x.usedVersions, v)
		}
	}
}

// flushCallers sends the buffered writes of the enclosing statements, which a volatile routine sees.
func (h *host) flushCallers() error {
	for caller := h.c.routines.caller; caller != nil && !h.readOnly; caller = caller.Caller {
		if err := caller.BeginNested(); err != nil {
			return err
		}
	}
	return nil
}

func (h *host) execContext(args []types.Datum) *exec.Context {
	ctx := h.c.execContext(h.t, args)
	if ctx.Eval.StatementStart = h.c.activity.started; h.readOnly {
		ctx.Txn = ctx.Caller.Txn // a cursor has a snapshot of its own
	}
	return ctx
}

// evaluate computes an expression without a plan. It needs a snapshot only if it calls routines.
func (h *host) evaluate(x scalar.Expr, args []types.Datum, callsRoutines bool) (types.Datum, error) {
	if callsRoutines && !h.readOnly {
		h.c.txn.tx.NextStatement()
		if err := errors.Join(h.flushCallers(), h.c.txn.tx.Step(), h.c.txn.tx.EnsureSnapshot(h.t)); err != nil {
			return nil, err
		}
	}
	return scalar.Eval(h.execContext(args).Eval, x, nil)
}

// errEnoughRows stops a query whose remaining rows are not needed.
var errEnoughRows = errors.New("no more rows are needed")

func (h *host) runPlan(s tree.Statement, p *plan.Plan, args []types.Datum, rows *plpgsql.Rows, limit int) (err error) {
	collect := h.collector(rows, limit)
	emit := func(b *types.Batch) error {
		if p.Count {
			return nil
		}
		if err := collect(b); err != nil || p.Mutation || limit <= 0 || len(rows.Values) < limit {
			return err
		}
		return errEnoughRows
	}
	switch {
	case !h.readOnly:
		if err = h.flushCallers(); err == nil {
			ctx := h.execContext(args)
			if !p.Mutation {
				ctx.Demand = int64(max(limit, 0))
			}
			rows.Count, err = h.c.executeIn(ctx, p, emit, false)
		}
	case p.Mutation:
		return errNotVolatile(verb(s))
	case locksRows(p.Root):
		return errNotVolatile("SELECT FOR UPDATE")
	default:
		h.c.txn.steps++
		rows.Count, _, err = h.execContext(args).Run(p, exec.RunOptions{Out: emit})
	}
	if err == errEnoughRows {
		rows.Count, err = int64(limit), nil
	}
	return err
}

// collector returns a function that appends batches to rows, up to limit rows if that is positive.
func (h *host) collector(rows *plpgsql.Rows, limit int) func(*types.Batch) error {
	var size int64
	return func(b *types.Batch) error {
		for i := 0; i < b.N && (limit <= 0 || len(rows.Values) < limit); i++ {
			row := make([]types.Datum, len(b.Cols))
			size += 24
			for j, v := range b.Cols {
				row[j] = v.Get(i)
				size += types.Memory(row[j])
			}
			rows.Values = append(rows.Values, row)
		}
		if more := size - h.bytes; more > 0 {
			h.bytes, h.c.routines.bytes = size, h.c.routines.bytes+more
			h.c.s.cfg.Env.Memory(more)
		}
		if h.c.routines.bytes > portal.MaxBuffered {
			return sqlstate.New(sqlstate.OutOfMemory, "the running functions hold more than %d MiB of rows", portal.MaxBuffered>>20).
				WithHint("Read large results through a cursor.")
		}
		return nil
	}
}

// runUtility runs a statement that the optimizer does not plan, such as DDL or CALL.
func (h *host) runUtility(s *portal.Statement, args []types.Datum, limit int) (*plpgsql.Rows, error) {
	c, rows := h.c, &plpgsql.Rows{}
	if err := h.flushCallers(); err != nil {
		return nil, err
	}
	outer, outerCall := c.out, c.call
	inner := &resultBuffer{sink: rowSink{h.collector(rows, limit), outer.notice}, streaming: true}
	c.out, c.call.args, c.call.argTypes, c.call.variables = inner, args, s.Declared, nil
	if _, ok := s.Tree.(*tree.CreateTable); ok && s.Inner() != nil {
		c.call.variables = s.Variables
	}
	err := c.dispatch(h.t, s, args, false)
	c.out, c.call.args, c.call.argTypes, c.call.variables = outer, outerCall.args, outerCall.argTypes, outerCall.variables
	if err != nil {
		return nil, err
	}
	rows.Names, rows.Types = columnTypes(inner.lastColumns)
	if rows.Count, err = strconv.ParseInt(inner.lastTag[strings.LastIndexByte(inner.lastTag, ' ')+1:], 10, 64); err != nil {
		rows.Count = int64(len(rows.Values))
	}
	if _, ok := s.Tree.(*tree.Call); ok {
		rows.OutArgs = s.Prepared.Call().OutArgs
	}
	return rows, nil
}

// subtransaction is the savepoint of an exception block. It implements plpgsql.Savepoint.
type subtransaction struct {
	h               *host
	index           int // in txn.savepoints
	restoreModified func()
}

// subtransactionName is the name of those savepoints. A client cannot write it.
const subtransactionName = ""

// Savepoint implements plpgsql.Host.
func (h *host) Savepoint() (plpgsql.Savepoint, error) {
	// The callers' writes must precede the savepoint, or a rollback would undo them.
	for caller := h.c.routines.caller; caller != nil; caller = caller.Caller {
		if err := caller.BeginNested(); err != nil {
			return nil, err
		}
	}
	if err := h.c.pushSavepoint(h.t, subtransactionName); err != nil {
		return nil, err
	}
	h.savepoints++
	return subtransaction{h, len(h.c.txn.savepoints) - 1, h.c.routines.caller.SaveModified()}, nil
}

// Release implements plpgsql.Savepoint.
func (s subtransaction) Release() error {
	s.h.savepoints -= len(s.h.c.txn.savepoints) - s.index
	s.h.c.popSavepoints(s.index)
	return nil
}

// Rollback implements plpgsql.Savepoint.
func (s subtransaction) Rollback() error {
	c := s.h.c
	s.h.savepoints -= len(c.txn.savepoints) - s.index - 1
	if err := c.txn.rollbackTo(s.h.t, s.index); err != nil {
		return err
	}
	c.restoreSession(s.index, c.txn.savepoints[s.index])
	s.restoreModified()
	return s.Release()
}

// EndTransaction implements plpgsql.Host.
func (h *host) EndTransaction(commit, chain bool) error {
	c := h.c
	event, action := txnstate.Error, "roll back"
	if commit {
		event, action = txnstate.Sync, "commit"
	}
	switch {
	case c.routines.atomic:
		return sqlstate.New("2D000", "invalid transaction termination")
	case len(c.txn.savepoints) > 0:
		return sqlstate.New("2D000", "cannot %s while a subtransaction is active", action)
	}
	modes := c.vars.Modes()
	if err := c.state.Apply(h.t, event, ""); err != nil {
		return err
	}
	if err := c.state.Apply(h.t, txnstate.Statement, ""); err != nil {
		return err
	}
	if chain {
		c.vars.Chain(modes)
	}
	return c.begin(h.t)
}
