package storage

// blockCache models the node's cache of parsed blocks, which evicts the least recently used. It
// is private to an engine: a cache shared by engines would tie simulations of one process
// together.
//
// Runs draw tiny caches to exercise the disk, and then read the same blocks over and over. A miss
// always reads the file, so its cost and its faults are simulated. But an evicted block may be
// retained: if the read returns the same bytes, it is used again without a new allocation,
// checksum or parse. Retained blocks are memory of the simulator, not of the node.
type blockCache struct {
	limit, held int64
	memory      func(delta int64)
	head        blockSlot // ring: head.next is the most recently used
	aside       bool      // reads change nothing here: see Engine.Aside
	retained    int64     // bytes of the blocks that have a slot but are not in the ring
	scratch     []byte    // for reads that are compared with a retained block
}

// blockSlot is the state of one data block of a table.
type blockSlot struct {
	k          *block     // nil if the block is neither cached nor retained, or its table is closed
	size       int64      // accounted while it is cached
	prev, next *blockSlot // nil if it is not cached
}

const (
	// cachedOverhead is what an entry costs beside its bytes.
	cachedOverhead = 160
	// maxRetained bounds blockCache.retained.
	maxRetained = 2 << 20
)

func newBlockCache(limit int64, memory func(int64)) *blockCache {
	c := &blockCache{limit: limit, memory: memory}
	c.head.prev, c.head.next = &c.head, &c.head
	return c
}

func (s *blockSlot) cached() bool { return s.next != nil }

func (s *blockSlot) unlink() {
	s.prev.next, s.next.prev = s.next, s.prev
	s.prev, s.next = nil, nil
}

// touch makes a cached block the most recently used.
func (c *blockCache) touch(s *blockSlot) {
	if c.head.next != s && !c.aside {
		s.unlink()
		c.front(s)
	}
}

func (c *blockCache) front(s *blockSlot) {
	s.prev, s.next = &c.head, c.head.next
	s.prev.next, s.next.prev = s, s
}

// put caches k in s, which is not cached.
func (c *blockCache) put(s *blockSlot, k *block) {
	c.forget(s)
	s.k, s.size = k, int64(len(k.b))+cachedOverhead
	if c.aside {
		c.retain(s)
		return
	}
	c.front(s)
	delta := s.size
	for c.held+delta > c.limit && c.head.prev != s {
		old := c.head.prev
		old.unlink()
		delta -= old.size
		c.retain(old)
	}
	c.held += delta
	c.memory(delta)
}

// retain keeps the block of a slot that is not cached, if there is space for it.
func (c *blockCache) retain(s *blockSlot) {
	if s.k != nil && c.retained+s.size <= maxRetained {
		c.retained += s.size
	} else {
		s.k = nil
	}
}

// forget drops the block of a slot. A cached slot stays accounted until it is evicted.
func (c *blockCache) forget(s *blockSlot) {
	if s.k != nil && !s.cached() {
		c.retained -= s.size
	}
	s.k = nil
}

// drop evicts everything.
func (c *blockCache) drop() {
	c.memory(-c.held)
	c.held = 0
	for s := c.head.next; s != &c.head; s = c.head.next {
		s.unlink()
		s.k = nil
	}
}

// Aside runs fn, whose reads do not change what the engine keeps in memory: for observers
// from outside, and must not make later reads faster.
func (e *Engine) Aside(fn func()) {
	e.cache.aside = true
	defer func() { e.cache.aside = false }()
	fn()
}
