package storage

import "bytes"

// tableIter walks a table; it is a source of Iter.
type tableIter struct {
	t    *table
	k    *block
	i, j int // block, and entry in it
	entry
	e error
	// once: each block is read once and its bytes are valid until the next is, for
	// merges. They pass the cache by: what they read is soon to be removed.
	once bool
	own  *block
}

func (i *tableIter) cur() *entry { return &i.entry }
func (i *tableIter) err() error  { return i.e }
func (i *tableIter) cover(key []byte, seq uint64) uint64 {
	return i.t.dels.cover(key, seq)
}

func (i *tableIter) hasDeletions(lo, hi []byte) bool { return i.t.dels.overlaps(lo, hi) }

// enter loads block n; false past either end or on an error.
func (i *tableIter) enter(n int) bool {
	i.ok = false
	for i.once && i.t.rewrite && i.t.isDiscarded(n) { // merges only move forward
		n++
	}
	if i.e != nil || i.t.index == nil || n < 0 || n >= i.t.index.count {
		return false
	}
	if i.k == nil || i.i != n {
		if i.k, i.e = i.read(n); i.e != nil {
			i.k = nil
			return false
		}
	}
	i.i = n
	return true
}

func (i *tableIter) read(n int) (*block, error) {
	if !i.once {
		return i.t.block(n)
	}
	h, err := i.t.blockHandle(n)
	if err != nil {
		return nil, err
	}
	if i.own == nil {
		i.own = &block{}
	}
	if err := i.t.readBlock(h, i.own); err != nil {
		return i.own, i.t.retryBlock(n, h, i.own, err)
	}
	return i.own, nil
}

func (i *tableIter) load(j int) {
	i.j = j
	i.key, i.val, i.trailer = i.k.fields(j)
	i.trailer, i.ok = i.t.dated(i.trailer), true
}

func (i *tableIter) first() {
	if i.enter(0) {
		i.load(0)
	}
}

func (i *tableIter) last() {
	if i.t.index != nil && i.enter(i.t.index.count-1) {
		i.load(i.k.count - 1)
	}
}

func (i *tableIter) seekGE(key []byte, seq uint64) {
	i.ok = false
	if i.t.index == nil || !i.enter(i.t.index.seekGE(key, seq)) {
		return
	}
	if j := i.k.seekGE(key, seq); j < i.k.count {
		i.load(j)
	} else {
		i.e = i.t.corrupt(0, "block %d ends before its index entry", i.i)
	}
	if i.ok && i.trailer.seq() > seq && bytes.Equal(i.key, key) {
		i.next() // the block does not know how new what was staged is
	}
}

func (i *tableIter) seekLT(key []byte) {
	i.ok = false
	if i.t.index == nil {
		return
	}
	// The entry sought is before the first one of key, in the same block or in
	// the one before it.
	n := i.t.index.seekGE(key, maxSeq)
	if n == i.t.index.count {
		i.last()
		return
	}
	if !i.enter(n) {
		return
	}
	if j := i.k.seekGE(key, maxSeq); j > 0 {
		i.load(j - 1)
	} else if i.enter(n - 1) {
		i.load(i.k.count - 1)
	}
}

func (i *tableIter) next() {
	if i.j+1 < i.k.count {
		i.load(i.j + 1)
	} else if i.enter(i.i + 1) {
		i.load(0)
	}
}

func (i *tableIter) prev() {
	if i.j > 0 {
		i.load(i.j - 1)
	} else if i.enter(i.i - 1) {
		i.load(i.k.count - 1)
	}
}

// levelIter walks the tables of a level, which do not overlap and are sorted. It
// opens no more than one of them at a time.
type levelIter struct {
	tables []*table
	n      int
	it     tableIter
	once   bool // see tableIter.once
}

func (l *levelIter) enter(n int) bool {
	if n < 0 || n >= len(l.tables) {
		l.it = tableIter{e: l.it.e}
		return false
	}
	if l.it.t != l.tables[n] {
		l.it = tableIter{t: l.tables[n], e: l.it.e, once: l.once, own: l.it.own}
	}
	l.n = n
	return true
}

// findTable is the index of the first table that ends after key.
func findTable(tables []*table, key []byte) int {
	lo, hi := 0, len(tables)
	for lo < hi {
		mid := int(uint(lo+hi) >> 1)
		if bytes.Compare(tables[mid].hi, key) > 0 {
			hi = mid
		} else {
			lo = mid + 1
		}
	}
	return lo
}

// settle moves over tables that have no more entries in the direction.
func (l *levelIter) settle(step int) {
	for !l.it.ok && l.it.e == nil && l.enter(l.n+step) {
		if step > 0 {
			l.it.first()
		} else {
			l.it.last()
		}
	}
}

func (l *levelIter) first() {
	if l.enter(0) {
		l.it.first()
		l.settle(1)
	}
}

func (l *levelIter) last() {
	if l.enter(len(l.tables) - 1) {
		l.it.last()
		l.settle(-1)
	}
}

func (l *levelIter) seekGE(key []byte, seq uint64) {
	if l.enter(findTable(l.tables, key)) {
		l.it.seekGE(key, seq)
		l.settle(1)
	}
}

func (l *levelIter) seekLT(key []byte) {
	n := findTable(l.tables, key)
	if n == len(l.tables) {
		l.last()
	} else if l.enter(n) {
		l.it.seekLT(key)
		l.settle(-1)
	}
}

func (l *levelIter) next() {
	if l.it.next(); !l.it.ok {
		l.settle(1)
	}
}

func (l *levelIter) prev()       { l.it.prev(); l.settle(-1) }
func (l *levelIter) cur() *entry { return &l.it.entry }
func (l *levelIter) err() error  { return l.it.e }

func (l *levelIter) cover(key []byte, seq uint64) uint64 {
	if n := findTable(l.tables, key); n < len(l.tables) {
		return l.tables[n].dels.cover(key, seq)
	}
	return 0
}

func (l *levelIter) hasDeletions(lo, hi []byte) bool {
	for _, t := range l.tables[findTable(l.tables, lo):] {
		if t.dels.overlaps(lo, hi) {
			return true
		}
	}
	return false
}
