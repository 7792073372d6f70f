package disk

import (
	"math/rand/v2"
	"slices"
)

// sectorRef is one sector of a file.
type sectorRef struct {
	file  *content
	index int64
}

// bytes returns the part of a durable sector that lies within its file.
func (s sectorRef) bytes() []byte {
	n := min(SectorSize, min(s.file.durableSize, s.file.size)-s.index*SectorSize)
	return s.file.pages[s.index/sectorsPerPage].sectorBytes(s.index)[:n]
}

// overlaps reports whether n bytes at off of the file touch the sector.
func (s sectorRef) overlaps(file *content, off int64, n int) bool {
	return s.file == file && n > 0 && off/SectorSize <= s.index && s.index*SectorSize < off+int64(n)
}

// durableSectors returns the clean sectors with durable bytes of the files that match the pattern.
func (d *Disk) durableSectors(pattern string) []sectorRef {
	var all []sectorRef
	seen := make(map[uint64]bool)
	d.volume.walk(func(name string, n *inode) bool {
		if n.dir != nil || seen[n.id] || !matches(pattern, name) {
			return true
		}
		seen[n.id] = true
		c := &n.file
		// The cache has no pages for a hole at the end of a file, nor beyond an unsynced truncation.
		end := min(c.durableSize, c.size, int64(len(c.pages))*PageSize)
		for s := int64(0); s*SectorSize < end; s++ {
			if pg := &c.pages[s/sectorsPerPage]; pg.data != nil && pg.slot[s%sectorsPerPage] == 0 {
				all = append(all, sectorRef{c, s})
			}
		}
		return true
	})
	return all
}

// takeSector removes a random sector from the list and returns it.
func takeSector(r *rand.Rand, list *[]sectorRef) sectorRef {
	all := *list
	i := r.IntN(len(all))
	s := all[i]
	all[i] = all[len(all)-1]
	*list = all[:len(all)-1]
	return s
}

// LostWrite makes syncs of files succeed without storing the sectors that they cover. The new size
// is stored. The sectors leave the cache, so the next read returns their previous content. Count is
// the number of syncs that lost data.
func (d *Disk) LostWrite(t Trigger) *Effect {
	return d.faults.add(&d.faults.lostWrite, &Effect{trigger: t})
}

// MisdirectedWrite makes syncs of files succeed after storing one of their sectors in the wrong
// place: over a random durable sector of any file. The right place keeps its previous content. The
// next read sees both. Count is the number of sectors that were misdirected.
func (d *Disk) MisdirectedWrite(t Trigger) *Effect {
	return d.faults.add(&d.faults.misdirectedWrite, &Effect{trigger: t})
}

// MisdirectedRead makes reads succeed with the bytes of another place: those that an earlier read
// of the same file and length asked for, or those from a random durable sector on, of any file.
// Nothing on the disk changes. Count is the number of such reads.
func (d *Disk) MisdirectedRead(t Trigger) *Effect {
	return d.faults.add(&d.faults.misdirectedRead, &Effect{trigger: t})
}

// UnreadableSectors makes up to count durable sectors of the files that match the pattern (as in
// Trigger) fail every read with EIO. A sector is readable again after Heal, or once it is
// overwritten as a whole, which makes a drive remap it. Count is the number of reads that failed.
func (d *Disk) UnreadableSectors(pattern string, count int) *Effect {
	e := &Effect{}
	for all := d.durableSectors(pattern); count > 0 && len(all) > 0; count-- {
		e.sectors = append(e.sectors, takeSector(d.faults.r, &all))
	}
	return d.faults.add(&d.faults.unreadable, e)
}

// covers reports whether a read touches an unreadable sector, and counts it.
func (l effects) covers(file *content, off int64, n int) bool {
	for _, e := range l {
		if slices.ContainsFunc(e.sectors, func(s sectorRef) bool { return s.overlaps(file, off, n) }) {
			e.count++
			return true
		}
	}
	return false
}

// remap forgets the unreadable sectors whose bytes a write has replaced.
func (l effects) remap(file *content, off int64, n int) {
	for _, e := range l {
		e.sectors = slices.DeleteFunc(e.sectors, func(s sectorRef) bool {
			start := s.index * SectorSize
			return s.overlaps(file, off, n) && off <= start && min(start+SectorSize, file.size) <= off+int64(n)
		})
	}
}

// dropWrites applies LostWrite and MisdirectedWrite to a sync that is about to succeed. It reports
// whether it marked sectors as lost, which the caller must then evict.
func (d *Disk) dropWrites(r *request) bool {
	f, c := &d.faults, &r.inode.file
	if len(f.lostWrite) == 0 && len(f.misdirectedWrite) == 0 {
		return false
	}
	var covered []*dirtySector
	for i := range c.dirty {
		if e := &c.dirty[i]; !e.lost && e.gen <= r.data.gen {
			covered = append(covered, e)
		}
	}
	switch {
	case len(covered) == 0:
		return false
	case f.lostWrite.hits(r.name):
		c.fail(r.data)
	case f.misdirectedWrite.hits(r.name):
		e := covered[f.r.IntN(len(covered))]
		e.lost = true
		if victims := d.durableSectors(""); len(victims) > 0 { // else it lands in free space
			copy(takeSector(f.r, &victims).bytes(), c.pages[e.index/sectorsPerPage].sectorBytes(e.index))
		}
	default:
		return false
	}
	d.volume.rotted = true
	return true
}

// misdirectRead applies MisdirectedRead to the bytes p, which were read from f at off.
func (d *Disk) misdirectRead(f *file, p []byte, off int64) {
	if len(p) == 0 || len(d.faults.misdirectedRead) == 0 {
		return
	}
	this := pastRead{&f.inode.file, off, len(p)}
	defer d.faults.remember(this)
	if !d.faults.misdirectedRead.hits(f.name) {
		return
	}
	d.volume.rotted = true
	clear(p) // what lies beyond the other file's end, or in free space
	// The data of another request is a whole valid block, which only a checksum of its place rejects.
	alike := slices.DeleteFunc(slices.Clone(d.faults.reads), func(o pastRead) bool {
		return o.file != this.file || o.length != len(p) || o == this
	})
	if len(alike) > 0 && d.faults.r.IntN(4) > 0 {
		o := alike[d.faults.r.IntN(len(alike))]
		o.file.readAt(p, o.off)
		return
	}
	right := sectorRef{&f.inode.file, off / SectorSize}
	if others := slices.DeleteFunc(d.durableSectors(""), func(s sectorRef) bool { return s == right }); len(others) > 0 {
		s := takeSector(d.faults.r, &others)
		s.file.readAt(p, s.index*SectorSize+off%SectorSize)
	}
}

// pastRead is a read that was made under MisdirectedRead.
type pastRead struct {
	file   *content
	off    int64
	length int
}

// maxPastReads is the number of reads that MisdirectedRead remembers.
const maxPastReads = 256

func (f *faults) remember(r pastRead) {
	if len(f.reads) == maxPastReads {
		f.reads = slices.Delete(f.reads, 0, maxPastReads/2)
	}
	f.reads = append(f.reads, r)
}
