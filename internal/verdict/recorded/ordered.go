package recorded

import (
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/checker/origin"
)

// judgeComments looks for a read that found one write and not another that had ended before
// the first began (Jepsen's test of comments: the answer is there, the question is not).
func judgeComments(h *history.History, o Options) []checker.Verdict {
	type written struct {
		call, end int64
		op        *history.Op
	}
	writes := map[element]*written{}
	ended := map[string][]element{} // those that were acknowledged, by key
	for i := range h.Ops {
		op := &h.Ops[i]
		for _, a := range op.Actions {
			n, ok := a.Arg.Int()
			if !ok || !a.F.Writes() || op.Outcome == history.Fail {
				continue
			}
			e := element{a.Key, n}
			writes[e] = &written{op.Call, op.End(), op}
			if op.Outcome == history.OK {
				ended[a.Key] = append(ended[a.Key], e)
			}
		}
	}
	fs := impossibleReads(h, o)
	reads := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		for _, a := range op.Actions {
			if a.F != history.Read || op.Outcome != history.OK {
				continue
			}
			reads++
			found := map[int64]bool{}
			var last *written // of those found the one that began last
			for _, n := range a.Result.List() {
				found[n] = true
				if w := writes[element{a.Key, n}]; w != nil && (last == nil || w.call > last.call) {
					last = w
				}
			}
			for _, e := range ended[a.Key] {
				if w := writes[e]; last != nil && !found[e.n] && w.end < last.call {
					fs = append(fs, finding(a.Key, fmt.Sprintf("%d is missing, although its write ended before a visible write began.", e.n), op, w.op, last.op))
					break
				}
			}
		}
	}
	v := checker.Verdict{Check: "comments", Counts: []checker.Count{{Name: "writes", N: int64(len(writes))}, {Name: "reads", N: int64(reads)}}}
	return conclude(v, fs, checker.Plural(reads, "read")+" saw all writes that preceded the visible ones", "the history needs both reads and writes", reads > 0 && len(writes) > 0)
}

// judgeSequential looks for a read that found a later part of a key and then not an earlier
// one, although their one writer wrote them in order. It also checks the names of subkeys.
func judgeSequential(h *history.History, o Options) []checker.Verdict {
	var fs []checker.Finding
	reads, some := 0, 0
	var remarks checker.Remarks
	writers := origin.Writers{}
	for i := range h.Ops {
		for _, a := range h.Ops[i].Actions {
			if a.F.Writes() {
				// Each subkey has its own transaction, so a failed write may have left some.
				attempt := h.Ops[i]
				if attempt.Outcome == history.Fail {
					attempt.Outcome = history.Info
				}
				writers.Add(origin.Value{Key: a.Key}, &attempt)
			}
		}
	}
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Outcome != history.OK || len(op.Actions) != 1 || op.Actions[0].F != history.Read {
			continue
		}
		reads++
		seen := false
		for _, part := range op.Actions[0].Result.Rows() {
			if seen && part.Value.IsAbsent() {
				fs = append(fs, finding(op.Actions[0].Key, "a later subkey was visible, but an earlier one was missing.", op))
				break
			}
			seen = seen || !part.Value.IsAbsent()
		}
		if !seen {
			continue
		}
		some++
		if name, certain := foreignSubkey(op.Actions[0]); certain {
			fs = append(fs, finding(op.Actions[0].Key, fmt.Sprintf("%q is a subkey of another key.", name), op))
		} else if name != "" && remarks == nil {
			remarks.Add(checker.UnjudgedOperations, fmt.Sprintf("it is unknown whether %q is the right subkey of key %s", name, op.Actions[0].Key))
		}
		key := origin.Value{Key: op.Actions[0].Key}
		if flaw := writers.Check(key, op.Return) & o.flaws(writers); flaw != 0 {
			fs = append(fs, flawedRead(key.Key, flaw.Describe("a subkey"), op, writers[key]))
		}
	}
	v := checker.Verdict{Check: "sequential", Counts: []checker.Count{{Name: "reads", N: int64(reads)}, {Name: "reads that found something", N: int64(some)}}}
	v.Remarks = remarks
	return conclude(v, fs, checker.Plural(reads, "read")+" saw subkeys in the order of their writes", "nothing was read", reads > 0)
}

// foreignSubkey returns a string in a read that is not Jepsen's name KEY_INDEX for its position, or
// "". Other tools may use other names, so certain is set only if the string has the right index, and
// another subkey of the read has Jepsen's name.
func foreignSubkey(read history.Action) (name string, certain bool) {
	rows := read.Result.Rows()
	var hasOwn, hasIndex bool
	for i, row := range rows {
		text, err := strconv.Unquote(row.Value.String())
		if err != nil {
			continue
		}
		key, indexed := strings.CutSuffix(text, "_"+strconv.Itoa(len(rows)-1-i)) // the last subkey comes first
		if indexed && key == read.Key {
			hasOwn = true
		} else if !hasIndex {
			name, hasIndex = text, indexed
		}
	}
	return name, hasOwn && hasIndex
}

// judgeMonotonic checks for each key that its last read has every added value once, and that the
// values rise with their timestamps.
func judgeMonotonic(h *history.History, o Options) []checker.Verdict {
	return judgeEach(h, func(op *history.Op) string {
		if len(op.Actions) == 0 {
			return history.SetKey
		}
		return op.Actions[0].Key
	}, func(part *history.History) []checker.Verdict { return judgeMonotonicKey(part, o) })
}

// judgeMonotonicKey checks one key. The verdict is vacuous if all timestamps are equal.
func judgeMonotonicKey(h *history.History, o Options) []checker.Verdict {
	last := lastAcknowledgedRead(h)
	v := checker.Verdict{Check: "monotonic"}
	if last == nil {
		return conclude(v, nil, "", "the values were never read", false)
	}
	fs := impossibleReads(h, o)
	key, rows := last.Actions[0].Key, last.Actions[0].Result.Rows()
	found := map[int64]bool{}
	for i, row := range rows {
		n, _ := row.Value.Int()
		if found[n] {
			fs = append(fs, finding(key, fmt.Sprintf("%d appears twice.", n), last))
		}
		found[n] = true
		if i == 0 {
			continue
		}
		before, _ := rows[i-1].Value.Int()
		if later(rows[i-1].Key, row.Key) {
			fs = append(fs, finding(key, fmt.Sprintf("the timestamp of %d (%s) is after that of %d (%s), which follows it.", before, rows[i-1].Key, n, row.Key), last))
		} else if isGreater(rows[i-1].Value, row.Value) {
			fs = append(fs, finding(key, fmt.Sprintf("%d comes before %d by its timestamp.", before, n), last))
		}
	}
	added := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		for _, a := range op.Actions {
			n, ok := a.Arg.Int()
			if !ok || a.F != history.Add {
				continue
			}
			added++
			if op.Outcome == history.OK && op.Return < last.Call && !found[n] {
				fs = append(fs, finding(key, fmt.Sprintf("%d was lost.", n), last, op))
			}
		}
	}
	v.Counts = []checker.Count{{Name: "added", N: int64(added)}, {Name: "values read", N: int64(len(rows))}}
	passed := checker.Plural(len(rows), "value") + " increase with their timestamps"
	isOpaque := func(row history.Row) bool { return row.Key != "" && parseTimestamp(row.Key) == nil }
	if i := slices.IndexFunc(rows, isOpaque); i >= 0 {
		v.Remarks.Add(checker.UnjudgedOperations, "the timestamp "+rows[i].Key+" is neither a number nor a time, and was not compared")
	}
	differs := func(row history.Row) bool { return row.Key != rows[0].Key }
	if len(rows) > 1 && parseTimestamp(rows[0].Key) != nil && !slices.ContainsFunc(rows, differs) {
		return conclude(v, fs, "", "all values have the timestamp "+rows[0].Key, false)
	}
	return conclude(v, fs, passed, "no values to compare", len(rows) > 1)
}

// isGreater reports whether a and b are numbers, and a is the greater one.
func isGreater(a, b history.Value) bool {
	x, ok := a.Number()
	y, both := b.Number()
	return ok && both && x.Cmp(y) > 0
}

// later reports whether the timestamp a is after b. It is false unless both can be parsed.
func later(a, b string) bool {
	x, y := parseTimestamp(a), parseTimestamp(b)
	return x != nil && y != nil && x.Cmp(y) > 0
}

// parseTimestamp parses a number of any size or a date with a time. It returns nil for other texts.
func parseTimestamp(text string) *big.Rat {
	for _, layout := range []string{time.RFC3339, time.DateTime, time.DateTime + "Z07"} {
		if t, err := time.Parse(layout, text); err == nil {
			return big.NewRat(t.UnixNano(), 1)
		}
	}
	n, _ := new(big.Rat).SetString(text)
	return n
}
