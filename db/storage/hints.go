package storage

import (
	"encoding/binary"
	"math/bits"
)

// hints is a hash index from each stem (Options.Stem) in a memtable to the node that was last
// inserted for it. The next key of that stem, and most lookups, belong beside that node, which
// saves a search of the skiplist and its cache misses. A stem without a hint has no key in the
// memtable.
//
// The table uses open addressing and stores only a 32-bit hash of each stem. Stems with the same
// hash share a hint, which costs a search and is otherwise harmless.
type hints struct {
	stem  func(key []byte) int
	slots []hint // a power of two of them, or none
	used  int
}

// hint is a slot of the table; the zero hint is free.
type hint struct{ hash, node uint32 }

const (
	minHints = 16
	hintSize = 8 // bytes
)

// at returns the node for the stem of key, or 0 if no key of that stem was inserted.
func (h *hints) at(key []byte) uint32 {
	if h.used == 0 {
		return 0
	}
	return h.find(h.hash(key)).node
}

// of returns the place of the node for the stem of key, which the caller must set. The place is
// valid until the next call.
func (h *hints) of(key []byte) *uint32 {
	if 4*h.used >= 3*len(h.slots) {
		old := h.slots
		h.slots = make([]hint, max(2*len(old), minHints))
		for _, s := range old {
			if s.hash != 0 {
				*h.find(s.hash) = s
			}
		}
	}
	hash := h.hash(key)
	s := h.find(hash)
	if s.hash == 0 {
		s.hash = hash
		h.used++
	}
	return &s.node
}

// find returns the slot that has the hash, or the free one where it belongs.
func (h *hints) find(hash uint32) *hint {
	mask := uint32(len(h.slots) - 1)
	for i := hash >> 1 & mask; ; i = (i + 1) & mask {
		if s := &h.slots[i]; s.hash == hash || s.hash == 0 {
			return s
		}
	}
}

// hash returns a hash of the stem of key that is never 0.
func (h *hints) hash(key []byte) uint32 {
	b := key[:h.stem(key)]
	sum := uint64(len(b))
	mix := func(word uint64) {
		hi, lo := bits.Mul64(sum^word, 0x9e3779b97f4a7c15)
		sum = hi ^ lo
	}
	for ; len(b) >= 8; b = b[8:] {
		mix(binary.LittleEndian.Uint64(b))
	}
	var last uint64
	for _, c := range b {
		last = last<<8 | uint64(c)
	}
	mix(last)
	return uint32(sum*0x9e3779b97f4a7c15>>32) | 1
}
