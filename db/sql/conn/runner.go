package conn

import (
	"errors"
	"fmt"
	"slices"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/exec"
	"simulacrum/db/sql/internal/portal"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// runner runs the internal statements of a schema change or an administrative statement, in the same
// transaction. It implements schema.Runner and admin.Executor.
type runner struct {
	c   *Conn
	t   env.Task
	cat *schema.Catalog
	// usedSharedTable is set once rows of a table that other transactions can see were read or written.
	usedSharedTable bool
	affected        int64  // the rows of the last statement
	evaluator       string // see EvaluateAs; "" for the session's user
	// maintains is set during a statement that the schema change wrote, and not a user.
	maintains bool
}

// EvaluateAs makes a user the current one while statements run. A job's session belongs to root,
// but the functions in defaults and constraints must have only the privileges of the job's user.
func (r *runner) EvaluateAs(user string) {
	r.evaluator = user
	r.c.txn.jobUser = user
}

// statement returns an internal statement, which can refer to the parameters of the client's statement.
func (r *runner) statement(s tree.Statement) *portal.Statement {
	return &portal.Statement{Tree: s, Declared: r.c.call.argTypes, Variables: r.c.call.variables}
}

func (r *runner) parse(sql string) (*portal.Statement, error) {
	all, err := r.c.cache.Parse(sql)
	if err != nil {
		return nil, errors.Join(sqlstate.New(sqlstate.Internal, "internal statement %q: %v", sql, err), err)
	}
	if update, ok := all[0].Tree.(*tree.Update); ok {
		backfill := *update
		backfill.Backfill = true
		return r.statement(&backfill), nil
	}
	return r.statement(all[0].Tree), nil
}

// withoutPosition removes the position from an error of an internal statement, whose text the client has not seen.
func withoutPosition(err error) error {
	e, ok := err.(*sqlstate.Error)
	if !ok || e.Position == 0 {
		return err
	}
	own := *e
	own.Position = 0
	return &own
}

// run plans and executes an internal statement with the table privileges of cat, and records the shared
// tables that it uses.
func (r *runner) run(cat *schema.Catalog, s *portal.Statement, emit func(*types.Batch) error) error {
	if r.evaluator != "" {
		defer r.c.vars.RunAs(r.evaluator)()
	}
	args := r.c.call.args
	p, err := r.c.plan(cat, s, args)
	if err != nil {
		return err
	}
	// Versions also lists types and functions, which a constant default can use without reading a row.
	if len(s.Prepared.Tables) > 0 && !slices.ContainsFunc(p.Versions, func(v plan.Version) bool { return r.cat.Own(v.ID) }) {
		r.usedSharedTable = true
	}
	if emit == nil {
		emit = discardRows
	}
	outer := r.c.routines.indexed
	defer func() { r.c.routines.indexed = outer }()
	if r.maintains {
		r.c.routines.indexed = r.indexFunctions(s.Prepared.Tables)
		for _, a := range s.Prepared.Tables {
			if r.cat.Lockable(a.Table) && !slices.Contains(r.c.schema.scanned, a.Table.ID) {
				r.c.schema.scanned = append(r.c.schema.scanned, a.Table.ID)
			}
		}
	}
	changes := r.c.txn.changes
	r.affected, err = r.c.execute(r.t, p, args, emit, false)
	r.c.txn.changes = changes // a backfill does not make statistics stale
	return err
}

// Run implements schema.Runner. The statement has the table privileges of root.
func (r *runner) Run(sql string, emit func(b *types.Batch) error) error {
	s, err := r.parse(sql)
	if err != nil {
		return err
	}
	r.maintains = true
	defer func() { r.maintains = false }()
	return withoutPosition(r.run(r.cat.As(schema.Root), s, emit))
}

// RunAs is Run with the privileges and policies of a user. It records the number of rows for the
// tag of a statement that fills a table.
func (r *runner) RunAs(user, sql string, emit func(b *types.Batch) error) error {
	s, err := r.parse(sql)
	if err != nil {
		return err
	}
	s.NamesChecked = true
	c := r.c
	defer func() { c.schema.filled = r.affected }()
	if user == c.vars.Schema.User {
		defer c.vars.RunAs(user)()
		return withoutPosition(r.run(r.cat.As(user), s, emit))
	}
	return withoutPosition(guard{c, r.t}.restrictTo(user, func() error { return r.run(r.cat.As(user), s, emit) }))
}

// Prepare implements schema.Runner.
func (r *runner) Prepare(sql string) error {
	s, err := r.parse(sql)
	if err != nil {
		return err
	}
	return withoutPosition(r.c.resolve(r.cat.As(schema.Root), s))
}

// Describe implements schema.Runner.
func (r *runner) Describe(q *tree.Select) (names []string, cols []*types.Type, uses []catalog.ID, err error) {
	s := r.statement(q)
	if err := r.c.resolve(r.cat, s); err != nil {
		return nil, nil, nil, err
	}
	if n := len(s.Prepared.Params); n > len(r.c.call.args) {
		return nil, nil, nil, sqlstate.New(sqlstate.UndefinedParameter, "there is no parameter $%d", n)
	}
	return s.Prepared.Names, s.Prepared.Declared, s.Prepared.Dependencies(), nil
}

// Settings implements schema.Runner.
func (r *runner) Settings() (eval *scalar.Settings, nullsLast bool) {
	return new(*r.c.vars.Eval), r.c.vars.Planner.NullsLast
}

// Within implements schema.Runner.
func (r *runner) Within(table catalog.ID, s keys.Span) {
	r.c.schema.within = exec.Within{Table: table, Span: s}
}

// Notice implements schema.Runner.
func (r *runner) Notice(format string, args ...any) { r.c.vars.Notice(format, args...) }

// Query implements admin.Executor.
func (r *runner) Query(q *tree.Select, emit func(*types.Batch) error) error {
	return r.run(r.cat, r.statement(q), emit)
}

// QueryAsOf implements admin.Executor. The query has a transaction of its own, so deadlock detection
// does not see that the caller waits for it. If the caller holds row, table or advisory locks, a
// time-out breaks such cycles.
func (r *runner) QueryAsOf(sql string, at hlc.Timestamp, emit func(*types.Batch) error) error {
	database, query := r.c.vars.Schema.Database, fmt.Sprintf("%s AS OF SYSTEM TIME '%s'", sql, formatHLC(at))
	if !r.c.txn.tx.Txn().IsLocking() && !r.c.locks.HoldsAny() {
		return r.c.s.queryAsRoot(r.t, database, emit, query)
	}
	err := r.c.s.queryAsRoot(r.t, database, emit, "SET lock_timeout = '1s'", query)
	if err != nil && sqlstate.CodeOf(err) == sqlstate.LockNotAvailable {
		return sqlstate.New(sqlstate.LockNotAvailable, "could not read rows as of system time: an open transaction has written them").
			WithHint("Choose an earlier time, or run the statement in a transaction of its own.")
	}
	return err
}

// Evaluate implements admin.Executor.
func (r *runner) Evaluate(list []tree.Expr, want []*types.Type) ([]types.Datum, error) {
	return r.c.evaluate(r.t, list, want)
}
