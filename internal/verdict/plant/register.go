package plant

import (
	"cmp"
	"fmt"
	"iter"
	"math"
	"slices"
	"sort"

	"simulacrum/checker/history"
)

// valueID is a comparable form of a value. An empty list equals an absent key, as in the checks.
type valueID struct {
	isInt bool
	n     int64
	list  string
}

func idOf(v history.Value) valueID {
	if list := v.List(); len(list) > 0 {
		return valueID{list: fmt.Sprint(list)}
	}
	n, isInt := v.Int()
	return valueID{isInt: isInt, n: n}
}

// writer is an entry in a list of writes that is sorted by call.
type writer struct {
	*write
	// latest is the write up to this one that can take effect last.
	latest *write
}

// begunBy returns the last entry that began at or before t, or the zero writer.
func begunBy(writers []writer, t int64) writer {
	if n := sort.Search(len(writers), func(i int) bool { return writers[i].op.Call > t }); n > 0 {
		return writers[n-1]
	}
	return writer{}
}

// register relates the reads of a key to the writes that replace its value.
type register struct {
	*key
	timed   bool // timestamps order the acknowledged writes
	byCall  []*write
	byValue map[valueID][]writer
	readers map[*write][]*read
}

func newRegister(k *key, timed bool) *register {
	g := &register{key: k, timed: timed, byCall: slices.Clone(k.writes), byValue: make(map[valueID][]writer, len(k.writes)), readers: map[*write][]*read{}}
	slices.SortStableFunc(g.byCall, func(a, b *write) int { return cmp.Compare(a.op.Call, b.op.Call) })
	for _, w := range g.byCall {
		id, latest := idOf(w.value), w
		if same := g.byValue[id]; len(same) > 0 && g.compareEnds(same[len(same)-1].latest, w) > 0 {
			latest = same[len(same)-1].latest
		}
		g.byValue[id] = append(g.byValue[id], writer{w, latest})
	}
	// If values repeat, a read is attributed to the last write of its value that had begun.
	for _, r := range k.reads {
		if w := begunBy(g.byValue[idOf(r.value)], r.op.Return).write; w != nil && w.op != r.op && !r.afterOwnWrite {
			g.readers[w] = append(g.readers[w], r)
		}
	}
	return g
}

// compareEnds orders writes by the last moment at which they can take effect.
func (g *register) compareEnds(a, b *write) int {
	if g.timed && a.isAcknowledged() && b.isAcknowledged() {
		return a.op.TS.Compare(b.op.TS)
	}
	return cmp.Compare(a.op.End(), b.op.End())
}

// losses makes the reads of a write return a value that it overwrote.
func (g *register) losses() []*loss {
	acknowledged := filter(g.byCall, (*write).isAcknowledged)
	slices.SortStableFunc(acknowledged, g.compareEnds)
	previous := map[*write]history.Value{acknowledged[0]: g.initial}
	for i, w := range acknowledged[1:] {
		previous[w] = acknowledged[i].value
	}
	var losses []*loss
	for w, rivals := range g.rivals() {
		r := g.firstReadAfter(w)
		if r == nil || g.mayReturn(r, previous[w], w) {
			continue
		}
		// Without timestamps, w may have overwritten any of its rivals, so each must show the loss.
		hidesLoss := func(rival *write) bool { return g.mayReturn(r, rival.value, w) }
		if g.timed || !slices.ContainsFunc(rivals, hidesLoss) {
			losses = append(losses, &loss{write: w, first: r, last: r, witnesses: g.readers[w], apply: func(d *draft) {
				for _, r := range g.readers[w] {
					d.answer(r, previous[w])
				}
			}})
		}
	}
	return losses
}

// firstReadAfter returns a read that began after w had returned and can only have read w, or nil.
func (g *register) firstReadAfter(w *write) *read {
	for _, r := range g.readers[w] {
		ordered := r.op.Call > w.op.Return && !(g.timed && r.op.TS.IsZero())
		if ordered && r.isCurrent() && begunBy(g.byValue[idOf(w.value)], r.op.Return).latest == w {
			return r
		}
	}
	return nil
}

// mayReturn reports whether r, which follows w, could correctly return v: some write of v does not
// precede w.
func (g *register) mayReturn(r *read, v history.Value, w *write) bool {
	source := begunBy(g.byValue[idOf(v)], r.op.Return).latest
	return source != nil && source.op.End() >= w.op.Call && !(g.timed && g.compareEnds(source, w) < 0)
}

// rivals returns each acknowledged write with the writes that it may have overwritten: those that
// began before it returned and were not already overwritten when it began.
func (g *register) rivals() iter.Seq2[*write, []*write] {
	return func(yield func(*write, []*write) bool) {
		var live []*write
		for i, w := range g.byCall {
			if w.isAcknowledged() {
				overwrittenBefore := int64(math.MinInt64)
				for _, other := range live {
					if other.op.End() < w.op.Call {
						overwrittenBefore = max(overwrittenBefore, other.op.Call)
					}
				}
				live = slices.DeleteFunc(live, func(other *write) bool { return g.settled(other) < overwrittenBefore })
				later := g.byCall[i+1:]
				later = later[:sort.Search(len(later), func(j int) bool { return later[j].op.Call > w.op.Return })]
				if !yield(w, append(live, later...)) {
					return
				}
			}
			live = append(live, w)
		}
	}
}

// settled returns the time by which a write took effect, if it did. For an unknown outcome that is
// an assumption: the write is not delayed beyond its time-out or its first read. Without the
// assumption, a single time-out would leave no later write of the key covered.
func (g *register) settled(w *write) int64 {
	t := w.op.Return
	if t == history.Never {
		t = w.op.Call
	}
	if readers := g.readers[w]; !w.isAcknowledged() && len(readers) > 0 {
		t = max(t, readers[0].op.Return)
	}
	return t
}
