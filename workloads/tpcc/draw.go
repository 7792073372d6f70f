package tpcc

import (
	"math/rand/v2"
	"strings"
)

const (
	minLines, maxLines = 5, 15 // of an order
	names              = 1000  // last names that there are
)

// between draws a number from lo to hi.
func between(r *rand.Rand, lo, hi int) int64 { return int64(lo + r.IntN(hi-lo+1)) }

// uneven draws a number from 1 to n by the specified function NURand with the constant 0. The least power of two above n/part stands for its
// A + 1: for the specified sizes, and a part of 4, or 13 for items, that is the specified A.
func uneven(r *rand.Rand, n, part int) int64 {
	a := 1
	for a*part <= n {
		a *= 2
	}
	return int64((r.IntN(a)|r.IntN(n))%n) + 1
}

var syllables = [...]string{"BAR", "OUGHT", "ABLE", "PRI", "PRES", "ESE", "ANTI", "CALLY", "ATION", "EING"}

// lastName is the n-th last name.
func lastName(n int64) string { return syllables[n/100%10] + syllables[n/10%10] + syllables[n%10] }

// letters draws a text of lo to hi letters.
func letters(r *rand.Rand, lo, hi int) string {
	const perDraw = 12 // 26^12 is far below 2^64
	var buf [64]byte
	b, n := buf[:0], uint64(0)
	for i := range between(r, lo, hi) {
		if i%perDraw == 0 {
			n = r.Uint64()
		}
		b, n = append(b, byte('a'+n%26)), n/26
	}
	return string(b)
}

// digits draws a text of n digits.
func digits(r *rand.Rand, n int) string {
	b := make([]byte, n)
	for i := range b {
		b[i] = byte('0' + r.IntN(10))
	}
	return string(b)
}

// data draws a text of 26 to 50 letters. One in ten says ORIGINAL.
func data(r *rand.Rand) string {
	s := letters(r, 26, 50)
	if r.IntN(10) == 0 {
		at := r.IntN(len(s) - 8)
		s = s[:at] + "ORIGINAL" + s[at+8:]
	}
	return s
}

// address draws street, street, city, state and zip, as SQL literals.
func address(r *rand.Rand) string {
	return "'" + strings.Join([]string{letters(r, 10, 20), letters(r, 10, 20), letters(r, 10, 20), strings.ToUpper(letters(r, 2, 2)), digits(r, 4) + "11111"}, "', '") + "'"
}
