package stats

import (
	"math"
	"math/bits"
)

// sketchBits is the logarithm of a Sketch's registers: 4,096 of them estimate within 2 %.
const sketchBits = 12

// Sketch counts different values in little memory, by the longest run of zeros among their hashes (HyperLogLog). Of few values it counts the
// registers that are still empty, which is more exact.
type Sketch struct{ registers [1 << sketchBits]uint8 }

// Add takes in a value, by its bytes.
func (s *Sketch) Add(value []byte) {
	h := uint64(14695981039346656037)
	for _, c := range value {
		h = (h ^ uint64(c)) * 1099511628211
	}
	h ^= h >> 33 // FNV leaves the upper bits of short values alike
	h *= 0xff51afd7ed558ccd
	h ^= h >> 33
	h *= 0xc4ceb9fe1a85ec53
	h ^= h >> 33
	r := &s.registers[h>>(64-sketchBits)]
	*r = max(*r, uint8(bits.LeadingZeros64(h<<sketchBits|1<<(sketchBits-1)))+1)
}

// Count estimates how many different values were added.
func (s *Sketch) Count() int64 {
	const m = 1 << sketchBits
	sum, empty := 0.0, 0
	for _, r := range s.registers {
		sum += math.Ldexp(1, -int(r))
		if r == 0 {
			empty++
		}
	}
	estimate := float64(0.7213/(1+1.079/m)*m*m) / sum
	if estimate <= 2.5*m && empty > 0 {
		estimate = m * logarithm(float64(m)/float64(empty))
	}
	return int64(estimate + 0.5)
}

// logarithm is the natural logarithm of x ≥ 1. That of package math has assembly for some processors, which may differ in the last digit.
func logarithm(x float64) float64 {
	f, e := math.Frexp(x) // x = f·2^e
	y := float64((f - 1) / (f + 1))
	sum, power := 0.0, y
	for n := 1; n < 60; n += 2 {
		sum += power / float64(n)
		power = float64(float64(power*y) * y)
	}
	return float64(2*sum) + float64(float64(e)*math.Ln2)
}
