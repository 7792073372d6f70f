package guest

import (
	"bytes"
	"slices"

	"github.com/tetratelabs/wazero/api"
)

// mapping is a part of a file that the program has as memory.
type mapping struct {
	file   uint64
	from   int64  // in the file
	n      int64  // bytes
	memory uint64 // where the program has it
	open   *file  // keeps the file's handle when the program closes its descriptor
	unmap  func() // tells the disk; nil: the program only reads it
}

// mapper is a file of a disk that takes over what is stored in memory.
type mapper interface {
	Map(off int64, memory func() []byte) (unmap func(), err error)
}

// mapStep is how much of a file is read at once to map it.
const mapStep = 1 << 20

var zeros [4096]byte

// mapFile(fd, offset, at, n) maps for reading.
func mapFile(g *guest, m api.Memory, a []uint64) errno { return g.addMap(m, a, false) }

// mapWritable(fd, offset, at, n) maps for reading and writing.
func mapWritable(g *guest, m api.Memory, a []uint64) errno { return g.addMap(m, a, true) }

func (g *guest) addMap(m api.Memory, a []uint64, write bool) errno {
	f := g.regular(a[0])
	if f == nil {
		return eBADF
	}
	v := mapping{file: f.id, from: int64(a[1]), n: int64(a[3]), memory: a[2]}
	for _, o := range g.maps { // a store to one of two copies would not show in the other
		if o.file == v.file && o.from < v.from+v.n && v.from < o.from+o.n && (write || o.unmap != nil) {
			return eNOTSUP
		}
	}
	if e := g.fill(m, f, a); e != 0 {
		return e
	}
	if write {
		disk, ok := f.handle.(mapper)
		if !ok {
			return eNOTSUP
		}
		var err error
		if v.unmap, err = disk.Map(v.from, func() []byte { return view(m, v.memory, uint64(v.n)) }); err != nil {
			return g.failed(err)
		}
	}
	v.open = f.duplicate()
	g.maps = append(g.maps, v)
	return 0
}

// fill(fd, offset, at, n) reads a file into memory that is zero. Its pages take room only once something is in them: databases map far more than
// they have.
func (g *guest) fill(m api.Memory, f *file, a []uint64) errno {
	buf := make([]byte, min(a[3], mapStep))
	for done := uint64(0); done < a[3]; {
		part := buf[:min(a[3]-done, mapStep)]
		n, err := f.readAt(part, int64(a[1]+done))
		if err != nil {
			return g.failed(err)
		}
		for from := 0; from < n; from += len(zeros) {
			if page := part[from:min(from+len(zeros), n)]; !bytes.Equal(page, zeros[:len(page)]) {
				copy(view(m, a[2]+done+uint64(from), uint64(len(page))), page)
			}
		}
		if n < len(part) {
			break
		}
		done += uint64(n)
	}
	return 0
}

// mapAt is the index of the mapping that begins at an address, or -1.
func (g *guest) mapAt(memory uint64) int {
	return slices.IndexFunc(g.maps, func(v mapping) bool { return v.memory == memory })
}

// unmapFile(at)
func unmapFile(g *guest, _ api.Memory, a []uint64) errno {
	i := g.mapAt(a[0])
	if i < 0 {
		return eINVAL
	}
	v := g.maps[i]
	g.maps = slices.Delete(g.maps, i, i+1)
	if v.unmap != nil {
		v.unmap()
	}
	return g.failed(v.open.release())
}

// mapOpen(at, *fd) opens the file of a mapping once more, to sync it or to map it anew.
func mapOpen(g *guest, m api.Memory, a []uint64) errno {
	i := g.mapAt(a[0])
	if i < 0 {
		return eINVAL
	}
	return g.add(m, a[1], g.maps[i].open.duplicate())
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
	if f.others == nil {
		f.others = new(int)
	}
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

// mapped shows what was written to a file where the program has mapped it.
func (g *guest) mapped(m api.Memory, id uint64, p []byte, at int64) {
	for _, v := range g.maps {
		from, to := max(at, v.from), min(at+int64(len(p)), v.from+v.n)
		if v.file == id && from < to {
			copy(view(m, v.memory+uint64(from-v.from), uint64(to-from)), p[from-at:to-at])
		}
	}
}

// mappedZeros is mapped for what was cut off a file.
func (g *guest) mappedZeros(m api.Memory, id uint64, from, to int64) {
	for _, v := range g.maps {
		from, to := max(from, v.from), min(to, v.from+v.n)
		if v.file == id && from < to {
			clear(view(m, v.memory+uint64(from-v.from), uint64(to-from)))
		}
	}
}
