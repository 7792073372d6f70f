package advisory

import (
	"fmt"
	"slices"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
)

// Kind is the kind of thing that a lock protects.
type Kind uint8

// The kinds, with the meaning of Key.ID.
const (
	Advisory           Kind = iota // the application's key
	Relation                       // a table or view
	Object                         // a descriptor that is being changed
	Name                           // the hash of a name that is being created
	TransactionID                  // see Session.AssignID
	VirtualTransaction             // see Session.Await
)

// String returns the name of the kind in messages.
func (k Kind) String() string {
	return [...]string{"advisory lock", "relation", "object", "name", "transaction", "virtual transaction"}[k]
}

// Key identifies a lock.
type Key struct {
	Database string // of an advisory lock
	// Pair is set if ID consists of two 32-bit keys, which never conflict with one 64-bit key.
	Pair bool `json:",omitempty"`
	ID   int64
	Kind Kind `json:",omitempty"`
}

// String returns the key as the arguments of the SQL function.
func (k Key) String() string {
	if k.Pair {
		return fmt.Sprintf("(%d, %d)", int32(k.ID>>32), int32(k.ID))
	}
	return fmt.Sprint(k.ID)
}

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
	// Pending is set while other nodes may have conflicting locks that are not in the queue.
	Pending bool `json:",omitempty"`
	Created hlc.Timestamp
	// Search is when a waiting owner first searches for a deadlock.
	Search hlc.Timestamp `json:",omitzero"`
	Node   kv.NodeID
	Epoch  int64
	// Expires is set when the owner has gone, but may still have a commit in flight below this timestamp.
	Expires hlc.Timestamp `json:",omitzero"`

	// Txn is the owner's transaction, if one of its statements has been running for long. Blocks
	// lists the transactions that wait for row locks of a waiting owner. Together they reveal
	// deadlocks that involve both kinds of lock.
	Txn    kv.TxnID   `json:",omitzero"`
	Blocks []kv.TxnID `json:",omitempty"`
}

func (r *request) conflicts(other *request) bool {
	return r.Owner != other.Owner && r.Mode.conflicts(1<<other.Mode)
}

// queue is the stored state of a lock. Waiting requests are granted in order.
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

// enqueue adds a request of a session that holds the lock in the given modes. The request goes
// ahead of the first one that waits for this session. If it would also have to wait for the owner of
// that one, enqueue adds nothing and returns the deadlock.
func (q *queue) enqueue(r *request, held modeSet) (deadlock []edge) {
	at := slices.IndexFunc(q.Requests, func(w *request) bool { return !w.Granted && w.Owner != r.Owner && w.Mode.conflicts(held) })
	if at < 0 {
		q.Requests = append(q.Requests, r)
		return nil
	}
	for _, h := range q.blockers(r, true) {
		if w := q.Requests[at]; h.Owner == w.Owner && !w.Pending {
			return []edge{{r, h, q}, {w, r, q}}
		}
	}
	q.Requests = slices.Insert(q.Requests, at, r)
	return nil
}

// moveAhead places r just before another request.
func (q *queue) moveAhead(r, of *request) {
	q.remove(r)
	q.Requests = slices.Insert(q.Requests, slices.Index(q.Requests, of), r)
}

// blockers returns the requests that r must wait for: those that are granted and, unless
// holdersOnly is set, those that are ahead of it.
func (q *queue) blockers(r *request, holdersOnly bool) (out []*request) {
	ahead := !holdersOnly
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
		r.Granted = r.Granted || !r.Pending && len(q.blockers(r, false)) == 0
	}
}
