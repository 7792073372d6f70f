package storage

// maxTieredOverhead is how many times the size of the oldest run the newer runs may hold together
// before all are merged. It bounds space amplification.
const maxTieredOverhead = 2

// pickTiered chooses the next job of tiered compaction.
//
// A tiered merge needs space for all its inputs, and leaves deleted data in the oldest run for a
// long time. Both are wrong for a disk that is filling up, so then the leveled rules apply, which
// work in small steps and are valid on any layout.
func (e *Engine) pickTiered() (mergeJob, bool) {
	s := e.state
	if e.draining {
		if job, ok := e.pickLeveled(); ok {
			return job, true
		}
		e.draining = e.reclaims
	}
	if len(s.levels[0]) < e.limits.level0 {
		return mergeJob{}, false
	}
	if job := tieredJob(s); e.fits(job) {
		return job, true
	}
	return e.pickLeveled()
}

// tieredJob merges level 0 with the runs of similar size below it, like RocksDB's universal
// compaction. Each level is one sorted run, and deeper runs are older. A run is rewritten only
// when the newer ones together have reached its size, so a byte is rewritten about once for each
// doubling of the store.
func tieredJob(s *state) mergeJob {
	var total, oldest int64
	for _, tables := range s.levels {
		if len(tables) > 0 {
			oldest = totalSize(tables)
			total += oldest
		}
	}
	all := total-oldest > maxTieredOverhead*oldest
	var job mergeJob
	var merged int64
	for n, tables := range s.levels {
		size := totalSize(tables)
		// Level 1 is always merged: there is no level above it for the output.
		if n > 1 && size > merged && !all {
			break
		}
		job.add(n, tables)
		job.output = n
		merged += size
	}
	return job
}
