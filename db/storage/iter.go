package storage

import (
	"bytes"
	"slices"

	"simulacrum/sim/env"
)

// Reader is what reads need. Engine, Snapshot and Overlay are Readers.
type Reader interface {
	// Get returns the value of k and whether there is one. The value is valid for
	// ever and must not be changed.
	Get(k []byte) (v []byte, ok bool, err error)
	// Front returns the first key in [lo, hi) and its value, which are valid for ever, and
	// whether there is one. It is for runs that grow at their front: whatever a commit puts
	// there lies before all that was there already and that it neither puts again nor
	// deletes. Of any other span it may return a later key than the first.
	Front(lo, hi []byte) (k, v []byte, ok bool, err error)
	// NewIter returns an iterator over the keys k with lo <= k < hi; an empty hi
	// means no upper bound. It stands nowhere until it is positioned, sees what was
	// committed when it was made and nothing later, and must be closed.
	NewIter(lo, hi []byte) *Iter
}

// Iter walks keys in either direction. The positioning methods report Valid.
//
// It merges the sources of a state, newest first, and shows of each key the newest
// version at its sequence number unless that is a deletion or covered by a range
// deletion. Forwards, every source stands at or after the current key; backwards,
// before it. A change of direction seeks.
type Iter struct {
	e      *Engine
	s      *state
	seq    uint64
	lo, hi []byte
	set    *sourceSet // an empty one once closed

	valid    bool
	backward bool
	dels     deletions
	key, val []byte
	e1       error
}

// deletions records whether any range deletion lies within an iterator's bounds. Mostly none does.
type deletions uint8

const (
	deletionsUnknown deletions = iota
	deletionsAbsent
	deletionsPresent
)

// newIter makes an iterator over the state s at seq; extra, if not nil, is a
// memtable newer than all of s.
func (e *Engine) newIter(s *state, extra *memtable, seq uint64, lo, hi []byte) *Iter {
	i := &Iter{}
	i.open(e, s, extra, seq, lo, hi)
	return i
}

// open sets up the iterator over s, which is the engine's current state or a part of it.
func (i *Iter) open(e *Engine, s *state, extra *memtable, seq uint64, lo, hi []byte) {
	i.e, i.s, i.seq, i.lo = e, e.state, seq, lo
	if len(hi) > 0 {
		i.hi = hi
	}
	i.s.refs++
	e.openIters++
	i.set = e.openSources(s, extra, lo, i.hi)
}

// Close releases what the iterator holds. It may be called again.
func (i *Iter) Close() {
	if i.s == nil {
		return
	}
	i.e.openIters--
	i.e.release(i.s)
	i.e.closeSources(i.set)
	i.s, i.set, i.valid = nil, &i.e.noSources, false
}

// Valid reports whether the iterator stands at a key.
func (i *Iter) Valid() bool { return i.valid }

// Key is the current key, valid for ever; nobody may change it.
func (i *Iter) Key() []byte { return i.key }

// Value is the current value, valid for ever; nobody may change it.
func (i *Iter) Value() []byte { return i.val }

// Err is why the iterator became invalid, nil when it reached an end.
func (i *Iter) Err() error { return i.e1 }

// First goes to the first key.
func (i *Iter) First() bool { return i.SeekGE(i.lo) }

// Last goes to the last key.
func (i *Iter) Last() bool {
	if i.hi != nil {
		return i.SeekLT(i.hi)
	}
	for _, s := range i.set.srcs {
		s.last()
	}
	return i.findBackward()
}

// SeekGE goes to the first key at or after k.
func (i *Iter) SeekGE(k []byte) bool {
	if bytes.Compare(k, i.lo) < 0 {
		k = i.lo
	}
	for _, s := range i.set.srcs {
		s.seekGE(k, maxSeq)
	}
	i.set.sortAll()
	return i.findForward()
}

// SeekLT goes to the last key before k.
func (i *Iter) SeekLT(k []byte) bool {
	if i.hi != nil && bytes.Compare(k, i.hi) > 0 {
		k = i.hi
	}
	for _, s := range i.set.srcs {
		s.seekLT(k)
	}
	return i.findBackward()
}

// Next goes to the next key.
func (i *Iter) Next() bool {
	if !i.valid {
		return false
	}
	if i.backward {
		for _, s := range i.set.srcs {
			s.seekGE(i.key, maxSeq)
		}
		i.set.sortAll()
		if key, _ := i.set.least(); !bytes.Equal(key, i.key) {
			return i.findForward() // a source has failed
		}
	}
	i.skip(i.key)
	return i.findForward()
}

// Prev goes to the previous key.
func (i *Iter) Prev() bool {
	if !i.valid {
		return false
	}
	if !i.backward {
		for _, s := range i.set.srcs {
			s.seekLT(i.key)
		}
	}
	return i.findBackward()
}

// skip moves the sources past key, which is the least one.
func (i *Iter) skip(key []byte) {
	o := i.set
	for _, n := range o.sorted[:o.tied] {
		pass(o.srcs[n], o.curs[n], key)
	}
	o.sortTied()
}

// pass moves a source, which stands at c, past key. After a few steps it seeks: a key
// that was overwritten thousands of times is one seek, not thousands of steps.
func pass(s source, c *entry, key []byte) {
	for step := 0; c.ok && bytes.Equal(c.key, key); step++ {
		if step == 4 {
			s.seekGE(key, 0)
		} else {
			s.next()
		}
	}
}

// failed notes the first error of a source.
func (i *Iter) failed() bool {
	err := i.set.err()
	if err != nil {
		i.e1 = err
	}
	return err != nil
}

func (i *Iter) stop() bool {
	i.valid, i.key, i.val = false, nil, nil
	i.failed()
	return false
}

// findForward stops at the first visible key at or after where the sources stand.
func (i *Iter) findForward() bool {
	i.backward = false
	for {
		i.e.env.Charge(env.ClassKey, 1)
		key, tied := i.set.least()
		if len(tied) == 0 {
			return i.stop()
		}
		at, ok := tied[0], true
		mayHaveFailed := i.set.broken
		if i.set.curs[at].trailer.seq() > i.seq {
			at, ok = i.resolve(tied, key)
			mayHaveFailed = true
		}
		if mayHaveFailed && i.failed() { // a later source may have what is older
			return i.stop()
		}
		if ok {
			c := i.set.curs[at]
			if c.trailer.kind() == kindPut && i.cover(at, key) < c.trailer.seq() {
				i.valid, i.key, i.val = true, key, c.val
				return true
			}
		}
		i.skip(key)
	}
}

// resolve moves the given sources, which are at key, to the first version at or below the
// iterator's sequence number. It stops at the first source that has one, because no later source
// has a newer one.
func (i *Iter) resolve(sources []int, key []byte) (at int, ok bool) {
	for _, n := range sources {
		c := i.set.curs[n]
		if c.trailer.seq() > i.seq {
			i.set.srcs[n].seekGE(key, i.seq)
		}
		if c.ok && bytes.Equal(c.key, key) {
			return n, true
		}
	}
	return 0, false
}

// cover returns the newest range deletion of the sources up to index at that covers key.
func (i *Iter) cover(at int, key []byte) uint64 {
	if i.dels == deletionsUnknown {
		i.dels = deletionsAbsent
		if slices.ContainsFunc(i.set.srcs, func(s source) bool { return s.hasDeletions(i.lo, i.hi) }) {
			i.dels = deletionsPresent
		}
	}
	if i.dels == deletionsAbsent {
		return 0
	}
	var newest uint64
	for _, s := range i.set.srcs[:at+1] {
		newest = max(newest, s.cover(key, i.seq))
	}
	return newest
}

// findBackward stops at the last visible key at or before where the sources stand,
// and leaves all of them before it.
func (i *Iter) findBackward() bool {
	i.backward = true
	for {
		i.e.env.Charge(env.ClassKey, 1)
		most := -1
		for n, c := range i.set.curs {
			if c.ok && (most < 0 || bytes.Compare(c.key, i.set.curs[most].key) > 0) {
				most = n
			}
		}
		if most < 0 || bytes.Compare(i.set.curs[most].key, i.lo) < 0 || i.failed() {
			return i.stop()
		}
		key := i.set.curs[most].key
		at, best := -1, entry{}
		for n := most; n < len(i.set.srcs); n++ {
			c := i.set.curs[n]
			for c.ok && bytes.Equal(c.key, key) {
				// Backwards the oldest comes first.
				if c.trailer.seq() <= i.seq && (at < 0 || at == n) {
					at, best = n, *c
				}
				i.set.srcs[n].prev()
			}
		}
		if at >= 0 && best.trailer.kind() == kindPut && i.cover(at, key) < best.trailer.seq() && !i.failed() {
			i.valid, i.key, i.val = true, key, best.val
			return true
		}
	}
}

// Snapshot reads the store as it was when the snapshot was taken.
type Snapshot struct {
	e          *Engine
	seq        uint64
	prev, next *Snapshot // ring of the open ones, oldest first
}

// NewSnapshot fixes the present state for later reads. It must be closed: as long
// as it is open, compactions keep what it sees.
func (e *Engine) NewSnapshot() *Snapshot {
	s := &Snapshot{e: e, seq: e.seq, prev: e.snapshots.prev, next: &e.snapshots}
	s.prev.next, s.next.prev = s, s
	return s
}

// Get implements Reader.
func (s *Snapshot) Get(k []byte) ([]byte, bool, error) { return s.e.get(nil, s.seq, k) }

// Front implements Reader.
func (s *Snapshot) Front(lo, hi []byte) (k, v []byte, ok bool, err error) {
	return s.e.front(nil, s.seq, lo, hi)
}

// NewIter implements Reader.
func (s *Snapshot) NewIter(lo, hi []byte) *Iter {
	return s.e.newIter(s.e.state, nil, s.seq, lo, hi)
}

// Close ends the snapshot. It may be called again.
func (s *Snapshot) Close() {
	if s.next != nil {
		s.prev.next, s.next.prev = s.next, s.prev
		s.prev, s.next = nil, nil
		s.e.lookForCompactions() // for what only this one still saw
	}
}

// Overlay reads an engine as if a batch had been committed: what is added to the
// batch is seen by the next Get or NewIter. The batch must only grow.
type Overlay struct {
	e    *Engine
	b    *Batch
	mem  *memtable
	read int // bytes of the batch that mem holds
	seq  uint64
}

// NewOverlay returns a reader over the engine and an uncommitted batch.
func (e *Engine) NewOverlay(b *Batch) *Overlay {
	// Above all commits to come, so that the batch wins; the engine's own entries
	// are bounded by the state and sequence number of the moment of reading.
	const overlaySeq = 1 << 55
	return &Overlay{e: e, b: b, mem: newMemtable(e.heights, e.opts.Stem, 0, overlaySeq), seq: overlaySeq}
}

func (o *Overlay) refresh() {
	data := o.b.Repr()
	if o.read == 0 {
		o.read = min(batchHeader, len(data))
	}
	if o.read == len(data) {
		return
	}
	for r := (batchReader{rest: data[o.read:]}); ; {
		k, key, val, ok := r.next()
		if !ok {
			break
		}
		o.seq++
		if k == kindDeleteRange {
			o.mem.deleteRange(key, val, o.seq, nil)
		} else {
			o.mem.insert(key, val, makeTrailer(o.seq, k), nil)
		}
	}
	o.read = len(data)
}

// Get implements Reader.
func (o *Overlay) Get(k []byte) ([]byte, bool, error) {
	o.refresh()
	return o.e.get(o.mem, o.seq, k)
}

// Front implements Reader.
func (o *Overlay) Front(lo, hi []byte) (k, v []byte, ok bool, err error) {
	o.refresh()
	return o.e.front(o.mem, o.seq, lo, hi)
}

// NewIter implements Reader. Commits made after NewIter are not kept out of what
// it sees, hence it must not live across a commit.
func (o *Overlay) NewIter(lo, hi []byte) *Iter {
	o.refresh()
	return o.e.newIter(o.e.state, o.mem, o.seq, lo, hi)
}
