package observed

import (
	"fmt"
	"slices"

	"simulacrum/checker"
	"simulacrum/checker/graph"
	"simulacrum/checker/history"
)

// history is the transactions as operations: without what they read and wrote, which would take its memory again.
func (j *judgement) history() *history.History {
	h := &history.History{Ops: make([]history.Op, len(j.txns))}
	for i := range j.txns {
		x := &j.txns[i]
		op := &h.Ops[i]
		*op = history.Op{ID: i, Client: x.Client, Gateway: x.Gateway, Call: x.Begin, Return: x.End, Outcome: history.OK, Stale: x.Stale, Err: x.Err, TS: x.TS}
		switch {
		case x.Failed:
			op.Outcome = history.Fail
		case x.End == history.Never || x.TS.IsZero():
			op.Outcome = history.Info
		}
		if x.Text != nil {
			op.Text = x.Text.String()
		}
	}
	return h
}

func (j *judgement) verdict(h *history.History) checker.Verdict {
	var unknown, failed int64
	writes := 0
	for i := range j.txns {
		writes += len(j.txns[i].Writes)
		switch {
		case j.txns[i].Failed:
			failed++
		case j.txns[i].TS.IsZero():
			unknown++
		}
	}
	v := checker.Verdict{Check: Check, Valid: checker.OK, Counts: []checker.Count{
		{Name: "transactions", N: int64(len(j.txns)) - failed}, {Name: "reads", N: j.reads}, {Name: "versions found", N: j.found}, {Name: "writes", N: int64(writes)},
		{Name: "keys", N: int64(len(j.table.names))}, {Name: "unknown outcomes", N: unknown}, {Name: "outcomes that reads told", N: j.learnt},
		{Name: "versions of writers that were not observed", N: j.unobserved},
	}}
	switch {
	case len(j.wrong) > 0:
		j.explain(&v, h)
	case j.found == 0 || writes == 0:
		v.Summary = fmt.Sprintf("nothing to check: %s, %s", checker.Plural(int(j.reads), "read"), checker.Plural(writes, "write"))
	default:
		v.Summary = fmt.Sprintf("%s are serializable in timestamp order", checker.Plural(len(j.order), "transaction"))
		if j.hasWeakLevels() {
			v.Summary = j.levelsSummary()
		}
		if !j.o.SkewExceeded {
			v.Summary += ", with no stale reads"
		}
	}
	return v
}

// explain has the dependency graph find the cycle behind the contradictions. If it finds none, the transactions have another order than
// that of their timestamps, which is wrong as well: reads of the past depend on them.
func (j *judgement) explain(v *checker.Verdict, h *history.History) {
	v.Valid = checker.Violation
	var fs []checker.Finding
	for _, c := range j.wrong {
		f := checker.Finding{When: c.at, Key: j.o.Name(j.table.names[c.key]), Ops: []int{int(c.txn)}}
		f.Text = fmt.Sprintf("T%d: %s", c.txn, c.text)
		if c.with >= 0 {
			f.Text = fmt.Sprintf("T%d and T%d: %s", c.txn, c.with, c.text)
			f.Ops = append(f.Ops, int(c.with))
		}
		for _, id := range f.Ops {
			f.Text += fmt.Sprintf("\n  T%d: %s", id, &h.Ops[id])
		}
		fs = append(fs, f)
	}
	if j.hasWeakLevels() { // the graph would show a cycle that these levels permit
		v.Report(fs)
		v.Summary = fmt.Sprintf("transactions do not satisfy their isolation levels: %s", checker.Plural(len(fs), "contradiction"))
		return
	}
	part, options := j.part(h)
	r := graph.Registers(part, options)
	if r.Verdict.Valid != checker.Violation {
		v.Report(fs)
		v.AddAnomaly(checker.WrongTimestamps, fs[0].When)
		v.Summary = fmt.Sprintf("the timestamp order does not explain the reads: %s", checker.Plural(len(fs), "contradiction"))
		return
	}
	v.Summary, v.Details, v.Figures, v.Ops = r.Verdict.Summary, r.Verdict.Details, r.Verdict.Figures, r.Verdict.Ops
	v.Anomalies = r.Verdict.Anomalies
	v.Details = append(v.Details, "A version's value is the number of the transaction that wrote it.")
	for i := range part.Ops { // what the example is about is shown with what it did
		if op := &part.Ops[i]; slices.Contains(v.Ops, op.ID) {
			h.Ops[op.ID].Actions = op.Actions
		}
	}
}

// mostActions bounds what is handed to the graph, which needs a scan to name all keys that it covers.
const mostActions = 1_000_000

// part is the transactions around the first contradictions, as operations on registers. A version has the number of its writer for a value.
func (j *judgement) part(h *history.History) (*history.History, graph.Options) {
	at := map[int32]int{}
	for n, i := range j.order {
		at[i] = n
	}
	c := slices.MinFunc(j.wrong, func(a, b contradiction) int { return int(min(max(a.at-b.at, -1), 1)) })
	from, to := at[c.txn], at[c.txn]+1
	if c.with >= 0 {
		from, to = min(from, at[c.with]), max(to, at[c.with]+1)
	}
	budget := mostActions
	for i := from; i < to; i++ {
		budget -= j.size(j.order[i])
	}
	for budget > 0 && (from > 0 || to < len(j.order)) {
		if from > 0 {
			from--
			budget -= j.size(j.order[from])
		}
		if to < len(j.order) {
			budget -= j.size(j.order[to])
			to++
		}
	}
	chosen := slices.Clone(j.order[from:to])
	slices.Sort(chosen)
	within := map[int32]bool{}
	for _, i := range chosen {
		within[i] = true
	}
	begin := j.txns[j.order[from]].TS
	out := &history.History{}
	for _, i := range chosen {
		op := h.Ops[i]
		op.Actions = j.actions(i, within, begin)
		if op.Outcome == history.Info { // it took effect, and its client was not told
			op.Return = history.Never
		}
		out.Ops = append(out.Ops, op)
	}
	o := graph.Options{SkewExceeded: j.o.SkewExceeded, NoSessions: true}
	initial := map[string]history.Value{}
	for k := range j.table.lives {
		name := j.o.Name(j.table.names[k])
		for _, v := range j.table.lives[k].versions {
			value := number(&v)
			if v.ts.Compare(begin) < 0 {
				initial[name] = value
			} else if within[v.txn] {
				o.Versions = append(o.Versions, checker.Version{Key: name, TS: v.ts, Value: value})
			}
		}
	}
	o.Initial = func(key string) history.Value {
		if v, ok := initial[key]; ok {
			return v
		}
		return history.NoKey()
	}
	return out, o
}

// number is a version as a value: that of its writer.
func number(v *version) history.Value {
	if v.deleted {
		return history.NoKey()
	}
	return history.Int(int64(v.txn))
}

// size is how many actions a transaction makes.
func (j *judgement) size(i int32) int {
	n := len(j.txns[i].Writes)
	for a := range j.txns[i].Reads {
		r := &j.txns[i].Reads[a]
		n += len(r.Rows)
		if r.End != "" {
			from, to := j.table.span(r)
			n += to - from
		}
	}
	return n + 1
}

// actions are what a transaction did, as far as its writers are among those within, or wrote before all of them. What it finds absent in
// a span is read key by key.
func (j *judgement) actions(i int32, within map[int32]bool, begin history.Timestamp) []history.Action {
	t, x := &j.table, &j.txns[i]
	mine := j.writes(x)
	var out []history.Action
	read := func(k int32, v *version) {
		if v != nil && !within[v.txn] && v.ts.Compare(begin) >= 0 {
			return
		}
		value := history.NoKey()
		if v != nil {
			value = number(v)
		}
		out = append(out, history.Action{F: history.Read, Key: j.o.Name(t.names[k]), Result: value})
	}
	for a := range x.Reads {
		r := &x.Reads[a]
		rows := map[int32]bool{}
		for b := range r.Rows {
			k := t.ids[r.Rows[b].Key]
			rows[k] = true
			if r.Rows[b].Absent {
				if !t.lives[k].unsure {
					read(k, nil)
				}
				continue
			}
			for v := range t.lives[k].versions {
				if t.lives[k].versions[v].ts == r.Rows[b].TS {
					read(k, &t.lives[k].versions[v])
				}
			}
		}
		if r.End == "" || r.Some {
			continue
		}
		from, to := t.span(r)
		for k := int32(from); k < int32(to); k++ {
			own := slices.ContainsFunc(mine, func(w written) bool { return w.key == k && w.order < r.After })
			if !rows[k] && !own && !t.lives[k].unsure {
				read(k, nil)
			}
		}
	}
	for _, w := range final(x) {
		f := history.Action{F: history.Write, Key: j.o.Name(w.Key), Arg: history.Int(int64(i))}
		if w.Delete {
			f = history.Action{F: history.Delete, Key: j.o.Name(w.Key)}
		}
		out = append(out, f)
	}
	return out
}
