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
		expiration, ended := w.epochs.End(t, r.Node, r.Epoch)
		if limit := expiration.Add(LivenessSlack); ended && limit.Less(r.Expires) {
			r.Expires = limit
			if err := w.db.TxnWith(t, bookkeeping(), func(tx *kv.TxnHandle) error { return tx.Put(t, r.key, r.encode()) }); err != nil {
				return err
			}
		}
	}
	return nil
}

// Wait is the function Wait, but it does not wait out the leases of nodes whose epochs have ended.
func (m *Manager[S]) Wait(t env.Task, version int64, limit time.Duration, ask func() error) (hlc.Timestamp, error) {
	return waiter{m.cfg.Env, m.cfg.DB, m.cfg.Epochs}.wait(t, version, limit, ask)
}

// Claim is NewClaim, but it does not wait out the leases of nodes whose epochs have ended.
func (m *Manager[S]) Claim(t env.Task, name string, limit time.Duration, ask func() error) (*Claim, error) {
	return waiter{m.cfg.Env, m.cfg.DB, m.cfg.Epochs}.claim(t, m.cfg.Clock, name, limit, ask)
}
