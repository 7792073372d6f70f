package storage

import "errors"

// errNoSpace ends a compaction whose next write would use the reserved space. Its output has been
// removed, and the engine continues.
var errNoSpace = errors.New("storage: no space for the output of a compaction")

// reservedSpace returns the bytes that a compaction must leave free. A failed write of the log, a
// flush or the manifest ends the process, and its recovery rewrites the log as tables and writes a
// new manifest before it removes any file.
func (e *Engine) reservedSpace() int64 {
	return 2*e.Metrics().MemtableBytes + 2*e.manifest.size
}

// hasSpace reports whether the disk has n free bytes. It returns true if the free space is unknown.
func (e *Engine) hasSpace(n int64) bool {
	_, available, err := e.Disk()
	return err != nil || available >= n
}

// spaceFor estimates the free bytes that a job needs. The output can take more: a file occupies
// whole pages, and each table repeats the range deletions that cross its bounds.
func (e *Engine) spaceFor(job mergeJob) int64 {
	need := e.reservedSpace()
	for _, in := range job.inputs {
		need += in.size
	}
	return need
}

// fits reports whether the disk has space for a job's output beside its inputs, and sets spaceNeeded
// if not.
func (e *Engine) fits(job mergeJob) bool {
	if job.move {
		return true
	}
	need := e.spaceFor(job)
	if e.hasSpace(need) {
		return true
	}
	e.spaceNeeded = need
	return false
}

// waitForMoreSpace sets spaceNeeded for a job that has stopped with errNoSpace. Whatever its estimate
// was, it needs more than is free now.
func (e *Engine) waitForMoreSpace(job mergeJob) {
	_, available, _ := e.Disk()
	e.spaceNeeded = max(e.spaceFor(job), available+1)
}
