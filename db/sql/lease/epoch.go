package lease

import (
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// Epochs ties leases to node liveness, so that a schema change does not have to wait until the
// lease of a crashed node expires.
type Epochs interface {
	// Self returns the node's ID, its liveness epoch and the expiration that its last heartbeat
	// confirmed. The epoch is 0 before the first heartbeat.
	Self() (node kv.NodeID, epoch int64, expiration hlc.Timestamp)
	// End ends an epoch whose liveness record has expired. It reports whether the epoch is over,
	// and if so returns a timestamp that no heartbeat of that epoch has exceeded.
	End(t env.Task, node kv.NodeID, epoch int64) (expiration hlc.Timestamp, ended bool)
}

// LivenessSlack is how far a commit may lie beyond the expiration of its node's liveness record.
// Without it, a commit that waits briefly for a lock would miss its deadline.
const LivenessSlack = 5 * time.Second

// deadline returns the timestamp below which transactions may commit with the lease. It is zero
// once the node has left the epoch in which it took the lease.
func (l *Lease[S]) deadline() hlc.Timestamp {
	if l.m.config().Epochs == nil {
		return l.expires
	}
	_, epoch, expiration := l.m.config().Epochs.Self()
	if epoch != l.epoch {
		return hlc.Timestamp{}
	}
	return l.expires.Backward(expiration.Add(LivenessSlack))
}

// expireOrphans shortens the leases whose epochs have ended to the last deadline that their
// holders can have used.
func (w waiter) expireOrphans(t env.Task, held []record) error {
	for _, r := range held {
		if w.epochs == nil || r.Epoch == 0 {
			continue
		}
		if expiration, ended := w.epochs.End(t, r.Node, r.Epoch); ended {
			if err := shorten(t, w.db, r, expiration); err != nil {
				return err
			}
		}
	}
	return nil
}

// shorten makes a lease expire at the last deadline that a liveness record with that expiration allows.
func shorten(t env.Task, db *kv.DB, r record, expiration hlc.Timestamp) error {
	limit := expiration.Add(LivenessSlack)
	if !limit.Less(r.Expires) {
		return nil
	}
	r.Expires = limit
	return db.TxnWith(t, bookkeeping(), func(tx *kv.TxnHandle) error { return tx.Put(t, r.key, r.encode()) })
}

// EndEpoch shortens the leases that a node took up to an epoch, whose last liveness record had the given
// expiration. Only the restarted node knows that record for certain. Others must go by the next one, which
// expires much later if the node was down for long.
func EndEpoch(t env.Task, db *kv.DB, node kv.NodeID, epoch int64, expiration hlc.Timestamp) error {
	var held []record
	err := db.TxnWith(t, bookkeeping(), func(tx *kv.TxnHandle) (err error) {
		held, err = read(t, tx, leases)
		return err
	})
	for _, r := range held {
		if err == nil && r.Node == node && r.Epoch != 0 && r.Epoch <= epoch {
			err = shorten(t, db, r, expiration)
		}
	}
	return err
}

// Wait is the function Wait, but it does not wait out the leases of nodes whose epochs have ended.
func (m *Manager[S]) Wait(t env.Task, version int64, limit time.Duration, ask func() error) (hlc.Timestamp, error) {
	return waiter{m.cfg.Env, m.cfg.DB, m.cfg.Epochs}.wait(t, version, limit, ask)
}

// Claim is NewClaim, but it does not wait out the leases of nodes whose epochs have ended.
func (m *Manager[S]) Claim(t env.Task, name string, limit time.Duration, ask func() error) (*Claim, error) {
	return waiter{m.cfg.Env, m.cfg.DB, m.cfg.Epochs}.claim(t, m.cfg.Clock, name, limit, ask)
}
