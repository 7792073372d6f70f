package disk

// cut describes a truncation that is not yet durable.
//
// To the page cache, cutting a file writes zeros beyond its new end. On the medium it is one
// operation: after a power loss the file is as long as it was, with what it had there, or it ends
// where it was cut, whatever was appended since.
type cut struct {
	pending bool
	at      int64  // the least size since the file was last durable
	gen     uint64 // content.gen when it was cut last
}

// resize makes the file shorter, or longer by a hole.
func (c *content) resize(size int64) {
	for index := size / SectorSize; index*SectorSize < c.size; index++ {
		if index/sectorsPerPage >= int64(len(c.pages)) {
			break
		}
		pg := &c.pages[index/sectorsPerPage]
		if pg.data == nil {
			index |= sectorsPerPage - 1 // the rest of a hole
			continue
		}
		c.touch(pg, index)
		clear(pg.sectorBytes(index)[max(0, size-index*SectorSize):])
	}
	if size < c.durableSize {
		if !c.cut.pending || size < c.cut.at {
			c.cut.at = size
		}
		c.cut.pending, c.cut.gen = true, c.gen
	}
	c.size = size
}

// settleCut draws whether the medium has a cut that no sync covered.
func (c *content) settleCut(r chooser) (lost int) {
	if !c.cut.pending {
		return 0
	}
	c.cut.pending = false
	first := c.cut.at / SectorSize
	arrived := r.IntN(2) == 0
	keep := c.dirty[:0]
	for i := range c.dirty {
		e := c.dirty[i]
		if e.index >= first && !arrived {
			c.restore(e.index, e.old)
			c.clean(&e)
			lost++
			continue
		}
		if e.index >= first {
			c.images.put(e.versions)
			e.versions = nil
			if e.index == first && e.old != nil {
				clear(e.old.bytes[c.cut.at%SectorSize:])
			} else if e.old != nil {
				c.images.put(e.old)
				e.old = nil
			}
		}
		keep = append(keep, e)
		*c.slot(e.index) = int32(len(keep))
	}
	clear(c.dirty[len(keep):])
	c.dirty = keep
	if arrived {
		c.durableSize = min(c.durableSize, c.cut.at)
	} else {
		c.size = c.durableSize
	}
	return lost
}

// release frees the pages beyond the end of a file, and returns how many.
func (c *content) release() (freed int64) {
	for i := (c.size + PageSize - 1) / PageSize; i < int64(len(c.pages)); i++ {
		if pg := &c.pages[i]; pg.data != nil && pg.slot == [sectorsPerPage]int32{} {
			pg.data = nil
			freed++
		}
	}
	c.allocated -= freed
	return freed
}
