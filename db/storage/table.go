package storage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"simulacrum/db/rules"
	"simulacrum/sim/env"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// A table is a sorted file that never changes:
//
//	owner | data block ... | range deletions | index block | filter | footer
//
// Each part is followed by its CRC-32C, started from file number and offset. The
// index has one entry for each data block: the last key and trailer in it, and its
// handle, which also says whether the block is compressed. The filter is optional and fills
// the space between the index and the footer. The Owner is optional too. The footer has a fixed size:
//
//	u64 index offset, size | u64 deletions offset, size | u64 entries | magic | u32 checksum
const (
	tableMagic  = "simtabl1"
	footerSize  = 5*8 + len(tableMagic) + 4
	blockSuffix = 4
)

// tableMeta is what the manifest says about a table.
type tableMeta struct {
	num  uint64
	size int64
	// Every key and range deletion in the table lies in [lo, hi). The upper bound
	// is exclusive for both, so that neighbours in a level never overlap.
	lo, hi []byte
	// Sequence numbers of its entries.
	minSeq, maxSeq uint64
	entries        uint64 // point entries
	deletes        uint64 // tombstones among them
	rangeDels      uint64 // fragments
}

// table is a table that is open for reading.
type table struct {
	tableMeta
	name   string
	f      vfs.File
	e      *Engine
	filter filter // empty if the table has none
	index  *block
	slots  []blockSlot // by data block; nil until one is read
	dels   *rangeDels
	refs   int   // states that list it
	held   int64 // memory accounted for index, filter and deletions
	gone   bool  // removed from the manifest

	rewrite bool // compaction must replace it: see scrub.go
}

func (e *Engine) openTable(meta tableMeta) (*table, error) {
	name := e.path(tableName(meta.num))
	f, err := e.fs.Open(name)
	if errors.Is(err, fs.ErrNotExist) { // the manifest edit that removed it was lost
		return nil, &CorruptionError{name, 0, "the table is missing"}
	}
	if err != nil {
		return nil, fmt.Errorf("storage: open table: %w", err)
	}
	t := &table{tableMeta: meta, name: name, f: f, e: e}
	if err := t.loadWithRetries(); err != nil {
		f.Close()
		return nil, err
	}
	return t, nil
}

func (t *table) corrupt(off int64, format string, args ...any) error {
	return &CorruptionError{t.name, off, fmt.Sprintf(format, args...)}
}

func (t *table) load() error {
	st, err := t.f.Stat()
	if err != nil {
		return fmt.Errorf("storage: %s: %w", t.name, err)
	}
	if st.Size() != t.size || t.size < int64(footerSize) {
		return t.corrupt(0, "%d bytes long, %d in the manifest", st.Size(), t.size)
	}
	at := t.size - int64(footerSize)
	b, err := t.read(handle{off: uint64(at), size: uint64(footerSize - blockSuffix)}, nil)
	if err != nil {
		return err
	}
	if string(b[40:]) != tableMagic {
		return t.corrupt(at, "not a table")
	}
	u := func(i int) uint64 { return binary.LittleEndian.Uint64(b[8*i:]) }
	if u(4) != t.entries {
		return t.corrupt(at, "%d entries, %d in the manifest", u(4), t.entries)
	}
	if h := (handle{off: u(0), size: u(1)}); h.size > 0 {
		ib, err := t.read(h, nil)
		if err != nil {
			return err
		}
		if t.index, err = parseBlock(ib); err != nil {
			return t.corrupt(int64(h.off), "index: %v", err)
		}
		t.held += int64(len(ib))
		if err := t.loadFilter(h.off+h.size+blockSuffix, uint64(at)); err != nil {
			return err
		}
	}
	t.dels = &rangeDels{}
	if h := (handle{off: u(2), size: u(3)}); h.size > 0 {
		db, err := t.read(h, nil)
		if err != nil {
			return err
		}
		if t.dels, err = decodeRangeDels(db); err != nil {
			return t.corrupt(int64(h.off), "%v", err)
		}
		t.held += t.dels.bytes
	}
	return nil
}

// loadFilter reads the filter that lies between two offsets, if there is one.
func (t *table) loadFilter(from, to uint64) error {
	if from+blockSuffix >= to {
		return nil
	}
	b, err := t.read(handle{off: from, size: to - from - blockSuffix}, nil)
	if err != nil {
		return err
	}
	f, err := parseFilter(b)
	if err != nil {
		return t.corrupt(int64(from), "%v", err)
	}
	// A filter of prefixes cannot answer for whole keys, nor the other way round.
	if f.byPrefix == (t.e.opts.Prefix != nil) {
		t.filter = f
		t.held += int64(len(b))
	}
	return nil
}

// read reads and checks the bytes of one part, into buf if there is room.
func (t *table) read(h handle, buf []byte) ([]byte, error) {
	b, err := t.readRaw(h, buf)
	if err != nil {
		return nil, err
	}
	return t.verify(h, b)
}

// readRaw reads one part with its checksum, into buf if it is large enough.
func (t *table) readRaw(h handle, buf []byte) ([]byte, error) {
	if h.size > uint64(t.size) || h.off > uint64(t.size)-h.size || h.off+h.size+blockSuffix > uint64(t.size) {
		return nil, t.corrupt(int64(h.off), "part of %d bytes in a file of %d", h.size, t.size)
	}
	b := slices.Grow(buf[:0], int(h.size+blockSuffix))[:h.size+blockSuffix]
	if n, err := t.f.ReadAt(b, int64(h.off)); n < len(b) {
		return nil, fmt.Errorf("storage: read %s at %d: %w", t.name, h.off, err)
	}
	return b, nil
}

// verify checks the checksum of what readRaw returned, and returns the part without it.
func (t *table) verify(h handle, raw []byte) ([]byte, error) {
	b, sum := raw[:h.size], raw[h.size:]
	if checksum(b, t.num, int64(h.off)) != binary.LittleEndian.Uint32(sum) {
		t.e.env.Probe(rules.ChecksumMismatch)
		return nil, t.corrupt(int64(h.off), "checksum mismatch in %d bytes", h.size)
	}
	return b, nil
}

// blockHandle says where data block i lies.
func (t *table) blockHandle(i int) (handle, error) {
	h, ok := parseHandle(t.index.at(i).val)
	if !ok {
		return h, t.corrupt(0, "index entry %d has a bad handle", i)
	}
	return h, nil
}

// block returns data block i of the index, from the cache if it is there.
func (t *table) block(i int) (*block, error) {
	if t.slots == nil {
		t.slots = make([]blockSlot, t.index.count)
	}
	s, stats := &t.slots[i], t.e.readStats()
	stats.BlockReads++
	if s.cached() {
		t.e.cache.touch(s)
		return s.k, nil
	}
	h, err := t.blockHandle(i)
	if err != nil {
		return nil, err
	}
	stats.BlockMisses++
	k := s.k
	if k != nil {
		k, err = t.rereadBlock(h, k)
	} else {
		k = &block{}
		err = t.readBlock(h, k)
	}
	if err != nil {
		k = &block{}
		if err := t.retryBlock(i, h, k, err); err != nil {
			return nil, err
		}
	}
	t.e.cache.put(s, k)
	return k, nil
}

// rereadBlock reads a data block that was retained as old, and returns old if the file still
// holds the same bytes and the same checksum.
func (t *table) rereadBlock(h handle, old *block) (*block, error) {
	raw, err := t.readRaw(h, t.e.cache.scratch)
	if err != nil {
		return nil, err
	}
	t.e.cache.scratch = raw
	if bytes.Equal(raw, old.stored) {
		t.chargeDecompression(h) // retained blocks must not change the simulated cost
		return old, nil
	}
	k := &block{}
	return k, t.parseRaw(h, bytes.Clone(raw), k)
}

// readBlock reads a data block into k, whose memory it uses again.
func (t *table) readBlock(h handle, k *block) error {
	raw, err := t.readRaw(h, k.stored)
	if err != nil {
		return err
	}
	return t.parseRaw(h, raw, k)
}

func (t *table) chargeDecompression(h handle) {
	if h.expanded > 0 {
		t.e.env.Charge(env.ClassByte, int64(h.expanded))
	}
}

// parseRaw verifies what readRaw returned, decompresses it if necessary and parses it into k.
func (t *table) parseRaw(h handle, raw []byte, k *block) error {
	b, err := t.verify(h, raw)
	if err != nil {
		return err
	}
	k.stored = raw
	if h.expanded > 0 {
		t.chargeDecompression(h)
		if b, err = t.e.codec.decompress(k.expanded, b, h.expanded); err != nil {
			return t.corrupt(int64(h.off), "%v", err)
		}
		k.expanded = b
	}
	if err := k.parse(b); err != nil {
		return t.corrupt(int64(h.off), "%v", err)
	}
	return nil
}

func (t *table) contains(key []byte) bool {
	return bytes.Compare(t.lo, key) <= 0 && bytes.Compare(key, t.hi) < 0
}

// get finds the newest entry of key at or below seq. It does not look at range
// deletions.
func (t *table) get(key []byte, seq uint64) (val []byte, tr trailer, ok bool, err error) {
	if t.index == nil {
		return nil, 0, false, nil
	}
	i := t.index.seekGE(key, seq)
	if i == t.index.count {
		return nil, 0, false, nil
	}
	k, err := t.block(i)
	if err != nil {
		return nil, 0, false, err
	}
	j := k.seekGE(key, seq)
	if j == k.count {
		return nil, 0, false, t.corrupt(0, "block %d ends before its index entry", i)
	}
	e := k.at(j)
	e.trailer = t.dated(e.trailer)
	if !bytes.Equal(e.key, key) || e.trailer.seq() > seq {
		return nil, 0, false, nil
	}
	return e.val, e.trailer, true, nil
}

// dated gives an entry of a table that was staged the sequence number of its commit.
func (t *table) dated(tr trailer) trailer {
	if tr.seq() == 0 {
		return makeTrailer(t.maxSeq, tr.kind())
	}
	return tr
}
