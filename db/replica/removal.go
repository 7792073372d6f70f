package replica

import (
	"simulacrum/db/kv"
	"simulacrum/db/storage"
)

// stageRemoval stages that nothing is left of r but a tombstone: data, log, promises and
// identity go in one step. If some of it stayed, a later replica of the range could take
// it for its own, and what r has promised could be given by a replica that does not know
// of it.
func (r *Replica) stageRemoval(b *storage.Batch, next kv.ReplicaID) {
	for _, span := range ReplicatedSpans(r.state.Desc) {
		b.DeleteRange(span.Key, span.EndKey)
	}
	deleteRangeID(b, r.rangeID, next)
}

// Remove ends a replica that the range has no more, though it has not applied that
// itself. next is above its ID, and at most that of the next replica of the range here.
func (r *Replica) Remove(next kv.ReplicaID) {
	if r.gone || next <= r.self.ReplicaID {
		panic("replica: removing " + r.String())
	}
	b := &r.cfg.batch
	b.Reset()
	r.stageRemoval(b, next)
	r.engine.Commit(b, false, nil)
	r.endRemoval()
}

// endRemoval runs when the engine shows that r is no more.
func (r *Replica) endRemoval() {
	r.cfg.Env.Probe(probeRemoved)
	r.removed = true
	r.cfg.Host.Removed(r)
	r.leave()
}

// Abandon ends a replica whose store has failed. It writes nothing, so the replica is loaded again
// when the store is reopened. The outcome of its open proposals is unknown.
func (r *Replica) Abandon() {
	if !r.gone {
		r.removed = true
		r.leave()
	}
}
