package fuzztest

import (
	"bytes"
	"hash/crc32"
	"runtime/debug"
	"runtime/metrics"
	"slices"
	"testing"
)

const (
	// A decoder may allocate baseBytes, and bytesPerByte for each byte of input. The factor allows
	// for a growing slice of large structs whose encodings have a few bytes.
	baseBytes, bytesPerByte = 4 << 20, 1 << 10
	// maxStack is enough for the deepest nesting that a decoder accepts, but not for one that
	// recurses through a stretched input.
	maxStack, stretchedBytes = 8 << 20, 128 << 10
)

// Bounded calls decode with an input, and fails if it allocates out of proportion. If its stack
// grows too large, the process crashes. The test must not run in parallel with others.
//
// Fuzzers rarely build deep nesting, so for some inputs it also tries a copy in which a short
// piece is repeated many times.
func Bounded(t testing.TB, input []byte, decode func([]byte)) {
	t.Helper()
	defer debug.SetMaxStack(debug.SetMaxStack(maxStack))
	measure(t, input, decode)
	if h := int(crc32.ChecksumIEEE(input) >> 1); len(input) > 0 && h%16 == 0 {
		from := (h >> 8) % len(input)
		piece := input[from:min(from+1+(h>>4)%16, len(input))]
		measure(t, slices.Concat(input[:from], bytes.Repeat(piece, stretchedBytes/len(piece)), input[from:]), decode)
	}
}

// Target returns a fuzz target that runs check under Bounded.
func Target(check func(*testing.T, []byte)) func(*testing.T, []byte) {
	return func(t *testing.T, input []byte) { Bounded(t, input, func(b []byte) { check(t, b) }) }
}

func measure(t testing.TB, input []byte, decode func([]byte)) {
	t.Helper()
	before := allocated()
	decode(input)
	if used := allocated() - before; used > baseBytes+bytesPerByte*uint64(len(input)) {
		t.Fatalf("decoding %d bytes allocated %d: %.100q", len(input), used, input)
	}
}

// allocated returns the bytes allocated so far. Unlike runtime.ReadMemStats it does not stop the world.
func allocated() uint64 {
	sample := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}
