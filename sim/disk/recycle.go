package disk

import "slices"

// A log-structured engine removes files as fast as it writes new ones. The pages of removed files
// are therefore reused, once no power loss can bring those files back.

const (
	maxFreePages    = 8192    // of one volume; about what one compaction removes
	maxRemovedFiles = 64      // that wait for their removal to become durable
	maxSpareDirty   = 1 << 15 // capacity of imagePool.dirty
)

// newPage returns a page of unspecified content if the caller overwrites all of it, else of zeros.
func (l *imagePool) newPage(overwritten bool) *[PageSize]byte {
	n := len(l.pages)
	if n == 0 {
		return new([PageSize]byte)
	}
	data := l.pages[n-1]
	l.pages = l.pages[:n-1]
	if !overwritten {
		clear(data[:])
	}
	return data
}

// growDirty returns list with room for n more entries, in the spare list if that is large enough.
func (l *imagePool) growDirty(list []dirtySector, n int) []dirtySector {
	if need := len(list) + n; need > cap(list) && need <= cap(l.dirty) {
		list, l.dirty = append(l.dirty, list...), nil
	}
	return slices.Grow(list, n)
}

// keepDirty makes an empty list the spare one, unless that is larger.
func (l *imagePool) keepDirty(list []dirtySector) {
	if cap(l.dirty) < cap(list) && cap(list) <= maxSpareDirty {
		l.dirty = list
	}
}

// free releases the space of an inode that has lost its last name and its last handle.
func (v *volume) free(n *inode) {
	v.pages -= n.file.allocated
	if n.file.allocated > 0 && len(v.removed) < maxRemovedFiles {
		v.removed = append(v.removed, n)
	}
}

// recycle takes the pages of removed files if all directory operations are durable. A file that is
// still mapped, or has a sync in flight, is left to the garbage collector.
func (d *Disk) recycle() {
	v := d.volume
	if len(v.journal.ops) > 0 {
		return
	}
	for _, n := range v.removed {
		c := &n.file
		if len(d.maps) > 0 || len(c.dirty) > 0 || c.cut.pending {
			continue
		}
		for i := range c.pages {
			if pg := &c.pages[i]; pg.data != nil && !pg.shared && len(v.images.pages) < maxFreePages {
				v.images.pages = append(v.images.pages, pg.data)
			}
		}
		c.pages, c.size, c.allocated = nil, 0, 0
	}
	v.removed = nil
}
