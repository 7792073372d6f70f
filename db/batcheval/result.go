package batcheval

import (
	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
	"simulacrum/db/storage"
)

// Result is what the evaluation of a batch came to.
type Result struct {
	// Timestamp is that of reads, and of the versions of a batch without a transaction.
	Timestamp   hlc.Timestamp
	Uncertainty mvcc.Uncertainty // what reads were uncertain of
	// Txn is the batch's transaction as the evaluation leaves it, with its timestamps and
	// status; nil: none. It is set after an error as well.
	Txn       *kv.Txn
	Responses []kv.Response
	Cost      int64 // of what was looked at, ns

	// Batch is what is to be replicated; if it is empty nothing is. WriteTS is the timestamp
	// by which the command is judged, and Stats what it adds to the range's statistics.
	Batch   storage.Batch
	Stats   mvcc.Stats
	WriteTS hlc.Timestamp
	// GCThreshold is what the range's threshold is raised to; empty: it stays.
	GCThreshold hlc.Timestamp
	// What the trigger of a commit does to the range, at most one of them.
	Split  *Split
	Merge  *Merge
	Change *kv.RangeDescriptor // with other replicas

	// Effects follow when the command has applied, or at once if there is nothing to write.
	Effects Effects
	// Skipped has the locks that made a read with kv.WaitSkip skip keys.
	Skipped []kv.Lock

	// After an error, what the batch has to wait for before it is evaluated again:
	Conflicts  []kv.Lock // locks of others
	PushWaits  *kv.Txn   // the transaction that it pushes
	QueryWaits bool      // news of the transaction that it asks for; its latches are given back
	// MayBeCommitted says that it rolls back a transaction that may be committed: it is to
	// be recovered first.
	MayBeCommitted bool
}

// Response is the answer to the batch.
func (res *Result) Response() *kv.BatchResponse {
	return &kv.BatchResponse{Timestamp: res.Timestamp, Responses: res.Responses, Txn: res.Txn}
}

// Split is the part of a command that divides the range.
type Split struct {
	kv.SplitTrigger
	// RightStats counts what the right side holds after the command.
	RightStats mvcc.Stats
}

// Merge is the part of a command that takes in the range to the right.
type Merge struct {
	kv.MergeTrigger
	// RightStats counts what the right side held before the command.
	RightStats mvcc.Stats
}
