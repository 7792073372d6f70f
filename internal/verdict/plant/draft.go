package plant

import (
	"slices"

	"simulacrum/checker/history"
)

// Scope is the part of a history that a check needs to find an anomaly on one key.
type Scope uint8

const (
	// Whole is the entire history.
	Whole Scope = iota
	// KeyPrefix is the key's operations up to the read that shows the anomaly. It suits searches.
	KeyPrefix
	// KeyWrites is that read and all writes of the key. It suits checks that need a final read, or
	// that compare the writes with stored versions.
	KeyWrites
)

// draft is a copy-on-write view of a history.
type draft struct {
	base    *history.History
	changed map[int]*history.Op // by index in base
	added   []history.Op
}

// draft returns the history with the anomaly of a place.
func (x *Index) draft(p place) *draft {
	d := &draft{base: x.history, changed: map[int]*history.Op{}}
	p.apply(d)
	return d
}

// edit returns a copy of the i-th operation that the caller may change.
func (d *draft) edit(i int) *history.Op {
	if d.changed[i] == nil {
		op := d.base.Ops[i]
		op.Actions = slices.Clone(op.Actions)
		d.changed[i] = &op
	}
	return d.changed[i]
}

// add appends an operation of a new client.
func (d *draft) add(op history.Op) {
	for i := range d.base.Ops {
		op.ID = max(op.ID, d.base.Ops[i].ID+1+len(d.added))
	}
	op.Client = "planted"
	d.added = append(d.added, op)
}

// answer makes a read return v.
func (d *draft) answer(r *read, v history.Value) {
	a := &d.edit(r.index).Actions[r.action]
	switch {
	case a.F == history.CAS && r.op.Outcome == history.OK:
		a.Expect = v
	case a.F == history.Scan:
		rows := slices.DeleteFunc(slices.Clone(a.Result.Rows()), func(row history.Row) bool { return row.Key == r.key.name })
		if !v.IsAbsent() {
			at := 0
			for at < len(rows) && rows[at].Key < r.key.name {
				at++
			}
			rows = slices.Insert(rows, at, history.Row{Key: r.key.name, Value: v})
		}
		a.Result = history.Rows(rows...)
	default:
		a.Result = v
	}
}

func (d *draft) op(i int) *history.Op {
	if op := d.changed[i]; op != nil {
		return op
	}
	return &d.base.Ops[i]
}

func (d *draft) whole() *history.History {
	h := *d.base
	h.Ops = make([]history.Op, 0, len(h.Ops)+len(d.added))
	for i := range d.base.Ops {
		h.Ops = append(h.Ops, *d.op(i))
	}
	h.Ops = append(h.Ops, d.added...)
	return &h
}

// excerpt returns the operations on the key of proof that are within the scope.
func (d *draft) excerpt(scope Scope, proof *read) *history.History {
	h := *d.base
	h.Ops = nil
	end := proof.op.Return
	for _, i := range proof.key.ops {
		op := *d.op(i)
		writes := slices.ContainsFunc(op.Actions, func(a history.Action) bool { return a.Key == proof.key.name && a.F.Writes() })
		if scope == KeyPrefix && op.Call > end || scope == KeyWrites && !writes && i != proof.index {
			continue
		}
		op.Actions = project(&op, proof.key.name)
		if scope == KeyPrefix && op.Return > end {
			// The operation may have observed a write that the excerpt lacks.
			if !writes || op.Outcome == history.Fail {
				continue
			}
			op.Outcome, op.Return, op.TS = history.Info, history.Never, history.Timestamp{}
			for j := range op.Actions {
				op.Actions[j].Result = history.Value{}
			}
		}
		h.Ops = append(h.Ops, op)
	}
	h.Ops = append(h.Ops, d.added...)
	return &h
}

// project returns copies of an operation's actions on one key.
func project(op *history.Op, key string) []history.Action {
	isKey := func(row history.Row) bool { return row.Key == key }
	var actions []history.Action
	for _, a := range op.Actions {
		if a.F != history.Scan {
			if a.Key == key {
				actions = append(actions, a)
			}
			continue
		}
		rows := a.Result.Rows()
		at := slices.IndexFunc(rows, isKey)
		if a.Result.IsNone() || at < 0 && a.Arg.Rows() != nil && !slices.ContainsFunc(a.Arg.Rows(), isKey) {
			continue
		}
		a.Key, a.Arg, a.Result = key, history.Rows(history.Row{Key: key, Value: history.NoKey()}), history.Rows()
		if at >= 0 {
			a.Result = history.Rows(rows[at])
		}
		actions = append(actions, a)
	}
	return actions
}
