package storage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// countedFile serves reads from memory and counts them.
type countedFile struct {
	vfs.File
	data  []byte
	reads int
}

func (f *countedFile) ReadAt(p []byte, off int64) (int, error) {
	f.reads++
	return copy(p, f.data[off:]), nil
}

type sizeInfo struct {
	vfs.FileInfo
	size int64
}

func (i sizeInfo) Size() int64                     { return i.size }
func (f *countedFile) Stat() (vfs.FileInfo, error) { return sizeInfo{size: int64(len(f.data))}, nil }

func numberedKey(n int) []byte   { return fmt.Appendf(nil, "key%06d", n) }
func numberedValue(n int) []byte { return bytes.Repeat(fmt.Appendf(nil, "value%06d", n), 10) }

// memoryTable returns a table of so many numbered keys and one range deletion, which reads from memory.
func memoryTable(t testing.TB, knobs map[string]int64, keys int) (tb *table, f *countedFile) {
	w := newWorld(t, 1, knobs)
	w.run(func(task env.Task) {
		e := w.open(task)
		e.NewSnapshot() // keeps the range deletion
		var b Batch
		b.DeleteRange([]byte("a"), []byte("b"))
		for n := range keys {
			b.Put(numberedKey(n), numberedValue(n))
		}
		e.Commit(&b, false, nil)
		must(t, e.Flush(task))
		tb = e.state.levels[0][0]
		image, err := readFile(e.fs, tb.name)
		must(t, err)
		f = &countedFile{File: tb.f, data: image.b}
		tb.f = f
	})
	return tb, f
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// An intact block with its own checksum is refused at another offset, and in another file.
func TestBlockInTheWrongPlace(t *testing.T) {
	for compression := range int64(2) {
		tb, f := memoryTable(t, map[string]int64{"storage.block": 64, "storage.compression": compression}, 4)
		from, _ := tb.blockHandle(2)
		to, _ := tb.blockHandle(3)
		if from.size != to.size || (from.expanded > 0) != (compression > 0) {
			t.Fatalf("handles %+v and %+v", from, to)
		}
		copy(f.data[to.off:], f.data[from.off:to.off])
		var corrupt *CorruptionError
		if _, err := tb.block(3); !errors.As(err, &corrupt) || corrupt.Offset != int64(to.off) {
			t.Errorf("another offset: %v", err)
		}
		tb.num++
		if _, err := tb.block(0); !errors.As(err, &corrupt) {
			t.Errorf("another file: %v", err)
		}
	}
}

func TestCompression(t *testing.T) {
	soak.Slow(t)
	plain, _ := memoryTable(t, nil, 500)
	packed, f := memoryTable(t, map[string]int64{"storage.compression": 1}, 500)
	if packed.size > plain.size/3 {
		t.Errorf("%d bytes compress to %d", plain.size, packed.size)
	}
	// A crash may leave a table without its index.
	last, _ := packed.blockHandle(packed.index.count - 1)
	expanded := ExpandBlocks(f.data[:last.off+last.size])
	for n := range 500 {
		if v, _, _, err := packed.get(numberedKey(n), maxSeq); err != nil || !bytes.Equal(v, numberedValue(n)) {
			t.Fatalf("key %d: %q, %v", n, v, err)
		}
		if found := bytes.Count(expanded, numberedValue(n)); found != 1 || bytes.Contains(f.data, numberedValue(n)) {
			t.Fatalf("value %d is %d times in the expanded blocks", n, found)
		}
	}
}

// scanTable loads a table from data and returns its entries, read backwards, by seeks and by Get.
func scanTable(like *table, data []byte) ([]entry, error) {
	meta := like.tableMeta
	meta.size = int64(len(data))
	tb := &table{tableMeta: meta, name: like.name, f: &countedFile{data: data}, e: like.e}
	if err := tb.load(); err != nil {
		return nil, err
	}
	var all []entry
	it := tableIter{t: tb}
	for it.last(); it.ok; it.prev() {
		all = append(all, it.entry)
	}
	err := it.err()
	for _, e := range all {
		it.seekGE(e.key, maxSeq)
		it.seekLT(e.key)
		_, _, _, getErr := getTable(tb, &filterProbe{key: e.key}, maxSeq)
		err = errors.Join(err, getErr)
	}
	slices.Reverse(all)
	return all, err
}

// FuzzTable overwrites part of a table. The reader must refuse it, or return what was written. With
// reseal the checksum of the damaged part is corrected, so that the parsers see the damage; then
// the reader must only not panic.
func FuzzTable(f *testing.F) {
	const keys = 12
	var tables [2]*table
	var files [2]*countedFile
	for i := range tables {
		tables[i], files[i] = memoryTable(f, map[string]int64{"storage.block": 400, "storage.compression": int64(i)}, keys)
		for at := 0; at < len(files[i].data); at += 11 {
			f.Add(i == 1, uint16(at), []byte{0xff, 3}, at%2 == 0)
		}
	}
	f.Fuzz(func(t *testing.T, compressed bool, at uint16, patch []byte, reseal bool) {
		tb, intact := tables[0], files[0].data
		if compressed {
			tb, intact = tables[1], files[1].data
		}
		data, off := bytes.Clone(intact), int(at)%len(intact)
		copy(data[off:], patch)
		// Parts are found by their checksums in the intact file.
		for start, end := 0, 1; reseal && end+blockSuffix <= len(data); end++ {
			if checksum(intact[start:end], tb.num, int64(start)) == binary.LittleEndian.Uint32(intact[end:]) {
				binary.LittleEndian.PutUint32(data[end:], checksum(data[start:end], tb.num, int64(start)))
				start, end = end+blockSuffix, end+blockSuffix
			}
		}
		all, err := scanTable(tb, data)
		if reseal {
			return
		}
		if (err == nil) != bytes.Equal(data, intact) {
			t.Fatalf("damage at %d: error %v", off, err)
		}
		for i, e := range all {
			if n := keys - len(all) + i; !bytes.Equal(e.key, numberedKey(n)) || !bytes.Equal(e.val, numberedValue(n)) {
				t.Fatalf("damage at %d yields %q", off, e.key)
			}
		}
	})
}

func FuzzFilter(f *testing.F) {
	f.Add((&filterBuilder{hashes: []uint64{1, 2}}).finish(nil, 10, true), uint8(10))
	f.Fuzz(func(t *testing.T, b []byte, bits uint8) {
		var w filterBuilder
		for i := 0; i+8 <= len(b); i++ {
			w.add(binary.LittleEndian.Uint64(b[i:]))
		}
		built, err := parseFilter(w.finish(nil, int(bits), false))
		must(t, err)
		arbitrary, err := parseFilter(b)
		for _, hash := range w.hashes {
			if !built.mayContain(hash) {
				t.Fatalf("hash %x is missing", hash)
			}
			if err == nil {
				arbitrary.mayContain(hash)
			}
		}
	})
}

func FuzzCompressedBlock(f *testing.F) {
	var c codec
	block := numberedValue(1)
	stored, _ := c.compress(nil, block)
	f.Add(stored, uint64(len(block)))
	f.Add(stored, uint64(1<<40))
	f.Fuzz(func(t *testing.T, b []byte, size uint64) {
		if out, err := c.decompress(nil, b, size); err == nil && uint64(len(out)) != size {
			t.Fatalf("%d bytes, want %d", len(out), size)
		}
		ExpandBlocks(b)
		if stored, smaller := c.compress(nil, b); smaller {
			if out, err := c.decompress(nil, stored, uint64(len(b))); err != nil || !bytes.Equal(out, b) {
				t.Fatalf("round trip: %v", err)
			}
		}
	})
}

// Each sequence number has one marker name, so no other file can pass for the marker.
func FuzzMarkerName(f *testing.F) {
	for _, name := range []string{markerName(7), "SYNCED-07", "SYNCED-+7", "SYNCED-", "7"} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		if seq, ok := parseMarker(name); ok && name != markerName(seq) {
			t.Fatalf("%q was accepted as the marker of %d", name, seq)
		}
	})
}

func FuzzStagedName(f *testing.F) {
	b := Batch{stage: &Stage{t: &table{tableMeta: tableMeta{num: 3, size: 99, entries: 1, lo: []byte("a"), hi: []byte("b")}}}}
	b.sealStage()
	f.Add(b.Repr())
	f.Fuzz(func(t *testing.T, repr []byte) {
		if m, err := stagedIn(repr, 1); err == nil && m.size != 0 && (m.size < 0 || bytes.Compare(m.lo, m.hi) >= 0) {
			t.Fatalf("accepted %+v", m)
		}
	})
}
