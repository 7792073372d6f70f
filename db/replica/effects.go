package replica

import (
	"simulacrum/db/batcheval"
	"simulacrum/db/kv"
	"simulacrum/db/rules"
)

// runEffects does in memory what a command means that r evaluated, once it has applied.
func (r *Replica) runEffects(fx *batcheval.Effects) {
	for i := range fx.Acquired {
		l := &fx.Acquired[i]
		r.requests.OnLockAcquired(l.Key, l.Txn, l.Strength, l.Durability)
	}
	for i := range fx.Updated {
		r.requests.OnLockUpdated(&fx.Updated[i])
	}
	if len(fx.Seen) > 0 {
		r.cfg.Env.Probe(rules.RolledBackWriteNoted)
	}
	for i := range fx.Seen {
		u := &fx.Seen[i]
		r.reads.Add(u.Span, u.Txn.WriteTS, u.Txn.ID)
	}
	if t := fx.Pushed; t != nil {
		r.reads.MarkPushed(t.Key, t.ID, t.WriteTS)
	}
	for i := range fx.Tombstones {
		t := &fx.Tombstones[i]
		r.reads.MarkTombstone(t.Txn.Key, t.Txn.ID, t.Txn.MinTS, t.By)
	}
	for _, txn := range fx.Heard {
		if txn.Status == kv.Staging {
			r.cfg.Env.Probe(probeStaged)
		}
		r.requests.OnTxnUpdated(txn)
	}
	if fx.Counter != nil {
		r.updateCounter(*fx.Counter)
	}
	if fx.Finished != nil {
		r.cfg.Host.TxnFinished(r, fx.Finished)
	}
	*fx = batcheval.Effects{}
}
