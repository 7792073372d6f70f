package recorded

import (
	"math/rand/v2"
	"slices"

	"simulacrum/checker/history"
)

// wasWritten reports whether some write explains that a read found n at a key.
func wasWritten(h *history.History, reader *history.Op, key string, n int64) bool {
	return slices.ContainsFunc(h.Ops, func(w history.Op) bool {
		writes := func(a history.Action) bool { return a.F.Writes() && a.Key == key && a.Arg.Equal(history.Int(n)) }
		return w.Outcome != history.Fail && w.Call <= reader.Return && slices.ContainsFunc(w.Actions, writes)
	})
}

// readsWereWritten is the rule that all models share.
func readsWereWritten(h *history.History) bool {
	for i := range h.Ops {
		for _, a := range h.Ops[i].Actions {
			if slices.ContainsFunc(elementsOf(a.Result), func(n int64) bool { return !wasWritten(h, &h.Ops[i], a.Key, n) }) {
				return false
			}
		}
	}
	return true
}

func allOf(rules ...func(*history.History) bool) func(*history.History) bool {
	return func(h *history.History) bool {
		return !slices.ContainsFunc(rules, func(holds func(*history.History) bool) bool { return !holds(h) })
	}
}

// unlessOnlyReads waives a rule for a history that does not record its writes.
func unlessOnlyReads(holds func(*history.History) bool) func(*history.History) bool {
	return func(h *history.History) bool {
		return !hasAction(h, func(a *history.Action) bool { return a.F.Writes() }) || holds(h)
	}
}

func partsWereWritten(h *history.History) bool {
	return !slices.ContainsFunc(reads(h), func(r *history.Op) bool {
		found := slices.ContainsFunc(r.Actions[0].Result.Rows(), func(row history.Row) bool { return !row.Value.IsAbsent() })
		return found && !slices.ContainsFunc(h.Ops, func(w history.Op) bool {
			return writes(&w) && w.Actions[0].Key == r.Actions[0].Key && w.Call <= r.Return
		})
	})
}

// converging returns a generator of writes to a set or a counter, which two final reads follow.
func converging(f history.F) func(*rand.Rand) *history.History {
	return func(r *rand.Rand) *history.History {
		var applied []int64
		h := concurrent(r, 2+r.IntN(4), func(i int, applies bool) []history.Action {
			if applies {
				applied = append(applied, 1<<i)
			}
			return []history.Action{{F: f, Key: "k", Arg: history.Int(1 << i)}}
		})
		for i := range int64(2) {
			found := slices.Clone(applied)
			if n := int64(1) << r.IntN(20); slices.Contains(found, n) {
				found = slices.DeleteFunc(found, func(other int64) bool { return other == n })
			} else if n < 1<<len(h.Ops) {
				found = append(found, n)
			}
			h.Ops = append(h.Ops, history.Op{ID: len(h.Ops), Client: "reader", Call: 200 + 2*i, Return: 201 + 2*i, Outcome: history.OK,
				Kind: history.FinalRead, Actions: []history.Action{{F: history.Read, Key: "k", Result: accumulated(f, found)}}})
		}
		return h
	}
}

func accumulated(f history.F, values []int64) history.Value {
	if f == history.Add {
		return history.List(slices.Sorted(slices.Values(values))...)
	}
	var sum int64
	for _, n := range values {
		sum += n
	}
	return history.Int(sum)
}

// finalReadsGrow reports whether each final read is the result of some possible writes, and the
// second has all those of the first.
func finalReadsGrow(h *history.History) bool {
	rs := reads(h)
	explains := func(r *history.Op, chosen []*history.Op) bool {
		var values []int64
		for _, w := range chosen {
			values = append(values, argOf(w))
		}
		return r.Actions[0].Result.Equal(accumulated(h.Ops[0].Actions[0].F, values))
	}
	return choices(h, rs[0], func(first []*history.Op) bool {
		return explains(rs[0], first) && choices(h, rs[1], func(second []*history.Op) bool {
			return explains(rs[1], second) && !slices.ContainsFunc(first, func(w *history.Op) bool { return !slices.Contains(second, w) })
		})
	})
}

// sends appends messages to a log. One consumer then polls all of it.
func sends(r *rand.Rand) *history.History {
	var rows []history.Row
	h := concurrent(r, 2+r.IntN(4), func(i int, applied bool) []history.Action {
		if applied {
			rows = append(rows, history.Row{Key: "k", Value: history.List(int64(i), int64(i))})
		}
		return []history.Action{{F: history.Append, Key: "k", Arg: history.Int(int64(i)), Result: history.Int(int64(i))}}
	})
	if n := len(rows); n > 0 {
		switch i, j := r.IntN(n), r.IntN(n); r.IntN(8) {
		case 0:
			rows[i], rows[j] = rows[j], rows[i]
		case 1:
			rows = slices.Delete(rows, i, i+1)
		case 2:
			rows[i].Value = history.List(rows[i].Value.List()[0], r.Int64N(6))
		case 3:
			rows = append(rows, history.Row{Key: "k", Value: history.List(9, r.Int64N(6))})
		}
	}
	h.Ops = append(h.Ops, history.Op{ID: len(h.Ops), Client: "consumer", Call: 200, Return: 201, Outcome: history.OK,
		Actions: []history.Action{{F: history.Scan, Result: history.Rows(rows...)}}})
	return h
}

// pollIsPrefix reports whether the poll is the start of a log that has each acknowledged message at
// its offset, and each message at most once.
func pollIsPrefix(h *history.History) bool {
	poll := &h.Ops[len(h.Ops)-1]
	offsetOf, last := map[int64]int64{}, int64(-1)
	for _, row := range poll.Actions[0].Result.Rows() {
		offset, message := row.Value.List()[0], row.Value.List()[1]
		if _, twice := offsetOf[message]; twice || offset <= last || !wasWritten(h, poll, "k", message) {
			return false
		}
		offsetOf[message], last = offset, offset
	}
	return !slices.ContainsFunc(adds(h), func(send *history.Op) bool {
		want, acknowledged := send.Actions[0].Result.Int()
		got, polled := offsetOf[argOf(send)]
		if polled {
			return acknowledged && got != want
		}
		return acknowledged && want <= last
	})
}
