package invariants

import (
	"simulacrum/db/batcheval"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
	"simulacrum/db/replica"
	"simulacrum/db/storage"
)

// checkNoStrayKeys checks that a snapshot has left no data behind the end of its replica. A snapshot can
// shrink the replica and remove its right neighbours. No request reads their keys, and no queue removes them.
func (w *Watcher) checkNoStrayKeys(r *replica.Replica) {
	if w.cluster == nil {
		return
	}
	w.cluster.Sim().Aside(func() {
		r.Engine().Aside(func() {
			if k := strayKey(r.Engine(), r.Desc().EndKey); k != nil {
				w.problem("r%d: after a snapshot, store s%d has the key %s, but no replica for it", r.RangeID(), r.Self().StoreID, k)
			}
		})
	})
}

// strayKey returns the first key at or after from if no stored descriptor contains it. It returns nil
// after a read error, which the store handles when it meets it.
func strayKey(engine storage.Reader, from keys.Key) keys.Key {
	if !from.Less(keys.Max) {
		return nil
	}
	it := engine.NewIter(mvcc.EncodeSpan(keys.Span{Key: from, EndKey: keys.Max}))
	defer it.Close()
	if !it.First() {
		return nil
	}
	k, _, err := mvcc.DecodeKey(it.Key())
	owned := false
	if err == nil {
		err = batcheval.VisitDescriptors(engine, func(d *kv.RangeDescriptor) error {
			owned = owned || d.ContainsKey(k)
			return nil
		})
	}
	if owned || err != nil {
		return nil
	}
	return k.Clone()
}
