package exec

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// SeparateCommit keeps the running statement from committing with its last write.
func (c *Context) SeparateCommit() { c.commitWith = nil }

// BeginNested prepares a running statement for others that a volatile routine runs inside it. It
// sends the buffered writes, which they must see. It also keeps the statement from committing with
// its last write, because they can leave work for the commit.
func (c *Context) BeginNested() error {
	c.commitWith, c.ranNested = nil, true
	return c.flushWrites()
}

// flushWrites sends the buffered writes of the running mutations.
func (c *Context) flushWrites() error {
	for _, m := range c.mutations {
		if err := m.w.Finish(c.Task, false); err != nil {
			return err
		}
	}
	return nil
}

// drainPlan runs the root of a plan, which reads from the transaction's latest step.
func (c *Context) drainPlan(p *plan.Plan, out func(*types.Batch) error) (int64, error) {
	if c.writing = p.Mutation; c.uses == nil {
		c.uses = p.Versions
	} else {
		c.uses = slices.Concat(c.uses, p.Versions)
	}
	defer func() { c.writing, c.modified, c.modifiedLog, c.writtenInWith = false, nil, nil, nil }()
	return c.drain(p.Root, out)
}

// Uses reports whether the statement, or one that has called it, uses a table. c may be nil.
func (c *Context) Uses(table catalog.ID) bool {
	return c != nil && (c.usesDirectly(table) || c.Caller.Uses(table))
}

func (c *Context) usesDirectly(table catalog.ID) bool {
	return slices.ContainsFunc(c.uses, func(v plan.Version) bool { return v.ID == table })
}

// rowKey identifies a row by its table and its encoded primary key.
type rowKey struct {
	table catalog.ID
	key   string
}

// keyOf returns the key of a row that has the values of m.Columns.
func keyOf(m *plan.Mutate, values []types.Datum) (rowKey, error) {
	var key []byte
	for _, part := range m.Table.Primary().Columns {
		i := slices.Index(m.Columns, part.Column)
		if i < 0 {
			return rowKey{}, sqlstate.New(sqlstate.Internal, "a mutation of %q lacks key column %d", m.Table.Name, part.Column)
		}
		var err error
		if key, err = row.EncodeKey(key, m.Table.Column(part.Column).Type, values[i], false); err != nil {
			return rowKey{}, err
		}
	}
	return rowKey{m.Table.ID, string(key)}, nil
}

// checkUnmodified fails if a nested statement has changed a row since this statement's snapshot.
// Writing from the stale values would lose that change and corrupt secondary indexes. It also fails
// if an upsert that runs row by row has written the row before.
func (c *Context) checkUnmodified(m *plan.Mutate, old []types.Datum) error {
	if old == nil || c.modified == nil {
		return nil
	}
	key, err := keyOf(m, old)
	if err != nil || !c.modified[key] {
		return err
	}
	verb := "updated"
	switch m.Op {
	case plan.UpsertOp:
		return sqlstate.New(sqlstate.CardinalityViolation, "ON CONFLICT DO UPDATE command cannot affect row a second time").
			WithHint("Ensure that no rows proposed for insertion within the same command have duplicate constrained values.")
	case plan.DeleteOp:
		verb = "deleted"
	}
	return sqlstate.New("27000", "tuple to be %s was already modified by an operation triggered by the current command", verb).
		WithHint("Consider using an AFTER trigger instead of a BEFORE trigger to propagate changes to other rows.")
}

// changedInWith reports whether an UPDATE or a DELETE must skip a row, because a WITH query of the
// statement has changed it. As in PostgreSQL, a statement changes a row only once. A second change
// would start from stale values and corrupt secondary indexes. Upserts read the latest values.
func (c *Context) changedInWith(m *plan.Mutate, old []types.Datum) (bool, error) {
	readsSnapshot := m.Op == plan.UpdateOp || m.Op == plan.DeleteOp
	if c.writtenInWith == nil || !readsSnapshot || m.Delegated {
		return false, nil
	}
	key, err := keyOf(m, old)
	return c.writtenInWith[key] && !c.modified[key], err // checkUnmodified reports the latter
}

// noteWrite is called before a row is written. It checks the old row, and records the change for
// the later writes of this statement and for the checks of the enclosing statements.
func (c *Context) noteWrite(m *plan.Mutate, before, after []types.Datum) error {
	if err := c.checkUnmodified(m, before); err != nil {
		return err
	}
	replaced := before
	if m.Blind { // it has not read the row that it may replace
		replaced = after
	}
	if c.inWith > 0 && replaced != nil {
		key, err := keyOf(m, replaced)
		if err != nil {
			return err
		}
		if c.writtenInWith == nil {
			c.writtenInWith = map[rowKey]bool{}
		}
		c.writtenInWith[key] = true
	}
	if m.InLoop && m.Op == plan.UpsertOp {
		if err := c.markModified(m, after); err != nil {
			return err
		}
	}
	for outer := c.Caller; outer != nil && before != nil; outer = outer.Caller {
		if !outer.writing || !outer.usesDirectly(m.Table.ID) {
			continue
		}
		if err := outer.markModified(m, before); err != nil {
			return err
		}
	}
	return nil
}

func (c *Context) markModified(m *plan.Mutate, values []types.Datum) error {
	key, err := keyOf(m, values)
	if err != nil {
		return err
	}
	if c.modified == nil {
		c.modified = map[rowKey]bool{}
	}
	if !c.modified[key] {
		c.modified[key], c.modifiedLog = true, append(c.modifiedLog, key)
	}
	return nil
}

// SaveModified returns a function that makes the statement and its callers forget the nested writes
// since this call. A rollback to a savepoint calls it. c may be nil.
func (c *Context) SaveModified() (restore func()) {
	if c == nil {
		return func() {}
	}
	n, restoreCaller := len(c.modifiedLog), c.Caller.SaveModified()
	return func() {
		for _, key := range c.modifiedLog[n:] {
			delete(c.modified, key)
		}
		c.modifiedLog = c.modifiedLog[:n]
		restoreCaller()
	}
}

// RetainResult charges the rows of a set-returning routine until the statement ends. An operator
// holds one such result at a time, so only the largest counts.
func (c *Context) RetainResult(bytes int64) {
	if more := bytes - c.resultBytes; more > 0 && c.Env != nil {
		c.resultBytes = bytes
		c.Env.Memory(more)
	}
}

func (c *Context) releaseResults() {
	if c.resultBytes > 0 {
		c.Env.Memory(-c.resultBytes)
		c.resultBytes = 0
	}
}
