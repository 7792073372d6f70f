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

// cascade changes the rows that referred to changed ones: it deletes them, or gives their columns the new key, NULL or the default.
type cascade struct {
	child, parent *catalog.Table
	fk            *catalog.ForeignKey
	buffer        plan.BufferID
	columns       []catalog.ColumnID // of the buffer: each old and then each new
	action        catalog.Action
	deleted       bool
}

// build returns the statement of the action, which looks up the children by their key. b must not be
// used for another statement.
func (c *cascade) build(b *Builder) (*Root, error) {
	op := plan.UpdateOp
	if c.deleted && c.action == catalog.Cascade {
		op = plan.DeleteOp
	}
	if c.action == catalog.SetDefault {
		b.defaulted = names(c.child, c.fk.Columns)
	}
	m := b.newMutator(c.child, c.child.Name, op, b.enabledTriggers(c.child, op))
	if c.child.PartitionKey != nil {
		m = b.newDelegator(c.child, c.child.Name, op)
	}
	if m.spec.Triggers != nil {
		m.spec.Triggers.Cause = c.cause(b)
	}
	b.use(&c.child.Header)
	table, virtual := m.readStored(false)
	s := &memo.WithScan{ID: c.buffer, Name: c.parent.Name, Rows: 10}
	keepColumns(b, s, c.columns, c.parent, c.fk.RefColumns, true)
	old := s.Cols
	conds := b.notNull(old)
	var now []scalar.Col
	if !c.deleted {
		keepColumns(b, s, c.columns, c.parent, c.fk.RefColumns, false)
		now = s.Cols[len(old):]
		conds = append(conds, c.keyChanged(b, old, now))
	}
	refs := make([]scalar.Col, len(c.fk.Columns))
	for i, id := range c.fk.Columns {
		refs[i] = m.oldCol(id)
	}
	// A lookup join needs a scan as its right side, so virtual columns are computed after the join,
	// unless the key has one.
	if slices.ContainsFunc(virtual, func(it memo.Item) bool { return slices.Contains(refs, it.Col) }) {
		table, virtual = b.projectComputed(table, virtual), nil
	}
	rows := b.f.Select(b.f.Add(s), b.f.Conds(conds...))
	m.rel = b.joinByKey(plan.Inner, rows, table, recheck(m.lock, b.f.Conds(b.equal(refs, old)...)))
	m.rel = b.f.Add(&memo.DistinctOn{Input: b.projectComputed(m.rel, virtual), Keys: m.primary()})
	for _, col := range m.cols {
		m.spec.Old = append(m.spec.Old, m.oldCol(col.ID))
	}
	if op == plan.DeleteOp {
		m.beforeDelete()
		m.conditions(nil, m.spec.Old)
	} else {
		m.spec.New = c.values(m, now)
		if c.action == catalog.Cascade {
			m.spec.Follows, m.spec.Path = c.fk.Columns, tree.String(b.cat.FullName(c.child))
		}
		m.conditions(m.spec.New, m.spec.Old)
	}
	q := m.finish(nil, nil)
	if b.err != nil {
		return nil, b.err
	}
	return &Root{Rel: q.rel, Checks: b.checks, Cascades: b.cascades, Versions: b.versions, Mutation: true}, nil
}

// keyChanged returns the condition under which an update of the parent has an action.
func (c *cascade) keyChanged(b *Builder, old, now []scalar.Col) scalar.Expr {
	changes := []scalar.Expr{differs(b, old, now)}
	for i, id := range c.fk.RefColumns {
		if c.passesForm(b, id) {
			changes = append(changes, scalar.TextsDiffer(b.m.Var(old[i]), b.m.Var(now[i])))
		}
	}
	if len(changes) == 1 {
		return changes[0]
	}
	return &scalar.Or{Args: changes}
}

// passesForm reports whether another form of an equal value in a column of the parent, such as 1.00 for
// 1.0, also triggers the action. It does in PostgreSQL.
func (c *cascade) passesForm(b *Builder, id catalog.ColumnID) bool {
	return !c.deleted && !b.cockroach() && !types.Exact(c.parent.Column(id).Type)
}

// values returns the child's new row after the foreign key's action. now is the parent's new key.
func (c *cascade) values(m *mutator, now []scalar.Col) []scalar.Col {
	b := m.b
	row := slices.Clone(m.spec.Old)
	var items []memo.Item
	for i, id := range c.fk.Columns {
		if c.deleted && slices.Contains(c.fk.Kept, i) {
			continue
		}
		col := c.child.Column(id)
		var x scalar.Expr
		switch c.action {
		case catalog.Cascade:
			x = b.assign(b.m.Var(now[i]), col, 0)
		case catalog.SetDefault:
			x = m.defaultOf(col)
		default:
			x = b.checkDomains(memo.Null(col.Type), col.Type)
		}
		v := b.m.NewCol(col.Name, col.Type)
		items = append(items, memo.Item{Col: v, X: x})
		row[slices.Index(m.spec.Columns, id)] = v
	}
	items = append(items, m.onUpdate(row)...)
	m.lockUpdated(row, items)
	m.project(items)
	m.beforeUpdate(row)
	m.compute(row)
	return row
}
