package checker

import (
	"fmt"
	"math"
	"math/big"
	"slices"
	"sort"
)

// maxSums bounds how many different sums are told apart; beyond it a read between the
// bounds is not decided.
const maxSums = 1 << 20

// sums judges reads that lie between their bounds: some of the additions that were at work,
// or whose outcome is unknown, must add up to what was found. It returns how many reads
// were too many sums away to be decided.
//
// The sums of a choice of numbers are a set of bits: with each number the set is joined by
// itself, shifted by as much. Additions of unknown outcome stay open, so that their set
// only grows along the ends of reads; the others are as many as there are clients.
func (c *counter) sums(k *keyHistory, adds []addition, reads []*keyOp, start int64) (undecided int) {
	unit, alike := int64(0), true
	for _, a := range adds {
		unit = gcd(unit, abs(a.by))
		alike = alike && abs(a.by) == abs(adds[0].by)
	}
	if unit == 0 {
		return 0 // nothing was ever added, and the bounds have said so
	}
	byCall := append([]addition{}, adds...)
	sort.SliceStable(byCall, func(i, j int) bool { return byCall[i].o.call < byCall[j].o.call })
	byEnd := append([]*keyOp{}, reads...)
	sort.SliceStable(byEnd, func(i, j int) bool { return byEnd[i].end < byEnd[j].end })
	// Of each place in byEnd the earliest call from there on: what ended before it is at work
	// no more.
	earliest := make([]int64, len(byEnd)+1)
	earliest[len(byEnd)] = math.MaxInt64
	for i := len(byEnd) - 1; i >= 0; i-- {
		earliest[i] = min(earliest[i+1], byEnd[i].call)
	}
	certain := newRunningSum(adds)
	open := newSums()
	var busy []addition // with a known outcome
	next := 0
	for i, r := range byEnd {
		for ; next < len(byCall) && byCall[next].o.call <= r.end; next++ {
			if byCall[next].o.maybe {
				open.add(byCall[next].by / unit)
			} else {
				busy = append(busy, byCall[next])
			}
		}
		busy = slices.DeleteFunc(busy, func(a addition) bool { return a.o.end < earliest[i] })
		n, isInt := k.values.number(r.seen)
		if !isInt {
			continue
		}
		left, choice := n-start-certain.before(r.call), open
		for _, a := range busy {
			if a.o.end >= r.call && !alike {
				choice = choice.with(a.by / unit)
			}
		}
		switch {
		case left%unit == 0 && (alike || choice.has(left/unit)):
		case left%unit == 0 && choice.many:
			undecided++
		default:
			c.problems = append(c.problems, problem{when: r.end, key: k.key, ops: []int{r.op.ID},
				text: fmt.Sprintf("Key %s: %s returned %s, which is not the sum of any subset of the concurrent increments.", k.key, r.op, k.values.String(r.seen))})
		}
	}
	return undecided
}

// runningSum tells what the additions that had ended at a moment make together.
type runningSum struct {
	ends []int64
	sums []int64 // of the first n
}

func newRunningSum(adds []addition) *runningSum {
	byEnd := slices.DeleteFunc(slices.Clone(adds), func(a addition) bool { return a.o.maybe })
	sort.SliceStable(byEnd, func(i, j int) bool { return byEnd[i].o.end < byEnd[j].o.end })
	s := &runningSum{sums: []int64{0}}
	for i, a := range byEnd {
		s.ends = append(s.ends, a.o.end)
		s.sums = append(s.sums, s.sums[i]+a.by)
	}
	return s
}

func (s *runningSum) before(t int64) int64 {
	n, _ := slices.BinarySearch(s.ends, t)
	return s.sums[n]
}

// sumSet are all sums of a choice of numbers.
type sumSet struct {
	bits *big.Int // of the sums, from low on
	low  int64
	many bool // too many to be told apart
}

func newSums() *sumSet { return &sumSet{bits: big.NewInt(1)} }

// with is the set with one more number; the old one stays as it was.
func (s *sumSet) with(n int64) *sumSet {
	t := &sumSet{bits: new(big.Int).Set(s.bits), low: s.low, many: s.many}
	t.add(n)
	return t
}

// add puts one more number into the choice.
func (s *sumSet) add(n int64) {
	if n < 0 {
		s.low += n
	}
	n = abs(n)
	if s.many = s.many || int64(s.bits.BitLen())+n > maxSums; !s.many {
		s.bits.Or(s.bits, new(big.Int).Lsh(s.bits, uint(n)))
	}
}

func (s *sumSet) has(n int64) bool {
	return !s.many && n >= s.low && n-s.low < int64(s.bits.BitLen()) && s.bits.Bit(int(n-s.low)) == 1
}

func gcd(a, b int64) int64 {
	for b != 0 {
		a, b = b, a%b
	}
	return a
}

func abs(n int64) int64 {
	if n < 0 {
		return -n
	}
	return n
}
