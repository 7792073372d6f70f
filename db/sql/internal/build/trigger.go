package build

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// replica reports whether session_replication_role turns off foreign keys and ordinary triggers.
func (b *Builder) replica() bool { return b.cfg.Settings != nil && b.cfg.Settings.Replica }

func eventsOf(op plan.MutateOp) catalog.TriggerEvents {
	return [...]catalog.TriggerEvents{
		plan.InsertOp: catalog.OnInsert, plan.UpdateOp: catalog.OnUpdate,
		plan.UpsertOp: catalog.OnInsert | catalog.OnUpdate, plan.DeleteOp: catalog.OnDelete,
	}[op]
}

// enabledTriggers returns the triggers of t that an operation may fire.
func (b *Builder) enabledTriggers(t *catalog.Table, op plan.MutateOp) []*catalog.TriggerDef {
	var list []*catalog.TriggerDef
	for i := range t.Triggers {
		if g := &t.Triggers[i]; g.Events&eventsOf(op) != 0 && g.Enabled(b.replica()) {
			list = append(list, g)
		}
	}
	return list
}

// hasInsteadOf reports whether a view has an INSTEAD OF trigger for an operation.
func hasInsteadOf(view *catalog.Table, op plan.MutateOp) bool {
	return slices.ContainsFunc(view.Triggers, func(g catalog.TriggerDef) bool {
		return g.Timing == catalog.InsteadOf && g.Events&eventsOf(op) != 0
	})
}

// newMutator returns a mutator that fires the given triggers.
func (b *Builder) newMutator(t *catalog.Table, alias string, op plan.MutateOp, triggers []*catalog.TriggerDef) *mutator {
	m := &mutator{b: b, t: t, alias: alias, spec: &plan.Mutate{Op: op, Table: t, RowLocks: b.cfg.RowLocks && t.Kind == catalog.TableKind}, triggers: triggers}
	b.imply(b.hierarchy().Ancestors(t), plan.WritesRows) // their bounds and foreign keys constrain the rows
	var fields []*catalog.Column
	if len(triggers) > 0 || t.Kind == catalog.ViewKind {
		fields = t.RowColumns()
		m.spec.Triggers = &plan.Triggers{Events: eventsOf(op)}
	}
	for i := range t.Columns {
		c := &t.Columns[i]
		isField := slices.Contains(fields, c)
		if isField {
			m.spec.Triggers.Fields = append(m.spec.Triggers.Fields, len(m.cols))
		}
		if isField || c.Writable() || c.Virtual && c.State >= catalog.WriteOnly && writersCompute(t, c) {
			m.cols, m.spec.Columns = append(m.cols, c), append(m.spec.Columns, c.ID)
		}
	}
	return m
}

// needsRowLoop reports whether the rows must be written one at a time. With conflicts, AFTER
// triggers need that too: the join that finds the conflicts may reorder the rows.
func (m *mutator) needsRowLoop(conflicts bool) bool {
	return m.t.Kind == catalog.ViewKind || slices.ContainsFunc(m.triggers, func(g *catalog.TriggerDef) bool {
		return g.ForEachRow && (conflicts || g.Timing == catalog.Before)
	})
}

// beginRowLoop makes m.rel the input of a loop that fires the BEFORE or INSTEAD OF triggers of an
// event. From then on m.rel is the loop's current row, and now has the columns of the row that the
// triggers returned. finish ends the loop.
func (m *mutator) beginRowLoop(event catalog.TriggerEvents, old, now []scalar.Col) {
	b := m.b
	if b.err != nil {
		return
	}
	spec := &plan.RowLoop{Buffer: b.m.NewBuffer(), Mutation: m.spec, Event: event, Old: old, New: slices.Clone(now),
		Canary: m.spec.Canary, Nested: len(m.loops) > 0}
	cols := m.rel.Props().Out.List()
	m.loops = append(m.loops, &memo.RowLoop{Input: m.rel, InputCols: cols, Spec: spec})
	m.spec.InLoop = true
	// The body refers to the input's columns by the same IDs, so the names in scope stay valid.
	row := &memo.WithScan{ID: spec.Buffer, Name: m.t.Name, Cols: slices.Clone(cols), Rows: 1}
	for i := range cols {
		row.At = append(row.At, i)
	}
	if m.spec.Triggers == nil { // the loop only repeats ON CONFLICT
		in := m.rel.Props()
		spec.New, row.Rows, row.NotNull = nil, in.Rows, in.NotNull
		if m.rel = b.f.Add(row); in.Max <= 1 {
			m.rel = b.f.Add(&memo.OneRow{Input: m.rel})
		}
		return
	}
	for field, i := range m.spec.Triggers.Fields {
		if c := m.cols[i]; now != nil && c.Computed == "" {
			now[i] = b.m.NewCol(c.Name, c.Type)
			row.Cols, row.At = append(row.Cols, now[i]), append(row.At, len(cols)+field)
		}
	}
	m.rel = b.f.Add(&memo.OneRow{Input: b.f.Add(row)})
}

// beforeUpdate records the columns that an update assigns or recomputes, and fires its BEFORE ROW triggers.
func (m *mutator) beforeUpdate(now []scalar.Col) {
	if m.spec.Triggers == nil {
		return
	}
	var assigned memo.ColSet
	for i, c := range m.cols {
		if now[i] != m.spec.Old[i] {
			m.assigned = append(m.assigned, c.ID)
			assigned.Add(m.spec.Old[i])
		}
	}
	// A BEFORE ROW trigger can change the input of any computed column. As in PostgreSQL, one that
	// is disabled or fires only in the partitions counts too.
	anyInput := slices.ContainsFunc(m.t.Triggers, func(g catalog.TriggerDef) bool {
		return g.ForEachRow && g.Timing == catalog.Before && g.Events&catalog.OnUpdate != 0
	})
	for _, c := range m.cols {
		if c.Computed == "" {
			continue
		}
		if anyInput || memo.ColsOf(m.b.stored(inComputed, c.Computed, m.row(m.spec.Old), c.Type)).Intersects(assigned) {
			m.assigned = append(m.assigned, c.ID)
		}
	}
	if m.needsRowLoop(m.spec.Op == plan.UpsertOp) {
		m.beginRowLoop(catalog.OnUpdate, m.spec.Old, now)
	}
}

// beforeDelete locks the rows of a delete, and fires its BEFORE ROW triggers.
func (m *mutator) beforeDelete() {
	m.lockOld()
	if m.needsRowLoop(false) {
		m.beginRowLoop(catalog.OnDelete, m.spec.Old, nil)
	}
}

// compileTriggers fills in the plan's list of triggers, once the assigned columns are known.
func (m *mutator) compileTriggers() {
	b, spec := m.b, m.spec.Triggers
	if spec == nil {
		return
	}
	b.runsRoutines = true
	spec.Assigned = m.assigned
	var cols []column
	fieldsOf := func(row string) (ids []scalar.Col) {
		for _, i := range spec.Fields {
			c := m.cols[i]
			id := b.m.NewCol(c.Name, c.Type)
			ids, cols = append(ids, id), append(cols, column{id: id, name: c.Name, table: row})
		}
		return ids
	}
	spec.OldCols, spec.NewCols = fieldsOf("old"), fieldsOf("new")
	for _, def := range m.triggers {
		g := plan.Trigger{Def: def, Events: def.Events & spec.Events}
		isAssigned := func(id catalog.ColumnID) bool { return slices.Contains(m.assigned, id) }
		if len(def.Columns) > 0 && !slices.ContainsFunc(def.Columns, isAssigned) {
			g.Events &^= catalog.OnUpdate
		}
		if routines, ok := b.cat.(catalog.RoutineReader); ok && def.Function != 0 {
			r, err := routines.RoutineByID(def.Function)
			if err != nil {
				b.fail(err)
				return
			}
			b.use(&r.Header)
		}
		if def.When != "" {
			g.When = b.stored("WHEN", def.When, cols, types.BoolType)
		}
		spec.List = append(spec.List, g)
	}
}

// write returns the expression that writes the rows of m.rel, inside the loops that were begun.
func (m *mutator) write() memo.Rel {
	b := m.b
	var rel memo.Rel
	if m.t.Kind == catalog.ViewKind {
		rel = m.returnViewRow()
	} else {
		rel = b.f.Add(&memo.Mutate{Input: m.rel, Spec: m.spec, Name: m.alias})
		b.written = append(b.written, m.t.ID)
	}
	for _, loop := range slices.Backward(m.loops) {
		loop.Body = rel
		rel = b.f.Add(loop)
	}
	return rel
}

// returnViewRow replaces the write to a view: its INSTEAD OF triggers have done the work, and
// RETURNING shows the row that they returned.
func (m *mutator) returnViewRow() memo.Rel {
	row := m.spec.Old
	switch m.spec.Op {
	case plan.InsertOp:
		row = m.spec.Insert
	case plan.UpdateOp:
		row = m.spec.New
	}
	var items []memo.Item
	for _, f := range m.spec.Returning {
		items = append(items, memo.Item{Col: f.Col, X: m.b.m.Var(row[slices.Index(m.spec.Columns, f.Column)])})
	}
	return m.b.f.Project(m.rel, memo.SetOf(m.spec.Passed...), items)
}

// readView is mutator.read for a view.
func (m *mutator) readView() memo.Rel {
	b := m.b
	q := b.view(m.t, &tree.TableRef{}, nil)
	if b.err != nil {
		return q.rel
	}
	var items []memo.Item
	for i, c := range m.cols {
		id := b.m.NewTableCol(m.t, c)
		items = append(items, memo.Item{Col: id, X: b.m.Var(q.cols[i].id)})
		m.old = append(m.old, column{id: id, name: c.Name, table: m.alias})
	}
	return b.f.Project(q.rel, memo.ColSet{}, items)
}

// cause returns the positions of the referenced key in the parent's buffer.
func (c *cascade) cause(b *Builder) *plan.CascadeCause {
	cause := &plan.CascadeCause{Buffer: c.buffer}
	for _, id := range c.fk.RefColumns {
		at := slices.Index(c.columns, id)
		cause.Old, cause.New = append(cause.Old, at), append(cause.New, len(c.columns)+at)
		var withForms *types.Type
		if c.passesForm(b, id) {
			withForms = c.parent.Column(id).Type
		}
		cause.WithForms = append(cause.WithForms, withForms)
	}
	return cause
}
