package integration

import (
	"errors"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/lease"
	"simulacrum/sim/env"
)

var versionKey = keys.IndexPrefix(1, 99)

func TestLeaseWithAmbiguousCommitIsReleased(t *testing.T) {
	const version = 1
	w := sqltest.New(t, 1)
	w.Do(func(task env.Task, e env.Env, db *kv.DB) error {
		committed := false
		// The transaction that takes the lease commits, but reports an unknown outcome.
		load := func(_ env.Task, tx *kv.TxnHandle) (struct{}, int64, hlc.Timestamp, error) {
			tx.OnCommit(func(task env.Task) error {
				tx.OnCommit(func(env.Task) error { return nil })
				committed = tx.Commit(task) == nil
				return kv.Errorf(kv.Ambiguous, "the response was lost")
			})
			return struct{}{}, version, hlc.Timestamp{}, nil
		}
		clock := w.Cluster.Nodes()[0].Server().Clock()
		m := lease.NewManager(lease.Config[struct{}]{Env: e, DB: db, Clock: clock, Name: "test", VersionKey: versionKey, Load: load})
		m.Get(clock.Now())
		if err := task.Sleep(2 * time.Second); err != nil {
			return err
		}
		if !committed {
			t.Error("the lease was not stored")
		}
		_, err := m.Wait(task, version+1, time.Second, func() error { return nil })
		return err
	})
}

// Nodes read the claims to renew their leases, and the owner of a lost claim waits for those leases.
func TestLostClaimBlocksNoReader(t *testing.T) {
	w := sqltest.New(t, 1)
	w.Do(func(task env.Task, e env.Env, db *kv.DB) error {
		clock := w.Cluster.Nodes()[0].Server().Clock()
		claim, err := lease.NewClaim(task, e, db, clock, "test", 0, func() error { return nil })
		if err != nil {
			return err
		}
		claim.Release(task)
		tx, err := db.Begin(task, kv.TxnOptions{})
		if err != nil {
			return err
		}
		defer tx.Rollback(task)
		if err := claim.Use(task, tx); !errors.Is(err, lease.ErrLost) {
			t.Errorf("Use returned %v", err)
		}
		claims := keys.IndexPrefix(0, 2)
		_, err = db.Batch(task, kv.Header{WaitPolicy: kv.WaitError}, &kv.ScanRequest{Key: claims, EndKey: claims.PrefixEnd()})
		return err
	})
}

// Across regions, the renewals of a few nodes could push a change faster than it refreshes its reads.
func TestRenewalPushesOnlyStalledChange(t *testing.T) {
	for _, c := range []struct {
		commitAfter time.Duration
		pushed      bool
	}{{500 * time.Millisecond, false}, {2 * time.Second, true}} {
		w := sqltest.New(t, 1)
		w.Do(func(task env.Task, e env.Env, db *kv.DB) error {
			change, err := db.Begin(task, kv.TxnOptions{})
			if err != nil {
				return err
			}
			if err := change.Put(task, versionKey, []byte("next")); err != nil {
				return err
			}
			written := change.Txn().WriteTS
			load := func(task env.Task, tx *kv.TxnHandle) (struct{}, int64, hlc.Timestamp, error) {
				_, err := tx.Get(task, versionKey)
				return struct{}{}, 1, hlc.Timestamp{}, err
			}
			clock := w.Cluster.Nodes()[0].Server().Clock()
			lease.NewManager(lease.Config[struct{}]{Env: e, DB: db, Clock: clock, Name: "test", VersionKey: versionKey, Load: load}).Get(clock.Now())
			err = errors.Join(task.Sleep(c.commitAfter), change.Commit(task))
			if pushed := written.Less(change.CommitTimestamp()); pushed != c.pushed {
				t.Errorf("a change that commits after %v was pushed: %t", c.commitAfter, pushed)
			}
			return err
		})
	}
}
