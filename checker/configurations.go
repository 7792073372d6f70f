package checker

import (
	"cmp"
	"math"
	"math/bits"
	"slices"
)

// configuration is one way to linearize all operations that have returned. Its bit sets are
// indexed by the slots of the operations in flight.
type configuration struct {
	state *searchState
	// satisfied operations may return without a further step, and applied ones cannot take another.
	// A write that a concurrent write may have hidden is satisfied but not applied, so that one
	// configuration covers both orders.
	satisfied, applied uint64
	used               *openUsage
	cost               int // see costOf
}

// dominates reports whether c can continue in every way that other can.
func (c *configuration) dominates(other *configuration) bool {
	return c.state == other.state && other.satisfied&^c.satisfied == 0 && c.applied&^other.applied == 0 && c.used.within(other.used)
}

// openUsage counts, by class, the open operations that have taken effect. It is immutable.
type openUsage struct {
	counts []int32
	total  int
}

func (u *openUsage) count(index int) int {
	if index >= len(u.counts) {
		return 0
	}
	return int(u.counts[index])
}

// within reports whether u has used no more of any class than other.
func (u *openUsage) within(other *openUsage) bool {
	if u == other {
		return true
	}
	if u.total > other.total {
		return false
	}
	for i := len(u.counts) - 1; i >= 0; i-- { // recent classes differ most often
		if int(u.counts[i]) > other.count(i) {
			return false
		}
	}
	return true
}

// with returns u with one more operation of a class.
func (u *openUsage) with(index int) *openUsage {
	counts := make([]int32, max(len(u.counts), index+1))
	copy(counts, u.counts)
	counts[index]++
	return &openUsage{counts, u.total + 1}
}

// configurationSet holds configurations of which none dominates another.
type configurationSet struct {
	entries []setEntry
	buckets []int32 // 1 + the index of the newest entry, or 0
	// conditional are the slots on which two configurations must agree to be compared.
	conditional uint64
	comparisons int
}

type setEntry struct {
	configuration
	bucket, next        int32
	dominated, explored bool
	// ready is set if the returning operation can return here, and no step was taken in advance.
	ready bool
}

// reset empties the set, and prepares it for about n entries.
func (s *configurationSet) reset(n int, conditional uint64) {
	for i := range s.entries {
		s.buckets[s.entries[i].bucket] = 0
	}
	if len(s.buckets) < n {
		s.buckets = make([]int32, 1<<bits.Len(uint(n)))
	}
	s.entries, s.conditional = s.entries[:0], conditional
}

// add inserts c unless an entry dominates it, and marks the entries that c dominates.
func (s *configurationSet) add(c configuration, ready bool) {
	bucket := mixHash(c.state.hash, c.applied&s.conditional) & uint64(len(s.buckets)-1)
	for link := &s.buckets[bucket]; *link != 0; {
		e := &s.entries[*link-1]
		s.comparisons++
		switch {
		case e.dominates(&c):
			e.ready = e.ready || ready
			return
		case c.dominates(&e.configuration):
			e.dominated = true
			ready = ready || e.ready
			*link = e.next
		default:
			link = &e.next
		}
	}
	s.entries = append(s.entries, setEntry{configuration: c, bucket: int32(bucket), next: s.buckets[bucket], ready: ready})
	s.buckets[bucket] = int32(len(s.entries))
}

// expansion computes the frontier after one operation returns.
type expansion struct {
	*follower
	*cursor
	width  int
	target uint64 // the slot of the returning operation
	// reads and unconditional are the slots with operations of such classes.
	reads, unconditional uint64
	usageBytes           int
}

// entryBytes estimates the memory of a visited configuration, with its copies.
const entryBytes = 200

// expand replaces the frontier by at most width configurations in which the operation of a slot
// has returned.
func (f *follower) expand(at *cursor, slot, width int) {
	x := expansion{follower: f, cursor: at, width: width, target: 1 << slot}
	for rest := at.busy; rest != 0; rest &= rest - 1 {
		if class := x.op(rest).class; class.readOnly {
			x.reads |= rest & -rest
		} else if class.unconditional {
			x.unconditional |= rest & -rest
		}
	}
	conditional := at.busy &^ x.reads &^ x.unconditional
	f.visited.reset(64*min(len(at.frontier), 4096), conditional)
	x.locateNeeds()
	best := math.MaxInt
	for _, c := range at.frontier {
		c.cost = x.costOf(c)
		best = min(best, c.cost)
		f.visited.add(c, c.satisfied&x.target != 0)
	}
	// Unpromising configurations come second, so that they cannot crowd out the others.
	x.explore(best)
	x.explore(math.MaxInt)

	f.kept.reset(len(f.visited.entries), conditional)
	for _, e := range f.visited.entries {
		if e.ready && !e.dominated {
			e.satisfied &^= x.target
			e.applied &^= x.target
			f.kept.add(e.configuration, true)
		}
	}
	at.busy &^= x.target
	at.frontier = at.frontier[:0]
	for _, e := range f.kept.entries {
		if !e.dominated {
			at.frontier = append(at.frontier, e.configuration)
		}
	}
	// Prefer configurations that have met many conditions and still have many writes to spend.
	promise := func(c configuration) int {
		return 2*bits.OnesCount64(c.satisfied&^x.unconditional) - bits.OnesCount64(c.applied) - bits.OnesCount64(c.applied&x.unconditional)
	}
	slices.SortFunc(at.frontier, func(a, b configuration) int {
		return cmp.Or(a.cost-b.cost, promise(b)-promise(a))
	})
	at.trim(width)
}

// op returns the operation in the lowest of some slots.
func (x *expansion) op(slots uint64) *followedOp {
	return &x.ops[x.slots[bits.TrailingZeros64(slots)]]
}

// explore visits, breadth first, the orders in which operations can precede the returning one. It
// continues only from configurations up to a cost, and tries open operations if any cost will do.
func (x *expansion) explore(maxCost int) {
	left := 2 * x.width
	if maxCost == math.MaxInt {
		left /= 4
	}
	for i := 0; i < len(x.visited.entries); i++ {
		e := x.visited.entries[i]
		// Once the returning operation is done, further steps can wait for the next return.
		if e.dominated || e.cost > maxCost || (e.applied|e.satisfied&x.reads)&x.target != 0 || e.explored && len(x.open) == 0 {
			continue
		}
		if x.bytes()+x.usageBytes+entryBytes*len(x.visited.entries) > maxSearchBytes/2 || x.exhausted() {
			x.lossy = true
			return
		}
		if left == 0 && maxCost == math.MaxInt && e.cost > x.visited.entries[0].cost+1 {
			x.lossy = true
			continue
		}
		x.visited.entries[i].explored = true
		if !e.explored {
			x.tryInFlight(e.configuration, x.target)
		}
		if left == 0 {
			x.lossy = true
			continue
		}
		left--
		for rest := x.busy &^ x.target &^ e.applied &^ (e.satisfied & x.reads); rest != 0 && !e.explored; rest &= rest - 1 {
			if !x.hasSubstitute(e.configuration, rest&-rest) {
				x.tryInFlight(e.configuration, rest&-rest)
			}
		}
		if maxCost == math.MaxInt {
			x.tryOpen(e.configuration)
		}
	}
}

// hasSubstitute reports whether an equal operation that returns sooner can take the step instead.
func (x *expansion) hasSubstitute(c configuration, slot uint64) bool {
	op := x.op(slot)
	others := x.busy &^ x.reads &^ c.applied
	if c.satisfied&slot == 0 && !op.class.hides(op.class) {
		others &^= c.satisfied
	}
	for ; others != 0; others &= others - 1 {
		if other := x.op(others); other.class == op.class && other.end < op.end {
			return true
		}
	}
	return false
}

// tryInFlight visits the configuration in which the operation of a slot follows c, if it fits.
func (x *expansion) tryInFlight(c configuration, slot uint64) {
	class := x.op(slot).class
	if to := x.apply(c.state, class); to != nil {
		x.visit(c, configuration{state: to, satisfied: c.satisfied | slot, applied: c.applied | slot&^x.reads, used: c.used}, class)
	}
}

// tryOpen visits the configurations in which an open operation follows c. A narrow search tries
// only the most recent classes, and the narrowest none, so that they are saved for when they are needed.
func (x *expansion) tryOpen(c configuration) {
	for i, class := range x.open {
		if i >= x.width*x.width/512 {
			x.lossy = true
			return
		}
		if n := c.used.count(class.openIndex); n == len(class.openCalls) || class.openCalls[n] > x.position {
			continue
		}
		if !class.expect.IsNone() && !c.state.partial && !class.expect.Equal(c.state.value) {
			x.visited.comparisons++
			continue
		}
		next := c
		next.state = x.apply(c.state, class)
		if next.state == nil || next.state == c.state || next.state == x.unobserved {
			continue
		}
		if !class.selfLimiting {
			next.used = c.used.with(class.openIndex)
			x.usageBytes += 32 + 4*len(next.used.counts)
			x.steps += 2 + len(next.used.counts)/32
		}
		x.visit(c, next, class)
	}
}

// visit adds the configuration next, which an operation of a class has reached from c.
func (x *expansion) visit(c, next configuration, class *opClass) {
	// Satisfying a read as soon as it fits, or a write as soon as it is hidden, rules nothing out.
	for rest := (x.reads | x.unconditional) &^ next.satisfied; rest != 0; rest &= rest - 1 {
		other := x.op(rest).class
		if class.hides(other) || (other.readOnly || next.state == x.unobserved) && x.apply(next.state, other) == next.state {
			next.satisfied |= rest & -rest
		}
	}
	next.cost = x.costOf(next)
	changed := (c.satisfied ^ next.satisfied) | (c.applied ^ next.applied)
	x.visited.add(next, changed&x.target != 0)
}
