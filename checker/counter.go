package checker

import (
	"fmt"
	"slices"
	"sort"

	"simulacrum/checker/history"
)

// Counter judges keys that are only incremented and read: every addition counts
// exactly once. A read may show no less than what was acknowledged before it
// began and no more than what was attempted before it ended; additions of unknown
// outcome make the difference. The results of additions are distinct, and rise
// in real time where all amounts are positive. Jepsen's counter checker has the
// idea of the two bounds.
//
// The initial value comes from the options (absent counts as 0). Reads of the past are
// not judged; nor, after clocks have left their bounds, are reads called before the last
// addition was, which may legally be stale. The check is vacuous for want of a read after
// the last acknowledged addition: only such a final read proves that none was lost.
func Counter(h *history.History, o Options) Verdict {
	c := &counter{skewed: o.SkewExceeded, unbounded: o.MissingIncrements}
	keys := o.keysOf(h)
	final, withFinal := 0, 0
	for _, k := range keys {
		n := c.key(k, o.initial(k.key))
		if n >= 0 {
			final++
			if n > 0 {
				withFinal++
			}
		}
	}
	v := Verdict{Check: "counter", Valid: OK}
	v.Counts = []Count{{"keys", int64(final)}, {"keys with a final read", int64(withFinal)}, {"additions acknowledged", int64(c.added)},
		{"additions of unknown outcome", int64(c.open)}, {"reads", int64(c.reads)}}
	v.report(c.problems)
	switch {
	case len(c.problems) > 0:
		v.Valid, v.Summary = Violation, fmt.Sprintf("increments lost or duplicated: %s", plural(len(c.problems), "problem"))
	case c.skipped > 0:
		v.Valid, v.Summary = Unknown, plural(c.skipped, "key")+" have writes other than increments"
	case c.undecided > 0:
		v.Valid, v.Summary = Unknown, fmt.Sprintf("%s are within bounds, but there are too many possible sums to check them", plural(c.undecided, "read"))
	case c.added == 0 || withFinal < final || final == 0:
		v.Valid, v.Summary = Vacuous, fmt.Sprintf("%s acknowledged, %d of %d keys have a final read", plural(c.added, "increment"), withFinal, final)
	default:
		v.Summary = fmt.Sprintf("%s counted exactly once; %d more have an unknown outcome", plural(c.added, "increment"), c.open)
	}
	return v
}

type counter struct {
	skewed, unbounded           bool
	added, open, reads, skipped int
	undecided                   int // reads
	problems                    []problem
}

// addition is one increment of one key.
type addition struct {
	o      *keyOp
	by     int64
	result int64
	known  bool
}

// key judges one counter, and returns how many final reads it had, or -1 when it
// is no counter.
func (c *counter) key(k *keyHistory, initial history.Value) int {
	var adds []addition
	var reads []*keyOp
	positive := true
	lastAck, lastCall := int64(-1<<63), int64(-1<<63)
	for i := range k.ops {
		o := &k.ops[i]
		a, isAdd := asAddition(k, o)
		switch {
		case isAdd:
			adds = append(adds, a)
			positive = positive && a.by > 0
			lastCall = max(lastCall, o.call)
			if o.maybe {
				c.open++
			} else {
				c.added++
				lastAck = max(lastAck, o.end)
			}
		case o.does != doesNothing:
			c.skipped++
			return -1
		case o.sees == seesValue && !o.maybe && !o.op.Stale:
			reads = append(reads, o)
		}
	}
	if c.skewed {
		reads = slices.DeleteFunc(reads, func(o *keyOp) bool { return o.call <= lastCall })
	}
	c.problems = append(c.problems, k.wrong...)
	start, _ := k.values.number(k.values.id(initial))
	found := len(c.problems)
	final := c.bounds(k, adds, reads, start, lastAck)
	if len(c.problems) == found && !c.unbounded {
		c.undecided += c.sums(k, adds, reads, start)
	}
	if len(adds) == 0 {
		return -1 // it was only read, and what was found is judged
	}
	if positive {
		c.results(k, adds)
	}
	return final
}

// asAddition reads what an operation added: its batch may hold several increments
// of the key, and reads between them, and nothing else.
func asAddition(k *keyHistory, o *keyOp) (addition, bool) {
	for _, a := range o.op.Actions {
		if a.Key == k.key && a.F != history.Increment && a.F != history.Read {
			return addition{}, false
		}
	}
	switch {
	case o.does == doesAdd:
		return addition{o: o, by: o.delta}, true
	case o.does == doesSet:
		n, _ := k.values.number(o.arg)
		from := o.sum
		if o.sees == seesValue {
			from, _ = k.values.number(o.seen)
		}
		return addition{o: o, by: n - from, result: n, known: true}, true
	}
	return addition{}, false
}

// bounds compares every read with what must and what may have been added.
func (c *counter) bounds(k *keyHistory, adds []addition, reads []*keyOp, start, lastAck int64) (final int) {
	byCall := append([]addition{}, adds...)
	sort.SliceStable(byCall, func(i, j int) bool { return byCall[i].o.call < byCall[j].o.call })
	byEnd := append([]addition{}, adds...)
	sort.SliceStable(byEnd, func(i, j int) bool { return byEnd[i].o.end < byEnd[j].o.end })
	c.reads += len(reads)
	// Two running sums, one along the calls of reads and one along their ends:
	// low and high are moved by every addition according to its sign.
	type point struct{ low, high int64 }
	at := make(map[*keyOp]*point, len(reads))
	for _, r := range reads {
		at[r] = &point{start, start}
	}
	sort.SliceStable(reads, func(i, j int) bool { return reads[i].call < reads[j].call })
	i := 0
	var certain point
	for _, r := range reads {
		for ; i < len(byEnd) && byEnd[i].o.end < r.call; i++ {
			// Certain from here on: it moves both bounds; until then it moved one.
			certain.low += max(byEnd[i].by, 0)
			certain.high += min(byEnd[i].by, 0)
		}
		at[r].low += certain.low
		at[r].high += certain.high
		if r.call > lastAck {
			final++
		}
	}
	byRet := append([]*keyOp{}, reads...)
	sort.SliceStable(byRet, func(i, j int) bool { return byRet[i].end < byRet[j].end })
	i = 0
	var possible point
	for _, r := range byRet {
		for ; i < len(byCall) && byCall[i].o.call <= r.end; i++ {
			possible.high += max(byCall[i].by, 0)
			possible.low += min(byCall[i].by, 0)
		}
		at[r].low += possible.low
		at[r].high += possible.high
	}
	isSettled := func(r *keyOp) bool { return r.op.Purpose == history.ForFinalCheck }
	isSettledAndComplete := func(r *keyOp) bool {
		n, _ := k.values.number(r.seen)
		return isSettled(r) && n >= at[r].low
	}
	for _, r := range reads {
		n, isInt := k.values.number(r.seen)
		p := at[r]
		text := ""
		var kind AnomalyKind
		switch {
		case !isInt:
			kind, text = GarbageRead, "not a number"
		case n < p.low:
			// Only a counter that stays too low has lost an increment for certain.
			kind = StaleRead
			if isSettled(r) && !slices.ContainsFunc(reads, isSettledAndComplete) {
				kind = LostWrite
			}
			text = fmt.Sprintf("less than %d, the sum of the increments acknowledged before it began: an increment was lost", p.low)
		case n > p.high && !c.unbounded:
			text = fmt.Sprintf("more than %d, the sum of all increments attempted before it ended: a duplicate or failed increment was counted", p.high)
		default:
			continue
		}
		c.problems = append(c.problems, problem{when: r.end, key: k.key, ops: []int{r.op.ID}, kind: kind,
			text: fmt.Sprintf("Key %s: %s returned %s, %s.", k.key, r.op, k.values.String(r.seen), text)})
	}
	return final
}

// results judges what additions returned: all different, and rising from one
// that ended to one that began later.
func (c *counter) results(k *keyHistory, adds []addition) {
	var known []addition
	for _, a := range adds {
		if a.known && !a.o.maybe {
			known = append(known, a)
		}
	}
	by := map[int64]*keyOp{}
	for _, a := range known {
		if o := by[a.result]; o != nil {
			c.problems = append(c.problems, problem{when: a.o.end, key: k.key, ops: []int{o.op.ID, a.o.op.ID}, kind: LostUpdate,
				text: fmt.Sprintf("Key %s: two increments returned %d, so one was lost.\n  %s\n  %s", k.key, a.result, o.op, a.o.op)})
		}
		by[a.result] = a.o
	}
	byEnd := append([]addition{}, known...)
	sort.SliceStable(byEnd, func(i, j int) bool { return byEnd[i].o.end < byEnd[j].o.end })
	sort.SliceStable(known, func(i, j int) bool { return known[i].o.call < known[j].o.call })
	var top *addition
	i := 0
	for _, a := range known {
		for ; i < len(byEnd) && byEnd[i].o.end < a.o.call; i++ {
			if top == nil || byEnd[i].result > top.result {
				top = &byEnd[i]
			}
		}
		if top != nil && a.result < top.result {
			c.problems = append(c.problems, problem{when: a.o.end, key: k.key, ops: []int{top.o.op.ID, a.o.op.ID}, kind: StaleRead,
				text: fmt.Sprintf("Key %s: an increment returned %d after another had already returned %d.\n  %s\n  %s", k.key, a.result, top.result, top.o.op, a.o.op)})
		}
	}
}
