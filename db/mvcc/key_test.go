package mvcc

import (
	"bytes"
	"testing"

	"pgregory.net/rapid"

	"simulacrum/db/hlc"
)

// Filters rely on this: a key's versions, and the bounds that Front is given, have the bare key as
// their prefix.
func TestPrefixIsTheBareKey(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		k := rapid.SliceOf(rapid.SampledFrom([]byte{0, endMark, afterEnd, escapeFF, 'a'})).Draw(t, "key")
		bare, _ := pointBounds(k)
		version := EncodeKey(nil, k, hlc.Timestamp{Wall: rapid.Int64Min(1).Draw(t, "wall")})
		for _, b := range [][]byte{bare, version, append(version, 0), versionKey(bare, hlc.Max, 0)} {
			if got := b[:Prefix(b)]; !bytes.Equal(got, bare) {
				t.Fatalf("prefix of %q is %q, want %q", b, got, bare)
			}
		}
		if n := Prefix(k); n > len(k) {
			t.Fatalf("prefix of %d bytes in %q", n, k)
		}
	})
}
