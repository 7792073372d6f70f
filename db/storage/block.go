package storage

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"sort"
)

// A block is a sorted run of entries with an array of their offsets at its end, so
// that a search is binary and stepping back is as cheap as stepping on:
//
//	{ u64 trailer | uvarint len(key) | key | value }* | u32 offset ... | u32 count
//
// Shared prefixes are not cut. That would save a third of the space and cost both
// of those properties.
type block struct {
	b     []byte
	count int
	table int // where the offsets begin

	stored   []byte // a data block as it is in the file, with its checksum
	expanded []byte // the buffer that holds b if the block is stored compressed
}

// blockBuilder makes a block from entries that come in order.
type blockBuilder struct {
	b       []byte
	offsets []uint32
}

func (w *blockBuilder) add(key, val []byte, t trailer) {
	w.offsets = append(w.offsets, uint32(len(w.b)))
	b := binary.LittleEndian.AppendUint64(w.b, uint64(t))
	b = binary.AppendUvarint(b, uint64(len(key)))
	w.b = append(append(b, key...), val...)
}

// last returns the key and the trailer of the last entry. The key is valid until reset.
func (w *blockBuilder) last() ([]byte, trailer) {
	e := w.b[w.offsets[len(w.offsets)-1]:]
	return entryKey(e), trailer(binary.LittleEndian.Uint64(e))
}

func (w *blockBuilder) size() int   { return len(w.b) + 4*len(w.offsets) + 4 }
func (w *blockBuilder) empty() bool { return len(w.offsets) == 0 }

// finish returns the block's bytes, valid until reset.
func (w *blockBuilder) finish() []byte {
	for _, o := range w.offsets {
		w.b = binary.LittleEndian.AppendUint32(w.b, o)
	}
	w.b = binary.LittleEndian.AppendUint32(w.b, uint32(len(w.offsets)))
	return w.b
}

func (w *blockBuilder) reset() { w.b, w.offsets = w.b[:0], w.offsets[:0] }

// parseBlock checks the whole layout once, so that walking a block needs no errors:
// offsets in place, entries inside, in order.
func parseBlock(b []byte) (*block, error) {
	k := &block{}
	if err := k.parse(b); err != nil {
		return nil, err
	}
	return k, nil
}

func (k *block) parse(b []byte) error {
	if len(b) < 4 {
		return fmt.Errorf("block of %d bytes", len(b))
	}
	n := uint64(binary.LittleEndian.Uint32(b[len(b)-4:]))
	if n == 0 || 4*n+4 > uint64(len(b)) {
		return fmt.Errorf("block of %d bytes with %d entries", len(b), n)
	}
	k.b, k.count, k.table = b, int(n), len(b)-4-4*int(n)
	if first := binary.LittleEndian.Uint32(b[k.table:]); first != 0 {
		return fmt.Errorf("first entry at %d", first)
	}
	var nextKey []byte
	var nextTrailer uint64
	end := k.table
	for i := k.count - 1; i >= 0; i-- {
		off := int(binary.LittleEndian.Uint32(b[k.table+4*i:]))
		if off >= end || off+8 > end {
			return fmt.Errorf("entry %d at %d ends at %d", i, off, end)
		}
		key, _, ok := cutBytes(b[off+8 : end])
		if !ok {
			return fmt.Errorf("entry %d has no key", i)
		}
		t := binary.LittleEndian.Uint64(b[off:])
		if i+1 < k.count {
			if c := bytes.Compare(key, nextKey); c > 0 || c == 0 && t <= nextTrailer {
				return fmt.Errorf("entry %d is out of order", i+1)
			}
		}
		end, nextKey, nextTrailer = off, key, t
	}
	return nil
}

// at decodes entry i.
func (k *block) at(i int) entry {
	key, val, t := k.fields(i)
	return entry{key: key, val: val, trailer: t, ok: true}
}

// fields is at for iterators: its results fit into registers, and an entry does not.
func (k *block) fields(i int) (key, val []byte, t trailer) {
	off := binary.LittleEndian.Uint32(k.b[k.table+4*i:])
	end := uint32(k.table)
	if i+1 < k.count {
		end = binary.LittleEndian.Uint32(k.b[k.table+4*i+4:])
	}
	b := k.b[off:end:end]
	t = trailer(binary.LittleEndian.Uint64(b))
	if n := int(b[8]); n < 0x80 {
		return b[9 : 9+n : 9+n], b[9+n:], t
	}
	key, val, _ = cutBytes(b[8:])
	return key, val, t
}

// seekGE is the index of the first entry at or after (key, seq), count if none.
func (k *block) seekGE(key []byte, seq uint64) int {
	lo, hi := 0, k.count
	for lo < hi {
		mid := int(uint(lo+hi) >> 1)
		e := k.b[binary.LittleEndian.Uint32(k.b[k.table+4*mid:]):]
		if c := bytes.Compare(entryKey(e), key); c < 0 || c == 0 && trailer(binary.LittleEndian.Uint64(e)).seq() > seq {
			lo = mid + 1
		} else {
			hi = mid
		}
	}
	return lo
}

// entryKey is the key of the entry that b begins with, which parse has checked. A
// search asks for nothing else of most entries, and nearly all lengths fit one byte.
func entryKey(b []byte) []byte {
	if n := int(b[8]); n < 0x80 {
		return b[9 : 9+n]
	}
	n, w := binary.Uvarint(b[8:])
	return b[8+w : 8+w+int(n)]
}

// handle says where a block lies in a file; its checksum follows it.
type handle struct {
	off, size uint64
	expanded  uint64 // size after decompression; 0 if the block is not compressed
}

func (h handle) append(b []byte) []byte {
	b = binary.AppendUvarint(binary.AppendUvarint(b, h.off), h.size)
	if h.expanded > 0 {
		b = binary.AppendUvarint(b, h.expanded)
	}
	return b
}

func parseHandle(b []byte) (h handle, ok bool) {
	var n int
	if h.off, n = binary.Uvarint(b); n <= 0 {
		return h, false
	}
	b = b[n:]
	if h.size, n = binary.Uvarint(b); n <= 0 {
		return h, false
	}
	if b = b[n:]; len(b) == 0 {
		return h, true
	}
	h.expanded, n = binary.Uvarint(b)
	return h, n == len(b)
}

// encodeRangeDels lays fragments out as
//
//	{ uvarint len | lo | uvarint len | hi | uvarint count | u64 seq ... }*
func encodeRangeDels(b []byte, frags []fragment) []byte {
	for _, f := range frags {
		b = appendBytes(appendBytes(b, f.lo), f.hi)
		b = binary.AppendUvarint(b, uint64(len(f.seqs)))
		for _, s := range f.seqs {
			b = binary.LittleEndian.AppendUint64(b, s)
		}
	}
	return b
}

func appendBytes(b, s []byte) []byte {
	return append(binary.AppendUvarint(b, uint64(len(s))), s...)
}

// decodeRangeDels is the inverse of encodeRangeDels; it checks the order.
func decodeRangeDels(b []byte) (*rangeDels, error) {
	r := &rangeDels{}
	var prev []byte
	for len(b) > 0 {
		var f fragment
		var ok bool
		if f.lo, b, ok = cutBytes(b); ok {
			f.hi, b, ok = cutBytes(b)
		}
		if !ok || bytes.Compare(f.lo, f.hi) >= 0 || bytes.Compare(f.lo, prev) < 0 {
			return nil, fmt.Errorf("range deletion %d is malformed", len(r.frags))
		}
		n, w := binary.Uvarint(b)
		if w <= 0 || n == 0 || n > uint64(len(b)-w)/8 {
			return nil, fmt.Errorf("range deletion %d has a bad count", len(r.frags))
		}
		b = b[w:]
		for i := uint64(0); i < n; i++ {
			f.seqs = append(f.seqs, binary.LittleEndian.Uint64(b))
			b = b[8:]
		}
		if !sort.SliceIsSorted(f.seqs, func(i, j int) bool { return f.seqs[i] > f.seqs[j] }) {
			return nil, fmt.Errorf("range deletion %d is out of order", len(r.frags))
		}
		prev = f.hi
		r.frags = append(r.frags, f)
		r.bytes += f.size()
	}
	return r, nil
}
