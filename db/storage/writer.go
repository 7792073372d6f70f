package storage

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"simulacrum/sim/env"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// tableWriter writes one table from entries that come in order.
type tableWriter struct {
	e       *Engine
	f       vfs.File
	meta    tableMeta
	buf     []byte // what the file system has not been handed yet
	off     int64  // where the next part goes
	growing bool   // its writes grow
	// compacting is set for the output of a compaction, which must not use the reserved space.
	compacting bool
	data       blockBuilder
	index      blockBuilder
	filter     filterBuilder
	place      []byte // scratch: an encoded handle
	scratch    []byte // a compressed block, or the filter
}

// A tableWriter buffers writeChunk bytes before its first write. The writes of flushes and
// compactions then grow by writeGrowth, up to maxWriteChunk, because a file system may have to move
// the file each time it is extended.
const (
	writeChunk    = 128 << 10
	writeGrowth   = 7
	maxWriteChunk = 4 << 20
)

func (e *Engine) newTable() (*tableWriter, error) {
	num := e.newFile()
	f, err := e.fs.Create(e.path(tableName(num)), writeCategory)
	if err != nil {
		return nil, fmt.Errorf("storage: create %s: %w", tableName(num), err)
	}
	w := &tableWriter{e: e}
	if n := len(e.spareWriters); n > 0 {
		w, e.spareWriters = e.spareWriters[n-1], e.spareWriters[:n-1]
	}
	w.f, w.meta, w.off = f, tableMeta{num: num, minSeq: maxSeq}, 0
	w.growing, w.compacting = false, false
	if e.limits.watermark {
		_, err = w.part(e.opts.Owner.encode([]byte(ownerMagic)))
	}
	return w, err
}

// maxSpareWriters allows one writer for flushes and one for compactions.
const maxSpareWriters = 2

// retire keeps the buffers of a writer that has finished for the next one: they
// are larger than most tables.
func (w *tableWriter) retire() {
	w.index.reset()
	w.filter.reset()
	w.f, w.meta = nil, tableMeta{}
	if len(w.e.spareWriters) < maxSpareWriters {
		w.e.spareWriters = append(w.e.spareWriters, w)
	}
}

// size is roughly what the table would hold if it were finished now.
func (w *tableWriter) size() int64 { return w.off + int64(w.data.size()) }

func (w *tableWriter) add(key, val []byte, t trailer) error {
	if !w.data.empty() && w.data.size() >= w.e.limits.block {
		if err := w.endBlock(); err != nil {
			return err
		}
	}
	if w.meta.entries == 0 {
		w.meta.lo = bytes.Clone(key)
	}
	if w.e.limits.filterBits > 0 {
		w.filter.add(w.e.filterHash(key))
	}
	w.data.add(key, val, t)
	w.meta.entries++
	if t.kind() == kindDelete {
		w.meta.deletes++
	}
	w.meta.minSeq, w.meta.maxSeq = min(w.meta.minSeq, t.seq()), max(w.meta.maxSeq, t.seq())
	return nil
}

func (w *tableWriter) endBlock() error {
	b, expanded := w.data.finish(), 0
	if w.e.limits.compression {
		w.e.env.Charge(env.ClassByte, int64(len(b)))
		var smaller bool
		if w.scratch, smaller = w.e.codec.compress(w.scratch, b); smaller {
			b, expanded = w.scratch, len(b)
		}
	}
	h, err := w.part(b)
	h.expanded = uint64(expanded)
	w.place = h.append(w.place[:0])
	key, t := w.data.last()
	w.index.add(key, w.place, t)
	w.data.reset()
	return err
}

// part appends b and its checksum.
func (w *tableWriter) part(b []byte) (handle, error) {
	h := handle{off: uint64(w.off), size: uint64(len(b))}
	w.buf = append(room(w.buf, len(b)+blockSuffix), b...)
	w.buf = binary.LittleEndian.AppendUint32(w.buf, checksum(b, w.meta.num, w.off))
	w.off += int64(len(b)) + blockSuffix
	if n := int64(len(w.buf)); n < writeChunk || w.growing && n < min(writeGrowth*(w.off-n), maxWriteChunk) {
		return h, nil
	}
	return h, w.write()
}

// write appends the buffer to the file. It returns errNoSpace if a compaction has to stop.
func (w *tableWriter) write() error {
	if w.compacting && !w.e.hasSpace(int64(len(w.buf))+w.e.reservedSpace()) {
		return errNoSpace
	}
	_, err := w.f.Write(w.buf)
	w.buf = w.buf[:0]
	if err != nil {
		// The store fails. If the disk is full, its recovery needs the space of this file.
		_ = w.e.fs.Remove(w.e.path(tableName(w.meta.num)))
		return fmt.Errorf("storage: write %s: %w", tableName(w.meta.num), err)
	}
	return nil
}

// finish adds the range deletions and makes the file durable; its directory entry
// is the caller's to sync.
func (w *tableWriter) finish(frags []fragment) (tableMeta, error) {
	if !w.data.empty() {
		if err := w.endBlock(); err != nil {
			return w.meta, err
		}
	}
	if w.meta.entries > 0 {
		last, _ := w.index.last()
		w.meta.hi = append(bytes.Clone(last), 0)
	}
	w.bound(frags)
	var parts [4]uint64
	if len(frags) > 0 {
		h, err := w.part(encodeRangeDels(nil, frags))
		if err != nil {
			return w.meta, err
		}
		parts[2], parts[3] = h.off, h.size
	}
	if !w.index.empty() {
		h, err := w.part(w.index.finish())
		if err != nil {
			return w.meta, err
		}
		parts[0], parts[1] = h.off, h.size
	}
	if !w.filter.empty() {
		w.scratch = w.filter.finish(w.scratch, w.e.limits.filterBits, w.e.opts.Prefix != nil)
		if _, err := w.part(w.scratch); err != nil {
			return w.meta, err
		}
	}
	var foot []byte
	for _, u := range parts {
		foot = binary.LittleEndian.AppendUint64(foot, u)
	}
	foot = binary.LittleEndian.AppendUint64(foot, w.meta.entries)
	if _, err := w.part(append(foot, tableMagic...)); err != nil {
		return w.meta, err
	}
	w.meta.size = w.off
	err := w.write()
	if err != nil {
		return w.meta, err
	}
	if err = w.f.Sync(); err == nil {
		err = w.f.Close()
	}
	if err != nil {
		return w.meta, fmt.Errorf("storage: sync %s: %w", tableName(w.meta.num), err)
	}
	meta := w.meta
	w.retire()
	return meta, nil
}

// bound widens the table's bounds to its range deletions.
func (w *tableWriter) bound(frags []fragment) {
	m := &w.meta
	for i, f := range frags {
		if i == 0 && (m.lo == nil || bytes.Compare(f.lo, m.lo) < 0) {
			m.lo = bytes.Clone(f.lo)
		}
		if m.hi == nil || bytes.Compare(f.hi, m.hi) > 0 {
			m.hi = bytes.Clone(f.hi)
		}
		for _, s := range f.seqs {
			m.minSeq, m.maxSeq = min(m.minSeq, s), max(m.maxSeq, s)
		}
	}
	m.rangeDels = uint64(len(frags))
}
