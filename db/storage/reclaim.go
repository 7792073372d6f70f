package storage

import (
	"slices"

	"simulacrum/sim/env"
)

// WorkingSpace estimates the free bytes that a flush and a leveled compaction need together.
func WorkingSpace(p env.Process) int64 {
	l := readLimits(p)
	return 2*l.memtable + max(int64(l.level0)*l.memtable+l.levelBase, (l.levelGrow+2)*l.table)
}

// MemtableBytes returns the size of the memtables. Unlike Metrics, it does not visit the tables.
func (e *Engine) MemtableBytes() (size int64) {
	for _, m := range e.state.mems {
		size += m.used()
	}
	return size
}

// pickDeletions returns a job that moves deletions one level closer to the data that they delete.
func (e *Engine) pickDeletions() (mergeJob, bool) {
	s := e.state
	hasDeletions := func(t *table) bool { return t.rangeDels > 0 || t.deletes > 0 }
	if slices.ContainsFunc(s.levels[0], hasDeletions) {
		return pickInto(s, 0, s.levels[0]), true
	}
	for n := 1; n < numLevels-1; n++ {
		for _, t := range s.levels[n] {
			if hasDeletions(t) && e.unpinned(t.maxSeq) {
				return pickInto(s, n, []*table{t}), true
			}
		}
	}
	return mergeJob{}, false
}

// trial is a compaction whose inputs exceed the free space. It succeeds if most of them are deleted,
// and nothing else could free their space. Reclaim allows trials until one fails.
type trial struct {
	allowed bool
	reserve int64 // the bytes that the running trial leaves free for the log; 0 if none is running
}

// beginTrial reports whether a job that does not fit may start anyway.
func (e *Engine) beginTrial() bool {
	if !e.trial.allowed || len(e.state.mems) > 1 { // the deletions may not be flushed yet
		return false
	}
	_, available, _ := e.Disk()
	e.trial = trial{reserve: available/4 + 1}
	e.spaceNeeded = 0
	return true
}

// end records the result of a compaction.
func (t *trial) end(err error) {
	if t.reserve > 0 && err == nil {
		t.allowed = true
	}
	t.reserve = 0
}
