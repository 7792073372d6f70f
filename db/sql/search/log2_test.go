package search

import (
	"math"
	"testing"
)

// log2 returns the same bits on all processors. The checksum is that of math.Log2 on amd64.
func TestLog2(t *testing.T) {
	var checksum uint64
	for i := range 100_000 {
		x := float64(7+i) / 7
		got := log2(x)
		if want := math.Log2(x); math.Abs(got-want) > 1e-14 {
			t.Fatalf("log2(%v) = %v, want %v", x, got, want)
		}
		checksum = checksum*31 + math.Float64bits(got)
	}
	if want := uint64(0xc66f6c30de0717b5); checksum != want {
		t.Errorf("checksum %#x, want %#x", checksum, want)
	}
	if got := log2(math.Inf(1)); !math.IsInf(got, 1) {
		t.Errorf("log2(+Inf) = %v", got)
	}
}
