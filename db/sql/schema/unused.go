package schema

import (
	"math"

	"simulacrum/db/kv"
	"simulacrum/db/sql/lease"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/tree"
	"simulacrum/sim/env"
)

// EmptyAndUnused reports whether the table that a statement changes has no rows, and no node holds a
// descriptor lease, as while a schema is being loaded. One transaction then disturbs no client, and
// costs a fraction of a job. The result is only a hint: both ways are correct for any table.
func (c *Cache) EmptyAndUnused(t env.Task, session *Session, s tree.Statement) bool {
	if c.newest == nil {
		return false
	}
	tables := c.Newest(session, nil).Targets(s)
	if len(tables) != 1 || len(tables[0].Indexes) == 0 || len(tabledesc.Changing(tables[0])) > 0 {
		return false
	}
	span := tabledesc.IndexSpan(tables[0], tables[0].Primary())
	unused := false
	err := c.online.DB.TxnWith(t, kv.TxnOptions{Bookkeeping: true}, func(tx *kv.TxnHandle) error {
		tx.SetWaitPolicy(kv.WaitError)
		holder, err := lease.Older(t, tx, math.MaxInt64)
		unused = holder == ""
		if err != nil || !unused {
			return err
		}
		rows, err := tx.Scan(t, span.Key, span.EndKey, 1)
		unused = len(rows) == 0
		return err
	})
	return err == nil && unused
}
