package build

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/tree"
)

// This file builds the row locks of Config.RowLocks. Scans take none. While FROM and WHERE are built,
// Builder.locks collects the tables to lock and the expressions that depend on their rows.

// collectLocks makes spec, which may be nil, the collector until restore is called.
func (b *Builder) collectLocks(spec *plan.LockRows) (restore func()) {
	outer := b.locks
	b.locks = spec
	return func() { b.locks = outer }
}

// locksOf returns the collector for a SELECT. inherited is set if the enclosing query locks its rows.
func (b *Builder) locksOf(s *tree.Select) (spec *plan.LockRows, inherited bool) {
	switch {
	case !b.cfg.RowLocks || len(s.Locking) == 0:
		return nil, false
	case s == b.inlined:
		return b.locks, true
	}
	return &plan.LockRows{}, false
}

// lockedItem builds a subquery or view in FROM under the locking clauses of the enclosing query.
// If possible that query locks its rows, after applying its own WHERE and LIMIT.
func (b *Builder) lockedItem(s *tree.Select, clauses []*tree.Locking, outer *scope) *query {
	item := locked(s, clauses)
	if b.locks != nil && len(clauses) > 0 && s.With == nil && s.Limit == nil && s.Offset == nil && len(s.OrderBy) == 0 {
		b.inlined = item
	}
	return b.query(item, outer)
}

// addTarget adds a table with the given columns to spec.
func (b *Builder) addTarget(spec *plan.LockRows, target plan.LockTarget, cols []column) {
	t := target.Table
	for _, key := range t.Primary().Columns {
		i := slices.IndexFunc(cols, func(c column) bool { return b.m.Col(c.id).Column == key.Column })
		target.Key = append(target.Key, cols[i].id)
	}
	for _, c := range cols {
		if col := t.Column(b.m.Col(c.id).Column); col.Virtual {
			spec.Recheck = append(spec.Recheck, plan.RecheckStep{Col: c.id, X: b.stored(inComputed, col.Computed, cols, col.Type)})
		} else {
			target.Fetch = append(target.Fetch, plan.Fetch{Col: c.id, Column: col.ID})
		}
	}
	spec.Targets = append(spec.Targets, target)
}

// lockTargetOf returns the lock that the clauses of a SELECT ask for, without its columns.
func lockTargetOf(t *catalog.Table, clauses []*tree.Locking) plan.LockTarget {
	strengths := map[string]plan.RowLock{"KEY SHARE": plan.ForKeyShare, "SHARE": plan.ForShare, "NO KEY UPDATE": plan.ForNoKeyUpdate, "UPDATE": plan.ForUpdate}
	policy := combined(clauses)
	target := plan.LockTarget{Table: t, Strength: plan.ForKeyShare, NoWait: policy.NoWait, SkipLocked: policy.SkipLocked && !policy.NoWait}
	for _, l := range clauses {
		target.Strength = max(target.Strength, strengths[l.Strength])
	}
	return target
}

// recheck adds conditions to spec, which may be nil, and returns them. See plan.RecheckStep.
func recheck(spec *plan.LockRows, on memo.Conds, padded ...scalar.Col) memo.Conds {
	if spec != nil && len(spec.Targets) > 0 && len(on) > 0 {
		spec.Recheck = append(spec.Recheck, plan.RecheckStep{X: on.Expr(), Padded: padded})
	}
	return on
}

// recompute adds projections to spec, which may be nil.
func recompute(spec *plan.LockRows, items []memo.Item) {
	for _, it := range items {
		if spec != nil && len(spec.Targets) > 0 {
			spec.Recheck = append(spec.Recheck, plan.RecheckStep{Col: it.Col, X: it.X})
		}
	}
}

// recheckJoin adds the condition of a join to the collector. first is the number of steps from
// before the join's inputs.
func (b *Builder) recheckJoin(j *memo.Join, first int) {
	if b.locks == nil {
		return
	}
	if j.Kind == plan.Inner {
		recheck(b.locks, j.On)
		return
	}
	padded := j.Right.Props().Out
	if j.Kind == plan.Full {
		padded = padded.Union(j.Left.Props().Out)
	}
	// The steps of a padded input would reject its rows of NULLs.
	kept := slices.DeleteFunc(b.locks.Recheck[first:], func(s plan.RecheckStep) bool { return memo.ColsOf(s.X).With(s.Col).Intersects(padded) })
	if b.locks.Recheck = b.locks.Recheck[:first+len(kept)]; j.Kind == plan.Left && !padded.Empty() {
		recheck(b.locks, j.On, padded.List()...)
	}
}

// lockSelected sorts and then locks the rows of a SELECT. It replaces the sort keys by copies, which
// keep their values when a row is rechecked.
func (c *core) lockSelected(in memo.Rel, keys []sortKey, items []int) memo.Rel {
	b := c.b
	if b.locks == nil || len(b.locks.Targets) == 0 || b.err != nil {
		return in
	}
	if len(keys) == 0 {
		return b.f.Add(&memo.LockRows{Input: in, Order: c.order, Spec: b.locks})
	}
	var copies []memo.Item
	var order []plan.Order
	for i, k := range keys {
		col := b.m.NewCol("sort key", k.x.Type())
		c.made.Add(col)
		copies, order = append(copies, memo.Item{Col: col, X: k.x}), append(order, b.orderOn(col, k))
		keys[i].x, items[i] = b.m.Var(col), -1
	}
	return b.f.Add(&memo.LockRows{Input: b.f.Project(in, in.Props().Out, copies), Order: order, Spec: b.locks})
}

// prepareLock begins the lock of the rows that m.read has scanned. lockOld completes it.
func (m *mutator) prepareLock() {
	if !m.spec.RowLocks {
		return
	}
	m.lock = &plan.LockRows{Conflict: m.spec.Insert != nil}
	m.b.addTarget(m.lock, m.lockTarget(), m.old)
}

// lockTarget returns the lock that the operation needs on old rows, without its columns.
func (m *mutator) lockTarget() plan.LockTarget {
	target := plan.LockTarget{Table: m.t, Strength: plan.ForNoKeyUpdate}
	switch m.spec.Op {
	case plan.DeleteOp:
		target.Strength = plan.ForUpdate
	case plan.InsertOp: // ON CONFLICT DO NOTHING
		target.Strength = plan.WaitForWriters
	}
	return target
}

// lockOld locks the rows of m.rel, unless that was done.
func (m *mutator) lockOld() {
	if m.lock != nil && m.b.err == nil {
		m.rel, m.lock = m.b.f.Add(&memo.LockRows{Input: m.rel, Spec: m.lock}), nil
	}
}

// lockUpdated is lockOld for an update whose assignments compute the columns now. It chooses the
// strength by whether they change a key. If that is not known in advance, the write upgrades the lock.
func (m *mutator) lockUpdated(now []scalar.Col, assignments []memo.Item) {
	if m.lock == nil || m.b.err != nil {
		return
	}
	var changes []scalar.Expr
	for _, at := range m.spec.KeyPositions() {
		i := slices.IndexFunc(assignments, func(it memo.Item) bool { return it.Col == now[at] })
		switch {
		case i < 0:
		case m.needsRowLoop(false): // before triggers, PostgreSQL goes by the assigned columns
			m.lock.Targets[0].Strength = plan.ForUpdate
		case !memo.NewCond(assignments[i].X).Vol:
			changes = append(changes, &scalar.Compare{Op: scalar.IsDistinctFrom, Left: m.b.m.Var(m.oldCol(m.cols[at].ID)), Right: assignments[i].X})
		}
	}
	if len(changes) > 0 {
		m.lock.ChangesKey = m.b.f.Expr(&scalar.Or{Args: append(changes, memo.False())})
	}
	m.lockOld()
}

// lockConflicting is lockOld for ON CONFLICT DO UPDATE, which locks before it evaluates anything.
func (m *mutator) lockConflicting(set []*tree.Assignment) {
	if m.lock == nil {
		return
	}
	for _, at := range m.spec.KeyPositions() {
		if slices.ContainsFunc(set, func(a *tree.Assignment) bool { return slices.Contains(a.Columns, m.cols[at].Name) }) {
			m.lock.Targets[0].Strength = plan.ForUpdate
		}
	}
	m.lockOld()
}

// joinByKey joins written rows with those of a table that have the same key, for a constraint or a
// conflict. A scan would wait for the writers of unrelated rows, so even in a small table the join
// reads only those keys, if an index allows that.
func (b *Builder) joinByKey(kind plan.JoinKind, rows, table memo.Rel, on memo.Conds) memo.Rel {
	return b.f.Add(&memo.Join{Kind: kind, Left: rows, Right: table, On: on, Hint: memo.PreferLookup})
}

// dropConflicting looks up the new rows in an arbiter, and removes those that conflict. With row locks it
// first waits for the transactions that are changing the existing rows, and then matches their newest versions.
func (m *mutator) dropConflicting(a arbiter) {
	b, cols := m.b, m.rel.Props().Out
	if !m.spec.RowLocks {
		table := m.read(false)
		m.rel = b.joinByKey(plan.Anti, m.rel, table, m.matching(a))
		return
	}
	m.joinOld(false, func() memo.Conds { return recheck(m.lock, m.matching(a)) })
	absent := &scalar.IsNull{X: b.m.Var(m.oldKey()[0])}
	m.lockOld()
	m.rel = b.f.Project(b.f.Select(m.rel, b.f.Conds(absent)), cols, nil)
}

// keyShared returns the rows of t whose columns ids equal the columns keys of a row of in, and locks
// them FOR KEY SHARE. It also returns the columns for ids.
func (b *Builder) keyShared(in memo.Rel, keys []scalar.Col, t *catalog.Table, ids []catalog.ColumnID) (memo.Rel, []scalar.Col) {
	table, refs, cols := b.scanFor(t, ids)
	spec := &plan.LockRows{}
	b.addTarget(spec, plan.LockTarget{Table: t, Strength: plan.ForKeyShare}, cols)
	distinct := b.f.Add(&memo.DistinctOn{Input: in, Keys: memo.SetOf(keys...)})
	found := b.joinByKey(plan.Inner, distinct, table, recheck(spec, b.f.Conds(b.equal(keys, refs)...)))
	return b.f.Add(&memo.LockRows{Input: found, Spec: spec}), refs
}

// guardCheck sets how check i deals with concurrent transactions. keys are the rows that it checks.
func (b *Builder) guardCheck(i int, kind plan.CheckKind, keys memo.Rel) {
	if b.cfg.RowLocks {
		b.checks[i].Kind, b.checks[i].Keys = kind, keys
	}
}
