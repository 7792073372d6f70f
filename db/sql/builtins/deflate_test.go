package builtins

import (
	"bytes"
	"encoding/hex"
	"math/rand/v2"
	"testing"
)

// The bytes depend neither on the release of Go nor on the processor.
func TestPGPCompressedBytes(t *testing.T) {
	got := hex.EncodeToString(pgpCompress([]byte("abcabcabcabc"), pgpZLIB, 6))
	if want := "0278014b4c4a8623001de00499"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// The decompressors of the standard library read matches of all lengths, and of distances up to and
// beyond the window.
func TestPGPCompressRoundTrip(t *testing.T) {
	random := rand.NewChaCha8([32]byte{})
	noise := func(n int) []byte {
		b := make([]byte, n)
		_, _ = random.Read(b)
		return b
	}
	var allLengths []byte
	for length := range deflateMaxMatch + 3 {
		allLengths = append(allLengths, bytes.Repeat(noise(length), 2)...)
	}
	inputs := [][]byte{nil, {0xff}, allLengths}
	for distance := 1; distance <= deflateWindow; distance *= 2 {
		inputs = append(inputs, bytes.Repeat(noise(distance), 3), bytes.Repeat(noise(distance+1), 2))
	}
	for i, input := range inputs {
		got, err := pgpDecompress(pgpCompress(input, byte(pgpZIP+i%2), 1+i%9))
		if err != nil || !bytes.Equal(got, input) {
			t.Errorf("input %d of %d bytes came back as %d bytes: %v", i, len(input), len(got), err)
		}
	}
	if n := len(pgpCompress(allLengths, pgpZIP, 6)); n > len(allLengths)*6/10 {
		t.Errorf("%d bytes, of which half are repeats, take %d", len(allLengths), n)
	}
}
