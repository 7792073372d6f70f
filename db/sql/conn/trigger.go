package conn

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/exec"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// triggerState describes the innermost trigger that a session is running.
type triggerState struct {
	depth        int              // pg_trigger_depth()
	firing       *exec.Firing     // nil if none is running
	routineDepth int              // of the trigger's function, which alone sees the transition tables
	truncating   []*catalog.Table // by the enclosing statements
}

// deferredTriggers are the constraint triggers that wait for the commit. Savepoints keep earlier
// versions of the list, so its elements are never overwritten.
type deferredTriggers struct {
	firings []*exec.Firing
	bytes   int64
}

// FireTrigger implements exec.TriggerHost.
func (e *evalSession) FireTrigger(f *exec.Firing) ([]types.Datum, error) {
	c, g := e.c, f.Trigger
	if g.Builtin == catalog.UpdateTSVector || g.Builtin == catalog.UpdateTSVectorByColumn {
		return updateTSVector(f)
	}
	if g.Function == 0 {
		return suppressRedundantUpdate(f)
	}
	runner, err := plan.RunnerOf(e.exec.Eval)
	if err != nil {
		return nil, err
	}
	call := &plan.TriggerCall{Name: g.Name, When: string(g.Timing), Level: "STATEMENT", Op: f.Event.Names()[0], Table: f.Table, Args: g.Args,
		Old: tupleOf(f.Old), New: tupleOf(f.New)}
	if g.ForEachRow {
		call.Level = "ROW"
	}
	outer := c.triggers
	c.triggers, c.vars.Schema.Transition = triggerState{outer.depth + 1, f, c.routines.depth + 1, outer.truncating}, c.transitionTable
	defer func() { c.triggers = outer }()
	if f.InCascade {
		c.triggers.depth++ // in PostgreSQL the action of a foreign key is itself a trigger
	}
	result, err := runner.CallTrigger(g.Function, call)
	switch {
	case err != nil || result == nil:
		return nil, err
	case !g.ForEachRow && g.Timing == catalog.Before:
		return nil, sqlstate.New(triggerProtocolViolated, "BEFORE STATEMENT trigger cannot return a value")
	}
	return append([]types.Datum{}, result.Items...), nil
}

const triggerProtocolViolated sqlstate.Code = "39P01"

func tupleOf(fields []types.Datum) *types.Tuple {
	if fields == nil {
		return nil
	}
	return types.NewTuple(fields...)
}

// suppressRedundantUpdate is the built-in trigger function that skips an update which changes nothing.
func suppressRedundantUpdate(f *exec.Firing) ([]types.Datum, error) {
	if f.Event != catalog.OnUpdate || f.Trigger.Timing != catalog.Before || !f.Trigger.ForEachRow {
		return nil, sqlstate.New(triggerProtocolViolated, "%s: must be called before update for each row", catalog.SuppressRedundantUpdates)
	}
	for i, col := range f.Table.RowColumns() {
		if col.Computed == "" && !identical(f.Old[i], f.New[i], col.Type) {
			return f.New, nil
		}
	}
	return nil, nil
}

// identical reports whether two values are equal and print the same, unlike 1.0 and 1.00.
func identical(a, b types.Datum, t *types.Type) bool {
	if a == nil || b == nil {
		return a == nil && b == nil
	}
	return types.Compare(a, b) == 0 && types.FormatText(a, t, nil) == types.FormatText(b, t, nil)
}

// DeferTrigger implements exec.TriggerHost.
func (e *evalSession) DeferTrigger(f *exec.Firing) error {
	d := &e.c.txn.triggers
	d.firings, d.bytes = append(d.firings, f), d.bytes+f.Bytes()
	return exec.CheckQueuedBytes(d.bytes)
}

// fireDeferredTriggers fires the pending triggers: all of them at commit, and otherwise those that
// SET CONSTRAINTS has made immediate. It repeats that for the triggers that they queue.
func (c *Conn) fireDeferredTriggers(t env.Task, commit bool) error {
	for x := c.txn; len(x.triggers.firings) > 0; {
		var due []*exec.Firing
		var rest deferredTriggers
		for _, f := range x.triggers.firings {
			if commit || !c.deferredChecks().IsDeferred(f.Key()) {
				due = append(due, f)
			} else {
				rest.firings, rest.bytes = append(rest.firings, f), rest.bytes+f.Bytes()
			}
		}
		if len(due) == 0 {
			break
		}
		x.triggers = rest
		for _, f := range due {
			if err := c.fireDeferredTrigger(t, f); err != nil {
				return err
			}
		}
	}
	return nil
}

// fireDeferredTrigger fires a trigger unless the transaction has dropped it meanwhile.
func (c *Conn) fireDeferredTrigger(t env.Task, f *exec.Firing) error {
	if err := c.interrupted(); err != nil { // triggers can queue each other forever
		return err
	}
	cat, err := c.catalog(t)
	if err != nil {
		return err
	}
	table, _ := cat.TableByID(f.Table.ID)
	if table == nil {
		return nil
	}
	i := slices.IndexFunc(table.Triggers, func(g catalog.TriggerDef) bool { return g.ID == f.Trigger.ID })
	if i < 0 {
		return nil
	}
	current := *f
	current.Table, current.Trigger = table, &table.Triggers[i] // they may have been renamed
	_, err = c.execContext(t, nil).Triggers.FireTrigger(&current)
	return err
}

// fireTruncateTriggers fires the BEFORE or AFTER TRUNCATE triggers of tables.
func (c *Conn) fireTruncateTriggers(t env.Task, tables []*catalog.Table, timing catalog.TriggerTiming) error {
	outer := c.triggers.truncating
	c.triggers.truncating = slices.Concat(outer, tables)
	defer func() { c.triggers.truncating = outer }()
	for _, table := range tables {
		for i := range table.Triggers {
			g := &table.Triggers[i]
			if g.Events&catalog.OnTruncate == 0 || g.Timing != timing || !g.Enabled(c.vars.Eval.Replica) {
				continue
			}
			fires, err := c.statementCondition(t, g.When)
			if err == nil && fires {
				_, err = c.execContext(t, nil).Triggers.FireTrigger(&exec.Firing{Table: table, Trigger: g, Event: catalog.OnTruncate})
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// statementCondition evaluates the WHEN condition of a statement-level trigger, which may be empty.
func (c *Conn) statementCondition(t env.Task, when string) (bool, error) {
	if when == "" {
		return true, nil
	}
	x, err := parser.ParseExpr(when)
	if err != nil {
		return false, err
	}
	values, err := c.evaluate(t, []tree.Expr{x}, []*types.Type{types.BoolType})
	return err == nil && values[0] == types.Bool(true), err
}

// checkNotInUse fails if a command would restructure a table that a running statement or a pending
// trigger relies on.
func (c *Conn) checkNotInUse(command string, tables []*catalog.Table) error {
	for _, table := range tables {
		isTable := func(o *catalog.Table) bool { return o.ID == table.ID }
		if f := c.triggers.firing; f != nil && isTable(f.Table) || c.routines.caller.Uses(table.ID) || slices.ContainsFunc(c.triggers.truncating, isTable) {
			return sqlstate.New(sqlstate.ObjectInUse, "cannot %s %q because it is being used by active queries in this session", command, table.Name)
		}
		if slices.ContainsFunc(c.txn.triggers.firings, func(f *exec.Firing) bool { return f.Table.ID == table.ID }) {
			return sqlstate.New(sqlstate.ObjectInUse, "cannot %s %q because it has pending trigger events", command, table.Name).
				WithHint("Run SET CONSTRAINTS ALL IMMEDIATE first.")
		}
	}
	return nil
}

// The IDs of transition tables lie just below those of the virtual schemas.
const (
	oldTableID catalog.ID = 4294958001 + iota
	newTableID
)

// transitionTable implements schema.Session.Transition.
func (c *Conn) transitionTable(name string) *catalog.Table {
	f := c.triggers.firing
	if f == nil || f.Transition == nil || c.routines.depth != c.triggers.routineDepth || name != f.Trigger.OldTable && name != f.Trigger.NewTable {
		return nil
	}
	c.call.ranNested = true // the plan is valid only inside this trigger
	table := &catalog.Table{Header: catalog.Header{ID: newTableID, Version: 1, Name: name}, Kind: catalog.VirtualKind, NextColumn: 1}
	if name == f.Trigger.OldTable {
		table.ID = oldTableID
	}
	for _, col := range f.Table.RowColumns() {
		table.Columns = append(table.Columns, catalog.Column{ID: table.NextColumn, Name: col.Name, Type: col.Type, State: catalog.Public})
		table.NextColumn++
	}
	return table
}

// virtualReader returns the function with which a statement reads virtual and transition tables. It
// keeps the current trigger's rows, because a cursor can outlive the trigger.
func (c *Conn) virtualReader(ctx *exec.Context) func(*catalog.Table, []int) ([][]types.Datum, error) {
	f := c.triggers.firing
	return func(table *catalog.Table, columns []int) ([][]types.Datum, error) {
		switch table.ID {
		case oldTableID:
			return f.Transition.Old, nil
		case newTableID:
			return f.Transition.New, nil
		}
		return c.virtualRows(ctx.Task, table, columns)
	}
}
