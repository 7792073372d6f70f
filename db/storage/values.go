package storage

// valueStore holds the values of a memtable in chunks that never move. A search reads only keys,
// so values beside them would spread it over more cache lines, and would be copied whenever the
// arena grows.
type valueStore struct {
	chunks [][]byte
	open   uint32 // index of the chunk that takes small values, if there are any chunks
	held   int64  // bytes allocated
}

// valueRef locates a value in a valueStore.
type valueRef struct{ chunk, offset, length uint32 }

// Chunks grow with the store from minChunk to maxChunk bytes, because most memtables are the
// overlays of small batches.
const (
	minChunk = 128
	maxChunk = 16 << 10
)

// add copies v into the store.
func (s *valueStore) add(v []byte) valueRef {
	if len(v) == 0 {
		return valueRef{}
	}
	i := s.open
	if len(s.chunks) == 0 || len(v) > cap(s.chunks[i])-len(s.chunks[i]) {
		i = uint32(len(s.chunks))
		size := len(v) // a large value gets a chunk of its own, and the open one stays open
		if len(v) <= maxChunk/4 {
			size, s.open = max(size, int(min(max(s.held, minChunk), maxChunk))), i
		}
		s.chunks = append(s.chunks, make([]byte, 0, size))
		s.held += int64(size)
	}
	ref := valueRef{chunk: i, offset: uint32(len(s.chunks[i])), length: uint32(len(v))}
	s.chunks[i] = append(s.chunks[i], v...)
	return ref
}

// get returns the value that ref locates. It is never nil.
func (s *valueStore) get(ref valueRef) []byte {
	if ref.length == 0 {
		return []byte{}
	}
	end := ref.offset + ref.length
	return s.chunks[ref.chunk][ref.offset:end:end]
}
