package builtins

import "math/bits"

// This file compresses with DEFLATE (RFC 1951). The output of compress/flate changes with the release
// of Go, and with the processor because it compares sizes as floats. The length of a result would
// then change a simulated run. This encoder writes one block with the fixed Huffman codes.

const (
	deflateWindow   = 1 << 15
	deflateMinMatch = 3
	deflateMaxMatch = 258
	deflateEndBlock = 256
)

// appendDeflated appends the compressed form of data. A higher level, from 1 to 9, compares more
// earlier positions.
func appendDeflated(out, data []byte, level int) []byte {
	w := deflateWriter{out: out}
	w.writeBits(1, 1) // the last block
	w.writeBits(1, 2) // with fixed codes
	finder := &matchFinder{data: data, tries: 1 << level}
	for at := 0; at < len(data); {
		length, distance := finder.longest(at)
		if length < deflateMinMatch {
			length = 1
			w.writeSymbol(uint(data[at]))
		} else {
			w.writeMatch(length, distance)
		}
		for end := at + length; at < end; at++ {
			finder.add(at)
		}
	}
	w.writeSymbol(deflateEndBlock)
	w.writeBits(0, 7) // completes the last byte, if it has begun
	return w.out
}

// matchFinder chains the positions at which the next three bytes have the same hash. Its tables
// hold a position plus one, so that zero ends a chain.
type matchFinder struct {
	data     []byte
	tries    int
	latest   [1 << 14]int32       // by hash
	previous [deflateWindow]int32 // by position within the window
}

func (f *matchFinder) hash(at int) uint32 {
	next := uint32(f.data[at])<<16 | uint32(f.data[at+1])<<8 | uint32(f.data[at+2])
	return next * 0x9e3779b1 >> (32 - 14)
}

// add makes a position available to later matches.
func (f *matchFinder) add(at int) {
	if at+deflateMinMatch > len(f.data) {
		return
	}
	hash := f.hash(at)
	f.previous[at%deflateWindow] = f.latest[hash]
	f.latest[hash] = int32(at + 1)
}

// longest returns the longest earlier occurrence that it finds of the bytes at a position.
func (f *matchFinder) longest(at int) (length, distance int) {
	limit := min(deflateMaxMatch, len(f.data)-at)
	if limit < deflateMinMatch {
		return 0, 0
	}
	from := int(f.latest[f.hash(at)]) - 1
	for range f.tries {
		if from < 0 || at-from > deflateWindow || length == limit {
			break
		}
		n := 0
		for n < limit && f.data[from+n] == f.data[at+n] {
			n++
		}
		if n > length {
			length, distance = n, at-from
		}
		from = int(f.previous[from%deflateWindow]) - 1
	}
	return length, distance
}

// deflateWriter fills bytes from their lowest bit.
type deflateWriter struct {
	out     []byte
	pending uint
	count   int // of bits in pending
}

func (w *deflateWriter) writeBits(value uint, count int) {
	w.pending |= value << w.count
	for w.count += count; w.count >= 8; w.count -= 8 {
		w.out = append(w.out, byte(w.pending))
		w.pending >>= 8
	}
}

// writeCode writes a Huffman code, which unlike a number starts with its highest bit.
func (w *deflateWriter) writeCode(code uint, count int) {
	w.writeBits(uint(bits.Reverse16(uint16(code))>>(16-count)), count)
}

// writeSymbol writes a literal or a length with the fixed codes of section 3.2.6.
func (w *deflateWriter) writeSymbol(symbol uint) {
	switch {
	case symbol < 144:
		w.writeCode(0x30+symbol, 8)
	case symbol < 256:
		w.writeCode(0x190+symbol-144, 9)
	case symbol < 280:
		w.writeCode(symbol-256, 7)
	default:
		w.writeCode(0xc0+symbol-280, 8)
	}
}

// writeMatch writes a length and a distance as in section 3.2.5. A symbol stands for the highest
// three bits of a length or the highest two of a distance, and the other bits follow it.
func (w *deflateWriter) writeMatch(length, distance int) {
	if length == deflateMaxMatch {
		w.writeSymbol(285)
	} else {
		n := uint(length - deflateMinMatch)
		extra := max(bits.Len(n)-3, 0)
		w.writeSymbol(257 + 4*uint(extra) + n>>extra)
		w.writeBits(n&(1<<extra-1), extra)
	}
	n := uint(distance - 1)
	extra := max(bits.Len(n)-2, 0)
	w.writeCode(2*uint(extra)+n>>extra, 5)
	w.writeBits(n&(1<<extra-1), extra)
}
