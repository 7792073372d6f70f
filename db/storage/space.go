package storage

import "errors"

// errNoSpace ends a compaction whose next write would use the reserved space. Its output has been
// removed, and the engine continues.
var errNoSpace = errors.New("storage: no space for the output of a compaction")

// reservedSpace returns the bytes that a compaction must leave free. A failed write of the log, a
// flush or the manifest ends the process, and its recovery rewrites the log as tables and writes a
// new manifest before it removes any file.
func (e *Engine) reservedSpace() int64 {
	return 2*e.MemtableBytes() + 2*e.manifest.size + e.trial.reserve
}

// manifestLimit returns by how much the manifest may grow before it is rewritten. On a small disk that
// is less than its knob allows, or the space reserved for the manifest would stop all compactions.
func (e *Engine) manifestLimit() int64 {
	capacity, _, err := e.Disk()
	if err != nil || capacity == 0 {
		return e.limits.manifest
	}
	return min(e.limits.manifest, capacity/256)
}

// hasSpace reports whether the disk has n free bytes. It returns true if the free space is unknown.
func (e *Engine) hasSpace(n int64) bool {
	_, available, err := e.Disk()
	return err != nil || available >= n
}

// shortage describes the last compaction that stopped with errNoSpace. Its output can take more space
// than its inputs: a file occupies whole pages, and each table repeats the range deletions that cross
// its bounds.
type shortage struct {
	inputs int64 // the size of its inputs
	usable int64 // the free bytes beyond the reserve, which were not enough
}

// maxFileOverhead bounds the space that a file occupies beyond its size, on any file system.
const maxFileOverhead = 1 << 20

// freeWithoutOutput returns an upper bound of the bytes that would be free without a merge's output.
func (m *merger) freeWithoutOutput() int64 {
	_, free, _ := m.e.Disk()
	for _, meta := range m.metas {
		free += meta.size + maxFileOverhead
	}
	if m.w != nil {
		free += m.w.off + maxFileOverhead
	}
	return free
}

// recordShortage keeps fits from accepting a job as large as this one until more space is free.
// atMost bounds the free bytes that the job had. Others may have freed more since it stopped, and
// waiting for even more than that could block compactions for ever.
func (e *Engine) recordShortage(job mergeJob, atMost int64) {
	_, available, _ := e.Disk()
	e.shortage = shortage{inputs: job.inputSize(), usable: min(available, atMost) - e.reservedSpace()}
}

func (j *mergeJob) inputSize() (size int64) {
	for _, in := range j.inputs {
		size += in.size
	}
	return size
}

// fits reports whether the disk is likely to have space for a job's output beside its inputs, and
// sets spaceNeeded if not.
func (e *Engine) fits(job mergeJob) bool {
	if job.move {
		return true
	}
	need := job.inputSize()
	if need >= e.shortage.inputs {
		need = max(need, e.shortage.usable+1)
	}
	need += e.reservedSpace()
	if e.hasSpace(need) {
		return true
	}
	e.spaceNeeded = need
	return false
}
