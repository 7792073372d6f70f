package invariants

import (
	"fmt"

	"simulacrum/cluster"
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
	leaders map[reign]choice
	votes   map[ballot]choice
	// lastVoted is the highest term of each replica in votes. Looked up only.
	lastVoted map[identity]uint64
}

// identity is that of a replica. It is given once: who was removed comes back as another.
type identity struct {
	of kv.RangeID
	id kv.ReplicaID
}

type promise struct {
	term  uint64
	vote  kv.ReplicaID // in that term; 0: none yet
	event uint64       // in which the term or the vote last changed
}

// reign is a term of a range.
type reign struct {
	of   kv.RangeID
	term uint64
}

func newPromises() promises {
	return promises{given: map[identity]*promise{}, leaders: map[reign]choice{}, votes: map[ballot]choice{}, lastVoted: map[identity]uint64{}}
}

// give records the term and the vote that a replica has in an event. It returns the violation, or "".
func (p *promises) give(who identity, term uint64, vote kv.ReplicaID, event uint64) string {
	old := p.given[who]
	switch {
	case old == nil:
		p.given[who] = &promise{term, vote, event}
	case term < old.term:
		return fmt.Sprintf("replica %d is in term %d, although it had reached term %d (event %d)", who.id, term, old.term, old.event)
	case term == old.term && old.vote != 0 && vote != old.vote:
		return fmt.Sprintf("replica %d has voted for %d in term %d (event %d), and now for %d", who.id, old.vote, term, old.event, vote)
	case term != old.term || vote != old.vote:
		*old = promise{term, vote, event}
	}
	return ""
}

// follow records the leader that a replica sees in a term, or 0. It returns the violation, or "".
func (p *promises) follow(who identity, term uint64, leader kv.ReplicaID, event uint64) string {
	if old := p.given[who]; old != nil && term < old.term {
		return fmt.Sprintf("replica %d is in term %d, although it had reached term %d (event %d)", who.id, term, old.term, old.event)
	}
	at := reign{who.of, term}
	switch other := p.leaders[at]; {
	case leader == 0:
	case other.replica == 0:
		p.leaders[at] = choice{leader, event}
	case other.replica != leader:
		return fmt.Sprintf("replicas %d (event %d) and %d both lead in term %d", other.replica, other.event, leader, term)
	}
	return ""
}

// Promised implements replica.Observer.
func (w *Watcher) Promised(r *replica.Replica, term uint64, vote kv.ReplicaID) {
	w.applied.reset(r)
	problem := w.promises.give(identity{r.RangeID(), r.Self().ReplicaID}, term, vote, w.presentEvent())
	if w.broken(r, problem); problem == "" && vote != 0 {
		w.Voted(r.RangeID(), r.Self(), term, vote)
	}
}

// LeaderChanged implements replica.Observer. It checks that a term has one leader, and records elections.
func (w *Watcher) LeaderChanged(r *replica.Replica, term uint64, leader kv.ReplicaID) {
	w.broken(r, w.promises.follow(identity{r.RangeID(), r.Self().ReplicaID}, term, leader, w.presentEvent()))
}

func (w *Watcher) broken(r cluster.Replica, problem string) {
	if problem != "" {
		w.problem("r%d on n%d: %s", r.RangeID(), r.Self().NodeID, problem)
	}
}
