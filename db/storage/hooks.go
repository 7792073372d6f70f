package storage

import "simulacrum/sim/env"

// Rare but legal paths that faults can force.
const (
	buggifyFlush    env.Probe = env.BuggifyPrefix + "flush"
	buggifyCompact  env.Probe = env.BuggifyPrefix + "compact"
	buggifyNewLog   env.Probe = env.BuggifyPrefix + "new-log-file"
	buggifySplitLog env.Probe = env.BuggifyPrefix + "split-log-write"
)

// probeLogPrefix is where a power loss leaves a prefix of one write to the log.
const probeLogPrefix env.Probe = "storage: split-log-write has made a prefix durable, before the rest is written"

// BuggifySyncBetweenBatches syncs the log between the records of two batches.
const BuggifySyncBetweenBatches env.Probe = env.BuggifyPrefix + "sync-between-batches"

// ProbeBetweenBatches is where a power loss keeps the first of those batches, and loses the second.
const ProbeBetweenBatches env.Probe = "storage: sync-between-batches has made a batch durable, before the next is written"

// HookProbes returns the probes of this package's forced paths.
func HookProbes() []env.Probe {
	return []env.Probe{buggifyFlush, buggifyCompact, buggifyNewLog, buggifySplitLog, probeLogPrefix, BuggifySyncBetweenBatches, ProbeBetweenBatches}
}

// BoundaryFilter is called with each batch that an engine commits. It reports whether
// BuggifySyncBetweenBatches may separate the batch from the previous one.
type BoundaryFilter func(next *Batch) bool

// SetBoundaryFilter installs a filter. Without one, the path can separate any two batches.
func (e *Engine) SetBoundaryFilter(f BoundaryFilter) { e.boundaries = f }

// buggifyBoundary lets a fault make all earlier batches durable before next is written. The batches
// of one event share a write, of which a power loss may keep any prefix, but seldom does.
func (e *Engine) buggifyBoundary(next *Batch) {
	isCandidate := e.boundaries == nil || e.boundaries(next)
	if isCandidate && env.Buggify(e.env, BuggifySyncBetweenBatches) {
		e.wal.separateNext = true
		e.wal.wait(e.seq+1, nil, true) // else the log task may sleep until a later batch needs a sync
	}
}

// buggifyCommit lets faults end the memtable or the log file after a commit, or compact everything.
func (e *Engine) buggifyCommit() {
	switch {
	case len(e.state.mems) == 1 && !e.mem.empty() && env.Buggify(e.env, buggifyFlush):
		e.rotate()
	case env.Buggify(e.env, buggifyNewLog):
		e.nextLog()
	case len(e.state.levels[0]) > 0 && !e.compacting && env.Buggify(e.env, buggifyCompact):
		e.wantAll = true
		e.lookForCompactions()
	}
}

// buggifyWrite lets a fault make a prefix of a log write durable by itself, as the operating system
// may at any time. It returns the part that is still to be written.
//
// The prefix ends with a sector. A sector that is durable with half of a record, in a file that
// later grows, cannot result from one write, and recovery rightly reports it as corruption.
func (w *wal) buggifyWrite(buf []byte) []byte {
	if !env.Buggify(w.e.env, buggifySplitLog) {
		return buf
	}
	n := w.e.env.Rand(string(buggifySplitLog)).IntN(len(buf))
	n = max(0, n-int((w.written+int64(n))%sectorSize))
	_, err := w.f.Write(buf[:n])
	w.must("write", err)
	w.must("sync", w.f.Sync())
	w.e.env.Probe(probeLogPrefix)
	return buf[n:]
}
