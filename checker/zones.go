package checker

import (
	"fmt"
	"math"
	"sort"

	"github.com/anishathalye/porcupine"

	"simulacrum/checker/history"
)

// Where each value of a register is written once, every read names its write, and no search
// is needed (Gibbons and Korach, "Testing shared memories", 1997). A value was certainly there
// from the first end among its write and reads to the last beginning. If that is a time at
// all, no other value can have been there within it, and none can lie within it whole.

// zone is the time of one value.
type zone struct {
	value       int64
	first, last int64 // the first end, the last beginning
	ended, next *porcupine.Operation
	write       *porcupine.Operation // nil for the initial value
}

// certain reports whether there was a time at which the value was there for certain.
func (z *zone) certain() bool { return z.first < z.last }

// zones decides a key whose values are written once, by reads and plain writes alone; for
// another key it reports false.
func (k *searchKey) zones() (wrong *counterexample, decided bool) {
	all := map[int64]*zone{}
	var start *zone // of the value at the beginning
	touch := func(z *zone, o *porcupine.Operation) {
		if o.Return < z.first {
			z.first, z.ended = o.Return, o
		}
		if z.next == nil || o.Call > z.last {
			z.last, z.next = o.Call, o
		}
	}
	for i := range k.ops {
		in := k.ops[i].Input.(*searchInput)
		if len(in.actions) != 1 || in.actions[0].F != history.Read && in.actions[0].F != history.Write {
			return nil, false
		}
		if in.actions[0].F == history.Write {
			n, ok := in.actions[0].Arg.Int()
			if !ok || all[n] != nil || in.actions[0].Arg.Equal(k.inits) {
				return nil, false
			}
			all[n] = &zone{value: n, first: math.MaxInt64, last: math.MinInt64, write: &k.ops[i]}
			touch(all[n], &k.ops[i])
		}
	}
	for i := range k.ops {
		a := k.ops[i].Input.(*searchInput).actions[0]
		if a.F != history.Read {
			continue
		}
		n, ok := a.Result.Int()
		switch {
		case a.Result.Equal(k.inits):
			if start == nil {
				start = &zone{first: math.MinInt64, last: math.MinInt64}
			}
			touch(start, &k.ops[i])
		case !ok || all[n] == nil || k.ops[i].Return < all[n].write.Call:
			return nil, false // phantom reports it
		default:
			touch(all[n], &k.ops[i])
		}
	}
	var certain, short []*zone
	if start != nil && start.certain() {
		certain = append(certain, start)
	}
	for _, z := range all { //determinism:ok sorted below
		if z.certain() {
			certain = append(certain, z)
		} else {
			short = append(short, z)
		}
	}
	byFirst := func(a, b *zone) bool { return a.first < b.first || a.first == b.first && a.value < b.value }
	sort.Slice(certain, func(i, j int) bool { return byFirst(certain[i], certain[j]) })
	sort.Slice(short, func(i, j int) bool { return byFirst(short[i], short[j]) })
	for i := 1; i < len(certain); i++ {
		if a, b := certain[i-1], certain[i]; b.first < a.last {
			return a.conflict(b), true
		}
	}
	for _, z := range short {
		i := sort.Search(len(certain), func(i int) bool { return certain[i].first >= z.last }) - 1
		if i >= 0 && certain[i].last > z.first {
			return certain[i].conflict(z), true
		}
	}
	return nil, true
}

// conflict returns the counterexample in which the key held the value of other during z.
func (z *zone) conflict(other *zone) *counterexample {
	from := "the start"
	if z.ended != nil {
		from = fmt.Sprintf("the end of op %d", inputOf(*z.ended).op.ID)
	}
	c := &counterexample{wrong: *z.next, selfContained: true}
	c.reason = fmt.Sprintf("From %s to the call of op %d the key must have held one value, but it also held another", from, inputOf(*z.next).op.ID)
	for _, o := range []*porcupine.Operation{z.write, z.ended, other.write, other.ended, other.next} {
		if o != nil {
			c.others = append(c.others, *o)
		}
	}
	return c
}
