package storage

import "bytes"

// sourceSet is the memory behind the sources of one iterator. The engine reuses it when the
// iterator is closed. The Iter itself is not reused, because it may be closed twice.
type sourceSet struct {
	sourceOrder
	mems   []memIter
	tables []tableIter
	levels [numLevels - 1]levelIter
}

// openSources returns the sources of s that may hold keys in [lo, hi); a nil hi is no bound.
// extra, if not nil, is a memtable newer than all of s.
func (e *Engine) openSources(s *state, extra *memtable, lo, hi []byte) *sourceSet {
	var set *sourceSet
	if n := len(e.spareSources); n > 0 {
		set, e.spareSources = e.spareSources[n-1], e.spareSources[:n-1]
	} else {
		set = &sourceSet{}
	}
	// srcs points into these slices, so they must not grow while sources are added.
	if n := len(s.mems) + 1; cap(set.mems) < n {
		set.mems = make([]memIter, 0, n)
	}
	if n := len(s.mems) + len(s.levels[0]); cap(set.tables) < n {
		set.tables = make([]tableIter, 0, n)
	}
	set.end = hi
	if extra != nil {
		set.addMem(extra)
	}
	for _, m := range s.mems {
		if m.above != nil {
			set.addTable(m.above, lo, hi)
		}
		set.addMem(m)
	}
	for _, t := range s.levels[0] {
		set.addTable(t, lo, hi)
	}
	for n, tables := range s.levels[1:] {
		// A seek must not continue into a table beyond hi, and read a block there.
		if hi != nil {
			if end := findTable(tables, hi); end < len(tables) && bytes.Compare(tables[end].lo, hi) < 0 {
				tables = tables[:end+1]
			} else {
				tables = tables[:end]
			}
		}
		if len(tables) > 0 && bytes.Compare(lo, tables[len(tables)-1].hi) < 0 {
			set.levels[n].tables = tables
			set.add(&set.levels[n])
		}
	}
	return set
}

func (set *sourceSet) addMem(m *memtable) {
	if !m.empty() {
		set.mems = append(set.mems, memIter{m: m})
		set.add(&set.mems[len(set.mems)-1])
	}
}

func (set *sourceSet) addTable(t *table, lo, hi []byte) {
	if bytes.Compare(lo, t.hi) < 0 && (hi == nil || bytes.Compare(t.lo, hi) < 0) {
		set.tables = append(set.tables, tableIter{t: t})
		set.add(&set.tables[len(set.tables)-1])
	}
}

// closeSources keeps set for the next iterator, without its references to tables and memtables.
func (e *Engine) closeSources(set *sourceSet) {
	for _, s := range set.srcs {
		if l, ok := s.(*levelIter); ok {
			*l = levelIter{}
		}
	}
	set.end = nil
	clear(set.mems)
	clear(set.tables)
	set.srcs, set.curs, set.mems, set.tables = set.srcs[:0], set.curs[:0], set.mems[:0], set.tables[:0]
	e.spareSources = append(e.spareSources, set)
}
