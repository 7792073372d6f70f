package watch

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"simulacrum/checker/history"
	"simulacrum/checker/internal/bruteforce"
	"simulacrum/internal/host/soak"
)

const (
	// smallRevisions leaves room for four changes, and for an error of one.
	smallRevisions = 6
	smallGrace     = 6e9
)

// reference is the log of a correct store, by revision. It shares no code with Check. A revision
// without a change belongs to keys that the history does not have.
type reference [smallRevisions]struct {
	change *history.Op
	rows   []history.Row
}

// commit returns the rows and the results of a change at a revision. If bit i of absent is set,
// a deletion in action i finds no key.
func commit(op *history.Op, revision int64, absent int) (rows []history.Row, results []history.Value) {
	for i, a := range op.Actions {
		result := history.Int(revision)
		if value, writes := a.Arg.Int(); writes {
			rows = append(rows, history.Row{Key: a.Key, Value: history.List(revision, value)})
		} else if absent>>i&1 == 0 {
			rows = append(rows, history.Row{Key: a.Key, Value: history.List(revision)})
		} else {
			result = history.NoKey()
		}
		results = append(results, result)
	}
	return rows, results
}

// explains reports whether the log can be completed with the remaining operations, so that it gives
// the history. It tries every revision for each change, and both results for each deletion.
func (log reference) explains(h *history.History, remaining []history.Op) bool {
	if len(remaining) == 0 {
		return log.gives(h)
	}
	op := &remaining[0]
	hasResult := func(a history.Action) bool { return !a.Result.IsAbsent() }
	hasNoEffect := op.Outcome == history.Fail || !slices.ContainsFunc(op.Actions, hasResult)
	if hasNoEffect || op.Actions[0].F == history.Read {
		return log.explains(h, remaining[1:])
	}
	for revision := int64(1); revision < smallRevisions; revision++ {
		for absent := range 1 << len(op.Actions) {
			rows, results := commit(op, revision, absent)
			matches := slices.EqualFunc(op.Actions, results, func(a history.Action, v history.Value) bool { return a.Result.Equal(v) })
			if log[revision].change != nil || op.Outcome == history.OK && !matches {
				continue
			}
			next := log
			next[revision].change = op
			next[revision].rows = rows
			if next.explains(h, remaining[1:]) {
				return true
			}
			if op.Outcome == history.OK { // the results leave no other choice
				return false
			}
		}
	}
	return op.Outcome == history.Info && log.explains(h, remaining[1:])
}

// between returns the rows with a prefix in the revisions (after, upTo].
func (log *reference) between(prefix string, after, upTo int64) (rows []history.Row) {
	for revision := after + 1; revision <= upTo; revision++ {
		rows = append(rows, log[revision].rows...)
	}
	return slices.DeleteFunc(rows, func(row history.Row) bool { return !strings.HasPrefix(row.Key, prefix) })
}

// replay returns the revision that a response reaches, and whether the log has exactly its rows.
func (log *reference) replay(a history.Action) (reached int64, ok bool) {
	reached, _ = a.Arg.Int()
	for rows := a.Result.Rows(); len(rows) > 0; {
		revision, isNotice := rows[0].Value.Int()
		if !isNotice {
			revision = rows[0].Value.List()[0]
		}
		if revision < reached || len(log.between(a.Key, reached, revision-1)) > 0 {
			return 0, false
		}
		want := log.between(a.Key, reached, revision)
		if isNotice != (len(want) == 0) || len(want) > len(rows) {
			return 0, false
		}
		for _, w := range want { // the keys of one revision come in any order
			if !slices.ContainsFunc(rows[:len(want)], func(row history.Row) bool { return row.Key == w.Key && row.Value.Equal(w.Value) }) {
				return 0, false
			}
		}
		reached = revision
		rows = rows[max(1, len(want)):]
	}
	return reached, true
}

// gives reports whether a store with this log can give all responses in time.
func (log *reference) gives(h *history.History) bool {
	var committedAt [smallRevisions]int64 // at the earliest
	var now, end int64
	for revision, entry := range log {
		if entry.change != nil {
			now = max(now, entry.change.Call)
			if now > entry.change.End() {
				return false
			}
		}
		committedAt[revision] = now
	}
	for _, op := range h.Ops {
		end = max(end, op.Return)
	}
	due := end - smallGrace
	for _, op := range h.Ops {
		a := op.Actions[0]
		if a.F != history.Read {
			continue
		}
		after, _ := a.Arg.Int()
		reached, ok := log.replay(a)
		if !ok || reached > after && committedAt[reached] > op.Return {
			return false
		}
		waitsAtEnd := op.Call <= due && op.Return >= due+smallGrace/2
		isDue := func(row history.Row) bool { return log[row.Value.List()[0]].change.End() <= due }
		if waitsAtEnd && slices.ContainsFunc(log.between(a.Key, reached, smallRevisions-1), isDue) {
			return false
		}
	}
	return true
}

// missesKey reports whether a deletion found no key after a write that no deletion can have undone.
func missesKey(h *history.History) bool {
	exists := func(f history.F, key string, holds func(op history.Op, revision int64) bool) bool {
		return slices.ContainsFunc(h.Ops, func(op history.Op) bool {
			return slices.ContainsFunc(op.Actions, func(a history.Action) bool {
				revision, _ := a.Result.Int()
				return a.F == f && a.Key == key && holds(op, revision)
			})
		})
	}
	return slices.ContainsFunc([]string{"a", "b"}, func(key string) bool {
		return exists(history.Delete, key, func(miss history.Op, revision int64) bool {
			return miss.Outcome == history.OK && revision == 0 && exists(history.Write, key, func(write history.Op, written int64) bool {
				return write.End() < miss.Call && !exists(history.Delete, key, func(other history.Op, deleted int64) bool {
					return other.Call <= miss.Return && (other.Outcome == history.Info || deleted > written)
				})
			})
		})
	})
}

// smallHistory returns a few changes at random times, and one response for each of a few watchers.
func smallHistory(r *rand.Rand) *history.History {
	h := &history.History{}
	var log reference
	newOp := func(earliest, span int64) history.Op {
		call := earliest + r.Int64N(4)
		return history.Op{ID: len(h.Ops), Client: string(rune('a' + len(h.Ops))), Call: call * 1e9, Return: (call + r.Int64N(span)) * 1e9, Outcome: history.OK}
	}
	last := 1 + r.Int64N(4)
	for revision := int64(1); revision <= last; revision++ {
		op := newOp(revision, 4)
		op.Outcome = []history.Outcome{history.Fail, history.Info, history.Info, history.Info, history.OK}[min(4, r.IntN(9))]
		for _, key := range r.Perm(2)[:1+r.IntN(2)] {
			a := history.Action{F: history.Delete, Key: "ab"[key : key+1]}
			if r.IntN(2) == 0 {
				a.F = history.Write
				a.Arg = history.Int(2*revision + int64(key))
			}
			op.Actions = append(op.Actions, a)
		}
		rows, results := commit(&op, revision+r.Int64N(30)/29, r.IntN(4)&r.IntN(4))
		if op.Outcome != history.Fail || r.IntN(4) == 0 {
			log[revision].rows = rows
		}
		if op.Outcome == history.OK {
			for i := range op.Actions {
				op.Actions[i].Result = results[i]
			}
		}
		h.Ops = append(h.Ops, op)
	}
	for range 1 + r.IntN(3) {
		prefix, after := []string{"", "a", "b"}[r.IntN(3)], r.Int64N(last)
		upTo := after + r.Int64N(last-after+1)
		rows := log.between(prefix, after, upTo)
		if r.IntN(2) == 0 {
			rows = append(rows, history.Row{Key: prefix, Value: history.Int(upTo)})
		}
		op := newOp(upTo, 9)
		op.Actions = []history.Action{{F: history.Read, Key: prefix, Arg: history.Int(after), Result: history.Rows(sometimesDamage(r, rows)...)}}
		h.Ops = append(h.Ops, op)
	}
	return h
}

// sometimesDamage drops, swaps, repeats or invents a row in a quarter of the responses.
func sometimesDamage(r *rand.Rand, rows []history.Row) []history.Row {
	if len(rows) == 0 {
		return nil
	}
	switch i, j := r.IntN(len(rows)), r.IntN(len(rows)); r.IntN(20) {
	case 0:
		return slices.Delete(rows, i, i+1)
	case 1:
		rows[i], rows[j] = rows[j], rows[i]
	case 2:
		return slices.Insert(rows, i, rows[j])
	case 3:
		rows[i].Value = history.List(r.Int64N(smallRevisions), r.Int64N(8))
	case 4:
		return append(rows, history.Row{Key: "a", Value: history.List(r.Int64N(smallRevisions))})
	}
	return rows
}

// Check finds a violation exactly if a brute-force search finds no log that explains the history.
func TestExhaustive(t *testing.T) {
	bruteforce.Compare(t, soak.Size(600, 50_000), func(r *rand.Rand) (bruteforce.Case, error) {
		h := smallHistory(r)
		valid := reference{}.explains(h, h.Ops) && !missesKey(h)
		vs, err := Check(h, Options{Grace: smallGrace})
		return bruteforce.Case{History: h, Valid: valid, Verdicts: vs}, err
	})
}
