package storage

// Prefetches reports whether Prefetch can save time. It cannot on a simulated machine whose page
// cache has no limit.
func (e *Engine) Prefetches() bool { return e.prefetches }

// Prefetch starts the reads of the uncached blocks that a seek to key needs, and returns without
// waiting. A caller with many keys prefetches all of them first, so that the device serves the
// reads in parallel. If point is set, tables whose filter rules out the key are skipped.
func (e *Engine) Prefetch(key []byte, point bool) {
	p := filterProbe{key: key}
	for n, tables := range e.state.levels {
		if n > 0 {
			i := findTable(tables, key)
			tables = tables[i:min(i+1, len(tables))]
		}
		for _, t := range tables {
			if t.index != nil && t.contains(key) && (!point || t.filterAdmits(&p)) {
				t.prefetch(t.index.seekGE(key, maxSeq))
			}
		}
	}
}

func (t *table) prefetch(i int) {
	if i == t.index.count || t.slots != nil && t.slots[i].cached() {
		return
	}
	// Errors are ignored: the read that follows reports them.
	if h, err := t.blockHandle(i); err == nil {
		t.e.stats.Prefetches++
		_ = t.f.Prefetch(int64(h.off), int64(h.size+blockSuffix))
	}
}
