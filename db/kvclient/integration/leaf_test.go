package integration

import (
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/codec"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// rooted runs fn with a transaction of the first of three nodes, and the handles of the other two.
func rooted(t *testing.T, fn func(task env.Task, tx *kv.TxnHandle, second, third *kv.DB) error) {
	t.Helper()
	w := sqltest.New(t, 3)
	w.Do(func(task env.Task, _ env.Env, db *kv.DB) error {
		second, third := w.Cluster.Nodes()[1].Server().DB(), w.Cluster.Nodes()[2].Server().DB()
		for _, k := range []string{"a", "b", "c"} { // leases and descriptors are known
			for _, at := range []*kv.DB{db, second, third} {
				if _, err := at.Get(task, leafKey(k)); err != nil {
					return err
				}
			}
		}
		tx, err := db.Begin(task, kv.TxnOptions{Name: "root"})
		if err != nil {
			return err
		}
		return fn(task, tx, second, third)
	})
}

func leafKey(k string) keys.Key { return append(keys.TablePrefix(900), k...) }

// through reads a key through a leaf at another node, and joins what it read.
func through(task env.Task, tx *kv.TxnHandle, at *kv.DB, k string) (string, error) {
	l, err := tx.Leaf(task)
	if err != nil {
		return "", err
	}
	leaf, reads, err := at.Leaf(kv.DecodeLeaf(codec.NewReader(l.Encode(nil))))
	if err != nil {
		return "", err
	}
	v, err := leaf.Get(task, leafKey(k))
	tx.Join(l, kv.DecodeLeafReads(codec.NewReader(reads().Encode(nil))))
	return string(v.Bytes), err
}

// pushed has the transaction's next write of a key come later than what it has read.
func pushed(task env.Task, by *kv.DB, k string) error {
	if err := task.Sleep(time.Second); err != nil {
		return err
	}
	_, err := by.Get(task, leafKey(k))
	return err
}

// TestLeafSeesWrites: a leaf reads what its transaction has written, also what is still in flight, and nothing that was rolled back.
func TestLeafSeesWrites(t *testing.T) {
	rooted(t, func(task env.Task, tx *kv.TxnHandle, second, _ *kv.DB) error {
		if err := tx.Put(task, leafKey("a"), []byte("1")); err != nil {
			return err
		}
		if got, err := through(task, tx, second, "a"); err != nil || got != "1" {
			t.Errorf("a leaf reads %q, %v", got, err)
		}
		at, err := tx.Savepoint(task)
		if err == nil {
			err = tx.Put(task, leafKey("a"), []byte("2"))
		}
		if err == nil {
			err = tx.RollbackTo(task, at)
		}
		if got, lerr := through(task, tx, second, "a"); err != nil || lerr != nil || got != "1" {
			t.Errorf("after a rollback a leaf reads %q, %v, %v", got, lerr, err)
		}
		if err := tx.Step(); err != nil {
			return err
		}
		if err := tx.Put(task, leafKey("a"), []byte("3")); err != nil {
			return err
		}
		if got, err := through(task, tx, second, "a"); err != nil || got != "1" {
			t.Errorf("a leaf reads %q, which was written after the last step (%v)", got, err)
		}
		return tx.Commit(task)
	})
}

// TestLeafReadsCount: what a leaf has read must be unchanged when its transaction commits later than it read.
func TestLeafReadsCount(t *testing.T) {
	for _, changed := range []bool{false, true} {
		rooted(t, func(task env.Task, tx *kv.TxnHandle, second, third *kv.DB) error {
			if _, err := through(task, tx, second, "a"); err != nil {
				return err
			}
			if changed {
				if _, err := third.Put(task, leafKey("a"), []byte("x")); err != nil {
					return err
				}
			}
			if err := pushed(task, third, "b"); err != nil {
				return err
			}
			readAt := tx.ReadTimestamp()
			err := tx.Put(task, leafKey("b"), []byte("y"))
			if err == nil {
				err = tx.Commit(task)
			}
			if err == nil && tx.CommitTimestamp().LessEq(readAt) {
				t.Errorf("committed at the read timestamp %s, without a refresh", readAt)
			}
			if e := kv.AsError(err); changed != (e != nil && e.Retryable()) {
				t.Errorf("changed: %v, and the commit says %v", changed, err)
			}
			tx.Rollback(task)
			return nil
		})
	}
}

// TestLeafHoldsTimestamp: while a leaf is out its transaction reads at the same timestamp as the leaf.
func TestLeafHoldsTimestamp(t *testing.T) {
	rooted(t, func(task env.Task, tx *kv.TxnHandle, _, third *kv.DB) error {
		l, err := tx.Leaf(task)
		if err != nil {
			return err
		}
		if err := pushed(task, third, "b"); err != nil {
			return err
		}
		if err := tx.Put(task, leafKey("b"), []byte("y")); err != nil {
			return err
		}
		if _, err := tx.Get(task, leafKey("c")); err != nil {
			return err
		}
		if at := tx.ReadTimestamp(); at != l.Txn.ReadTS {
			t.Errorf("the transaction reads at %s, and its leaf at %s", at, l.Txn.ReadTS)
		}
		tx.Join(l, &kv.LeafReads{})
		if err := tx.Commit(task); err != nil || tx.CommitTimestamp().LessEq(l.Txn.ReadTS) {
			t.Errorf("committed at %s with %v: the write was later than %s", tx.CommitTimestamp(), err, l.Txn.ReadTS)
		}
		return nil
	})
}

// TestLeafLeavesTroubleToItsRoot: a leaf neither writes nor locks, and does not wait for locks of others or decide on uncertain values.
func TestLeafLeavesTroubleToItsRoot(t *testing.T) {
	rooted(t, func(task env.Task, tx *kv.TxnHandle, second, third *kv.DB) error {
		l, err := tx.Leaf(task)
		if err != nil {
			return err
		}
		leaf, _, err := second.Leaf(l)
		if err != nil {
			return err
		}
		kind := func(err error) kv.ErrorKind {
			if e := kv.AsError(err); e != nil {
				return e.Kind
			}
			return 0
		}
		if err := leaf.Put(task, leafKey("a"), nil); kind(err) != kv.BadRequest {
			t.Errorf("a leaf writes: %v", err)
		}
		if _, err := leaf.GetLocked(task, leafKey("a"), kv.Locking{Lock: kv.LockExclusive}); kind(err) != kv.BadRequest {
			t.Errorf("a leaf locks: %v", err)
		}
		if _, err := third.Put(task, leafKey("a"), []byte("x")); err != nil {
			return err
		}
		if v, err := leaf.Get(task, leafKey("a")); kind(err) != kv.Uncertainty {
			t.Errorf("a leaf reads %q where it is uncertain: %v", v.Bytes, err)
		}
		other, err := third.Begin(task, kv.TxnOptions{})
		if err != nil {
			return err
		}
		if err := other.Put(task, leafKey("b"), []byte("x")); err != nil {
			return err
		}
		if v, err := leaf.Get(task, leafKey("b")); kind(err) != kv.LockConflict {
			t.Errorf("a leaf reads %q where another transaction has written: %v", v.Bytes, err)
		}
		other.Rollback(task)
		tx.Join(l, &kv.LeafReads{})
		return tx.Commit(task)
	})
}

// A leaf of an earlier epoch must not count as the return of a current one, or the transaction could
// move its read timestamp while that leaf still reads.
func TestLeafOfEarlierEpochIsIgnored(t *testing.T) {
	rooted(t, func(task env.Task, tx *kv.TxnHandle, _, third *kv.DB) error {
		current, err := tx.Leaf(task)
		if err != nil {
			return err
		}
		earlier := &kv.Leaf{Txn: current.Txn.Clone()}
		earlier.Txn.Epoch--
		tx.Join(earlier, &kv.LeafReads{})
		if _, err := third.Put(task, leafKey("a"), []byte("x")); err != nil {
			return err
		}
		// Without a leaf, the transaction would refresh past this uncertain value.
		if v, err := tx.Get(task, leafKey("a")); err == nil {
			t.Errorf("read %q at %s while a leaf reads at %s", v.Bytes, tx.ReadTimestamp(), current.Txn.ReadTS)
		}
		tx.Rollback(task)
		return nil
	})
}
