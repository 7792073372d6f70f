package guest

import (
	"cmp"
	"slices"

	"github.com/tetratelabs/wazero/api"
)

const (
	addressSpaceSize = 1 << 32
	// regionAlignment is the page size of WebAssembly.
	regionAlignment = 64 << 10
)

// region is a range of a program's memory.
type region struct{ at, size uint64 }

func (r region) end() uint64 { return r.at + r.size }

// addressSpace allocates the memory of mappings. The program's runtime supplies it from outside
// of its heap, so that mappings do not delay garbage collection. Free memory is zero.
type addressSpace struct {
	free []region // sorted by address, and not adjacent
}

// allocate takes the first free region that is large enough.
func (s *addressSpace) allocate(size uint64) (_ region, ok bool) {
	i := slices.IndexFunc(s.free, func(r region) bool { return r.size >= size })
	if i < 0 {
		return region{}, false
	}
	taken := region{s.free[i].at, size}
	if s.free[i] = (region{taken.end(), s.free[i].size - size}); s.free[i].size == 0 {
		s.free = slices.Delete(s.free, i, i+1)
	}
	return taken, true
}

// release adds a region to the free ones, and merges it with its neighbors.
func (s *addressSpace) release(r region) {
	i, _ := slices.BinarySearchFunc(s.free, r, func(a, b region) int { return cmp.Compare(a.at, b.at) })
	j := i
	if j < len(s.free) && s.free[j].at == r.end() {
		r.size += s.free[j].size
		j++
	}
	if i > 0 && s.free[i-1].end() == r.at {
		i--
		r = region{s.free[i].at, s.free[i].size + r.size}
	}
	s.free = slices.Replace(s.free, i, j, r)
}

// available returns the free bytes, including those by which the memory can still grow.
func (s *addressSpace) available(m api.Memory) uint64 {
	n := addressSpaceSize - uint64(m.Size())
	for _, r := range s.free {
		n += r.size
	}
	return n
}

// addMapSpace(at, size) hands memory to the allocator of mappings.
func addMapSpace(g *guest, _ api.Memory, a []uint64) errno {
	g.kernel.space.release(region{a[0], a[1]})
	return 0
}
