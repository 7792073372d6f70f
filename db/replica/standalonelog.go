package replica

import (
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"simulacrum/db/kv"
	"simulacrum/db/storage"
	"simulacrum/sim/env"
)

// StandaloneLog is the Raft log and entry cache of a replica without the replica, for model-based tests.
// The batch of each change must be committed before the next call.
type StandaloneLog struct {
	raft.Storage
	log *raftLog
}

// OpenStandaloneLog loads the log of a range from an engine that no store uses.
func OpenStandaloneLog(p env.Process, engine *storage.Engine, id kv.RangeID, cacheBytes int64) (StandaloneLog, error) {
	r := &Replica{cfg: &Config{Env: p}, engine: engine, rangeID: id, state: State{Desc: &kv.RangeDescriptor{RangeID: id}}}
	r.log.init(r, cacheBytes)
	return StandaloneLog{&r.log, &r.log}, r.log.load()
}

// Append adds entries, and removes all that were at or after their first index.
func (l StandaloneLog) Append(b *storage.Batch, entries []raftpb.Entry) { l.log.append(b, entries) }

// Truncate removes the entries up to and including index.
func (l StandaloneLog) Truncate(b *storage.Batch, index, term uint64) {
	l.log.truncate(b, entryID{index, term})
}

// Reset removes all entries, as a snapshot at index does.
func (l StandaloneLog) Reset(b *storage.Batch, index, term uint64) {
	l.log.reset(b, entryID{index, term})
}

// Close releases the memory of the cache.
func (l StandaloneLog) Close() { l.log.resetCache() }
