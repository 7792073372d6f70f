package invariants

import (
	"fmt"

	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/db/store"
)

// ballot identifies the one vote that a replica has in a term.
type ballot struct {
	voter identity
	term  uint64
}

// choice is a vote or an observed leader, with the event in which it was first seen.
type choice struct {
	replica kv.ReplicaID
	event   uint64
}

var _ store.VoteObserver = (*Watcher)(nil)

// Voted implements store.VoteObserver. It checks that a replica votes for one candidate per term,
// before and after it is created. Unlike in Promised, terms may arrive out of order: the replica can
// be created and advance while its earlier vote is being synced.
func (w *Watcher) Voted(id kv.RangeID, voter kv.ReplicaDescriptor, term uint64, candidate kv.ReplicaID) {
	key := ballot{identity{id, voter.ReplicaID}, term}
	switch first, voted := w.promises.votes[key]; {
	case !voted:
		w.promises.votes[key] = choice{candidate, w.presentEvent()}
		w.promises.lastVoted[key.voter] = max(w.promises.lastVoted[key.voter], term)
	case first.replica == candidate:
		return
	default:
		w.problem("r%d on n%d: replica %d has voted for %d in term %d (event %d), and now for %d", id, voter.NodeID, voter.ReplicaID, first.replica, term, first.event, candidate)
	}
	if w.cluster != nil {
		w.cluster.Sim().Remark("r%d: replica %d votes for replica %d in term %d", id, voter.ReplicaID, candidate, term)
	}
}

// checkVoteStored checks that the engine of r still has the last vote of its replica of a range. Splits and
// snapshots rewrite the vote, and losing it does harm only if another candidate asks in the same term.
func (w *Watcher) checkVoteStored(r *replica.Replica, id kv.RangeID) {
	if w.cluster == nil {
		return
	}
	w.cluster.Sim().Aside(func() {
		if term, vote, ok := replica.StoredVote(r.Engine(), id); ok {
			w.broken(r, w.promises.lostVote(identity{id, r.Self().ReplicaID}, term, vote))
		}
	})
}

// lostVote describes the vote that a replica's stored term and vote contradict, or returns "".
func (p *promises) lostVote(who identity, term uint64, vote kv.ReplicaID) string {
	last := p.lastVoted[who]
	if given, ok := p.votes[ballot{who, last}]; ok && (term < last || term == last && vote != given.replica) {
		return fmt.Sprintf("replica %d of r%d has voted for %d in term %d (event %d), but its engine has the vote %d in term %d",
			who.id, who.of, given.replica, last, given.event, vote, term)
	}
	return ""
}
