package conn

import (
	"slices"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/internal/admin"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// txid_status reports whether a commit whose answer was lost has happened. Transaction records
// are deleted soon after the commit, so txid_current writes a key of its own: the key exists if the
// transaction has committed, and is locked while it is in progress.

// txidRetention is how long after its start the status of a transaction is known. Its key is deleted
// after twice that time, which leaves room for clock offsets.
const txidRetention = time.Hour

// txidKey returns the key of a transaction ID, in system table 0.
func txidKey(id int64) keys.Key {
	k, _ := row.EncodeKey(keys.IndexPrefix(0, 9), types.IntType, types.Int(id), false) // every integer can be encoded
	return k
}

// firstRowIDAt returns the lowest value of rowID at a wall time.
func firstRowIDAt(wall int64) int64 { return (wall - rowIDEpoch) / 10_000 << 15 }

// currentTxid implements txid_current. Each attempt of a transaction gets an ID of its own.
func (c *Conn) currentTxid(t env.Task) (types.Datum, error) {
	x := c.txn
	if c.vars.Modes().Historical {
		return nil, sqlstate.New(sqlstate.ReadOnlyTransaction, "cannot assign a transaction ID with AS OF SYSTEM TIME")
	}
	if x.txid == 0 {
		var err error
		if x.txid, err = c.locks.AssignID(t, c.s.rowID(), txidKey); err != nil {
			return nil, err
		}
		c.s.deleteOldTxids()
		if err := x.writeTxid(t); err != nil {
			return nil, err
		}
	}
	return types.Int(x.txid), nil
}

// writeTxid writes the key of the transaction's ID, if it has one.
func (x *txn) writeTxid(t env.Task) error {
	if x.txid == 0 {
		return nil
	}
	return x.tx.Put(t, txidKey(x.txid), []byte{1})
}

// deleteOldTxids starts to delete the keys of expired IDs, at most once in txidRetention.
func (s *Server) deleteOldTxids() {
	if now := s.cfg.Clock.Now().Wall; now-s.txidsDeleted > int64(txidRetention) {
		s.txidsDeleted = now
		admin.ClearLater(s.cfg.Env, s.cfg.DB, []keys.Span{{Key: txidKey(0), EndKey: txidKey(firstRowIDAt(now - 2*int64(txidRetention)))}})
	}
}

// txidStatus implements txid_status. It returns NULL for an ID that is too old.
func (c *Conn) txidStatus(t env.Task, id int64) (types.Datum, error) {
	switch now := c.s.cfg.Clock.Now().Wall; {
	case id != 0 && id == c.txn.txid:
		return types.String("in progress"), nil
	case id < firstRowIDAt(now-int64(txidRetention)):
		return nil, nil
	case id > firstRowIDAt(now+int64(txidRetention)):
		return nil, sqlstate.New(sqlstate.InvalidParameterValue, "transaction ID %d is in the future", id)
	}
	status := "aborted"
	err := c.s.cfg.DB.Txn(t, func(tx *kv.TxnHandle) error {
		// Unlike a plain read, a locking one does not pass an intent or a value with a later timestamp.
		tx.SetWaitPolicy(kv.WaitError)
		v, err := tx.GetLocked(t, txidKey(id), kv.Locking{Lock: kv.LockShared})
		if v.Exists {
			status = "committed"
		}
		return err
	})
	if e := kv.AsError(err); e != nil && e.Kind == kv.LockConflict {
		return types.String("in progress"), nil
	}
	return types.String(status), err
}

// cachedSnapshot is the value of pg_current_snapshot at a read timestamp.
type cachedSnapshot struct {
	at    hlc.Timestamp
	value types.Datum
}

// currentSnapshot implements pg_current_snapshot for a statement that reads through a handle.
func (c *Conn) currentSnapshot(t env.Task, reader *kv.TxnHandle) (types.Datum, error) {
	err := reader.EnsureSnapshot(t)
	if at := reader.ReadTimestamp(); err == nil && c.txn.snapshot.at != at {
		// A separate transaction, so that later assignments do not invalidate this one's reads.
		err = c.s.cfg.DB.At(at).Txn(t, func(tx *kv.TxnHandle) error {
			s, err := c.s.readSnapshot(t, tx, c.txn.txid)
			if err == nil {
				c.txn.snapshot = cachedSnapshot{at, types.Canonical{Of: types.SnapshotFamily, Text: s.String()}}
			}
			return err
		})
	}
	return c.txn.snapshot.value, err
}

// firstTxid is the lowest ID that PostgreSQL assigns.
const firstTxid = 3

// readSnapshot returns the transactions that have ended at the timestamp of tx. One that still has the
// lock on its ID has ended if its key is visible, because then its rows are too. own is the caller's
// ID, or 0.
func (s *Server) readSnapshot(t env.Task, tx *kv.TxnHandle, own int64) (types.Snapshot, error) {
	locked, last, err := s.locks.LockedIDs(t, tx)
	if err != nil {
		return types.Snapshot{}, err
	}
	snapshot := types.Snapshot{Max: max(last+1, firstTxid)}
	tx.SetWaitPolicy(kv.WaitError)
	for _, id := range locked {
		if id != own {
			v, err := tx.Get(t, txidKey(id))
			if e := kv.AsError(err); e != nil && e.Kind != kv.LockConflict {
				return snapshot, err
			} else if v.Exists {
				continue
			}
		}
		snapshot.Running = append(snapshot.Running, id)
	}
	// Like PostgreSQL, do not list the caller, and end below it if it is the newest.
	if own != 0 && own == last {
		snapshot.Max = own
	}
	snapshot.Min = slices.Min(append([]int64{snapshot.Max}, snapshot.Running...))
	snapshot.Running = slices.DeleteFunc(snapshot.Running, func(id int64) bool { return id == own })
	return snapshot, nil
}
