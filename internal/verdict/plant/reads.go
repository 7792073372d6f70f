package plant

import (
	"slices"

	"simulacrum/checker/history"
)

// unwritten stands for a value that no client wrote. It is below any plausible counter.
const unwritten = -0x1d3c_5a7e_9b24_68f1

// ReadAnomalies returns the anomalies for a check of what reads return. durable says whether a read
// must reflect every write that was acknowledged before it began.
func ReadAnomalies(durable bool) []Anomaly {
	if durable {
		return []Anomaly{LostWrite(), AbortedRead(), WrongRefusal()}
	}
	return []Anomaly{AbortedRead(), WrongRefusal()}
}

// testsWrite reports whether a read returned a written value, or could have returned that of an
// acknowledged write. A system that discards all writes answers every other read correctly.
func (r *read) testsWrite() bool {
	k := r.key
	if w := k.firstWrite; w != nil && w.op.Call <= r.op.Return && (w.op != r.op || r.afterOwnWrite) {
		return true
	}
	if r.value.Kind() == history.RowsKind {
		return slices.ContainsFunc(r.value.Rows(), func(row history.Row) bool { return !row.Value.IsAbsent() })
	}
	return len(elements(r.value)) > 0 && !r.value.Equal(k.initial)
}

// readsOfWrites returns the reads that test a write, with those that every check judges first.
func (x *Index) readsOfWrites() []*read {
	reads := filter(x.reads, (*read).testsWrite)
	return slices.Concat(filter(reads, (*read).isCurrent), filter(reads, func(r *read) bool { return !r.isCurrent() }))
}

// withUnwritten returns a result for r that contains unwritten, and an action that would cause it.
func (x *Index) withUnwritten(r *read) (history.Value, history.Action) {
	cause := history.Action{F: history.Write, Key: r.key.name, Arg: history.Int(unwritten)}
	if len(r.key.writes) > 0 {
		cause.F = r.key.writes[0].f
	} else if x.options.Write != 0 {
		cause.F = x.options.Write
	}
	if replaces(cause.F) {
		cause.F = history.Write
	}
	if r.value.Kind() != history.ListKind && (r.f == history.Dequeue || cause.F != history.Add && cause.F != history.Append) {
		return cause.Arg, cause
	}
	list := history.List(slices.Concat(r.value.List(), []int64{unwritten})...)
	if cause.F == history.Write {
		cause.Arg = list
	}
	return list, cause
}

// UnwrittenValue makes a read return a value that no client wrote.
func UnwrittenValue() Anomaly {
	return Anomaly{name: "a value that no client wrote", needs: needsReadAfterWrite, places: func(x *Index, _ Scope) []place {
		return spread(x.readsOfWrites(), func(r *read) place {
			v, _ := x.withUnwritten(r)
			return place{func(d *draft) { d.answer(r, v) }, r}
		})
	}}
}

// AbortedRead makes a read return the value of a failed write (G1a). Unlike UnwrittenValue, it is
// an anomaly even in a history that lacks operations.
func AbortedRead() Anomaly {
	return Anomaly{name: "a read of a failed write", needs: needsReadAfterWrite, places: func(x *Index, _ Scope) []place {
		return spread(x.readsOfWrites(), func(r *read) place {
			v, cause := x.withUnwritten(r)
			return place{func(d *draft) {
				d.answer(r, v)
				d.add(history.Op{Call: r.op.Call, Return: r.op.Return, Outcome: history.Fail, Actions: []history.Action{cause}})
			}, r}
		})
	}}
}

// WrongRefusal makes a compare-and-set fail although it expects the current value. It serves
// histories whose only observations are failed conditions.
func WrongRefusal() Anomaly {
	return Anomaly{name: "a wrongly refused compare-and-set", needs: needsReadAfterWrite, places: func(x *Index, _ Scope) []place {
		refusals := x.actions(func(op *history.Op, a *history.Action) bool {
			k := x.byName[a.Key]
			refused := op.Outcome == history.Fail && (op.Err == history.ConditionFailed || x.options.FailuresObserve)
			return refused && a.F == history.CAS && k != nil && k.firstWrite != nil && k.firstWrite.op.Return < op.Call
		})
		return spread(refusals, func(at access) place {
			earlier := filter(at.key.writes, func(w *write) bool { return w.op.End() < at.op.Call })
			return place{apply: func(d *draft) { d.edit(at.index).Actions[at.action].Expect = earlier[len(earlier)-1].value }}
		})
	}}
}

// Duplicate repeats an element or a row in a result.
func Duplicate() Anomaly {
	return Anomaly{name: "a duplicate", needs: "a successful read that returns what was written", places: func(x *Index, _ Scope) []place {
		results := x.actions(func(op *history.Op, a *history.Action) bool {
			return op.Outcome == history.OK && len(a.Result.List())+len(a.Result.Rows()) > 0 && (x.options.Judged == nil || x.options.Judged(op))
		})
		return spread(results, func(at access) place {
			return place{apply: func(d *draft) {
				a := &d.edit(at.index).Actions[at.action]
				if list := a.Result.List(); len(list) > 0 {
					a.Result = history.List(slices.Concat(list[:1], list)...)
					return
				}
				// In a stream, the rows with lists are the events. The others only report progress.
				rows := a.Result.Rows()
				i := max(0, slices.IndexFunc(rows, func(row history.Row) bool { return row.Value.Kind() == history.ListKind }))
				a.Result = history.Rows(slices.Concat(rows[:i+1], rows[i:])...)
			}}
		})
	}}
}

// RepeatedResult makes two operations on a key return the same value.
func RepeatedResult() Anomaly {
	return Anomaly{name: "a repeated result", needs: "two successful operations that each return a value", places: func(x *Index, _ Scope) []place {
		var pairs [][]*read
		for _, k := range x.keys {
			if reads := filter(k.reads, func(r *read) bool { return r.value.Kind() == history.IntKind }); len(reads) > 1 {
				pairs = append(pairs, reads[:2])
			}
		}
		return spread(pairs, func(pair []*read) place {
			return place{func(d *draft) { d.answer(pair[1], pair[0].value) }, pair[1]}
		})
	}}
}

// RefusedWrite reports an acknowledged write as failed, and leaves its effects. If the write
// released a lock, the lock then has two holders.
func RefusedWrite() Anomaly {
	return Anomaly{name: "a failed operation that took effect", needs: "two successful operations on one key", places: func(x *Index, _ Scope) []place {
		writes := x.actions(func(op *history.Op, a *history.Action) bool { return op.Outcome == history.OK && a.F.Writes() })
		return spread(writes, func(at access) place {
			return place{apply: func(d *draft) { d.edit(at.index).Outcome = history.Fail }}
		})
	}}
}

// actions returns the actions that match, with their arguments.
func (x *Index) actions(match func(*history.Op, *history.Action) bool) []access {
	var found []access
	for i := range x.history.Ops {
		op := &x.history.Ops[i]
		for j := range op.Actions {
			if a := &op.Actions[j]; match(op, a) {
				found = append(found, access{key: x.byName[a.Key], op: op, index: i, action: j, f: a.F, value: a.Arg})
			}
		}
	}
	return found
}
