package memo

import (
	"math/bits"
	"strconv"
	"strings"

	"simulacrum/db/sql/internal/scalar"
)

// ColSet is a set of columns. The zero value is empty. Sets are values: no method changes its receiver but Add.
type ColSet struct {
	lo [2]uint64
	hi []uint64 // columns from 128 on
}

// SetOf returns a set of columns.
func SetOf(cols ...scalar.Col) ColSet {
	var s ColSet
	for _, c := range cols {
		s.Add(c)
	}
	return s
}

func (s *ColSet) word(i int) uint64 {
	if i < 2 {
		return s.lo[i]
	}
	if i-2 < len(s.hi) {
		return s.hi[i-2]
	}
	return 0
}

func (s *ColSet) words() int { return 2 + len(s.hi) }

// Add adds a column to s itself, which must not share its value with other sets: use it on sets under construction.
func (s *ColSet) Add(c scalar.Col) {
	i, bit := int(c)/64, uint64(1)<<(uint(c)%64)
	if i < 2 {
		s.lo[i] |= bit
		return
	}
	i -= 2
	if i >= len(s.hi) {
		s.hi = append(make([]uint64, 0, i+1), s.hi...)
		s.hi = s.hi[:i+1]
	} else if s.hi[i]&bit == 0 {
		s.hi = append([]uint64(nil), s.hi...)
	}
	s.hi[i] |= bit
}

// With returns s and c.
func (s ColSet) With(c scalar.Col) ColSet {
	s.Add(c)
	return s
}

// Has tells whether c is in the set.
func (s ColSet) Has(c scalar.Col) bool {
	return s.word(int(c)/64)&(uint64(1)<<(uint(c)%64)) != 0
}

func combine(a, b *ColSet, f func(x, y uint64) uint64) ColSet {
	r := ColSet{lo: [2]uint64{f(a.lo[0], b.lo[0]), f(a.lo[1], b.lo[1])}}
	n := max(len(a.hi), len(b.hi))
	if n == 0 {
		return r
	}
	r.hi = make([]uint64, n)
	for i := range r.hi {
		r.hi[i] = f(a.word(i+2), b.word(i+2))
	}
	return r
}

// Union returns what is in s or t.
func (s ColSet) Union(t ColSet) ColSet {
	if len(s.hi) == 0 && len(t.hi) == 0 {
		return ColSet{lo: [2]uint64{s.lo[0] | t.lo[0], s.lo[1] | t.lo[1]}}
	}
	return combine(&s, &t, func(x, y uint64) uint64 { return x | y })
}

// Intersect returns what is in both.
func (s ColSet) Intersect(t ColSet) ColSet {
	return combine(&s, &t, func(x, y uint64) uint64 { return x & y })
}

// Minus returns what is in s and not in t.
func (s ColSet) Minus(t ColSet) ColSet {
	return combine(&s, &t, func(x, y uint64) uint64 { return x &^ y })
}

// Intersects tells whether a column is in both.
func (s ColSet) Intersects(t ColSet) bool {
	for i := range min(s.words(), t.words()) {
		if s.word(i)&t.word(i) != 0 {
			return true
		}
	}
	return false
}

// In tells whether all of s is in t.
func (s ColSet) In(t ColSet) bool {
	for i := range s.words() {
		if s.word(i)&^t.word(i) != 0 {
			return false
		}
	}
	return true
}

// Equal tells whether both have the same columns.
func (s ColSet) Equal(t ColSet) bool { return s.In(t) && t.In(s) }

// Empty tells whether there is none.
func (s ColSet) Empty() bool { return s.In(ColSet{}) }

// Len counts the columns.
func (s ColSet) Len() int {
	n := 0
	for i := range s.words() {
		n += bits.OnesCount64(s.word(i))
	}
	return n
}

// List returns the columns in ascending order.
func (s ColSet) List() []scalar.Col {
	out := make([]scalar.Col, 0, s.Len())
	for i := range s.words() {
		for w := s.word(i); w != 0; w &= w - 1 {
			out = append(out, scalar.Col(i*64+bits.TrailingZeros64(w)))
		}
	}
	return out
}

// String lists the columns for people.
func (s ColSet) String() string {
	parts := make([]string, 0, s.Len())
	for _, c := range s.List() {
		parts = append(parts, strconv.Itoa(int(c)))
	}
	return "(" + strings.Join(parts, ",") + ")"
}
