package storage

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"math/rand/v2"
	"slices"
)

// maxHeight bounds the towers of the skiplist; with a quarter of the nodes at each
// next level it serves some 4^12 entries.
const maxHeight = 12

// A node is its tower of successors, highest level first, then a header, then its key: what a
// search reads of it is contiguous. All fields are words of four bytes but the trailer, which has
// eight. Offsets count from where a tower of maxHeight levels would begin.
const (
	nodeKeyLen  = 4 * maxHeight
	nodeNext    = nodeKeyLen - 4 // of level 0
	nodePrev    = nodeKeyLen + 4
	nodeTrailer = nodePrev + 4
	nodeValue   = nodeTrailer + 8 // the three words of a valueRef
	nodeKey     = nodeValue + 12
)

// entryOverhead is what an entry adds to memtable.used beside its key, value and tower.
const entryOverhead = 24

// memtable holds the newest commits in memory: an append-only skiplist ordered by
// key, then newest first. Nodes and keys are in one arena, and values in a valueStore.
// No key or value ever changes or moves away, and no node that a
// reader can meet, so that slices of them stay valid for as long as anyone holds them, and
// a snapshot is a sequence number. (A copy-on-write tree costs ten times as much a write.)
//
// Nodes are positions in data; node 0 is the head, and as a successor it means
// "none".
type memtable struct {
	data   []byte
	values valueStore
	size   int64 // of the entries, replaced ones included
	height int
	rng    *rand.Rand
	prevs  [maxHeight]uint32 // predecessors of the place after the last insert
	hints  hints             // where keys were last inserted, to begin there

	dels         rangeDels
	lastRangeDel uint64 // sequence number of the newest of dels; it cannot cover later entries
	// log is the number of the first log file that may hold entries of this
	// memtable, prevSeq the last sequence number before it, lastSeq its own last.
	log              uint64
	prevSeq, lastSeq uint64
	entries          int
	refs             int
	above            *table // newer than all entries: what came with the last commit (Stage)
	accounted        int64  // what Memory was told
}

func newMemtable(rng *rand.Rand, stem func([]byte) int, log, prevSeq uint64) *memtable {
	return &memtable{
		data: make([]byte, nodeKey, 320), size: entryOverhead + 4*maxHeight, height: 1, rng: rng,
		hints: hints{stem: stem}, log: log, prevSeq: prevSeq, lastSeq: prevSeq,
	}
}

// reserve makes room for as much as a former memtable held, so that the arena of a
// busy store is not copied again and again while it grows.
func (m *memtable) reserve(former *memtable) {
	m.data = make([]byte, nodeKey, len(former.data)+len(former.data)/16)
	m.hints.slots = make([]hint, len(former.hints.slots))
}

// used is the number of bytes filled, which decides when to flush; held is the
// number allocated, which is accounted.
func (m *memtable) used() int64 { return m.size + m.dels.bytes }
func (m *memtable) held() int64 {
	return int64(cap(m.data)) + m.values.held + hintSize*int64(len(m.hints.slots)) + m.dels.bytes
}

func (m *memtable) empty() bool { return m.entries == 0 && len(m.dels.frags) == 0 }

func (m *memtable) word(at uint32) uint32       { return binary.LittleEndian.Uint32(m.data[at:]) }
func (m *memtable) setWord(at uint32, w uint32) { binary.LittleEndian.PutUint32(m.data[at:], w) }

func (m *memtable) key(n uint32) []byte {
	end := n + nodeKey + m.word(n+nodeKeyLen)
	return m.data[n+nodeKey : end : end]
}

func (m *memtable) value(n uint32) []byte {
	return m.values.get(valueRef{m.word(n + nodeValue), m.word(n + nodeValue + 4), m.word(n + nodeValue + 8)})
}

func (m *memtable) trailer(n uint32) trailer {
	return trailer(binary.LittleEndian.Uint64(m.data[n+nodeTrailer:]))
}

func (m *memtable) next(n uint32, level int) uint32 {
	return m.word(n + nodeNext - 4*uint32(level))
}

// apply adds the operations of a well-formed Repr under the sequence numbers from
// base on. squash lets range deletions forget older ones that they cover, and new
// versions older ones of their key, that no reader can need (see rangeDels.add).
func (m *memtable) apply(repr []byte, base uint64, squash func(seq uint64) bool) {
	seq := base
	for r := readBatch(repr); ; seq++ {
		k, key, val, ok := r.next()
		if !ok {
			break
		}
		switch k {
		case kindDeleteRange:
			m.deleteRange(key, val, seq, squash)
		case kindTable:
		default:
			m.insert(key, val, makeTrailer(seq, k), squash)
		}
		m.lastSeq = seq
	}
}

// deleteRange adds a deletion of [lo, hi) that is newer than all entries.
func (m *memtable) deleteRange(lo, hi []byte, seq uint64, squash func(seq uint64) bool) {
	bounds := slices.Concat(lo, hi)
	m.dels.add(bounds[:len(lo):len(lo)], bounds[len(lo):], seq, squash)
	m.lastRangeDel = seq
}

// insert adds an entry that is newer than all others of its key. Its place is
// therefore before the first node whose key is not less, whatever the trailers.
//
// A version that nobody reads is replaced in its node: of a key that is written with
// every command, as how far application has come, a memtable would otherwise hold
// thousands.
func (m *memtable) insert(key, val []byte, t trailer, squash func(seq uint64) bool) {
	hint := m.hints.of(key)
	prev, near := m.beside(*hint, key)
	if near && squash != nil {
		n := m.next(prev, 0)
		if n != 0 && bytes.Equal(m.key(n), key) && squash(m.trailer(n).seq()) {
			m.size += int64(len(key) + len(val))
			m.setValue(n, val, t)
			*hint = n
			return
		}
	}
	h := m.drawHeight()
	if near && h <= 2 {
		// A node of two levels makes do with one here: a search steps over a few more
		// neighbours, and most inserts need no search.
		*hint = m.push(key, val, t, 1, prev)
		m.link(*hint, 0, prev)
		return
	}
	if !m.follows(key) {
		m.findPrevs(key)
	}
	for m.height < h {
		m.prevs[m.height] = 0
		m.height++
	}
	n := m.push(key, val, t, h, m.prevs[0])
	*hint = n
	for l := 0; l < h; l++ {
		m.link(n, l, m.prevs[l])
		m.prevs[l] = n
	}
}

// push adds a node of height h that will follow prev, and makes prev's successor look back at it.
func (m *memtable) push(key, val []byte, t trailer, h int, prev uint32) (n uint32) {
	n = uint32(len(m.data) - 4*(maxHeight-h))
	m.data = room(m.data, int(n)+nodeKey+len(key)-len(m.data))
	m.data = append(m.data[:n+nodeKey], key...)
	m.setWord(n+nodeKeyLen, uint32(len(key)))
	m.setValue(n, val, t)
	m.setWord(n+nodePrev, prev)
	m.setWord(m.next(prev, 0)+nodePrev, n) // of the head, when there is no next: the last node
	m.entries++
	m.size += int64(entryOverhead + 4*h + len(key) + len(val))
	return n
}

// setValue sets the value and the trailer of node n.
func (m *memtable) setValue(n uint32, val []byte, t trailer) {
	ref := m.values.add(val)
	m.setWord(n+nodeValue, ref.chunk)
	m.setWord(n+nodeValue+4, ref.offset)
	m.setWord(n+nodeValue+8, ref.length)
	binary.LittleEndian.PutUint64(m.data[n+nodeTrailer:], uint64(t))
}

// link puts node n after prev at one level.
func (m *memtable) link(n uint32, level int, prev uint32) {
	at := nodeNext - 4*uint32(level)
	m.setWord(n+at, m.word(prev+at))
	m.setWord(prev+at, n)
}

// follows reports that key's place is right after the last insert, which one
// comparison on either side tells. Then prevs are its predecessors.
func (m *memtable) follows(key []byte) bool {
	p := m.prevs[0]
	if p == 0 || bytes.Compare(m.key(p), key) >= 0 {
		return false
	}
	nx := m.next(p, 0)
	return nx == 0 || bytes.Compare(m.key(nx), key) >= 0
}

// beside finds the predecessor of key at the lowest level if it is node n, or one of
// the few before n: the next entry of a log follows the last, a new version of a key
// comes before it, and the record of an intent before both.
func (m *memtable) beside(n uint32, key []byte) (prev uint32, ok bool) {
	if n == 0 {
		return 0, false
	}
	if bytes.Compare(m.key(n), key) < 0 {
		nx := m.next(n, 0)
		return n, nx == 0 || bytes.Compare(m.key(nx), key) >= 0
	}
	for range 3 {
		if n = m.word(n + nodePrev); n == 0 || bytes.Compare(m.key(n), key) < 0 {
			return n, true
		}
	}
	return 0, false
}

// room makes an arena twice as large when n more would not fit. By itself append
// grows a large slice by a quarter, and so copies and allocates three times as much.
func room(arena []byte, n int) []byte {
	if len(arena)+n <= cap(arena) {
		return arena
	}
	larger := make([]byte, len(arena), max(2*cap(arena), len(arena)+n))
	copy(larger, arena)
	return larger
}

// findPrevs sets prevs to the last node before key at each level.
func (m *memtable) findPrevs(key []byte) {
	n, stop := uint32(0), uint32(0)
	for l := m.height - 1; l >= 0; l-- {
		for {
			nx := m.next(n, l)
			if nx == stop || bytes.Compare(m.key(nx), key) >= 0 {
				stop = nx
				break
			}
			n = nx
		}
		m.prevs[l] = n
	}
}

func (m *memtable) drawHeight() int {
	return min(1+bits.TrailingZeros32(m.rng.Uint32()|1<<30)/2, maxHeight)
}

// seekGE is the first node at or after (key, seq), 0 if there is none. Of one key
// the newest comes first, so "after" means an older sequence number.
func (m *memtable) seekGE(key []byte, seq uint64) uint32 {
	return m.seekNear(m.hints.at(key), key, seq)
}

// seekNear is seekGE that tries the neighbours of the node hint first.
func (m *memtable) seekNear(hint uint32, key []byte, seq uint64) uint32 {
	if prev, ok := m.beside(hint, key); ok {
		n := m.next(prev, 0)
		if n == 0 || m.trailer(n).seq() <= seq || !bytes.Equal(m.key(n), key) {
			return n
		}
	}
	n, stop := uint32(0), uint32(0)
	for l := m.height - 1; l >= 0; l-- {
		for {
			nx := m.next(n, l)
			if nx == stop {
				break
			}
			if c := bytes.Compare(m.key(nx), key); c > 0 || c == 0 && m.trailer(nx).seq() <= seq {
				stop = nx
				break
			}
			n = nx
		}
	}
	return stop
}

// seekLT is the last node before all entries of key, 0 if there is none.
func (m *memtable) seekLT(key []byte) uint32 {
	n, stop := uint32(0), uint32(0)
	for l := m.height - 1; l >= 0; l-- {
		for {
			nx := m.next(n, l)
			if nx == stop || bytes.Compare(m.key(nx), key) >= 0 {
				stop = nx
				break
			}
			n = nx
		}
	}
	return n
}

// get finds the newest entry of key at or below seq.
func (m *memtable) get(key []byte, seq uint64) (val []byte, t trailer, ok bool) {
	n := m.hints.at(key)
	if n != 0 {
		n = m.seekNear(n, key, seq)
	}
	if n == 0 || !bytes.Equal(m.key(n), key) {
		return nil, 0, false
	}
	return m.value(n), m.trailer(n), true
}

// memIter walks a memtable; it is a source of Iter.
type memIter struct {
	m *memtable
	n uint32
	entry
}

func (i *memIter) load(n uint32) {
	i.n = n
	if i.ok = n != 0; i.ok {
		i.key, i.val, i.trailer = i.m.key(n), i.m.value(n), i.m.trailer(n)
	}
}

func (i *memIter) first()                        { i.load(i.m.next(0, 0)) }
func (i *memIter) last()                         { i.load(i.m.word(nodePrev)) }
func (i *memIter) seekGE(key []byte, seq uint64) { i.load(i.m.seekGE(key, seq)) }
func (i *memIter) seekLT(key []byte)             { i.load(i.m.seekLT(key)) }
func (i *memIter) next()                         { i.load(i.m.next(i.n, 0)) }
func (i *memIter) prev()                         { i.load(i.m.word(i.n + nodePrev)) }
func (i *memIter) cur() *entry                   { return &i.entry }
func (i *memIter) err() error                    { return nil }
func (i *memIter) cover(key []byte, seq uint64) uint64 {
	return i.m.dels.cover(key, seq)
}
func (i *memIter) hasDeletions(lo, hi []byte) bool { return i.m.dels.overlaps(lo, hi) }
