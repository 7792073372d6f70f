package advisory

import (
	"fmt"
	"slices"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
)

// Key identifies a lock.
type Key struct {
	Database string
	// Pair is set if ID consists of two 32-bit keys, which never conflict with one 64-bit key.
	Pair bool `json:",omitempty"`
	ID   int64
}

// String returns the key as the arguments of the SQL function.
func (k Key) String() string {
	if k.Pair {
		return fmt.Sprintf("(%d, %d)", int32(k.ID>>32), int32(k.ID))
	}
	return fmt.Sprint(k.ID)
}

// Mode is the strength of a lock.
type Mode uint8

// The modes.
const (
	Exclusive Mode = iota
	Shared
)

// String returns the name of the mode in pg_locks.
func (m Mode) String() string { return [...]string{"ExclusiveLock", "ShareLock"}[m] }

// owner identifies a session in the cluster.
type owner struct {
	Gateway string // name of the node's incarnation
	Session uint64
}

// request is one session's claim to a lock in one mode.
type request struct {
	Owner owner
	// Sequence is unique for the owner, so that a delayed release cannot remove a later request.
	Sequence uint64
	PID      uint32
	Mode     Mode `json:",omitempty"`
	Granted  bool `json:",omitempty"`
	Created  hlc.Timestamp
	Node     kv.NodeID
	Epoch    int64
	// Expires is set when the owner has gone, but may still have a commit in flight below this timestamp.
	Expires hlc.Timestamp `json:",omitzero"`

	// Txn is the owner's transaction, if one of its statements has been running for long. Blocks
	// lists the transactions that wait for row locks of a waiting owner. Together they reveal
	// deadlocks that involve both kinds of lock.
	Txn    kv.TxnID   `json:",omitzero"`
	Blocks []kv.TxnID `json:",omitempty"`
}

func (r *request) conflicts(other *request) bool {
	return r.Owner != other.Owner && (r.Mode == Exclusive || other.Mode == Exclusive)
}

// queue is the stored state of a lock. Requests are in order of arrival.
type queue struct {
	Key      Key
	Requests []*request
}

// find returns the request of a session with the given sequence number, or nil.
func (q *queue) find(o owner, sequence uint64) *request {
	for _, r := range q.Requests {
		if r.Owner == o && r.Sequence == sequence {
			return r
		}
	}
	return nil
}

func (q *queue) remove(r *request) {
	q.Requests = slices.DeleteFunc(q.Requests, func(other *request) bool { return other == r })
}

// blockers returns the requests that r must wait for: those that are granted and, unless
// holdersOnly is set, those that have waited longer. A session that already holds the lock does not
// queue behind others, because they wait for it.
func (q *queue) blockers(r *request, holdersOnly bool) (out []*request) {
	ahead := !holdersOnly && !slices.ContainsFunc(q.Requests, func(h *request) bool { return h.Granted && h.Owner == r.Owner })
	for _, other := range q.Requests {
		ahead = ahead && other != r
		if (other.Granted || ahead) && r.conflicts(other) {
			out = append(out, other)
		}
	}
	return out
}

// advance removes the requests that have expired at now, and grants those that nothing blocks.
func (q *queue) advance(now hlc.Timestamp) {
	q.Requests = slices.DeleteFunc(q.Requests, func(r *request) bool {
		return !r.Expires.IsEmpty() && (!r.Granted || r.Expires.LessEq(now))
	})
	for _, r := range q.Requests {
		r.Granted = r.Granted || len(q.blockers(r, false)) == 0
	}
}
