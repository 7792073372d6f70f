package plant

import (
	"cmp"
	"slices"

	"simulacrum/checker/history"
)

// Overtaking makes a dequeue return an element while an older one is still in the queue. A queue
// without an order allows that.
func Overtaking() Anomaly {
	const needs = "two enqueues of different elements in sequence, and a dequeue while both elements are in the queue; the order within a drain is not checked"
	return Anomaly{name: "an element that overtakes another", needs: needs, places: func(x *Index, _ Scope) []place {
		for _, k := range x.keys {
			g := newRegister(k, false)
			for _, r := range k.reads {
				// The order within a drain is not checked, and a drain returns a list, which no write has.
				for _, older := range g.byValue[idOf(r.value)] {
					newer := g.firstWriteAfter(older.op.End())
					if newer == nil || newer.op.Call > r.op.Return {
						break
					}
					if newer.value.Equal(older.value) { // no order of equal elements is wrong
						break
					}
					return []place{alone(
						older.answered(history.Action{F: history.Append, Arg: history.Int(1)}),
						newer.answered(history.Action{F: history.Append, Arg: history.Int(2)}),
						r.answered(history.Action{F: history.Dequeue, Result: history.Int(2)}))}
				}
			}
		}
		return nil
	}}
}

// firstWriteAfter returns the first write that began after t, or nil.
func (g *register) firstWriteAfter(t int64) *write {
	i, _ := slices.BinarySearchFunc(g.byCall, t, func(w *write, t int64) int { return cmp.Or(cmp.Compare(w.op.Call, t), -1) })
	if i == len(g.byCall) {
		return nil
	}
	return g.byCall[i]
}

// SecondHolder grants a lock to a client while another holds it.
func SecondHolder() Anomaly {
	const needs = "a client that acquires a lock, and another that tries to"
	return Anomaly{name: "a second holder of a lock", needs: needs, places: func(x *Index, _ Scope) []place {
		attempts := x.actions(func(_ *history.Op, a *history.Action) bool { return a.F == history.CAS && a.Expect.IsAbsent() })
		holders := map[*key]access{}
		for _, a := range attempts {
			if _, found := holders[a.key]; !found && a.op.Outcome == history.OK {
				holders[a.key] = a
			}
		}
		acquire := history.Action{F: history.CAS, Expect: history.NoKey(), Arg: history.Int(1)}
		for _, rival := range attempts {
			if holder, found := holders[rival.key]; found && rival.op.Client != holder.op.Client && rival.op.Return >= holder.op.Call {
				return []place{alone(holder.answered(acquire), rival.answered(acquire))}
			}
		}
		return nil
	}}
}

// answered returns a successful operation of the same client, at the same time and on the same key.
func (at access) answered(a history.Action) history.Op {
	a.Key = at.key.name
	op := history.Op{Client: at.op.Client, Call: at.op.Call, Return: at.op.Return, Outcome: history.OK, Actions: []history.Action{a}}
	if op.Return == history.Never {
		op.Return = op.Call
	}
	return op
}

// alone returns the place at which the given operations are the whole history.
func alone(ops ...history.Op) place {
	return place{apply: func(d *draft) { d.base = numbered(&history.History{Ops: ops}) }}
}
