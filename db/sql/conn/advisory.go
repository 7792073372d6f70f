package conn

import (
	"math"
	"strings"

	"simulacrum/db/kv"
	"simulacrum/db/sql/internal/advisory"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// ProcessID returns the number by which pg_backend_pid, pg_locks and cancel requests identify the
// connection. Its low 18 bits are those of the connection's number, and the others are the node ID.
func (c *Conn) ProcessID() uint32 { return c.s.Node()<<18 | uint32(c.id)&(1<<18-1) }

// lockClient is a connection in its role as advisory.Client.
type lockClient Conn

// Interrupted implements advisory.Client.
func (c *lockClient) Interrupted() error { return (*Conn)(c).interrupted() }

// RunningTxn implements advisory.Client.
func (c *lockClient) RunningTxn() *kv.Txn {
	if c.txn == nil || c.activity.task == nil {
		return nil
	}
	return c.txn.tx.Txn()
}

// HoldsSnapshot implements advisory.Client.
func (c *lockClient) HoldsSnapshot(database string) bool {
	x, a := c.txn, &c.activity
	if x == nil || x.abortCause != nil || c.vars.Schema.Database != database {
		return false
	}
	return x.steps > 0 && x.tx.Txn().Isolation != kv.ReadCommitted || a.task != nil && a.statement != nil && (a.statement.HasPlan() || c.routines.depth > 0)
}

// advisoryFunction runs pg_[try_]advisory_[xact_][un]lock[_shared] and pg_advisory_unlock_all.
func (c *Conn) advisoryFunction(t env.Task, name string, args []types.Datum) (types.Datum, error) {
	const void = types.String("")
	if name == "pg_advisory_unlock_all" {
		c.locks.UnlockAll()
		return void, nil
	}
	key := advisory.Key{Database: c.vars.Schema.Database, ID: int64(args[0].(types.Int)), Pair: len(args) == 2}
	if key.Pair {
		high, low := key.ID, int64(args[1].(types.Int))
		if min(high, low) < math.MinInt32 || max(high, low) > math.MaxInt32 {
			return nil, sqlstate.New(sqlstate.NumericValueOutOfRange, "integer out of range").
				WithHint("%s takes one 64-bit key or two 32-bit keys.", name)
		}
		key.ID = high<<32 | int64(uint32(low))
	}
	o := advisory.Options{Try: strings.HasPrefix(name, "pg_try_"), Timeout: c.vars.LockTimeout, DeadlockTimeout: c.vars.DeadlockTimeout}
	if strings.HasSuffix(name, "_shared") {
		o.Mode = advisory.Shared
	}
	if strings.Contains(name, "_xact_") {
		o.Scope = advisory.ForTransaction
	}
	if strings.Contains(name, "_unlock") {
		held := c.locks.Unlock(key, o.Mode)
		if !held {
			c.vars.Send(sqlstate.New(sqlstate.Warning, "you don't own a lock of type %s", o.Mode))
		}
		return types.Bool(held), nil
	}
	granted, err := c.locks.Lock(t, key, o)
	if o.Try {
		return types.Bool(granted), err
	}
	return void, err
}

// renewSnapshot runs after a statement that has acquired locks. If a serializable transaction has used
// no table yet, it moves to a new timestamp, so that it sees what the previous holders committed.
// Otherwise "lock, read, write" would fail with 40001 whenever it had to wait for the lock.
func (c *Conn) renewSnapshot(t env.Task) error {
	x := c.txn
	if n := x.tx.Txn(); x.committed || x.steps != x.tableless || x.txid != 0 || n.IsLocking() || n.ReadTSFixed || n.Isolation.Weak() {
		return nil
	}
	start, effects, savepoints := x.start, x.effects, x.savepoints
	if err := c.restart(t, sqlstate.ErrRetry, savepoints); err != nil {
		return err
	}
	x.start, x.effects, x.lease.bypass = start, effects, true
	for i := range savepoints {
		x.savepoints[i].effects = savepoints[i].effects
	}
	return nil
}

// setCommitDeadline runs before each commit. It keeps the transaction from committing after the
// session's locks or its descriptor lease have ended.
func (c *Conn) setCommitDeadline(t env.Task) error {
	deadline, err := c.locks.CommitDeadline(t)
	if err != nil {
		return err
	}
	if !deadline.IsEmpty() {
		c.txn.tx.SetDeadline(deadline)
	}
	return c.checkLease(t)
}

// checkLocks runs before each statement except transaction control. It releases the locks that the
// previous statement has unlocked, and fails if the session has lost a lock.
func (c *Conn) checkLocks(t env.Task) error {
	if !c.call.retrying {
		c.locks.Flush(t)
	}
	return c.locks.Err()
}
