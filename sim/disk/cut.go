package disk

import (
	"cmp"
	"slices"

	"simulacrum/internal/base/fsmodel"
)

// cut describes a truncation that is not yet durable.
//
// To the page cache, cutting a file writes zeros beyond its new end. On the medium it is one
// operation: after a power loss the file is as long as it was, with what it had there, or it ends
// where it was cut, whatever was appended since. With Config.Ordered, the rest of the last page can
// reach the medium without the cut.
type cut struct {
	pending bool
	at      int64  // the least size since the file was last durable
	gen     uint64 // content.gen when it was cut last
	number  uint32 // counts how often pending was set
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
		if !c.cut.pending {
			c.cut.number++
		}
		if !c.cut.pending || size < c.cut.at {
			c.cut.at = size
		}
		c.cut.pending, c.cut.gen = true, c.gen
	}
	c.size, c.dueSize = size, size
	c.rememberSize(size)
}

// settleCut draws whether the medium has a cut that no sync covered.
func (c *content) settleCut(r chooser) (lost int) {
	if !c.cut.pending {
		return 0
	}
	c.cut.pending = false
	first := c.cut.at / SectorSize
	if c.writesBack {
		first = fsmodel.ZeroedUpTo(c.cut.at) / SectorSize
	}
	arrived := r.IntN(2) == 0
	c.earlySizes = slices.DeleteFunc(c.earlySizes, func(s earlySize) bool { return (s.cut == c.cut.number) != arrived })
	keep := c.dirty[:0]
	for i := range c.dirty {
		e := c.dirty[i]
		if e.index >= first && !arrived {
			c.dropVersions(&e, func(v *image) bool { return !c.writesBack || v.cut == c.cut.number })
			c.restore(e.index, cmp.Or(e.pick(r), e.old))
			c.clean(&e)
			lost++
			continue
		}
		if arrived {
			if !c.writesBack && e.index >= first {
				c.dropVersions(&e, func(*image) bool { return true })
			}
			c.applyCut(&e)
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

// applyCut clears what the cut has removed from the older contents of a sector.
func (c *content) applyCut(e *dirtySector) {
	kept := min(max(0, c.cut.at-e.index*SectorSize), SectorSize)
	if e.old != nil {
		clear(e.old.bytes[kept:])
	}
	for v := e.versions; v != nil; v = v.next {
		if v.cut != c.cut.number {
			clear(v.bytes[kept:])
		}
	}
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
