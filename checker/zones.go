package checker

import (
	"fmt"
	"math"
	"slices"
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
	ended, next *history.Op
	written     int64 // the call of its write
}

// certain reports whether there was a time at which the value was there for certain.
func (z *zone) certain() bool { return z.first < z.last }

// zones decides a key whose values are written once, by reads and plain writes alone; for
// another key it reports false.
func (k *searchKey) zones() (wrong string, ops []int, decided bool) {
	all := map[int64]*zone{}
	var start *zone // of the value at the beginning
	touch := func(z *zone, o *porcupine.Operation) {
		op := o.Input.(*searchInput).op
		if o.Return < z.first {
			z.first, z.ended = o.Return, op
		}
		if z.next == nil || o.Call > z.last {
			z.last, z.next = o.Call, op
		}
	}
	for i := range k.ops {
		in := k.ops[i].Input.(*searchInput)
		if len(in.actions) != 1 || in.actions[0].F != history.Read && in.actions[0].F != history.Write {
			return "", nil, false
		}
		if in.actions[0].F == history.Write {
			n, ok := in.actions[0].Arg.Int()
			if !ok || all[n] != nil || in.actions[0].Arg.Equal(k.inits) {
				return "", nil, false
			}
			all[n] = &zone{value: n, first: math.MaxInt64, last: math.MinInt64, written: k.ops[i].Call}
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
		case !ok || all[n] == nil || k.ops[i].Return < all[n].written:
			return "", nil, false // the last is for phantom to tell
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
			text, ops := a.tell(b.ended, b.next)
			return text, ops, true
		}
	}
	for _, z := range short {
		i := sort.Search(len(certain), func(i int) bool { return certain[i].first >= z.last }) - 1
		if i >= 0 && certain[i].last > z.first {
			text, ops := certain[i].tell(z.next, z.ended)
			return text, ops, true
		}
	}
	return "", nil, true
}

// tell says from when to when a value was there for certain, and names those who found
// another.
func (z *zone) tell(others ...*history.Op) (string, []int) {
	text, from := "", "the start"
	var ops []int
	for _, op := range append([]*history.Op{z.ended, z.next}, others...) {
		if op != nil && !slices.Contains(ops, op.ID) {
			ops = append(ops, op.ID)
			text += "\n  " + op.String()
		}
	}
	if z.ended != nil {
		from = fmt.Sprintf("the end of op %d", z.ended.ID)
	}
	return fmt.Sprintf("From %s to the call of op %d the key must have held one value, but it also held another:%s", from, z.next.ID, text), ops
}
