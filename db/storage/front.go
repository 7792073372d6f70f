package storage

import (
	"bytes"
	"slices"

	"simulacrum/sim/env"
)

// A run that grows at its front is a span of keys of which this holds: what a commit
// puts there lies before every key that was there already and that it neither puts
// again nor deletes. Versions of one key, newest first, are such a run.
//
// Its first key is then in the newest source that has any put of the run which still
// stands. For suppose that source S has the key q, and the first key f < q is in an
// older one: when q was put, f was there, lay before it and was left alone. What
// memtables and the tables of level 0 hold is ordered by commits. Below, it is only so
// key by key: a table that holds the older versions of a run may go down a level after
// the one that holds the newer.

// maxGone is how many deleted keys of a run are remembered, before it is read as any
// other span.
const maxGone = 4

// front looks for the first key of a run.
type front struct {
	lo, hi []byte
	seq    uint64
	gone   [maxGone][]byte // keys whose newest entry, in the sources so far, is a deletion
	nGone  int
	seen   int64       // keys
	full   bool        // there were more deletions than can be remembered
	probe  filterProbe // of lo
}

// front is the first key of the run [lo, hi), as Front promises it.
func (e *Engine) front(extra *memtable, seq uint64, lo, hi []byte) (k, v []byte, ok bool, err error) {
	e.readStats().PointReads++
	f := front{lo: lo, hi: hi, seq: seq, probe: filterProbe{key: lo}}
	if c, ok := e.newestFront(&f, extra); ok {
		e.env.Charge(env.ClassKey, f.seen)
		return c.key, c.val, true, nil
	}
	// The iterator gets only the sources that can matter. Unless the newer ones have deletions
	// in the run, they are not searched a second time.
	var s state
	deep := false
	if len(hi) == 0 { // no upper bound
		s.levels, f.full = e.state.levels, true
	}
	for n := 1; n < numLevels && len(hi) > 0; n++ {
		tables := overlapping(n, e.state.levels[n], lo, hi)
		if slices.ContainsFunc(tables, f.needs) {
			s.levels[n], deep = tables, true
			e.readStats().TableSearches++
		}
	}
	if !deep && !f.full {
		e.env.Charge(env.ClassKey, f.seen+1)
		return nil, nil, false, nil
	}
	if f.full || f.nGone > 0 {
		s.mems, s.levels[0] = e.state.mems, e.state.levels[0]
	} else {
		extra = nil
	}
	var i Iter
	i.open(e, &s, extra, seq, lo, hi)
	defer i.Close()
	if !i.First() {
		return nil, nil, false, i.Err()
	}
	return i.Key(), i.Value(), true, nil
}

// needs reports whether t, whose bounds overlap the run, may hold a key or a deletion of it.
func (f *front) needs(t *table) bool {
	return !t.filter.byPrefix || t.dels.touch(f.lo, f.hi) || t.mayContain(&f.probe)
}

// newestFront looks through the sources that are ordered by commits.
func (e *Engine) newestFront(f *front, extra *memtable) (c entry, ok bool) {
	if extra != nil {
		if c, ok := e.frontOfMem(f, extra); ok || f.full {
			return c, ok
		}
	}
	for _, m := range e.state.mems {
		if m.above != nil {
			if c, ok, over := e.frontOfTable(f, m.above); over {
				return c, ok
			}
		}
		if c, ok := e.frontOfMem(f, m); ok || f.full {
			return c, ok
		}
	}
	for _, t := range e.state.levels[0] {
		if c, ok, over := e.frontOfTable(f, t); over {
			return c, ok
		}
	}
	return c, false
}

// frontOfTable is over if no older source has to be looked at, or none can help.
func (e *Engine) frontOfTable(f *front, t *table) (c entry, ok, over bool) {
	if bytes.Compare(f.lo, t.hi) >= 0 || bytes.Compare(t.lo, f.hi) >= 0 || !f.needs(t) {
		return c, false, false
	}
	e.readStats().TableSearches++
	e.frontTable = tableIter{t: t}
	c, ok = f.of(&e.frontTable, t.dels)
	if e.frontTable.e != nil { // the iterator that is made instead will say so
		f.full = true
		return c, false, true
	}
	return c, ok, ok || f.full
}

func (e *Engine) frontOfMem(f *front, m *memtable) (c entry, ok bool) {
	e.frontMem.m = m
	return f.of(&e.frontMem, &m.dels)
}

// of is the first key of the run in one source, given what newer ones have deleted.
func (f *front) of(s source, dels *rangeDels) (_ entry, ok bool) {
	if dels.touch(f.lo, f.hi) {
		f.full = true // rare: of a range that was cleared
		return entry{}, false
	}
	c := s.cur()
	for s.seekGE(f.lo, f.seq); c.ok && bytes.Compare(c.key, f.hi) < 0; {
		key := c.key
		if c.trailer.seq() > f.seq {
			s.seekGE(key, f.seq)
			continue // with the newest entry of the key that is to be seen, or a later key
		}
		if !f.isGone(key) {
			f.seen++
			if c.trailer.kind() == kindPut {
				return *c, true
			}
			if f.nGone == maxGone {
				f.full = true
				return entry{}, false
			}
			f.gone[f.nGone] = key
			f.nGone++
		}
		pass(s, c, key)
	}
	return entry{}, false
}

func (f *front) isGone(key []byte) bool {
	for _, k := range f.gone[:f.nGone] {
		if bytes.Equal(k, key) {
			return true
		}
	}
	return false
}

// touch reports whether a range deletion overlaps [lo, hi).
func (r *rangeDels) touch(lo, hi []byte) bool {
	if r.endsBefore(lo) {
		return false
	}
	i := r.find(lo)
	return i < len(r.frags) && bytes.Compare(r.frags[i].lo, hi) < 0
}
