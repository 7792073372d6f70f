package replica

import (
	"fmt"
	"slices"

	"simulacrum/db/concurrency"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/storage"
)

// StateObserver is an Observer that also follows durability, commits and closed timestamps.
type StateObserver interface {
	// Synced reports that r's log is durable up to an index.
	Synced(r *Replica, index uint64)
	// Committed is called when the commit index of a leader advances.
	Committed(r *Replica, index uint64)
	// Closes is called when a leaseholder promises to write nothing more at or below ts.
	Closes(r *Replica, ts hlc.Timestamp)
	// KnowsClosed reports that r would serve reads up to ts without the lease.
	KnowsClosed(r *Replica, ts hlc.Timestamp)
	// Settled is called when r has applied a batch of entries or a snapshot, and has done all that
	// follows from it in memory.
	Settled(r *Replica)
}

// stateObserver returns nil if there is none.
func (r *Replica) stateObserver() StateObserver {
	o, _ := r.cfg.Observer.(StateObserver)
	return o
}

func (r *Replica) noteSynced(index uint64) {
	if o := r.stateObserver(); o != nil {
		o.Synced(r, index)
	}
}

func (r *Replica) noteSettled() {
	if o := r.stateObserver(); o != nil && !r.gone {
		o.KnowsClosed(r, r.state.Closed)
		o.Settled(r)
	}
}

// RaftVoters returns the voters that Raft counts: those of the old and of the new half of a joint
// configuration, or else the same twice. Each list is sorted.
func (r *Replica) RaftVoters() (halves [2][]kv.ReplicaID) {
	voters := r.rn.Status().Config.Voters
	if len(voters[1]) == 0 {
		voters[1] = voters[0]
	}
	for half := range halves {
		for _, id := range voters[1-half].Slice() {
			halves[half] = append(halves[half], kv.ReplicaID(id))
		}
		slices.Sort(halves[half])
	}
	return halves
}

// WriteFloor returns the timestamps above which r would evaluate writes. It reports false if r does
// not hold the lease.
func (r *Replica) WriteFloor() (concurrency.ReadSummary, bool) {
	if !r.HoldsLease() {
		return concurrency.ReadSummary{}, false
	}
	return r.readSummary(r.closing.promised), true
}

// CachedRead returns the highest timestamp that r's timestamp cache has for a span. It reports false if
// r has no cache.
func (r *Replica) CachedRead(s keys.Span) (hlc.Timestamp, bool) {
	if r.reads == nil {
		return hlc.Timestamp{}, false
	}
	return r.reads.Max(s).TS, true
}

// StoredState returns the state that r would load after a restart, with r's present descriptor. It does
// not change the engine's block cache.
func (r *Replica) StoredState() (s State, err error) {
	s.Desc = r.state.Desc
	r.engine.Aside(func() { err = s.load(r.engine, r.rangeID) })
	return s, err
}

// CheckStored returns an error if the engine has a replica of the range without all the state that a
// restart needs. Read errors are ignored.
func CheckStored(rd storage.Reader, id kv.RangeID) error {
	if _, ok, _ := rd.Get(keys.ReplicaIDKey(id)); !ok {
		return nil
	}
	for _, k := range []keys.Key{keys.HardStateKey(id), keys.AppliedStateKey(id), keys.TruncatedStateKey(id)} {
		if _, ok, err := rd.Get(k); !ok && err == nil {
			return fmt.Errorf("%s is missing", k)
		}
	}
	return nil
}

// StoredVote returns the term and vote with which the engine's replica of a range would restart. It
// reports false if there is no replica, or after a read error. It does not change the block cache.
func StoredVote(engine *storage.Engine, id kv.RangeID) (term uint64, vote kv.ReplicaID, ok bool) {
	engine.Aside(func() {
		_, exists, _ := engine.Get(keys.ReplicaIDKey(id))
		v, found, _ := engine.Get(keys.HardStateKey(id))
		hs, err := decodeHardState(v)
		term, vote, ok = hs.Term, kv.ReplicaID(hs.Vote), exists && found && err == nil
	})
	return term, vote, ok
}
