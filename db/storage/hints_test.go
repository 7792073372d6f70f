package storage

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"
)

// TestHints claims: if Options.Stem is right, the place of a new version, or of the next
// entry of a log, is found without a search, also after the table of hints has grown.
func TestHints(t *testing.T) {
	const stems = 500
	m := newMemtable(testRand(), func(key []byte) int { return bytes.IndexByte(key, '/') }, 0, 0)
	rng := rand.New(rand.NewPCG(1, 2))
	versions, near, all := [stems]int{}, 0, 0
	for seq := uint64(1); seq <= 20_000; seq++ {
		n := rng.IntN(stems)
		versions[n]++
		key := fmt.Appendf(nil, "log%03d/%05d", n, versions[n])
		if n%2 == 0 {
			key = fmt.Appendf(nil, "key%03d/%05d", n, 99_999-versions[n])
		}
		if versions[n] > 1 {
			all++
			if _, ok := m.beside(m.hints.at(key), key); ok {
				near++
			}
		}
		m.insert(key, nil, makeTrailer(seq, kindPut), nil)
	}
	if near < all {
		t.Errorf("of %d places, %d were found without a search", all, near)
	}
}
