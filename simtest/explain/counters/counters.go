// Package counters reads the coverage counters of the running program, which must have been built
// with -covermode=atomic. The counters belong to the process, so only one simulation may execute
// while they are in use.
//
// The standard library writes counters only in the formats of "go tool covdata", and has no public
// decoder. This package decodes version 1 of both formats, and refuses any other.
package counters

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"runtime/coverage"
	"strings"
)

// ErrNotInstrumented is returned by Open for a program without atomic counters.
var ErrNotInstrumented = errors.New("the program was not built with -covermode=atomic")

// Block is a sequence of statements without a branch.
type Block struct {
	Package    string
	Function   string // "Type.Method" for a method; function literals belong to their function
	File       string
	Line       int
	Statements int
}

// Reader reads the counters of all instrumented blocks.
type Reader struct {
	Blocks []Block

	first  [][]int // index in Blocks of the first block, by package and function
	buffer bytes.Buffer
}

// Open returns a reader for the running program, and clears the counters.
func Open() (*Reader, error) {
	r := &Reader{}
	if coverage.ClearCounters() != nil || coverage.WriteMeta(&r.buffer) != nil {
		return nil, ErrNotInstrumented
	}
	d := &decoder{data: r.buffer.Bytes()}
	d.header("\x00cvm")
	d.skip(8) // total length
	packages := int(d.uint64())
	d.skip(32) // hash, string table, mode and padding
	for i := 0; i < packages && d.err == nil; i++ {
		d.err = r.readPackage(d.at(int(d.uint64())))
	}
	return r, d.err
}

func (r *Reader) readPackage(d *decoder) error {
	d.skip(8) // length and name
	path := int(d.uint32())
	d.skip(28) // module, hash, padding and number of files
	functions := int(d.uint32())
	offsets := d.at(d.offset)
	d.skip(4 * functions)
	var table []string
	for n := d.varint(); len(table) < n && d.err == nil; {
		table = append(table, string(d.skip(d.varint())))
	}
	lookup := func(i int) string {
		if i >= len(table) {
			d.err = errFormat
			return ""
		}
		return table[i]
	}
	var first []int
	for len(first) < functions && d.err == nil {
		first = append(first, len(r.Blocks))
		f := d.at(int(offsets.uint32()))
		blocks := f.varint()
		b := Block{Package: lookup(path), Function: strings.TrimPrefix(lookup(f.varint()), "*"), File: lookup(f.varint())}
		for ; blocks > 0 && f.err == nil; blocks-- {
			b.Line, _, _, _, b.Statements = f.varint(), f.varint(), f.varint(), f.varint(), f.varint()
			r.Blocks = append(r.Blocks, b)
		}
		d.err = errors.Join(d.err, f.err)
	}
	r.first = append(r.first, first)
	return d.err
}

// Drain adds the executions since the last call to counts, which is indexed like Blocks. If counts
// is nil, they are discarded.
func (r *Reader) Drain(counts []uint64) error {
	if counts == nil {
		return coverage.ClearCounters()
	}
	r.buffer.Reset()
	if err := errors.Join(coverage.WriteCounters(&r.buffer), coverage.ClearCounters()); err != nil {
		return err
	}
	const varintFlavor = 2
	d := &decoder{data: r.buffer.Bytes()}
	d.header("\x00cwm")
	d.skip(16) // hash
	if d.uint64()&0xff != varintFlavor {
		return errFormat
	}
	functions := d.uint64()
	d.skip(int(d.uint32() + d.uint32())) // string table and arguments
	for ; functions > 0 && d.err == nil; functions-- {
		blocks, pkg, function := d.varint(), d.varint(), d.varint()
		if pkg >= len(r.first) || function >= len(r.first[pkg]) || r.first[pkg][function]+blocks > len(counts) {
			return errFormat
		}
		for i := range blocks {
			counts[r.first[pkg][function]+i] += uint64(d.varint())
		}
	}
	return d.err
}

var errFormat = errors.New("this version of Go writes coverage data in an unknown format")

// decoder reads little-endian fields. After an error it returns zeros.
type decoder struct {
	data   []byte
	offset int
	err    error
}

// at returns a decoder for the data from an offset on.
func (d *decoder) at(offset int) *decoder {
	if offset < 0 || offset > len(d.data) {
		return &decoder{err: errFormat}
	}
	return &decoder{data: d.data[offset:]}
}

func (d *decoder) header(magic string) {
	if got, version := string(d.skip(len(magic))), d.uint32(); got != magic || version != 1 {
		d.err = fmt.Errorf("%w: %q, version %d", errFormat, got, version)
	}
}

// skip returns the next n bytes.
func (d *decoder) skip(n int) []byte {
	if d.err == nil && (n < 0 || n > len(d.data)-d.offset) {
		d.err = errFormat
	}
	if d.err != nil {
		return make([]byte, 8)
	}
	d.offset += n
	return d.data[d.offset-n : d.offset]
}

func (d *decoder) uint32() uint32 { return binary.LittleEndian.Uint32(d.skip(4)) }
func (d *decoder) uint64() uint64 { return binary.LittleEndian.Uint64(d.skip(8)) }

func (d *decoder) varint() int {
	v, n := binary.Uvarint(d.data[d.offset:])
	if d.err == nil && n <= 0 {
		d.err = errFormat
	}
	if d.err != nil {
		return 0
	}
	d.offset += n
	return int(v)
}
