package conn

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/exec"
	"simulacrum/db/sql/internal/plpgsql"
	"simulacrum/db/sql/internal/portal"
	"simulacrum/db/sql/internal/routine"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// maxRoutineDepth limits how deep calls of routines may nest.
const maxRoutineDepth = 200

// routineState is a session's state for running routines.
type routineState struct {
	cache   routine.Cache
	cacheOf schema.Mark // the catalog for which cache was filled
	pl      plpgsql.Session

	depth int
	// caller is the innermost statement that has called a running function, or nil.
	caller *exec.Context
	// atomic is set while the running routine must not end the transaction.
	atomic bool
	// restricted is set while the session computes a materialized view or an index of another user.
	restricted bool
	indexed    []indexFunctions
	// client is the buffer of the client's statement, which Conn.out hides during a capture.
	client *resultBuffer
	bytes  int64 // of the rows that running routines hold
	yields int
}

var _ plan.RoutineRunner = (*evalSession)(nil)

// CallRoutine implements plan.RoutineRunner.
func (e *evalSession) CallRoutine(r *plan.Routine, args []types.Datum) ([]types.Datum, error) {
	values, err := e.c.callRoutine(e.exec.Task, e.exec, r, args)
	if err != nil || !r.Desc.Set {
		return values, err
	}
	var size int64
	for _, v := range values {
		size += types.Memory(v)
	}
	e.exec.RetainResult(size)
	return values, nil
}

// CallTrigger implements plan.RoutineRunner.
func (e *evalSession) CallTrigger(function catalog.ID, call *plan.TriggerCall) (row *types.Tuple, err error) {
	c := e.c
	cat, desc, err := c.currentRoutine(e.exec.Task, function)
	if err != nil {
		return nil, err
	}
	err = c.inRoutine(e.exec.Task, e.exec, desc, func(h *host) (err error) {
		row, err = c.routines.cache.CallTrigger(h, desc, call, cat.FullName(call.Table).Schema)
		return err
	})
	return row, err
}

// callRoutine checks EXECUTE on a function or procedure, and runs it.
func (c *Conn) callRoutine(t env.Task, caller *exec.Context, r *plan.Routine, args []types.Datum) (values []types.Datum, err error) {
	if owner := c.routines.indexOwner(r.Desc.ID); owner != "" && owner != c.vars.Schema.User {
		err = guard{c, t}.restrictTo(owner, func() (err error) {
			values, err = c.callRoutine(t, caller, r, args)
			return err
		})
		return values, err
	}
	current := *r
	if _, current.Desc, err = c.currentRoutine(t, r.Desc.ID); err != nil {
		return nil, err
	}
	// The planner checks neither the expressions of tables, nor the statements of a schema change.
	if err := c.txn.cat.CheckExecute(current.Desc); err != nil && !(guard{c, t}).removesIndexEntry(current.Desc) {
		return nil, err
	}
	desc := current.Desc
	if r.Config != nil {
		desc = new(*desc)
		desc.Config = slices.Concat(r.Config, desc.Config)
	}
	err = c.inRoutine(t, caller, desc, func(h *host) (err error) {
		values, err = c.routines.cache.Call(h, &current, args)
		return err
	})
	return values, err
}

// currentRoutine returns the transaction's version of a routine, which the calling statement may
// itself have replaced, and makes the cache of compiled routines match it.
func (c *Conn) currentRoutine(t env.Task, id catalog.ID) (*schema.Catalog, *catalog.Routine, error) {
	cat, err := c.catalog(t)
	if err != nil {
		return nil, nil, err
	}
	// Assumed descriptors are verified by the first read, but a routine may not read at all.
	if c.txn.lease.held == nil && cat.Assumed() {
		newest, err := c.s.catalogs.Open(t, c.txn.tx, &c.vars.Schema, virtualTables())
		if err != nil {
			return nil, nil, err
		}
		if newest.Version() != cat.Version() {
			return nil, nil, schema.ErrStale
		}
		cat = newest
		c.txn.setCatalog(cat)
	}
	if mark := cat.Mark(); mark != c.routines.cacheOf {
		c.routines.cache.Clear()
		c.routines.cacheOf = mark
	}
	desc, err := cat.RoutineByID(id)
	return cat, desc, err
}

// inRoutine calls fn with the session set up for the body of a routine. caller is nil for CALL and
// DO, and desc is nil for DO.
func (c *Conn) inRoutine(t env.Task, caller *exec.Context, desc *catalog.Routine, fn func(*host) error) error {
	rs := &c.routines
	if rs.depth >= maxRoutineDepth {
		return sqlstate.New(sqlstate.StatementTooComplex, "stack depth limit exceeded").
			WithHint("Calls of functions and procedures can nest at most %d levels deep.", maxRoutineDepth)
	}
	h := &host{c: c, t: t, sqlBody: desc != nil && desc.Language == "sql", readOnly: desc != nil && desc.Volatility != scalar.Volatile}
	outerCall, outerCaller, outerAtomic := c.call, rs.caller, rs.atomic
	defer func() {
		h.close()
		rs.depth, rs.caller, rs.atomic = rs.depth-1, outerCaller, outerAtomic
		outerCall.ended = c.call.ended
		c.call = outerCall
	}()
	if rs.depth++; rs.depth == 1 {
		rs.atomic, rs.client = c.inBlock() || c.activity.pipelined, c.out
	}
	c.call.batch = true // the body is like a transaction block
	if caller != nil {
		restore, err := c.txn.tx.SaveStep()
		if err != nil {
			return err
		}
		defer restore()
		rs.caller, rs.atomic = caller, true
	}
	if desc == nil {
		return fn(h)
	}
	h.standard = desc.Standard
	rs.atomic = rs.atomic || h.sqlBody || desc.Definer || len(desc.Config) > 0
	restore, err := c.applyRoutineSettings(desc)
	if err != nil {
		return err
	}
	defer restore()
	return fn(h)
}

// applyRoutineSettings applies SECURITY DEFINER and the SET clauses until restore is called.
func (c *Conn) applyRoutineSettings(desc *catalog.Routine) (restore func(), err error) {
	config := desc.Config
	if db := c.txn.cat.RoutineName(desc).Catalog; db != c.vars.Schema.Database { // as in a job
		config = append(slices.Clip(config), catalog.Field{Name: "database", Value: db})
	}
	// The owner's privileges apply to the SET clauses too.
	restoreUser := func() {}
	if desc.Definer {
		restoreUser = c.vars.RunAs(desc.Owner)
	}
	if len(config) == 0 {
		return restoreUser, nil
	}
	restoreConfig, err := c.vars.Override(config)
	if err != nil {
		restoreUser()
		return nil, err
	}
	return func() {
		restoreConfig()
		restoreUser()
	}, nil
}

// runDo runs DO.
func (c *Conn) runDo(t env.Task, s *tree.Do) error {
	if err := c.begin(t); err != nil {
		return err
	}
	if err := c.inRoutine(t, nil, nil, func(h *host) error { return routine.Do(h, s) }); err != nil {
		return err
	}
	c.txn.steps++ // the client may have seen notices that depend on data
	return nil
}

// runCall runs CALL. Its result is one row with the output parameters, if there are any.
func (c *Conn) runCall(t env.Task, s *portal.Statement, args []types.Datum) error {
	p, err := c.planInTxn(t, s, args, false)
	if err != nil {
		return err
	}
	r, cols := s.Prepared.Call().Routine, s.Columns
	var inputs []types.Datum
	_, err = c.execute(t, p, args, func(b *types.Batch) error {
		for _, v := range b.Cols {
			inputs = append(inputs, v.Get(0))
		}
		return nil
	}, false)
	if err != nil {
		return err
	}
	values, err := c.callRoutine(t, nil, r, inputs)
	if err != nil {
		return err
	}
	c.txn.steps++
	if row, ok := values[0].(*types.Tuple); ok {
		batch := &types.Batch{N: 1}
		for i, col := range cols {
			batch.Cols = append(batch.Cols, types.NewVec(col.Type, 1))
			batch.Cols[i].Append(row.Items[i])
		}
		if err := c.out.columns(cols); err != nil {
			return err
		}
		return c.complete("CALL", c.out.rows(batch))
	}
	return c.out.done("CALL")
}

// Setting implements schema.RoutineChecker.
func (r *runner) Setting(name string) (string, error) { return r.c.variable(name) }

// CheckRoutine implements schema.RoutineChecker.
func (r *runner) CheckRoutine(desc *catalog.Routine) (uses []catalog.ID, err error) {
	c := r.c
	restore, err := c.vars.Override(desc.Config)
	if err != nil {
		return nil, err
	}
	if desc.Standard { // its names are resolved with the settings of its creator
		restore()
	} else {
		defer restore()
	}
	if check, _ := c.variable("check_function_bodies"); check == "off" && !desc.Standard {
		return nil, nil
	}
	return routine.Validate(&host{c: c, t: r.t}, desc)
}
