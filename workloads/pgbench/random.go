package pgbench

import (
	"math"
	"math/bits"
)

// generator is xoroshiro128**, seeded by SplitMix64. It is PostgreSQL's generator, on which the
// results of permute depend. A copy repeats the numbers of the original.
type generator struct{ s0, s1 uint64 }

func newGenerator(seed uint64) generator {
	split := func() uint64 {
		seed += 0x9e3779b97f4a7c15
		z := (seed ^ seed>>30) * 0xbf58476d1ce4e5b9
		z = (z ^ z>>27) * 0x94d049bb133111eb
		return z ^ z>>31
	}
	return generator{split(), split()}
}

func (g *generator) next() uint64 {
	s0, x := g.s0, g.s0^g.s1
	g.s0, g.s1 = bits.RotateLeft64(s0, 24)^x^x<<16, bits.RotateLeft64(x, 37)
	return bits.RotateLeft64(s0*5, 7) * 9
}

// upTo returns a uniform number from 0 to limit, inclusive.
func (g *generator) upTo(limit uint64) uint64 {
	if limit == 0 {
		return 0
	}
	for {
		if n := g.next() >> bits.LeadingZeros64(limit); n <= limit {
			return n
		}
	}
}

// fraction returns a uniform number in [0, 1).
func (g *generator) fraction() float64 { return math.Ldexp(float64(g.next()>>12), -52) }

// scale maps a fraction to a number from 0 to n-1.
func scale(fraction float64, n int64) int64 {
	if x := float64(n) * fraction; x < float64(n) {
		return max(0, int64(x))
	}
	return n - 1
}

// exponential returns a number from 0 to n-1, from an exponential distribution truncated at parameter.
func (g *generator) exponential(n int64, parameter float64) int64 {
	cut := exp(-parameter)
	return scale(-ln(cut+float64((1-cut)*(1-g.fraction())))/parameter, n)
}

// gaussian returns a number from 0 to n-1, from a normal distribution truncated at parameter
// standard deviations on both sides. It uses Marsaglia's polar method.
func (g *generator) gaussian(n int64, parameter float64) int64 {
	for {
		u, v := float64(2*g.fraction())-1, float64(2*g.fraction())-1
		s := float64(u*u) + float64(v*v)
		if s == 0 || s >= 1 {
			continue
		}
		if x := float64(u * math.Sqrt(-2*ln(s)/s)); -parameter <= x && x < parameter {
			return scale((x+parameter)/(2*parameter), n)
		}
	}
}

// zipfian returns a number from 0 to n-1, by Devroye's rejection method.
func (g *generator) zipfian(n int64, s float64) int64 {
	b := pow(2, s-1)
	for n > 1 {
		u, v := g.fraction(), g.fraction()
		x := math.Floor(pow(u, -1/(s-1)))
		if x > float64(n) || x >= math.MaxInt64 {
			continue
		}
		if t := pow(1+1/x, s-1); v*x*(t-1)/(b-1) <= t/b {
			return int64(x) - 1
		}
	}
	return 0
}

// permute returns the image of i under the permutation of 0 to size-1 that the seed selects.
func permute(i, size, seed uint64) uint64 {
	if size < 2 {
		return 0
	}
	g, width := newGenerator(seed), bits.Len64(size)-1
	mask := uint64(1)<<width - 1
	shuffle := func(v uint64) uint64 { // permutes 0 to mask, and leaves larger numbers alone
		m, r := g.next()&mask|1, g.next()&mask
		if v > mask {
			return v
		}
		v = (v*m ^ r) & mask
		return v<<1&mask | v>>(width-1)
	}
	v := i % size
	for range 6 {
		v = size - 1 - shuffle(size-1-shuffle(v))
		v = (v + g.upTo(size-1)) % size
	}
	return v
}

func hashFNV1a(v, seed uint64) uint64 {
	h := 0xcbf29ce484222325 ^ seed
	for range 8 {
		h, v = (h^v&0xff)*0x100000001b3, v>>8
	}
	return h
}

func hashMurmur2(v, seed uint64) uint64 {
	const m, mTimes8 = 0xc6a4a7935bd1e995, 0x35253c9ade8f4ca8
	v *= m
	h := (seed ^ mTimes8 ^ (v^v>>47)*m) * m
	h = (h ^ h>>47) * m
	return h ^ h>>47
}
