package plant

import (
	"cmp"
	"math"
	"slices"
	"sort"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

const needsReadAfterWrite = "a successful read of a key after an acknowledged write to it; let the clients read what they write"

// LostWrite makes reads return what they would have returned without one acknowledged write. It is
// for checks that require a read to reflect every write that was acknowledged before it began.
func LostWrite() Anomaly {
	return Anomaly{name: "a lost write", needs: needsReadAfterWrite, durability: true, places: func(x *Index, scope Scope) []place {
		losses := x.coveredLosses()
		if len(losses) == 0 {
			return nil
		}
		at := func(l *loss) place { return place{l.apply, l.first} }
		cost := func(l *loss) int64 { return l.first.op.Return }
		if scope == KeyWrites {
			at = func(l *loss) place { return place{l.apply, l.last} }
			cost = func(l *loss) int64 { return int64(len(l.key.writes)) }
		}
		return []place{at(slices.MinFunc(losses, func(a, b *loss) int { return cmp.Compare(cost(a), cost(b)) }))}
	}}
}

// loss is the loss of one acknowledged write that a read would prove.
type loss struct {
	*write
	apply func(*draft)
	// first and last are reads that each contradict the loss in any order of concurrent operations.
	// They differ for collections, where only a final read may count.
	first, last *read
	// witnesses are reads that reflect the write if they began after it.
	witnesses []*read
}

// coveredLosses returns the losses that some read would prove.
func (x *Index) coveredLosses() []*loss {
	if x.covered == nil {
		x.covered = []*loss{}
		for _, k := range x.keys {
			if len(k.reads) > 0 {
				x.covered = append(x.covered, x.losses(k)...)
			}
		}
	}
	return x.covered
}

// survivals returns checker.Verdict.Survivals for the covered losses.
func (x *Index) survivals() (all []checker.Window) {
	for _, l := range x.coveredLosses() {
		w := checker.Window{From: l.op.Return, To: l.last.op.Call}
		for _, r := range l.witnesses {
			if r.isCurrent() {
				w.To = max(w.To, r.op.Call)
			}
		}
		all = append(all, w)
	}
	return all
}

// losses returns those of a register, a collection or a counter. A key with writes of several of
// these kinds has none, because the effect of a loss depends on an order that is not known.
func (x *Index) losses(k *key) []*loss {
	all := func(is func(*write) bool) bool {
		return !slices.ContainsFunc(k.writes, func(w *write) bool { return !is(w) })
	}
	switch {
	case k.firstWrite == nil:
		return nil
	case all(func(w *write) bool { return replaces(w.f) }):
		timed := x.options.Stored && all(func(w *write) bool { return !w.isAcknowledged() || !w.op.TS.IsZero() })
		return newRegister(k, timed).losses()
	case all(func(w *write) bool { return w.f == history.Increment }):
		return slices.Concat(k.counterLosses(1), k.counterLosses(-1))
	case all(func(w *write) bool {
		return (w.f == history.Add || w.f == history.Append) && len(elements(w.value)) == 1
	}):
		return k.elementLosses()
	}
	return nil
}

func (w *write) isAcknowledged() bool { return w.op.Outcome == history.OK }

// elementLosses removes an element from all reads of a set, list or queue.
func (k *key) elementLosses() []*loss {
	additions := map[int64]int{}
	for _, w := range k.writes {
		additions[elements(w.value)[0]]++
	}
	reads := sortedByCall(filter(k.reads, (*read).isCurrent))
	// Reads of a collection are long and repeat each other, so only the last one is looked at. A
	// queue returns each element in a different read.
	holder := map[int64]*read{}
	for i, r := range reads {
		if r.f == history.Dequeue || i == len(reads)-1 {
			for _, n := range elements(r.value) {
				holder[n] = r
			}
		}
	}
	var losses []*loss
	for _, w := range filter(k.writes, (*write).isAcknowledged) {
		n := elements(w.value)[0]
		l := &loss{write: w, apply: func(d *draft) { k.removeElement(d, w, n) }}
		if r := holder[n]; r != nil && r.op.Call > w.op.Return && additions[n] == 1 {
			l.first, l.last = reads[firstAfter(reads, w)], r
			l.witnesses = []*read{l.first, l.last}
			losses = append(losses, l)
		}
	}
	return losses
}

func (k *key) removeElement(d *draft, w *write, n int64) {
	for _, r := range k.reads {
		switch at := slices.Index(elements(r.value), n); {
		case at < 0 || r.op == w.op:
		case r.value.Kind() == history.IntKind:
			d.answer(r, history.NoKey())
		default:
			d.answer(r, history.List(slices.Concat(r.value.List()[:at], r.value.List()[at+1:])...))
		}
	}
}

// counterLosses subtracts an increment from all later results, for the increments of one sign. A
// read proves the loss if it then lies beyond the bound that the acknowledged increments set.
func (k *key) counterLosses(sign int64) []*loss {
	amount := func(v history.Value) int64 {
		n, _ := v.Int()
		return sign * n
	}
	raising := filter(k.writes, func(w *write) bool { return w.isAcknowledged() && amount(w.value) > 0 })
	lowering := filter(k.writes, func(w *write) bool { return amount(w.value) < 0 })
	raised := sumUntil(raising, func(w *write) int64 { return w.op.Return })
	lowered := sumUntil(lowering, func(w *write) int64 { return w.op.Call })
	slack := func(r *read) int64 {
		return amount(r.value) - amount(k.initial) - sign*(raised(r.op.Call-1)+lowered(r.op.Return))
	}
	reads := sortedByCall(filter(k.reads, func(r *read) bool {
		increments := func(a history.Action) bool { return a.Key == k.name && a.F.Writes() }
		return r.isCurrent() && !slices.ContainsFunc(r.op.Actions, increments)
	}))
	// tightest[i] is the read with the least slack among reads[i:].
	tightest, least := make([]*read, len(reads)+1), int64(math.MaxInt64)
	for i, r := range slices.Backward(reads) {
		tightest[i] = tightest[i+1]
		if s := slack(r); s <= least {
			tightest[i], least = r, s
		}
	}
	var losses []*loss
	for _, w := range raising {
		l := &loss{write: w, apply: func(d *draft) {
			for _, r := range k.reads {
				if r.op.Call > w.op.Return {
					d.answer(r, history.Int(sign*(amount(r.value)-amount(w.value))))
				}
			}
		}}
		if r := tightest[firstAfter(reads, w)]; r != nil && slack(r) < amount(w.value) {
			l.first, l.last, l.witnesses = r, r, []*read{r}
			losses = append(losses, l)
		}
	}
	return losses
}

// sumUntil returns a function that adds up the increments whose time is at most t. It sorts writes.
func sumUntil(writes []*write, time func(*write) int64) func(t int64) int64 {
	slices.SortStableFunc(writes, func(a, b *write) int { return cmp.Compare(time(a), time(b)) })
	sums := make([]int64, len(writes)+1)
	for i, w := range writes {
		n, _ := w.value.Int()
		sums[i+1] = sums[i] + n
	}
	return func(t int64) int64 {
		return sums[sort.Search(len(writes), func(i int) bool { return time(writes[i]) > t })]
	}
}

func sortedByCall(reads []*read) []*read {
	slices.SortStableFunc(reads, func(a, b *read) int { return cmp.Compare(a.op.Call, b.op.Call) })
	return reads
}

// firstAfter returns the index of the first of the sorted reads that began after w had returned.
func firstAfter(reads []*read, w *write) int {
	return sort.Search(len(reads), func(i int) bool { return reads[i].op.Call > w.op.Return })
}
