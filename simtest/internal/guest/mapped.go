package guest

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/tetratelabs/wazero/api"

	"simulacrum/internal/base/fsmodel"
)

// mapping is memory that holds a copy of a part of a file, or anonymous memory.
//
// Storage engines map far more than a file has, so that it can grow, and a guest has only 4 GiB.
// Linux forbids access beyond the end of the file. A large mapping therefore gets memory only for
// the file and some growth, and the rest of the program's slice overlaps other memory.
type mapping struct {
	memory uint64 // the address
	length int64  // that the program asked for
	backed int64  // the part of length that has memory
	flags  mapFlags
	region *mappedRegion // nil: the program has allocated the memory

	open  *file  // nil unless the mapping shares a file; keeps the file's handle open
	from  int64  // the offset in that file
	unmap func() // ends the disk's watch for stores; nil: the program only reads
}

// mappedRegion is the memory of one mapping, and of later ones of the same bytes.
type mappedRegion struct {
	region
	users    int
	dirtyEnd uint64 // the memory is zero from this address on
}

type mapFlags uint64

const (
	mapWrite mapFlags = 1 << iota
	mapPrivate
	mapAnonymous
)

// growthShare is the inverse of the share of the free address space that one mapping may reserve
// for the growth of its file.
const growthShare = 8

// mapper is a file of a disk that takes over what is stored in memory.
type mapper interface {
	Map(off int64, memory func() []byte) (unmap func(), err error)
}

// mapStep is how much of a file is read at once to map it.
const mapStep = 1 << 20

var zeros [4096]byte

func (v *mapping) shares(id uint64) bool { return v.open != nil && v.open.id == id }

// overlaps reports whether both mappings have memory for some offset.
func (v *mapping) overlaps(o *mapping) bool {
	return o.from < v.from+v.backed && v.from < o.from+o.backed
}

// mmap(fd, offset, length, flags, *result) writes the address of a new mapping. If it returns EAGAIN,
// the result is the size of a region that the program must pass to addMapSpace before it retries.
func mmap(g *guest, m api.Memory, a []uint64) errno {
	v := mapping{from: int64(a[1]), length: int64(a[2]), backed: int64(a[2]), flags: mapFlags(a[3])}
	var f *file
	if v.flags&mapAnonymous == 0 {
		f = g.file(a[0])
		if e := g.planMap(m, f, &v); e != 0 {
			return e
		}
		if e := g.injectedError("mmap", f.path, f.id); e != 0 {
			return e
		}
	}
	if v.region == nil {
		size := (uint64(v.backed) + regionAlignment - 1) &^ (regionAlignment - 1)
		r, ok := g.kernel.space.allocate(size)
		if !ok && size >= addressSpaceSize-uint64(m.Size()) {
			g.reportLimit(LimitMemory, fmt.Sprintf("a mapping of %d MiB", size>>20))
			return eNOMEM
		} else if !ok {
			binary.LittleEndian.PutUint64(view(m, a[4], 8), size)
			return eAGAIN
		}
		v.memory, v.region = r.at, &mappedRegion{region: r, dirtyEnd: r.at}
	}
	v.region.users++
	binary.LittleEndian.PutUint64(view(m, a[4], 8), v.memory)
	e := g.addMap(m, f, v)
	if e != 0 {
		g.releaseRegion(m, v.region)
	}
	return e
}

// planMap checks a mapping of a file and decides how much of it gets memory. If another mapping
// has its bytes and either can write, they share that memory, so that both see all stores.
func (g *guest) planMap(m api.Memory, f *file, v *mapping) errno {
	switch {
	case f == nil:
		return eBADF
	case f.kind != regular:
		return eNODEV
	case f.denied&readAccess != 0, f.denied&writeAccess != 0 && v.flags == mapWrite:
		return eACCES
	}
	s, err := f.status()
	if err != nil {
		return g.failed(err)
	}
	growth := int64(g.kernel.space.available(m) / growthShare)
	v.backed = min(v.length, max(0, s.size-v.from)+growth)
	if o := g.conflictingMap(f, v); o != nil && o.from <= v.from && v.from+v.backed <= o.from+o.backed {
		v.memory, v.region = o.memory+uint64(v.from-o.from), o.region
	}
	return 0
}

// conflictingMap returns a mapping with another copy of some bytes of v, if a store to one of the
// two would have to show in the other.
func (g *guest) conflictingMap(f *file, v *mapping) *mapping {
	for i := range g.maps {
		o := &g.maps[i]
		if o.shares(f.id) && o.overlaps(v) && o.flags|v.flags == mapWrite && (v.region == nil || v.region != o.region) {
			return o
		}
	}
	return nil
}

// addMap fills the memory of a mapping and registers it. f is nil for anonymous memory.
func (g *guest) addMap(m api.Memory, f *file, v mapping) errno {
	if f != nil {
		if g.conflictingMap(f, &v) != nil {
			return g.unsupported("mmap of a part of " + f.path + " that partly overlaps another mapping, if either is writable")
		}
		if err := v.fill(m, f); err != nil {
			return g.failed(err)
		}
	}
	if v.flags&mapWrite != 0 {
		v.markDirty(v.backed)
	}
	if v.flags == mapWrite {
		disk, ok := f.handle.(mapper)
		if !ok {
			return g.unsupported("a writable mapping without a simulated disk")
		}
		var err error
		if v.unmap, err = disk.Map(v.from, func() []byte { return view(m, v.memory, uint64(v.backed)) }); err != nil {
			return g.failed(err)
		}
	}
	if v.flags&^mapWrite == 0 {
		v.open = f.duplicate()
	}
	g.maps = append(g.maps, v)
	return 0
}

// markDirty records that the first n bytes of the mapping may not be zero.
func (v *mapping) markDirty(n int64) {
	if v.region != nil {
		v.region.dirtyEnd = max(v.region.dirtyEnd, v.memory+uint64(n))
	}
}

// fill reads the file into the mapping. It skips pages of zeros, which then take no host memory.
func (v *mapping) fill(m api.Memory, f *file) error {
	buf := make([]byte, min(v.backed, mapStep))
	for done := int64(0); done < v.backed; {
		n, err := f.readAt(buf[:min(v.backed-done, mapStep)], v.from+done)
		if err != nil || n == 0 {
			return err
		}
		for page := range slices.Chunk(buf[:n], len(zeros)) {
			if !bytes.Equal(page, zeros[:len(page)]) {
				copy(view(m, v.memory+uint64(done), uint64(len(page))), page)
			}
			done += int64(len(page))
		}
		v.markDirty(done)
	}
	return nil
}

// releaseRegion clears and frees a region when its last mapping ends.
func (g *guest) releaseRegion(m api.Memory, r *mappedRegion) {
	if r.users--; r.users > 0 {
		return
	}
	clearPages(view(m, r.at, r.dirtyEnd-r.at))
	g.kernel.space.release(r.region)
}

// clearPages clears memory without making the host allocate pages that were never written.
func clearPages(memory []byte) {
	for page := range slices.Chunk(memory, len(zeros)) {
		if !bytes.Equal(page, zeros[:len(page)]) {
			clear(page)
		}
	}
}

// discardPages(at, length) implements MADV_DONTNEED, which drops the stores to private memory.
func discardPages(g *guest, m api.Memory, a []uint64) errno {
	const pageSize = uint64(len(zeros))
	switch i := g.mapAround(a[0]); {
	case a[0]%pageSize != 0:
		return eINVAL
	case a[1] == 0:
	case i < 0 || g.maps[i].flags == mapWrite|mapPrivate:
		return g.unsupported("MADV_DONTNEED on the heap or on a private copy of a file")
	case g.maps[i].flags == mapWrite|mapPrivate|mapAnonymous:
		clearPages(view(m, a[0], min((a[1]+pageSize-1)&^(pageSize-1), g.maps[i].region.end()-a[0])))
	}
	return 0
}

// mapAround returns the index of a mapping that contains an address, or -1.
func (g *guest) mapAround(at uint64) int {
	return slices.IndexFunc(g.maps, func(v mapping) bool { return v.memory <= at && at < v.memory+uint64(v.backed) })
}

// munmap(at, length) ends a whole mapping. Mappings that share memory are indistinguishable, so it
// ends a read-only one first: a writable one can stand in for it.
func munmap(g *guest, m api.Memory, a []uint64) errno {
	found := -1
	for i, v := range g.maps {
		if v.memory == a[0] && v.length == int64(a[1]) && (found < 0 || v.unmap == nil) {
			found = i
		}
	}
	return g.removeMap(m, found)
}

func (g *guest) removeMap(m api.Memory, i int) errno {
	if i < 0 {
		return eINVAL
	}
	v := g.maps[i]
	g.maps = slices.Delete(g.maps, i, i+1)
	if v.unmap != nil {
		v.unmap()
	}
	if v.region != nil {
		g.releaseRegion(m, v.region)
	}
	if v.open == nil {
		return 0
	}
	return g.failed(v.open.release())
}

// mapOpen(at, *fd) is mapOpenRange for the whole file.
func mapOpen(g *guest, m api.Memory, a []uint64) errno {
	return mapOpenRange(g, m, []uint64{a[0], 0, a[1]})
}

// mapOpenRange(at, length, *fd) opens the file of a shared mapping, to sync it or to map it again.
// The descriptor is positioned at the mapping's offset, and writable if the mapping is. Unless the
// length is 0, a sync of it covers only the given memory.
func mapOpenRange(g *guest, m api.Memory, a []uint64) errno {
	i := g.mapAround(a[0])
	if i < 0 {
		return eNOMEM
	}
	v := g.maps[i]
	if v.open == nil {
		return eNODEV
	}
	f := v.open.duplicate()
	if f.pos = v.from; v.unmap == nil {
		f.denied = writeAccess
	}
	if a[1] > 0 {
		f.syncOnly = fsmodel.Sync{DataOnly: true, Offset: v.from + int64(a[0]-v.memory), Length: int64(a[1])}
	}
	return g.add(m, a[2], f)
}

// endMaps has the disk take over what is stored in mapped memory. Engines call it before they free that memory, however the program ends.
func (g *guest) endMaps() {
	for _, v := range g.maps {
		if v.unmap != nil {
			v.unmap()
		}
	}
}

// duplicate is another user of a regular file's handle.
func (f *file) duplicate() *file {
	f.others = cmp.Or(f.others, new(int))
	*f.others++
	return &file{kind: regular, path: f.path, id: f.id, handle: f.handle, others: f.others}
}

// release closes the handle if f is its last user.
func (f *file) release() error {
	if f.others != nil && *f.others > 0 {
		*f.others--
		return nil
	}
	return f.handle.Close()
}

// checkGrowth refuses to let a file grow into the part of a mapping that has no memory.
func (g *guest) checkGrowth(f *file, size int64) error {
	for _, v := range g.maps {
		if v.shares(f.id) && v.backed < v.length && size > v.from+v.backed {
			g.reportLimit(LimitMemory, fmt.Sprintf("%s grows beyond the first %d MiB of a mapping of %d MiB", f.path, v.backed>>20, v.length>>20))
			return errAddressSpace
		}
	}
	return nil
}

// mapped copies a write to a file into its mappings.
func (g *guest) mapped(m api.Memory, id uint64, p []byte, at int64) {
	for _, v := range g.maps {
		from, to := max(at, v.from), min(at+int64(len(p)), v.from+v.backed)
		if v.shares(id) && from < to {
			copy(view(m, v.memory+uint64(from-v.from), uint64(to-from)), p[from-at:to-at])
			v.markDirty(to - v.from)
		}
	}
}

// mappedZeros clears a truncated range of a file in its mappings.
func (g *guest) mappedZeros(m api.Memory, id uint64, from, to int64) {
	for _, v := range g.maps {
		from, to := max(from, v.from), min(to, v.from+v.backed)
		if v.shares(id) && from < to {
			clear(view(m, v.memory+uint64(from-v.from), uint64(to-from)))
		}
	}
}
