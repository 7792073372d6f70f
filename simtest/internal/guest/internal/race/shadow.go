package race

const (
	wordSize  = 8
	pageWords = 64
	pageSize  = wordSize * pageWords
	// maxCells is the number of accesses that are remembered for each word.
	maxCells = 8
)

// mode is the kind of an access. Two accesses conflict unless they share a bit.
type mode uint8

const (
	modeRead mode = 1 << iota
	modeAtomic
	modeWrite mode = 0
)

// cell is an access to some bytes of a word. It does not embed epoch, whose padding would grow it.
type cell struct {
	site  site
	slot  uint32
	time  uint16
	bytes uint8 // a mask
	mode  mode
}

func (c *cell) epoch() epoch { return epoch{c.slot, c.time} }

func (c *cell) conflicts(other *cell) bool { return c.bytes&other.bytes != 0 && c.mode&other.mode == 0 }

// subsumes reports whether every access that conflicts with other also conflicts with c.
func (c *cell) subsumes(other *cell) bool {
	return other.bytes&^c.bytes == 0 && c.mode&^other.mode == 0
}

// page is the shadow of pageSize bytes. Most words need one or two cells, so cell i of all words is
// in a layer that is allocated on first use.
type page struct {
	counts [pageWords]uint8
	layers [maxCells]*[pageWords]cell
	syncs  []syncObject
}

// syncObject is the clock that was released to the address of a lock, channel or atomic variable.
type syncObject struct {
	clock   clock
	address uint32
}

// shadow is what the detector knows about the memory of the process.
type shadow struct {
	pages     []*page
	watched   []bool            // by page
	elsewhere map[uint32]*clock // clocks at addresses that are not watched; looked up only
}

// watch adds a range to the memory that is checked.
func (s *shadow) watch(from, to uint64) {
	end := int((to + pageSize - 1) / pageSize)
	if more := end - len(s.pages); more > 0 {
		s.pages, s.watched = append(s.pages, make([]*page, more)...), append(s.watched, make([]bool, more)...)
	}
	for i := int(from / pageSize); i < end; i++ {
		s.watched[i] = true
	}
}

// page returns the page of an address, or nil if the address is not watched.
func (s *shadow) page(address uint64) *page {
	i := address / pageSize
	if i >= uint64(len(s.pages)) {
		return nil
	}
	if s.pages[i] == nil && s.watched[i] {
		s.pages[i] = new(page)
	}
	return s.pages[i]
}

// reset forgets the words that overlap a range, for memory that is allocated again.
func (s *shadow) reset(from, to uint64) {
	for to = min(to, uint64(len(s.pages))*pageSize); from < to; from += pageSize - from%pageSize {
		p := s.pages[from/pageSize]
		if p == nil {
			continue
		}
		end := min(to-from+from%pageSize, pageSize)
		clear(p.counts[from%pageSize/wordSize : (end+wordSize-1)/wordSize])
		for i := len(p.syncs) - 1; i >= 0; i-- {
			if at, last := uint64(p.syncs[i].address), len(p.syncs)-1; from <= at && at < to {
				p.syncs[i], p.syncs[last] = p.syncs[last], syncObject{}
				p.syncs = p.syncs[:last]
			}
		}
	}
}

// sync returns the clock at an address, which is valid until the next call. Memory that is not
// watched can synchronize too, such as an atomic variable in a mapped file.
func (s *shadow) sync(address uint32) *clock {
	p := s.page(uint64(address))
	if p == nil {
		if s.elsewhere[address] == nil {
			s.elsewhere[address] = new(clock)
		}
		return s.elsewhere[address]
	}
	for i := range p.syncs {
		if p.syncs[i].address == address {
			return &p.syncs[i].clock
		}
	}
	p.syncs = append(p.syncs, syncObject{address: address})
	return &p.syncs[len(p.syncs)-1].clock
}

// access checks and records an access to a range of memory.
func (d *Detector) access(g *goroutine, e *Event, m mode) {
	c := cell{slot: g.clock.now.slot, time: g.clock.now.time, mode: m}
	if c.time == 0 { // the context of timers
		return
	}
	for at, end := uint64(e.Address), e.end(); at < end; {
		n := min(wordSize-at%wordSize, end-at)
		c.bytes = uint8((1<<n - 1) << (at % wordSize))
		if p, word := d.shadow.page(at), at/wordSize%pageWords; p != nil && !p.has(word, &c) {
			if c.site == 0 {
				c.site = g.stack.site(d.stacks, e.PC)
			}
			d.accessWord(g, p, at, c)
		}
		at += n
	}
}

// has reports whether a word has an access of the same epoch that makes c redundant.
func (p *page) has(word uint64, c *cell) bool {
	for _, layer := range p.layers[:p.counts[word]] {
		if old := &layer[word]; old.slot == c.slot && old.time == c.time && old.subsumes(c) {
			return true
		}
	}
	return false
}

// accessWord compares an access with the earlier ones to its word, drops those that it makes
// redundant, and adds it.
func (d *Detector) accessWord(g *goroutine, p *page, address uint64, c cell) {
	word := address / wordSize % pageWords
	n := int(p.counts[word])
	for i := n - 1; i >= 0; i-- {
		old, drop := &p.layers[i][word], false
		switch {
		case old.site == c.site && old.epoch() == c.epoch() && old.mode == c.mode: // a loop over bytes
			c.bytes, drop = c.bytes|old.bytes, true
		case c.conflicts(old):
			if drop = c.subsumes(old); !g.clock.includes(old.epoch()) {
				d.found(address, c, *old)
				drop = true
			}
		case c.subsumes(old):
			// One free cell is enough, and widely shared words would cost many lookups.
			drop = old.slot == c.slot || n == int(p.counts[word]) && g.clock.includes(old.epoch())
		}
		if drop {
			n--
			*old = p.layers[n][word]
		}
	}
	if n == maxCells {
		p.layers[d.victim(p, word)][word] = c
		return
	}
	if p.layers[n] == nil {
		p.layers[n] = new([pageWords]cell)
	}
	p.layers[n][word], p.counts[word] = c, uint8(n+1)
}

// victim returns the cell to overwrite in a full word. It prefers reads, which conflict with less.
func (d *Detector) victim(p *page, word uint64) uint {
	for range maxCells + 1 {
		if d.evictions++; p.layers[d.evictions%maxCells][word].mode != modeWrite {
			break
		}
	}
	return d.evictions % maxCells
}
