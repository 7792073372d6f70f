package storage

import (
	"bytes"
	"errors"
	"testing"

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

// A retained block saves the parse but never the read, so corruption of any byte is still found.
func TestRetainedBlockIsReadAgain(t *testing.T) {
	w := &tableWriter{}
	for _, key := range []string{"a", "b"} {
		w.data.add([]byte(key), []byte("value"), makeTrailer(1, kindPut))
		w.last.key = []byte(key)
		if err := w.endBlock(); err != nil {
			t.Fatal(err)
		}
	}
	index, err := parseBlock(w.index.finish())
	if err != nil {
		t.Fatal(err)
	}
	f := &countedFile{data: w.buf}
	tb := &table{tableMeta: tableMeta{size: w.off}, f: f, index: index, cache: newBlockCache(0, func(int64) {})}
	first, _ := tb.block(0)
	tb.block(1) // evicts the first
	if again, err := tb.block(0); err != nil || again != first || f.reads != 3 {
		t.Fatalf("reused %v after %d reads, error %v", again == first, f.reads, err)
	}
	tb.block(1)
	for i := range len(first.b) + blockSuffix {
		f.data[i] ^= 1
		var corrupt *CorruptionError
		if _, err := tb.block(0); !errors.As(err, &corrupt) {
			t.Errorf("byte %d flipped: %v", i, err)
		}
		f.data[i] ^= 1
	}
}

func TestValueStoreKeepsValues(t *testing.T) {
	var s valueStore
	var refs []valueRef
	sizes := []int{3 * maxChunk, 0, 1, minChunk, maxChunk / 4, maxChunk/4 + 1, 7, maxChunk, 100}
	value := func(i int) []byte { return bytes.Repeat([]byte{byte(i)}, sizes[i%len(sizes)]) }
	for i := range 100 {
		refs = append(refs, s.add(value(i)))
	}
	for i, ref := range refs {
		if v := s.get(ref); v == nil || !bytes.Equal(v, value(i)) || cap(v) != len(v) {
			t.Fatalf("value %d has %d bytes and capacity %d", i, len(v), cap(v))
		}
	}
}
