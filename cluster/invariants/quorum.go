package invariants

import (
	"slices"

	"simulacrum/cluster"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
)

// durability is how far the logs of one range's replicas have been synced. It ignores that a log can
// lose a conflicting tail, so it may miss a violation, but never invents one.
type durability struct {
	synced    []uint64 // by replica ID
	committed uint64   // the highest commit index that was checked
	// previous is the leader's descriptor at the previous commit. Raft may have advanced the index
	// just before the leader applied a change of replicas.
	previous *kv.RangeDescriptor
}

// hasQuorum reports whether a majority of each half of the configuration has synced an index.
func (d *durability) hasQuorum(desc *kv.RangeDescriptor, index uint64) bool {
	for half := range 2 {
		voters, synced := 0, 0
		for _, r := range desc.Replicas {
			if !r.Type.VotesIn(half) {
				continue
			}
			if voters++; int(r.ReplicaID) < len(d.synced) && d.synced[r.ReplicaID] >= index {
				synced++
			}
		}
		if synced <= voters/2 {
			return false
		}
	}
	return true
}

// Synced implements replica.StateObserver.
func (w *Watcher) Synced(r *replica.Replica, index uint64) { w.noteSynced(r, index) }

func (w *Watcher) noteSynced(r cluster.Replica, index uint64) {
	d, id := &w.rangeLog(r.RangeID()).durable, int(r.Self().ReplicaID)
	for len(d.synced) <= id {
		d.synced = append(d.synced, 0)
	}
	d.synced[id] = max(d.synced[id], index)
}

// Committed implements replica.StateObserver.
func (w *Watcher) Committed(r *replica.Replica, index uint64) {
	d := &w.rangeLog(r.RangeID()).durable
	if index <= max(d.committed, replica.InitialIndex) {
		return
	}
	if !d.hasQuorum(r.Desc(), index) && (d.previous == nil || !d.hasQuorum(d.previous, index)) {
		w.problem("r%d: leader %s committed index %d without a quorum of %s: by replica ID, logs are synced up to %v", r.RangeID(), r.Self(), index, r.Desc(), d.synced[min(1, len(d.synced)):])
	}
	d.committed, d.previous = index, r.Desc()
}

// checkVoters checks that Raft counts the votes of exactly the voters in the descriptor.
func (w *Watcher) checkVoters(r *replica.Replica) {
	if got, want := r.RaftVoters(), voters(r.Desc()); !slices.Equal(got[0], want[0]) || !slices.Equal(got[1], want[1]) {
		w.problem("r%d: on %s Raft needs majorities of the replicas %v and %v, but the descriptor is %s", r.RangeID(), r.Self(), got[0], got[1], r.Desc())
	}
}
