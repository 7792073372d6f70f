package plant

import (
	"cmp"
	"slices"

	"simulacrum/checker/history"
)

// transaction is what an operation requested, without values and answers.
type transaction struct {
	op      *history.Op
	session string // "" if it belongs to none
	steps   []step
	// reads has a key for each read that can return another transaction's write, and writes has each
	// written key once.
	reads, writes []string
}

type step struct {
	key    string
	writes bool
}

func (t *transaction) committed() bool { return t.op.Outcome == history.OK }

// overlaps reports whether two transactions may have run at the same time.
func (t *transaction) overlaps(other *transaction) bool {
	return other != t && !t.precedes(other) && !other.precedes(t)
}

// precedes reports whether t is known to have returned before the other began.
func (t *transaction) precedes(other *transaction) bool {
	timed := t.op.Timing != history.SessionOnly && other.op.Timing != history.SessionOnly
	return t.op.Return < other.op.Call && (timed || t.op.Client == other.op.Client)
}

// load returns the first n transactions of the history.
func (l *Levels) load(n int) []*transaction {
	l.Index.build()
	if ops := l.Index.history.Ops; l.loaded < len(ops) && len(l.txns) < n {
		for ; l.loaded < len(ops) && len(l.txns) < n; l.loaded++ {
			t := l.newTransaction(&ops[l.loaded])
			if t.committed() || len(t.writes) > 0 {
				l.txns = append(l.txns, t)
			}
		}
		slices.SortStableFunc(l.txns, func(a, b *transaction) int { return cmp.Compare(a.op.Call, b.op.Call) })
	}
	return l.txns[:min(n, len(l.txns))]
}

func (l *Levels) newTransaction(op *history.Op) *transaction {
	t := &transaction{op: op, session: op.Client + "@" + op.Gateway}
	if l.Session != nil {
		t.session = l.Session(op)
	}
	written := map[string]bool{}
	for i := range op.Actions {
		a := &op.Actions[i]
		for _, key := range l.Index.keysRead(a, t.committed()) {
			t.steps = append(t.steps, step{key: key})
			if l.Lists || !written[key] {
				t.reads = append(t.reads, key)
			}
		}
		if !a.F.Writes() {
			continue
		}
		t.steps = append(t.steps, step{key: a.Key, writes: true})
		if !written[a.Key] {
			written[a.Key] = true
			t.writes = append(t.writes, a.Key)
		}
	}
	return t
}

// keysRead returns the keys that an action observed, or would have observed had it been answered.
func (x *Index) keysRead(a *history.Action, answered bool) (keys []string) {
	switch {
	case a.F == history.CAS:
		return []string{a.Key}
	case a.F.Writes(), answered && a.Result.IsNone():
	case a.F == history.Read:
		return []string{a.Key}
	case a.Arg.Rows() != nil:
		for _, row := range a.Arg.Rows() {
			keys = append(keys, row.Key)
		}
	default:
		for _, k := range x.keys {
			keys = append(keys, k.name)
		}
	}
	return keys
}

// excerpt returns the history in which the transactions get the answers of their roles. They keep
// all their steps, because an access to a further key can turn the anomaly into a cruder one.
func (l *Levels) excerpt(roles []role, txns []*transaction) *history.History {
	write, result := history.Write, func(values []int64) history.Value {
		if len(values) == 0 {
			return history.NoKey()
		}
		return history.Int(values[len(values)-1])
	}
	if l.Lists {
		write, result = history.Append, func(values []int64) history.Value { return history.List(values...) }
	}
	h := &history.History{}
	written := make([]map[string][]int64, len(txns))
	var value int64
	for i, t := range txns {
		op := history.Op{Client: t.op.Client, Gateway: t.op.Gateway, Call: t.op.Call, Return: t.op.Return, Outcome: history.OK}
		if roles[i].aborts {
			op.Outcome = history.Fail
		}
		written[i] = map[string][]int64{}
		position := firstRead
		for _, s := range t.steps {
			if s.writes {
				value++
				written[i][s.key] = append(written[i][s.key], value)
				op.Actions = append(op.Actions, history.Action{F: write, Key: s.key, Arg: history.Int(value)})
				continue
			}
			var visible []int64
			for _, other := range roles[i].sees {
				visible = append(visible, written[other][s.key]...)
			}
			if len(visible) > 0 && roles[i].view != allReads {
				if roles[i].view != position {
					visible = nil
				}
				position = laterReads
			}
			op.Actions = append(op.Actions, history.Action{F: history.Read, Key: s.key, Result: result(append(visible, written[i][s.key]...))})
		}
		h.Ops = append(h.Ops, op)
	}
	return numbered(h)
}

// numbered sorts the operations of an excerpt by call, and gives them ids in that order.
func numbered(h *history.History) *history.History {
	slices.SortStableFunc(h.Ops, func(a, b history.Op) int { return cmp.Compare(a.Call, b.Call) })
	for i := range h.Ops {
		h.Ops[i].ID = i
	}
	return h
}
