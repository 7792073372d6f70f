package storage

import (
	"bytes"
	"errors"
	"testing"
)

// A retained block saves the parse but never the read, so corruption of any byte is still found.
func TestRetainedBlockIsReadAgain(t *testing.T) {
	for compression := range int64(2) {
		tb, f := memoryTable(t, map[string]int64{"storage.cache": 0, "storage.block": 64, "storage.compression": compression}, 2)
		first, _ := tb.block(0)
		tb.block(1) // evicts the first
		if again, err := tb.block(0); err != nil || again != first || f.reads != 3 {
			t.Fatalf("reused %v after %d reads, error %v", again == first, f.reads, err)
		}
		tb.block(1)
		for i := range first.stored {
			f.data[i] ^= 1
			var corrupt *CorruptionError
			if _, err := tb.block(0); !errors.As(err, &corrupt) {
				t.Errorf("byte %d flipped: %v", i, err)
			}
			f.data[i] ^= 1
		}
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
