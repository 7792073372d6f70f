package storage

import (
	"bytes"
	"encoding/binary"
	"testing"

	"simulacrum/db/internal/fuzztest"
	"simulacrum/internal/host/soak"
)

func FuzzBatch(f *testing.F) {
	var b Batch
	b.Put([]byte("a"), []byte("1"))
	b.Delete([]byte("b"))
	b.DeleteRange([]byte("c"), []byte("d"))
	f.Add(b.Repr())
	f.Add([]byte{1, 0, 0, 0, 9})
	f.Fuzz(fuzztest.Target(func(t *testing.T, repr []byte) {
		var b Batch
		if b.SetRepr(repr) != nil {
			if !b.Empty() {
				t.Fatal("an error, and a batch that is not empty")
			}
			return
		}
		var again Batch
		for _, op := range b.Ops() {
			switch op.Kind {
			case "put":
				again.Put(op.Key, op.Value)
			case "delete":
				again.Delete(op.Key)
			case "delete-range":
				again.DeleteRange(op.Key, op.Value)
			}
		}
		if again.Len() != b.Len() {
			t.Fatalf("%d operations of %d", again.Len(), b.Len())
		}
		if err := again.AppendRepr(repr); err != nil || again.Len() != 2*b.Len() || checkRepr(again.Repr()) != nil {
			t.Fatalf("appended: %d operations, %v", again.Len(), err)
		}
	}))
}

func FuzzBlock(f *testing.F) {
	var w blockBuilder
	w.add([]byte("a"), []byte("1"), makeTrailer(2, kindPut))
	w.add([]byte("a"), nil, makeTrailer(1, kindDelete))
	w.add([]byte("b"), []byte("2"), makeTrailer(7, kindPut))
	f.Add(bytes.Clone(w.finish()))
	f.Fuzz(func(t *testing.T, b []byte) {
		k, err := parseBlock(b)
		if err != nil {
			return
		}
		for i := 0; i < k.count; i++ {
			e := k.at(i)
			if j := k.seekGE(e.key, e.trailer.seq()); j > i {
				t.Fatalf("entry %d is found at %d", i, j)
			}
		}
	})
}

func FuzzRangeDels(f *testing.F) {
	var r rangeDels
	r.add([]byte("a"), []byte("c"), 1, nil)
	r.add([]byte("b"), []byte("d"), 2, nil)
	f.Add(encodeRangeDels(nil, r.frags), []byte("b"))
	f.Fuzz(func(t *testing.T, b, key []byte) {
		r, err := decodeRangeDels(b)
		if err != nil {
			return
		}
		r.cover(key, maxSeq)
		mergeRangeDels([]*rangeDels{r, r})
		if again, err := decodeRangeDels(encodeRangeDels(nil, r.frags)); err != nil || len(again.frags) != len(r.frags) {
			t.Fatalf("%d fragments decode to %d, %v", len(r.frags), len(again.frags), err)
		}
	})
}

func FuzzEdit(f *testing.F) {
	e := edit{log: 3, seq: 9, nextFile: 8, removed: []placedTable{{1, tableMeta{num: 2}}},
		added: []placedTable{{0, tableMeta{num: 7, size: 100, lo: []byte("a"), hi: []byte("b"), minSeq: 1, maxSeq: 9, entries: 3}}}}
	f.Add(e.encode(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		var e, again edit
		if e.decode(b) != nil {
			return
		}
		if err := again.decode(e.encode(nil)); err != nil || len(again.added) != len(e.added) {
			t.Fatalf("does not encode back: %v", err)
		}
		var l layout
		if l.apply(&e) == nil {
			var twin layout
			if err := twin.apply(l.snapshot()); err != nil {
				t.Fatalf("a snapshot that cannot be applied: %v", err)
			}
		}
	})
}

// FuzzLog feeds replay whatever bytes, with the first checksum put right so that
// what follows it is reached.
func FuzzLog(f *testing.F) {
	b := appendRecord(nil, 5, 0, 0, logHeader(5, 0), nil)
	var batch Batch
	batch.Put([]byte("a"), []byte("1"))
	b = appendRecord(b, 5, int64(len(b)), 0, []byte{1, 0, 0, 0, 0, 0, 0, 0}, batch.Repr())
	f.Add(b, uint16(40))
	f.Add([]byte{}, uint16(0))
	f.Fuzz(func(t *testing.T, b []byte, fix uint16) {
		for _, at := range []int{0, int(fix)} {
			if at+recordHeader > len(b) {
				continue
			}
			if n := int(binary.LittleEndian.Uint32(b[at+4:])); n >= 0 && n <= len(b)-at-recordHeader {
				b = bytes.Clone(b)
				binary.LittleEndian.PutUint32(b[at:], checksum(b[at+4:at+recordHeader+n], 5, int64(at)))
			}
		}
		for _, last := range []bool{true, false} {
			replay("x", 5, plainImage(b), 0, last, func(repr []byte, _ uint64, n int) error {
				newMemtable(testRand(), stemOfTests, 0, 0).apply(repr, 1, nil)
				if (&Batch{data: repr}).Len() != n {
					t.Fatal("a batch of another length")
				}
				return nil
			})
		}
		decodeManifest("x", 5, plainImage(b))
		decodeCurrent(b)
		parseName(string(b))
	})
}

// logOf is a log of twelve records, of which all but the last few were durable when the later
// ones were made, and where each record ends.
func logOf(file uint64, size int) (b []byte, ends []int) {
	b = appendRecord(nil, file, 0, 0, logHeader(file, 0), nil)
	ends = []int{len(b)}
	synced := 0
	for n := 1; n <= 12; n++ {
		var batch Batch
		batch.Put([]byte("key"), bytes.Repeat([]byte{byte(n)}, size))
		head := binary.LittleEndian.AppendUint64(nil, uint64(n))
		if n%5 == 0 { // everything before this record was synced
			synced = len(b)
		}
		b = appendRecord(b, file, int64(len(b)), int64(synced), head, batch.Repr())
		ends = append(ends, len(b))
	}
	return b, ends
}

func countRecords(file uint64, b []byte, last bool) (n int, err error) {
	_, _, err = replay("log", file, plainImage(b), 0, last, func([]byte, uint64, int) error { n++; return nil })
	return n, err
}

// TestTornOrRotten claims: a bit that has changed anywhere in a log is a CorruptionError that
// names the record, also in the last one, of which no later record says that it had been
// durable. A log that is cut short gives what is before the cut.
func TestTornOrRotten(t *testing.T) {
	soak.Slow(t)
	const file = 3
	for _, size := range []int{30, 700} {
		b, ends := logOf(file, size)
		if n, err := countRecords(file, b, false); n != 12 || err != nil {
			t.Fatalf("intact: %d records, %v", n, err)
		}
		for at := range b {
			start, whole := 0, 0 // of the record that at is in
			for ends[whole] <= at {
				start = ends[whole]
				whole++
			}
			for bit := range 8 {
				if !soak.Sampled(at+bit, 8) { // one bit of each byte
					continue
				}
				bad := bytes.Clone(b)
				bad[at] ^= 1 << bit
				_, err := countRecords(file, bad, true)
				if c, ok := err.(*CorruptionError); !ok || c.Offset != int64(start) {
					t.Fatalf("bit %d of byte %d, in record %d at %d: %v", bit, at, whole, start, err)
				}
			}
			if n, err := countRecords(file, b[:at], true); err != nil || n != max(0, whole-1) {
				t.Fatalf("cut at %d: %d records, %v", at, n, err)
			}
		}
	}
}

// TestTornAnywhere claims: whichever unsynced sectors a power loss has taken, the log is torn,
// and not rotten, and gives what is before the first of them.
func TestTornAnywhere(t *testing.T) {
	const file = 3
	b, ends := logOf(file, 700)
	synced := ends[9] // as the last record says
	for from := synced / sectorSize; from*sectorSize < len(b); from++ {
		for lost := 1; lost < 1<<(len(b)/sectorSize-from+1); lost += 2 { // from itself, and any of those behind it
			bad := bytes.Clone(b)
			for i := 0; (from+i)*sectorSize < len(b); i++ {
				if lost>>i&1 != 0 {
					clear(bad[max(synced, (from+i)*sectorSize):min(len(b), (from+i+1)*sectorSize)])
				}
			}
			whole := 0
			for ends[whole] <= max(synced, from*sectorSize) {
				whole++
			}
			if n, err := countRecords(file, bad, true); err != nil || n != whole-1 {
				t.Fatalf("sectors %b from %d on: %d records of %d, %v", lost, from, n, whole-1, err)
			}
		}
	}
}
