package disk

import (
	"bytes"
	"slices"
	"syscall"
)

// mapping is memory of the process that stands for a part of a file, as after mmap with MAP_SHARED and PROT_WRITE.
//
// No call tells of a store to such memory. So the disk compares it with the cache whenever the difference could show: before a read,
// before a sync, and when the mapping or the process ends. From there on a changed sector is like any that was written and not synced.
type mapping struct {
	volume *volume
	inode  *inode
	off    int64
	memory func() []byte
}

// Map has what the process stores in memory() count as written to the file from off on, which is a multiple of SectorSize, until unmap is
// called or the process dies. The memory must hold what the file has there, and the caller copies its own writes to the file into it. Stores
// beyond the end of the file are dropped. They meet no write error and no full disk, which a kernel could only tell by a signal.
func (f *file) Map(off int64, memory func() []byte) (unmap func(), err error) {
	if err = f.check(); err == nil && !f.write {
		err = syscall.EACCES
	} else if err == nil && (off < 0 || off%SectorSize != 0) {
		err = syscall.EINVAL
	}
	if err != nil {
		return nil, f.fail("mmap", err)
	}
	d := f.mount.disk
	m := &mapping{d.volume, f.inode, off, memory}
	d.maps = append(d.maps, m)
	return func() {
		if i := slices.Index(d.maps, m); i >= 0 {
			d.absorb(m, 0, maxSize)
			d.maps = slices.Delete(d.maps, i, i+1)
		}
	}, nil
}

// absorbFile brings the bytes of a file between two offsets up to date with its mappings.
func (d *Disk) absorbFile(n *inode, from, to int64) {
	for _, m := range d.maps {
		if m.inode == n {
			d.absorb(m, from, to)
		}
	}
}

// unmapAll ends the mappings of a process that is gone: the kernel keeps its pages.
func (d *Disk) unmapAll() {
	for _, m := range d.maps {
		d.absorb(m, 0, maxSize)
	}
	d.maps = nil
}

// absorb writes the sectors between two offsets that differ in the mapping's memory.
func (d *Disk) absorb(m *mapping, from, to int64) {
	if m.volume != d.volume { // the disk was lost
		return
	}
	memory := m.memory()
	to = min(to, m.off+int64(len(memory)), m.inode.file.size)
	var cached [PageSize]byte
	for at := max(from-from%SectorSize, m.off); at < to; at += PageSize {
		page := memory[at-m.off : min(at+PageSize, to)-m.off]
		m.inode.file.readAt(cached[:len(page)], at)
		if bytes.Equal(page, cached[:len(page)]) {
			continue
		}
		for i := 0; i < len(page); i += SectorSize {
			end := min(i+SectorSize, len(page))
			if !bytes.Equal(page[i:end], cached[i:end]) {
				d.volume.write(m.inode, page[i:end], at+int64(i))
				d.wrote(m.inode, at+int64(i), page[i:end])
			}
		}
	}
}
