package exec

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// TriggerHost runs trigger functions in the statement's transaction.
type TriggerHost interface {
	// FireTrigger runs a trigger's function and returns the fields of its result, or nil for NULL.
	FireTrigger(f *Firing) ([]types.Datum, error)
	// DeferTrigger postpones a constraint trigger until commit.
	DeferTrigger(f *Firing) error
	// Recheck fails if one of the recorded violations still exists.
	Recheck(d *DeferredChecks) error
}

// Firing is one invocation of a trigger.
type Firing struct {
	Table   *catalog.Table
	Trigger *catalog.TriggerDef
	Event   catalog.TriggerEvents
	// Old and New have the values of Table.RowColumns. Each is nil if the event has no such row.
	Old, New []types.Datum
	// Assigned are the columns that an update sets, for a BEFORE trigger.
	Assigned []catalog.ColumnID
	// Transition is nil unless the trigger has transition tables.
	Transition *Transition
	// InCascade is set for a BEFORE trigger that the action of a foreign key fires.
	InCascade bool
}

// Transition holds the rows that a statement has changed in one table, with one kind of event.
type Transition struct{ Old, New [][]types.Datum }

// Key identifies a constraint trigger for SET CONSTRAINTS.
func (f *Firing) Key() plan.DeferrableKey {
	return plan.DeferrableKey{Table: f.Table.ID, Constraint: f.Trigger.ID, Deferred: f.Trigger.Deferred}
}

// Bytes returns the memory that the firing holds while it is queued.
func (f *Firing) Bytes() int64 { return 4*entryBytes + rowBytes(f.Old) + rowBytes(f.New) }

func rowBytes(row []types.Datum) (n int64) {
	for _, d := range row {
		n += types.Memory(d) + 16
	}
	return n
}

// maxQueuedBytes limits the memory for the pending AFTER triggers of a statement or transaction.
const maxQueuedBytes = 256 << 20

// CheckQueuedBytes fails if pending trigger events hold too much memory.
func CheckQueuedBytes(n int64) error {
	if n <= maxQueuedBytes {
		return nil
	}
	return sqlstate.New(sqlstate.OutOfMemory, "pending trigger events need more than %d MiB", maxQueuedBytes>>20).
		WithHint("Change fewer rows at a time.")
}

// TriggerQueue holds the AFTER triggers that fire when a statement ends, including those of its
// CTEs and cascades. The zero value is empty.
type TriggerQueue struct {
	firings  []*Firing
	begun    []*tableEvent
	bytes    int64
	rechecks DeferredChecks // see plan.PostCheck.Recheck
}

// tableEvent is a kind of event on one table. Its statement-level triggers fire once, however many
// CTEs and cascades cause it.
type tableEvent struct {
	table catalog.ID
	event catalog.TriggerEvents
	rows  Transition
}

func (q *TriggerQueue) find(table catalog.ID, event catalog.TriggerEvents) *tableEvent {
	for _, e := range q.begun {
		if e.table == table && e.event == event {
			return e
		}
	}
	return nil
}

func (q *TriggerQueue) reserve(bytes int64) error {
	q.bytes += bytes
	return CheckQueuedBytes(q.bytes)
}

// Fire completes the checks of foreign keys. It then fires the queued triggers in order, except for
// the deferred ones, which it passes to the host.
func (q *TriggerQueue) Fire(host TriggerHost, d *DeferredChecks) error {
	if q.rechecks.Pending() {
		if err := host.Recheck(&q.rechecks); err != nil {
			return err
		}
	}
	var immediate []*Firing
	for _, f := range q.firings {
		if !f.Trigger.Deferrable || !d.IsDeferred(f.Key()) {
			immediate = append(immediate, f)
		} else if err := host.DeferTrigger(f); err != nil {
			return err
		}
	}
	*q = TriggerQueue{}
	for _, f := range immediate {
		if _, err := host.FireTrigger(f); err != nil {
			return err
		}
	}
	return nil
}

func (c *Context) queue() *TriggerQueue {
	if c.SharedQueue != nil {
		return c.SharedQueue
	}
	return &c.ownQueue
}

// matches reports whether a trigger fires for an event. old and now are nil for a statement.
func (c *Context) matches(m *plan.Mutate, g *plan.Trigger, event catalog.TriggerEvents, old, now []types.Datum) (bool, error) {
	if g.Events&event == 0 || g.Def.ForEachRow != (old != nil || now != nil) {
		return false, nil
	}
	if g.When == nil {
		return true, nil
	}
	result, err := scalar.Eval(c.Eval, g.When, func(col scalar.Col) types.Datum {
		if i := slices.Index(m.Triggers.OldCols, col); i >= 0 {
			return old[i]
		}
		return now[slices.Index(m.Triggers.NewCols, col)]
	})
	return result == types.Bool(true), err
}

// beginStatement fires the BEFORE STATEMENT triggers of a mutation.
func (c *Context) beginStatement(m *plan.Mutate) error {
	if caused, err := c.hasCause(m.Triggers.Cause); err != nil || !caused {
		return err
	}
	c.commitWith = nil // AFTER triggers follow the last write
	q := c.queue()
	for _, event := range []catalog.TriggerEvents{catalog.OnInsert, catalog.OnUpdate, catalog.OnDelete} {
		if m.Triggers.Events&event == 0 || q.find(m.Table.ID, event) != nil {
			continue
		}
		q.begun = append(q.begun, &tableEvent{table: m.Table.ID, event: event})
		if _, _, err := c.fireBefore(m, event, nil, nil); err != nil {
			return err
		}
	}
	return nil
}

// hasCause reports whether a referenced key was deleted or changed. It is true for a nil cause.
func (c *Context) hasCause(cause *plan.CascadeCause) (bool, error) {
	if cause == nil {
		return true, nil
	}
	parents, err := c.buffers[cause.Buffer].read()
	if err != nil {
		return false, err
	}
	defer parents.Close()
	old, now := make([]types.Datum, len(cause.Old)), make([]types.Datum, len(cause.New))
	same := func(a, b types.Datum) bool { return b != nil && types.Compare(a, b) == 0 }
	for {
		b, err := parents.Next()
		if err != nil || b == nil {
			return false, err
		}
		for row := range b.N {
			if slices.Contains(load(b, row, cause.Old, old), nil) {
				continue
			}
			if !slices.EqualFunc(old, load(b, row, cause.New, now), same) {
				return true, nil
			}
			if changed, err := c.changesForm(cause, old, now); changed || err != nil {
				return changed, err
			}
		}
	}
}

// changesForm reports whether two equal keys differ in a form that the cascade passes on.
func (c *Context) changesForm(cause *plan.CascadeCause, old, now []types.Datum) (bool, error) {
	for i, t := range cause.WithForms {
		if t == nil {
			continue
		}
		differ := scalar.TextsDiffer(&scalar.Const{Value: old[i], Typ: t}, &scalar.Const{Value: now[i], Typ: t})
		if result, err := scalar.Eval(c.Eval, differ, nil); err != nil || result == types.Bool(true) {
			return err == nil, err
		}
	}
	return false, nil
}

// fireBefore fires the BEFORE and INSTEAD OF triggers of a row, or of the statement if both rows are
// nil. It returns the new row, and false if a trigger has skipped the operation.
//
// Computed columns get their values after the last trigger. Until then they have their old values,
// those of the partition from which the row has moved, or those that the previous trigger has
// returned. As in PostgreSQL, the functions of UPDATE triggers see NULL instead.
func (c *Context) fireBefore(m *plan.Mutate, event catalog.TriggerEvents, old, now []types.Datum) ([]types.Datum, bool, error) {
	if event == catalog.OnUpdate {
		setComputed(m, now, old)
	}
	for i := range m.Triggers.List {
		g := &m.Triggers.List[i]
		if g.Def.Timing == catalog.After {
			continue
		}
		fires, err := c.matches(m, g, event, old, now)
		if err != nil {
			return nil, false, err
		}
		if !fires {
			continue
		}
		if event == catalog.OnUpdate {
			setComputed(m, now, nil)
		}
		result, err := c.Triggers.FireTrigger(&Firing{Table: m.Table, Trigger: g.Def, Event: event, Old: old, New: now,
			Assigned: m.Triggers.Assigned, InCascade: m.Triggers.Cause != nil})
		if err != nil || result == nil && g.Def.ForEachRow {
			return nil, false, err
		}
		if now != nil {
			now = slices.Clone(result)
		}
	}
	return now, true, nil
}

// setComputed sets the computed fields of a trigger's row to those of from, or to NULL if from is nil.
func setComputed(m *plan.Mutate, row, from []types.Datum) {
	for field := range row {
		if m.Table.Column(m.Columns[m.Triggers.Fields[field]]).Computed == "" {
			continue
		}
		row[field] = nil
		if from != nil {
			row[field] = from[field]
		}
	}
}

// afterRow queues the AFTER ROW triggers for a row that was written, and adds it to the transition
// tables. before and after have the values of m.Columns.
func (c *Context) afterRow(m *plan.Mutate, before, after []types.Datum) error {
	event := catalog.OnUpdate
	if before == nil {
		event = catalog.OnInsert
	} else if after == nil {
		event = catalog.OnDelete
	}
	old, now := m.TriggerRow(before), m.TriggerRow(after)
	if slices.ContainsFunc(m.Triggers.List, func(g plan.Trigger) bool { return g.Events&event != 0 && hasTransition(g.Def) }) {
		rows := &c.queue().find(m.Table.ID, event).rows
		if old != nil {
			rows.Old = append(rows.Old, old)
		}
		if now != nil {
			rows.New = append(rows.New, now)
		}
		if err := c.queue().reserve(rowBytes(old) + rowBytes(now)); err != nil {
			return err
		}
	}
	return c.queueAfter(m, event, old, now)
}

func hasTransition(g *catalog.TriggerDef) bool { return g.OldTable != "" || g.NewTable != "" }

// queueAfter queues the AFTER triggers of a row, or of the statement if both rows are nil. As in
// PostgreSQL, WHEN is evaluated now.
func (c *Context) queueAfter(m *plan.Mutate, event catalog.TriggerEvents, old, now []types.Datum) error {
	q := c.queue()
	for i := range m.Triggers.List {
		g := &m.Triggers.List[i]
		if g.Def.Timing != catalog.After {
			continue
		}
		fires, err := c.matches(m, g, event, old, now)
		if err != nil {
			return err
		}
		if !fires {
			continue
		}
		f := &Firing{Table: m.Table, Trigger: g.Def, Event: event, Old: old, New: now}
		if hasTransition(g.Def) {
			f.Transition = &q.find(m.Table.ID, event).rows
		}
		q.firings = append(q.firings, f)
		if err := q.reserve(f.Bytes()); err != nil {
			return err
		}
	}
	return nil
}

// endStatement queues the AFTER STATEMENT triggers of a mutation. They replace those that an earlier
// CTE, cascade or batch has queued, so that they fire once and after all rows.
func (c *Context) endStatement(m *plan.Mutate) error {
	q := c.queue()
	for _, event := range []catalog.TriggerEvents{catalog.OnDelete, catalog.OnUpdate, catalog.OnInsert} {
		if m.Triggers.Events&event == 0 || q.find(m.Table.ID, event) == nil {
			continue
		}
		q.firings = slices.DeleteFunc(q.firings, func(f *Firing) bool {
			return !f.Trigger.ForEachRow && f.Table.ID == m.Table.ID && f.Event == event
		})
		if err := c.queueAfter(m, event, nil, nil); err != nil {
			return err
		}
	}
	return nil
}
