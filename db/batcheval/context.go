package batcheval

import (
	"time"

	"simulacrum/db/concurrency"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
	"simulacrum/db/storage"
	"simulacrum/sim/env"
)

// EvalContext is what an evaluation may know of the replica at which it runs. Nothing here
// changes the replica; what the batch changes is in the Result.
type EvalContext interface {
	// Env takes probes and charges, and ends the process if the engine cannot read.
	Env() env.Process
	NodeID() kv.NodeID
	Clock() *hlc.Clock
	Engine() *storage.Engine
	// Desc is the range's descriptor as applied.
	Desc() *kv.RangeDescriptor
	// Lease is the lease as applied. The caller must not change it.
	Lease() *kv.Lease
	// LeaseCovers reports that what happens at ts, under this replica's lease, is out of
	// reach of the next leaseholder.
	LeaseCovers(ts hlc.Timestamp) bool
	// GCThreshold is the timestamp at or below which versions may be gone; empty: none are.
	GCThreshold() hlc.Timestamp
	// Reads is the timestamp cache: what was read under the lease.
	Reads() ReadCache
	// Closed is the timestamp up to which this replica holds all that is ever written.
	Closed() hlc.Timestamp
	// PromisedClosed is the highest timestamp that this leaseholder has closed. It writes
	// above that.
	PromisedClosed() hlc.Timestamp
	// Observable is the reading of this node's clock below which it says nothing about
	// values of the range, since other nodes were in charge of a part of it.
	Observable() hlc.Timestamp
	// Requests knows locks that are not replicated, and who waits for transactions.
	Requests() Requests
	// CommittedAt is the timestamp at which the range's log has committed a transaction; empty: it has not, or, unless
	// known, that cannot be said.
	CommittedAt(txn *kv.TxnMeta) (at hlc.Timestamp, known bool)
	// TxnExpiration is how long after its last heartbeat a transaction may be aborted.
	TxnExpiration() time.Duration
	// CheckChange returns an error unless consensus can go from the range's replicas to
	// those of next in one step that leaves this replica a vote.
	CheckChange(next *kv.RangeDescriptor) error
	// RightSide is the applied state, on this store, of the range that is merged into this one.
	RightSide(t *kv.MergeTrigger) (RightSide, error)
}

// ReadCache is the part of concurrency.TimestampCache that evaluation looks at.
type ReadCache interface {
	Max(s keys.Span) concurrency.ReadMark
	MinCommit(anchor keys.Key, id keys.TxnID) hlc.Timestamp
	Tombstone(anchor keys.Key, id keys.TxnID) concurrency.ReadMark
}

// Requests is the part of concurrency.Sequencer that evaluation asks.
type Requests interface {
	// Locked is who holds a lock on the key, or has reserved it, that stops the request.
	Locked(tk *concurrency.Ticket, k keys.Key, strength kv.LockStrength) (kv.TxnMeta, bool)
	// HandleQuery reports that a query which found the record as txn says waits for news.
	HandleQuery(tk *concurrency.Ticket, txn *kv.Txn) (wait bool)
	// Dependents are the transactions that wait for this one.
	Dependents(id keys.TxnID) []keys.TxnID
}

// RightSide is the applied state of the right side of a merge.
type RightSide struct {
	LeaseAppliedIndex uint64
	GCThreshold       hlc.Timestamp
	Stats             mvcc.Stats
}

// Input is one batch, as it comes to be evaluated.
type Input struct {
	Batch *kv.BatchRequest
	// Txn is the batch's transaction with a reading of this node's clock; nil: none.
	Txn *kv.Txn
	// Began is this node's clock when the batch first came here. What was committed before
	// has a timestamp of at most Began and the maximum clock offset.
	Began hlc.Timestamp
	// Waited says that the batch was evaluated before, and waited for locks since.
	Waited bool
	// Ticket is the batch's place among the requests of the range; nil for a follower.
	Ticket *concurrency.Ticket
	// Counters is nil if the replica keeps no counters in memory.
	Counters Counters
	// Follower: the replica reads what is closed, without the lease.
	Follower bool
	// MaxCommandBytes is the size above which the replica refuses the batch's writes; 0: no limit.
	MaxCommandBytes int64
}
