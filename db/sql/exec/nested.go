package exec

import (
	"slices"

	"simulacrum/db/sql/row"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// BeginNested prepares a running statement for others that a volatile routine runs inside it. It
// sends the buffered writes, which they must see. It also keeps the statement from committing with
// its last write, because they can leave work for the commit.
func (c *Context) BeginNested() error {
	c.commitWith = nil
	for _, m := range c.mutations {
		if err := m.w.Finish(c.Task, false); err != nil {
			return err
		}
	}
	return nil
}

// checkNested is called with the old row of each update and delete. It fails if a nested statement
// has changed the row since this statement's snapshot: writing from the stale values would lose
// that change and corrupt secondary indexes. It also records the row for the enclosing statements.
func (m *mutate) checkNested(before []types.Datum) error {
	if before == nil || m.c.Caller == nil && m.modified == nil {
		return nil
	}
	key, err := m.primaryKey(before)
	if err != nil {
		return err
	}
	if m.modified[key] {
		verb := "updated"
		if m.n.New == nil {
			verb = "deleted"
		}
		return sqlstate.New("27000", "tuple to be %s was already modified by an operation triggered by the current command", verb).
			WithHint("Consider using an AFTER trigger instead of a BEFORE trigger to propagate changes to other rows.")
	}
	for c := m.c.Caller; c != nil; c = c.Caller {
		for _, outer := range c.mutations {
			if outer.done || outer.n.Table.ID != m.n.Table.ID {
				continue
			}
			if outer.modified == nil {
				outer.modified = map[string]bool{}
			}
			outer.modified[key] = true
		}
	}
	return nil
}

func (m *mutate) primaryKey(values []types.Datum) (string, error) {
	var key []byte
	for _, part := range m.n.Table.Primary().Columns {
		i := slices.Index(m.n.Columns, part.Column)
		if i < 0 {
			return "", sqlstate.New(sqlstate.Internal, "a mutation of %q lacks key column %d", m.n.Table.Name, part.Column)
		}
		var err error
		if key, err = row.EncodeKey(key, m.cols[i].Type, values[i], false); err != nil {
			return "", err
		}
	}
	return string(key), nil
}
