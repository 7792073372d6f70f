package storage

import (
	"bytes"
	"math/rand/v2"
	"testing"
)

// A merge reuses a coverage for all keys before its end. A wrong one would drop a tombstone that
// still hides an older version.
func TestCoverageHoldsUntilItsEnd(t *testing.T) {
	const keys = 40
	rng := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		s := &state{}
		for n := range 3 {
			for at := rng.IntN(keys); at < keys; at += rng.IntN(20) {
				lo := at
				at += 1 + rng.IntN(4)
				if n == 0 { // its tables overlap, and are not sorted by key
					lo = rng.IntN(at)
				}
				s.levels[n] = append(s.levels[n], &table{tableMeta: tableMeta{lo: []byte{byte(lo)}, hi: []byte{byte(at)}}})
			}
		}
		first, start := rng.IntN(3), byte(rng.IntN(keys))
		c := s.coverageAt(first, []byte{start})
		if c.end != nil && c.end[0] <= start {
			t.Fatalf("the coverage at %d ends at %d", start, c.end[0])
		}
		for k := start; k < keys && (c.end == nil || bytes.Compare([]byte{k}, c.end) < 0); k++ {
			if want := s.overlaps(first, []byte{k}, []byte{k, 0}); c.covered != want {
				t.Fatalf("the coverage at %d says %t until %v, but key %d has %t", start, c.covered, c.end, k, want)
			}
		}
	}
}
