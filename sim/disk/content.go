package disk

import (
	"slices"

	"simulacrum/internal/base/fsmodel"
)

// SectorSize is the unit, in bytes, that the medium writes atomically: after a
// power loss a sector is wholly old or wholly new.
const SectorSize = fsmodel.SectorSize

// PageSize is the unit, in bytes, in which space is allocated and accounted.
const PageSize = fsmodel.PageSize

const sectorsPerPage = PageSize / SectorSize

// content is what one file holds: the page cache, and beside it whatever is
// needed to know what the medium holds.
//
// The page cache is complete; the medium is described by difference. Only a
// sector that is dirty has an entry, which keeps the image that is durable. Thus
// a write costs one saved image a sector, a sync costs one step a dirty sector,
// and a clean file costs nothing beyond its bytes. The mirror design, a second
// copy of the file that each sync refreshes, is simpler and makes a log of n
// synced appends cost n² bytes.
//
// A file that is cut keeps its pages, which read as zeros, until a sync has made that
// durable: see cut.go.
type content struct {
	pages       []page
	allocated   int64  // pages whose data is not nil
	size        int64  // bytes, as the page cache has it
	durableSize int64  // bytes, as the medium has it; <= size unless the file was cut
	sized       uint64 // number of syncs begun when that size was
	cut         cut
	// dueSize is the size at the last sync or truncation, which even a sync of a range makes durable.
	dueSize int64

	// These are used with Config.Ordered.
	writesBack bool // see writeback.go
	earlySizes []earlySize
	// The journal's next sequence number at the last truncation, and when the file last grew or got a page.
	truncatedSeq, grownSeq uint64
	grownAt                int64 // the offset of that write

	gen   uint64        // number of syncs begun
	fresh int64         // sectors written since the last sync began
	dirty []dirtySector // in the order in which they became dirty

	modified int64 // wall time of the last write, ns since 1970
	images   *imagePool
	sharing  bool // WriteShared is running
}

// page is PageSize bytes of cache. slot[i] is 0 when sector i is clean, and
// otherwise 1 + the index of its entry in content.dirty.
type page struct {
	data   *[PageSize]byte // nil: a hole, reads as zeros
	slot   [sectorsPerPage]int32
	loaded int64 // pageCache.clock when the page last entered a limited cache
	shared bool  // data belongs to the caller of WriteShared: see own
}

// dirtySector describes a sector whose durable image is not (known to be) what
// the cache holds.
type dirtySector struct {
	index int64
	// gen is content.gen at the last write. Syncs with a mark >= gen cover it.
	gen uint64
	// lost: the sync that covered the sector failed. The kernel has marked it
	// clean, so no later sync writes it, unless it is written again.
	lost bool
	old  *image // what is durable; nil: zeros
	// versions are older contents that syncs in flight are writing, oldest first.
	versions *image
}

// image is the content of one sector at a past moment.
type image struct {
	bytes [SectorSize]byte
	gen   uint64 // generation of its last write
	next  *image
	cut   uint32 // cut.number when it was saved
	early bool   // no sync writes it: see writeback.go
}

// imagePool recycles images, because a log rewrites its last sector at every
// append. One pool serves one volume: simulations share nothing.
type imagePool struct {
	free  *image
	pages []*[PageSize]byte // of removed files: see recycle.go
	dirty []dirtySector     // an empty list that a clean file gave up, for the next large write
}

func (l *imagePool) get() *image {
	if m := l.free; m != nil {
		l.free, m.next = m.next, nil
		return m
	}
	return new(image)
}

// put returns a whole chain.
func (l *imagePool) put(m *image) {
	for m != nil {
		next := m.next
		m.next, l.free = l.free, m
		m = next
	}
}

// mark is the moment at which a sync was called: what it covers.
type mark struct {
	gen   uint64
	size  int64
	bytes int64 // that the device must write
	call  fsmodel.Sync
}

// sectorBytes is the cached content of a sector of an allocated page.
func (pg *page) sectorBytes(index int64) []byte {
	pg.own() // callers may change it
	at := index % sectorsPerPage * SectorSize
	return pg.data[at : at+SectorSize : at+SectorSize]
}

// room is how many of the n bytes at off can be written when no more than free
// pages may be allocated.
func (c *content) room(off int64, n int, free int64) int {
	if free >= int64(n)/PageSize+2 {
		return n
	}
	for at := off; at < off+int64(n); at = (at/PageSize + 1) * PageSize {
		if i := at / PageSize; i < int64(len(c.pages)) && c.pages[i].data != nil {
			continue
		}
		if free--; free < 0 {
			return int(at - off)
		}
	}
	return n
}

// write puts p into the cache at off and returns how many pages it allocated.
func (c *content) write(p []byte, off int64) (allocated int64) {
	if len(p) == 0 {
		return 0
	}
	end := off + int64(len(p))
	if c.writesBack && end > c.size {
		c.rememberGrowth(off, end)
	}
	if need := int((end+PageSize-1)/PageSize) - len(c.pages); need > 0 {
		c.pages = append(c.pages, make([]page, need)...)
	}
	if len(p) > PageSize {
		c.dirty = c.images.growDirty(c.dirty, len(p)/SectorSize+2)
	}
	for len(p) > 0 {
		pg := &c.pages[off/PageSize]
		at := int(off % PageSize)
		n := min(len(p), PageSize-at)
		if pg.own(); pg.data == nil {
			if pg.shared = c.sharing && n == PageSize; pg.shared {
				pg.data = (*[PageSize]byte)(p)
			} else {
				pg.data = c.images.newPage(off%PageSize == 0 && len(p) >= PageSize && off >= c.size)
			}
			allocated++
		}
		for s := off / SectorSize; s <= (off+int64(n)-1)/SectorSize; s++ {
			c.touch(pg, s)
		}
		if !pg.shared {
			copy(pg.data[at:], p[:n])
		}
		p, off = p[n:], off+int64(n)
	}
	c.size = max(c.size, end)
	c.allocated += allocated
	return allocated
}

// touch notes that a sector is about to be overwritten.
func (c *content) touch(pg *page, index int64) {
	k := pg.slot[index%sectorsPerPage]
	if k == 0 {
		e := dirtySector{index: index, gen: c.gen}
		if index*SectorSize < c.size { // beyond the end there are only zeros
			e.old = c.save(pg, index, 0)
		}
		c.dirty = append(c.dirty, e)
		pg.slot[index%sectorsPerPage] = int32(len(c.dirty))
		c.fresh++
		return
	}
	e := &c.dirty[k-1]
	if e.gen == c.gen && !e.lost {
		if c.writesBack {
			c.rememberVersion(pg, e)
		}
		return
	}
	if !e.lost { // a sync in flight is writing the content as it is now
		last := &e.versions
		for *last != nil {
			last = &(*last).next
		}
		*last = c.save(pg, index, e.gen)
	}
	e.lost, e.gen = false, c.gen
	c.fresh++
}

func (c *content) save(pg *page, index int64, gen uint64) *image {
	m := c.images.get()
	m.gen, m.cut, m.early = gen, c.cut.number, false
	copy(m.bytes[:], pg.sectorBytes(index))
	return m
}

// readAt copies cached bytes into p and returns how many there were.
func (c *content) readAt(p []byte, off int64) int {
	if off >= c.size {
		return 0
	}
	p = p[:min(int64(len(p)), c.size-off)]
	total := len(p)
	for len(p) > 0 {
		at := int(off % PageSize)
		n := min(len(p), PageSize-at)
		if i := off / PageSize; i < int64(len(c.pages)) && c.pages[i].data != nil {
			copy(p[:n], c.pages[i].data[at:])
		} else {
			clear(p[:n])
		}
		p, off = p[n:], off+int64(n)
	}
	return total
}

// begin marks the moment of a sync. Later writes are not covered by it.
func (c *content) begin(call fsmodel.Sync) mark {
	c.dueSize = min(c.size, max(c.dueSize, call.CoveredSize(c.size)))
	sectors := c.fresh
	if call.Length > 0 {
		sectors = min(sectors, call.Length/SectorSize+2) // both ends may be partial
	}
	m := mark{gen: c.gen, size: c.dueSize, bytes: sectors * SectorSize, call: call}
	c.gen++
	c.fresh -= sectors
	return m
}

// maxIdleDirty bounds the capacity of content.dirty in a clean file. A table is written once, and
// would keep a tenth of its size there.
const maxIdleDirty = 1024

// complete makes durable what m covers. Syncs may complete in any order. It returns how many pages
// are free now.
func (c *content) complete(m mark) (freed int64) {
	coversCut := c.cut.pending && m.gen >= c.cut.gen
	keep := c.dirty[:0]
	for i := range c.dirty {
		e := c.dirty[i]
		inRange := m.call.CoversData(e.index * SectorSize)
		if !inRange && coversCut {
			c.applyCut(&e)
		}
		if inRange && !e.lost && e.gen <= m.gen {
			c.clean(&e)
			continue
		}
		for v := e.versions; inRange && v != nil && v.gen <= m.gen; v = e.versions {
			c.images.put(e.old)
			e.old, e.versions, v.next = v, v.next, nil
		}
		keep = append(keep, e)
		*c.slot(e.index) = int32(len(keep))
	}
	clear(c.dirty[len(keep):])
	if c.dirty = keep; len(keep) == 0 && cap(keep) > maxIdleDirty {
		c.dirty = nil
		c.images.keepDirty(keep)
	}
	if m.gen+1 >= c.sized {
		c.durableSize, c.sized = m.size, m.gen+1
	}
	c.earlySizes = slices.DeleteFunc(c.earlySizes, func(s earlySize) bool {
		isPending := m.call.Length > 0 && m.size < s.size && s.size <= c.size
		return s.gen <= m.gen && !isPending
	})
	if coversCut {
		c.cut.pending = false
		return c.release()
	}
	return 0
}

// clean forgets what was known of a dirty sector, whose entry the caller removes.
func (c *content) clean(e *dirtySector) {
	*c.slot(e.index) = 0
	c.images.put(e.old)
	c.images.put(e.versions)
}

// fail gives up what m covers, as kernels do: it counts as clean from now on, and
// yet the medium may still hold the old. The size is metadata, which stays due:
// a later sync makes it durable, with the lost sectors inside it.
func (c *content) fail(m mark) {
	for i := range c.dirty {
		e := &c.dirty[i]
		if e.gen <= m.gen && m.call.CoversData(e.index*SectorSize) {
			e.lost = true
		}
	}
}

func (c *content) slot(index int64) *int32 {
	return &c.pages[index/sectorsPerPage].slot[index%sectorsPerPage]
}

// durable is a copy of what the medium is sure to hold.
func (c *content) durable() []byte {
	all := max(c.size, c.durableSize)
	b := make([]byte, all)
	c.readAt(b, 0)
	for i := range c.dirty {
		e := &c.dirty[i]
		part := b[min(e.index*SectorSize, all):min((e.index+1)*SectorSize, all)]
		if e.old == nil {
			clear(part)
		} else {
			copy(part, e.old.bytes[:])
		}
	}
	return b[:c.durableSize]
}
