package storage

import (
	"fmt"
	"slices"

	"github.com/cespare/xxhash/v2"
)

// filter is a blocked Bloom filter: all bits of a key lie in one cache line. It is stored as
//
//	line ... | u8 probes | u8 1 if the keys were cut to Options.Prefix, else 0
//
// The zero filter contains every key.
type filter struct {
	lines    []byte
	probes   int
	byPrefix bool
}

const (
	filterLine      = 64 // bytes
	maxFilterProbes = 14
)

func parseFilter(b []byte) (filter, error) {
	n := len(b) - 2
	if n < filterLine || n%filterLine != 0 {
		return filter{}, fmt.Errorf("filter of %d bytes", len(b))
	}
	if b[n] == 0 || b[n] > maxFilterProbes || b[n+1] > 1 {
		return filter{}, fmt.Errorf("filter with %d probes and flags %#x", b[n], b[n+1])
	}
	return filter{lines: b[:n], probes: int(b[n]), byPrefix: b[n+1] == 1}, nil
}

// line returns the cache line that the upper half of hash selects.
func (f *filter) line(hash uint64) *[filterLine]byte {
	i := (hash >> 32) * uint64(len(f.lines)/filterLine) >> 32
	return (*[filterLine]byte)(f.lines[i*filterLine:])
}

// nextBit returns a bit position within a line, and the state for the next probe.
func nextBit(state uint32) (bit, next uint32) { return state >> 23, state * 0x9e3779b9 }

func (f *filter) mayContain(hash uint64) bool {
	line, state := f.line(hash), uint32(hash)
	for range f.probes {
		var bit uint32
		if bit, state = nextBit(state); line[bit/8]&(1<<(bit%8)) == 0 {
			return false
		}
	}
	return true
}

// filterBuilder collects the hashes of a table's keys, because the size of the filter depends on
// their number.
type filterBuilder struct{ hashes []uint64 }

func (w *filterBuilder) add(hash uint64) {
	if n := len(w.hashes); n == 0 || w.hashes[n-1] != hash { // versions of a key are adjacent
		w.hashes = append(w.hashes, hash)
	}
}

func (w *filterBuilder) empty() bool { return len(w.hashes) == 0 }
func (w *filterBuilder) reset()      { w.hashes = w.hashes[:0] }

// finish returns the encoded filter, reusing the memory of buf.
func (w *filterBuilder) finish(buf []byte, bitsPerKey int, byPrefix bool) []byte {
	size := (len(w.hashes)*bitsPerKey/(8*filterLine) + 1) * filterLine
	buf = slices.Grow(buf[:0], size+2)[:size+2]
	clear(buf)
	// The best number of probes is ln 2 times the bits per key, and a little less within one line.
	f := filter{lines: buf[:size], probes: min(max(bitsPerKey*2/3, 1), maxFilterProbes)}
	for _, hash := range w.hashes {
		line, state := f.line(hash), uint32(hash)
		for range f.probes {
			var bit uint32
			bit, state = nextBit(state)
			line[bit/8] |= 1 << (bit % 8)
		}
	}
	buf[size] = byte(f.probes)
	if byPrefix {
		buf[size+1] = 1
	}
	return buf
}

func (e *Engine) filterHash(key []byte) uint64 {
	if e.opts.Prefix != nil {
		key = key[:e.opts.Prefix(key)]
	}
	return xxhash.Sum64(key)
}

// filterProbe is the key of a lookup. It is hashed at most once, when the first filter is reached.
type filterProbe struct {
	key    []byte
	hash   uint64
	hashed bool
}

// mayContain reports whether the table may have a put or a point deletion of the probe's key.
func (t *table) mayContain(p *filterProbe) bool {
	if t.filterAdmits(p) {
		return true
	}
	t.e.readStats().FilterSkips++
	return false
}

// filterAdmits is mayContain without the counter.
func (t *table) filterAdmits(p *filterProbe) bool {
	if t.filter.probes == 0 {
		return true
	}
	if !p.hashed {
		p.hash, p.hashed = t.e.filterHash(p.key), true
	}
	return t.filter.mayContain(p.hash)
}
