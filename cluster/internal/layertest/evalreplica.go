package layertest

import (
	"errors"
	"time"

	"simulacrum/db/batcheval"
	"simulacrum/db/concurrency"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/storage"
	"simulacrum/sim/env"
)

// Times are a few nanoseconds, so that drawn timestamps often equal the limits derived from them.
const (
	evalMaxOffset  = 4
	evalExpiration = 8
)

const (
	evalNode  kv.NodeID  = 1
	evalRange kv.RangeID = 7
	// maxEvalTxns bounds the transactions of a history. The first byte of an ID is its index.
	maxEvalTxns = 12
)

// quietProcess has a wall clock that the test sets. It hides probes and charges, which would be
// taken for those of the node's real replicas.
type quietProcess struct {
	env.Process
	wall int64
}

func (p *quietProcess) Wall() int64             { return p.wall }
func (p *quietProcess) Probe(env.Probe)         {}
func (p *quietProcess) Charge(env.Class, int64) {}

// txnMarkers is what a leaseholder remembers about a transaction, apart from its record.
type txnMarkers struct {
	minCommit hlc.Timestamp
	tombstone concurrency.ReadMark
	committed hlc.Timestamp
}

// keyRead is an entry of the timestamp cache.
type keyRead struct {
	key keys.Key
	concurrency.ReadMark
}

// fakeReplica implements batcheval.EvalContext with fields that the test draws.
type fakeReplica struct {
	process    quietProcess
	clock      *hlc.Clock
	engine     *storage.Engine
	desc       kv.RangeDescriptor
	lease      kv.Lease
	expiration time.Duration
	leaseEnd   hlc.Timestamp
	threshold  hlc.Timestamp
	closed     hlc.Timestamp // for follower reads
	promised   hlc.Timestamp // for writes
	merged     hlc.Timestamp
	reads      []keyRead
	markers    [maxEvalTxns]txnMarkers
	forgetful  bool   // it cannot say which transactions have committed
	memoryLock string // a key with an unreplicated lock of another transaction
}

func (r *fakeReplica) Env() env.Process                  { return &r.process }
func (r *fakeReplica) NodeID() kv.NodeID                 { return evalNode }
func (r *fakeReplica) Clock() *hlc.Clock                 { return r.clock }
func (r *fakeReplica) Engine() *storage.Engine           { return r.engine }
func (r *fakeReplica) Desc() *kv.RangeDescriptor         { return &r.desc }
func (r *fakeReplica) Lease() *kv.Lease                  { return &r.lease }
func (r *fakeReplica) LeaseCovers(ts hlc.Timestamp) bool { return ts.LessEq(r.leaseEnd) }
func (r *fakeReplica) GCThreshold() hlc.Timestamp        { return r.threshold }
func (r *fakeReplica) Reads() batcheval.ReadCache        { return r }
func (r *fakeReplica) Closed() hlc.Timestamp             { return r.closed }
func (r *fakeReplica) PromisedClosed() hlc.Timestamp     { return r.promised }
func (r *fakeReplica) Observable() hlc.Timestamp         { return r.merged }
func (r *fakeReplica) Requests() batcheval.Requests      { return r }
func (r *fakeReplica) TxnExpiration() time.Duration      { return r.expiration }

func (r *fakeReplica) HandleQuery(*concurrency.Ticket, *kv.Txn) bool { return false }
func (r *fakeReplica) Dependents(keys.TxnID) []keys.TxnID            { return nil }
func (r *fakeReplica) CheckChange(*kv.RangeDescriptor) error         { return nil }

func (r *fakeReplica) RightSide(*kv.MergeTrigger) (batcheval.RightSide, error) {
	return batcheval.RightSide{}, errors.ErrUnsupported
}

func (r *fakeReplica) Locked(_ *concurrency.Ticket, k keys.Key, _ kv.LockStrength) (kv.TxnMeta, bool) {
	return kv.TxnMeta{}, string(k) == r.memoryLock
}

func (r *fakeReplica) CommittedAt(txn *kv.TxnMeta) (hlc.Timestamp, bool) {
	if r.forgetful {
		return hlc.Timestamp{}, false
	}
	return r.markers[txn.ID[0]].committed, true
}

func (r *fakeReplica) MinCommit(_ keys.Key, id keys.TxnID) hlc.Timestamp {
	return r.markers[id[0]].minCommit
}

func (r *fakeReplica) Tombstone(_ keys.Key, id keys.TxnID) concurrency.ReadMark {
	return r.markers[id[0]].tombstone
}

func (r *fakeReplica) Max(s keys.Span) (m concurrency.ReadMark) {
	for _, read := range r.reads {
		if s.ContainsKey(read.key) {
			m = m.Join(read.ReadMark)
		}
	}
	return m
}

// apply does with a result what a replica does once the command has committed.
func (r *fakeReplica) apply(res *batcheval.Result) {
	if !res.Batch.Empty() {
		r.engine.Commit(&res.Batch, false, nil)
		r.threshold = r.threshold.Forward(res.GCThreshold)
	}
	if t := res.Effects.Pushed; t != nil {
		m := &r.markers[t.ID[0]]
		m.minCommit = m.minCommit.Forward(t.WriteTS)
	}
	for _, t := range res.Effects.Tombstones {
		m := &r.markers[t.Txn.ID[0]]
		m.tombstone = m.tombstone.Join(concurrency.ReadMark{TS: t.Txn.MinTS, Txn: t.By})
	}
	for _, t := range res.Effects.Heard {
		if t.Status == kv.Committed {
			r.markers[t.ID[0]].committed = t.WriteTS
		}
	}
}
