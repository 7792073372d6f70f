package checker

import (
	"cmp"
	"math"
	"sort"

	"github.com/anishathalye/porcupine"
)

// A second way to search, for keys with many operations of unknown outcome: each of those
// stays open to the end and doubles what Porcupine must remember. Here they count by what
// they do, so that it does not matter which of ten equal ones has happened.
//
// The search follows the calls and answers in time (Lowe's just-in-time linearization, as in
// Knossos) and keeps every configuration that explains all answers so far: the value, which
// of the operations at work have happened, and how many of each kind of unknown outcome.

// configuration is one explanation of all answers so far.
type configuration struct {
	state *searchState
	done  uint64 // the operations at work that have happened, by slot
	used  string // how many of each kind of unknown outcome have, two bytes each
	// origin is the state before the open operations that have just been applied, or nil.
	origin *searchState
}

// maxSlots is how many operations can be at work at once.
const maxSlots = 64

// follow searches with a number of steps. It returns the operation whose answer nothing
// explains; decided is false when the steps were not enough.
func (k *searchKey) follow(maxSteps int) (wrong *porcupine.Operation, decided bool) {
	type moment struct {
		at   int64
		ends bool
		op   int
	}
	var ms []moment
	for i, o := range k.ops {
		ms = append(ms, moment{o.Call, false, i})
		if o.Return != math.MaxInt64 {
			ms = append(ms, moment{o.Return, true, i})
		}
	}
	sort.SliceStable(ms, func(i, j int) bool {
		if ms[i].at != ms[j].at {
			return ms[i].at < ms[j].at
		}
		return !ms[i].ends && ms[j].ends // intervals are closed
	})
	f := &follower{states: searchStates{}, kinds: map[string]int{}, moves: map[*searchState]*openMoves{}, left: maxSteps, selfLimiting: k.selfLimiting}
	now := []configuration{{state: f.states.of(k.inits)}}
	slots := map[int]int{}
	for _, m := range ms {
		in := k.ops[m.op].Input.(*searchInput)
		switch {
		case !m.ends && k.ops[m.op].Return == math.MaxInt64:
			f.open(in)
		case !m.ends:
			slot := f.enter(in)
			if slot < 0 {
				return nil, false
			}
			slots[m.op] = slot
		default:
			now = f.answer(now, slots[m.op])
			f.work[slots[m.op]] = nil
			if f.left < 0 {
				return nil, false
			}
			if len(now) == 0 {
				return &k.ops[m.op], true
			}
		}
	}
	return nil, true
}

// follower is the state of a search that all configurations share.
type follower struct {
	states searchStates
	work   [maxSlots]*searchInput
	kinds  map[string]int // of operations of unknown outcome, by what they do
	of     []*searchInput // one of each kind
	many   []int          // how many of each kind were called
	left   int            // steps
	moves  map[*searchState]*openMoves

	selfLimiting map[*searchInput]bool // see searchKey
}

// openMoves caches the kinds of open operations that change one state. Most open compare-and-sets
// apply to a single state, and must not cost a step in all the others.
type openMoves struct {
	tried int // how many kinds
	kinds []int
}

// movesFrom returns the kinds of open operations that change a state.
func (f *follower) movesFrom(s *searchState) []int {
	m := f.moves[s]
	if m == nil {
		m = &openMoves{}
		f.moves[s] = m
	}
	for ; m.tried < len(f.of); m.tried++ {
		f.left--
		if ok, v := step(s.value, f.of[m.tried]); ok && !v.Equal(s.value) {
			m.kinds = append(m.kinds, m.tried)
		}
	}
	return m.kinds
}

// enter gives an operation a slot, or -1.
func (f *follower) enter(in *searchInput) int {
	for i := range f.work {
		if f.work[i] == nil {
			f.work[i] = in
			return i
		}
	}
	return -1
}

// open takes an operation of unknown outcome.
func (f *follower) open(in *searchInput) {
	name := ""
	for _, a := range in.actions {
		name += a.String() + ";"
	}
	kind, known := f.kinds[name]
	if !known {
		kind = len(f.of)
		f.kinds[name] = kind
		f.of, f.many = append(f.of, in), append(f.many, 0)
	}
	f.many[kind]++
}

// answer finds the configurations in which the operation of a slot has happened.
func (f *follower) answer(now []configuration, slot int) (next []configuration) {
	type place struct {
		state *searchState
		done  uint64
	}
	seen := map[place][]string{}
	var todo []configuration // those that used least first
	put := func(c configuration) {
		at := place{c.state, c.done}
		for _, used := range seen[at] {
			if f.left--; noMore(used, c.used) {
				return // what this one can still explain, the other can as well
			}
		}
		seen[at] = append(seen[at], c.used)
		todo = append(todo, c)
	}
	for _, c := range now {
		put(c)
	}
	for ; len(todo) > 0 && f.left >= 0; todo = todo[1:] {
		c := todo[0]
		if c.done>>slot&1 == 1 {
			c.done &^= 1 << slot
			next = append(next, c)
			continue
		}
		for i, in := range f.work {
			if in == nil || c.done>>i&1 == 1 {
				continue
			}
			f.left--
			if to := f.states.step(c.state, in); to != nil && !f.premature(c, in, to) {
				put(configuration{state: to, done: c.done | 1<<i, used: c.used})
			}
		}
		for _, kind := range f.movesFrom(c.state) {
			if c.count(kind) == f.many[kind] {
				continue
			}
			f.left--
			next := configuration{f.states.step(c.state, f.of[kind]), c.done, c.used, cmp.Or(c.origin, c.state)}
			if !f.selfLimiting[f.of[kind]] {
				next.used = c.with(kind)
			}
			put(next)
		}
	}
	return next
}

// premature reports whether the open operations that led to c were not needed for the step from c
// to a state. They can wait until an answer needs them, which keeps the configurations few.
func (f *follower) premature(c configuration, in *searchInput, to *searchState) bool {
	if c.origin == nil {
		return false
	}
	direct := f.states.step(c.origin, in)
	return direct == to || direct == c.origin && to == c.state
}

// noMore reports whether a has used no more of any kind than b.
func noMore(a, b string) bool {
	x, y := configuration{used: a}, configuration{used: b}
	for kind := 0; 2*kind < len(a); kind++ {
		if x.count(kind) > y.count(kind) {
			return false
		}
	}
	return true
}

// count is how many operations of a kind have happened.
func (c *configuration) count(kind int) int {
	if len(c.used) < 2*kind+2 {
		return 0
	}
	return int(c.used[2*kind])<<8 | int(c.used[2*kind+1])
}

// with is used with one more operation of a kind.
func (c *configuration) with(kind int) string {
	b := make([]byte, max(len(c.used), 2*kind+2))
	copy(b, c.used)
	n := c.count(kind) + 1
	b[2*kind], b[2*kind+1] = byte(n>>8), byte(n)
	return string(b)
}
