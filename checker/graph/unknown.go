package graph

import (
	"fmt"
	"slices"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// foreign is a value that was read and that no transaction of the history wrote.
type foreign struct {
	key   int32
	value int64
}

// Unrecorded is the client of operations that a history lacks.
const Unrecorded = "somebody"

// supplement is the history with the operations behind it that must have written what
// nobody in it did: the keys were loaded before the test, or the history is a part of one.
// Each value has a writer of its own, who may have written it at any time; so nothing is
// concluded that is not true of whoever it was.
func (a *analysis) supplement() *history.History {
	out := &history.History{Ops: make([]history.Op, a.n, a.n+len(a.foreign))}
	copy(out.Ops, a.h.Ops)
	id, call := -1, int64(history.Never)
	for i := range out.Ops {
		id, call = max(id, out.Ops[i].ID), min(call, out.Ops[i].Call)
	}
	f := history.Write
	if a.check == "list-append" {
		f = history.Append
	}
	known := map[foreign]bool{}
	for _, x := range a.foreign {
		if known[x] {
			continue
		}
		known[x] = true
		id++
		out.Ops = append(out.Ops, history.Op{ID: id, Client: Unrecorded, Call: call, Return: history.Never,
			Actions: []history.Action{{F: f, Key: a.keys[x.key], Arg: history.Int(x.value)}}})
	}
	return out
}

// complete judges the history again, with those who wrote what nobody in it did. What was
// found to be theirs stays a warning.
func (a *analysis) complete(read func(*analysis)) *analysis {
	if a.o.lenient {
		a.foreign = a.withoutReverted(a.foreign)
	}
	if !a.o.Imported || len(a.foreign) == 0 {
		return a
	}
	b := newAnalysis(a.supplement(), a.o, a.check)
	b.supplied = b.n - a.n
	read(b)
	var warnings []Anomaly
	for _, x := range a.found {
		if x.Name == garbage {
			warnings = append(warnings, x)
		}
	}
	b.found = append(warnings, b.found...)
	return b
}

// withoutReverted removes the unrecorded values after whose first read a transaction read a
// recorded value whose write had already begun.
func (a *analysis) withoutReverted(all []foreign) []foreign {
	firstRead := map[foreign]int64{}
	recorded := make([][]checker.Window, len(a.keys)) // from the call of a write to that of its reader
	for t := range int32(a.n) {
		op := &a.h.Ops[t]
		for _, s := range a.stepsOf(t) {
			if !a.in[t] || s.does != readsInt {
				continue
			}
			if x := a.writes.find(s.key, s.n); x != noWrite {
				recorded[s.key] = append(recorded[s.key], checker.Window{From: a.h.Ops[a.writes.txn[x]].Call, To: op.Call})
			} else if end, ok := firstRead[foreign{s.key, s.n}]; !ok || op.End() < end {
				firstRead[foreign{s.key, s.n}] = op.End()
			}
		}
	}
	reverted := map[foreign]bool{}
	return slices.DeleteFunc(all, func(x foreign) bool {
		if _, known := reverted[x]; !known {
			reverted[x] = slices.ContainsFunc(recorded[x.key], func(w checker.Window) bool { return w.From <= firstRead[x] && firstRead[x] < w.To })
		}
		return reverted[x]
	})
}

// loaded finds the value that several registers held from the beginning: the only one that
// was read and that nobody wrote, at keys of which nobody found one missing. It is zero or
// less, since workloads that number their writes count from 1: another value may be the
// write of somebody whom the history lacks, and have come at any time.
func (a *analysis) loaded() (value int64, ok bool) {
	keys := map[int32]bool{}
	for _, x := range a.foreign {
		if x.value != a.foreign[0].value || x.value > 0 {
			return 0, false
		}
		keys[x.key] = true
	}
	if len(keys) < 2 {
		return 0, false
	}
	for t := range a.in {
		for _, s := range a.stepsOf(int32(t)) {
			if a.in[t] && s.does == readsAbsent && keys[s.key] {
				return 0, false
			}
		}
	}
	return a.foreign[0].value, true
}

// begin judges registers that were loaded before the test again, with the value that they
// held. ok is false where nothing shows that they were.
func (a *analysis) begin(read func(*analysis)) (b *analysis, ok bool) {
	if !a.o.Imported || a.o.Initial != nil || len(a.foreign) == 0 {
		return a, false
	}
	value, ok := a.loaded()
	if !ok {
		return a, false
	}
	at := map[string]bool{}
	for _, x := range a.foreign {
		at[a.keys[x.key]] = true
	}
	o := *a.o
	o.Initial = func(key string) history.Value {
		if at[key] {
			return history.Int(value)
		}
		return history.NoKey()
	}
	b = newAnalysis(a.h, &o, a.check)
	read(b)
	b.found = append(b.found, Anomaly{Name: garbage, Warning: true,
		Text: fmt.Sprintf("%s at %s: no transaction wrote %d, which is assumed to be the initial value", garbage, checker.Plural(len(at), "key"), value)})
	return b, true
}
