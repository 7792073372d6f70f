package invariants

import (
	"fmt"

	"simulacrum/db/kv"
	"simulacrum/db/replica"
)

// promises is what replicas owe to the others of their range, whatever became of their
// process and their disk: who has voted in a term, or has taken something from its leader, is in
// no earlier term ever again, and has one vote in each. All of consensus stands on that: of
// two majorities some replica is in both, and does not let them decide apart. A replica that
// forgot is worse than one that is gone.
type promises struct {
	given   map[identity]*promise // looked up only
	leaders map[reign]kv.ReplicaID
}

// identity is that of a replica. It is given once: who was removed comes back as another.
type identity struct {
	of kv.RangeID
	id kv.ReplicaID
}

type promise struct {
	term uint64
	vote kv.ReplicaID // in that term; 0: nobody yet
}

// reign is a term of a range.
type reign struct {
	of   kv.RangeID
	term uint64
}

func newPromises() promises {
	return promises{given: map[identity]*promise{}, leaders: map[reign]kv.ReplicaID{}}
}

// give notes a promise. It says what is wrong with it.
func (p *promises) give(who identity, term uint64, vote kv.ReplicaID) string {
	old := p.given[who]
	switch {
	case old == nil:
		p.given[who] = &promise{term, vote}
	case term < old.term:
		return fmt.Sprintf("replica %d is in term %d, although it had reached term %d", who.id, term, old.term)
	case term == old.term && old.vote != 0 && vote != old.vote:
		return fmt.Sprintf("replica %d has voted for %d in term %d, and now for %d", who.id, old.vote, term, vote)
	default:
		*old = promise{term, vote}
	}
	return ""
}

// follow notes whom a replica takes for the leader of a term; 0: it knows of none.
func (p *promises) follow(who identity, term uint64, leader kv.ReplicaID) string {
	if old := p.given[who]; old != nil && term < old.term {
		return fmt.Sprintf("replica %d is in term %d, although it had reached term %d", who.id, term, old.term)
	}
	at := reign{who.of, term}
	switch other := p.leaders[at]; {
	case leader == 0:
	case other == 0:
		p.leaders[at] = leader
	case other != leader:
		return fmt.Sprintf("replicas %d and %d both lead in term %d", other, leader, term)
	}
	return ""
}

// Promised implements replica.Observer.
func (w *Watcher) Promised(r *replica.Replica, term uint64, vote kv.ReplicaID) {
	w.broken(r, w.promises.give(identity{r.RangeID(), r.Self().ReplicaID}, term, vote))
}

// LeaderChanged implements replica.Observer.
func (w *Watcher) LeaderChanged(r *replica.Replica, term uint64, leader kv.ReplicaID) {
	w.broken(r, w.promises.follow(identity{r.RangeID(), r.Self().ReplicaID}, term, leader))
}

func (w *Watcher) broken(r *replica.Replica, problem string) {
	if problem != "" {
		w.problem("r%d on n%d: %s", r.RangeID(), r.Self().NodeID, problem)
	}
}
