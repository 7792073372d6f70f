package recorded

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"

	"simulacrum/checker/history"
)

// ordered are the models of reads that show several writes at once, each with its definition
// and with a maker of small histories.
var ordered = []struct {
	model  string
	holds  func(*history.History) bool
	random func(*rand.Rand) *history.History
}{
	{"bank", allOf(oneTotal, noDebts), transfers},
	{"bank-negative-allowed", oneTotal, transfers},
	{"set", finalReadsGrow, converging(history.Add)},
	{"broadcast", finalReadsGrow, converging(history.Add)},
	{"pn-counter", finalReadsGrow, converging(history.Increment)},
	{"kafka", pollIsPrefix, sends},
	{"long-fork", allOf(oneOrder, unlessOnlyReads(readsWereWritten)), forks},
	{"sequential", allOf(partsInOrder, unlessOnlyReads(partsWereWritten)), families},
	{"monotonic", lastReadRises, rising},
}

// concurrent makes n operations of three clients. do fills in the actions of one; applied
// tells it whether its writes take effect, which those of unknown outcome do half the time.
func concurrent(r *rand.Rand, n int, do func(i int, applied bool) []history.Action) *history.History {
	h := &history.History{}
	var at [3]int64
	for i := range n {
		c := r.IntN(3)
		op := history.Op{Client: fmt.Sprintf("c%d", c), Call: at[c] + 1 + r.Int64N(6), Outcome: history.OK}
		op.Return = op.Call + r.Int64N(12)
		at[c] = op.Return
		switch r.IntN(8) {
		case 0:
			op.Outcome = history.Info
		case 1:
			op.Outcome, op.Err = history.Fail, "refused"
		}
		op.Actions = do(i, op.Outcome == history.OK || op.Outcome == history.Info && r.IntN(2) == 0)
		for j := range op.Actions {
			if op.Outcome != history.OK {
				op.Actions[j].Result = history.Value{}
			}
		}
		h.Ops = append(h.Ops, op)
	}
	slices.SortStableFunc(h.Ops, func(a, b history.Op) int { return int(a.Call - b.Call) })
	for i := range h.Ops {
		h.Ops[i].ID = i
	}
	return h
}

// permutations calls f with each order of all until f accepts one.
func permutations(all []string, f func([]string) bool) bool {
	var from func(i int) bool
	from = func(i int) bool {
		if i == len(all) {
			return f(all)
		}
		for j := i; j < len(all); j++ {
			all[i], all[j] = all[j], all[i]
			found := from(i + 1)
			all[i], all[j] = all[j], all[i]
			if found {
				return true
			}
		}
		return false
	}
	return from(0)
}

// transfers moves money between three accounts, by increments or by writes of what it read.
// Reads are of all accounts, by key or by a scan, or of two.
func transfers(r *rand.Rand) *history.History {
	broken := r.IntN(2) == 0
	balances := []int64{4, 4, 4}
	return concurrent(r, 2+r.IntN(5), func(_ int, applied bool) []history.Action {
		from, some := r.IntN(3), r.IntN(3) == 0
		to := (from + 1 + r.IntN(2)) % 3
		var found []history.Action
		var rows []history.Row
		for i, n := range balances {
			if some && i == 3-from-to {
				continue
			}
			if broken && r.IntN(8) == 0 {
				n++
			}
			found = append(found, history.Action{F: history.Read, Key: strconv.Itoa(i), Result: history.Int(n)})
			rows = append(rows, history.Row{Key: strconv.Itoa(i), Value: history.Int(n)})
		}
		amount := 1 + r.Int64N(4)
		if r.IntN(2) == 0 || balances[from] < amount && !broken {
			if !some && r.IntN(2) == 0 {
				return []history.Action{{F: history.Scan, Result: history.Rows(rows...)}}
			}
			return found
		}
		less, more := balances[from]-amount, balances[to]+amount
		if applied {
			balances[from], balances[to] = less, more
		}
		if r.IntN(2) == 0 {
			return []history.Action{{F: history.Increment, Key: strconv.Itoa(from), Arg: history.Int(-amount)}, {F: history.Increment, Key: strconv.Itoa(to), Arg: history.Int(amount)}}
		}
		return append(found, history.Action{F: history.Write, Key: strconv.Itoa(from), Arg: history.Int(less)}, history.Action{F: history.Write, Key: strconv.Itoa(to), Arg: history.Int(more)})
	})
}

func noDebts(h *history.History) bool {
	isDebt := func(row history.Row) bool {
		n, _ := row.Value.Int()
		return n < 0
	}
	return !hasAction(h, func(a *history.Action) bool {
		return isDebt(history.Row{Value: a.Result}) || slices.ContainsFunc(a.Result.Rows(), isDebt)
	})
}

// oneTotal reports whether any two reads of all accounts saw the same total.
func oneTotal(h *history.History) bool {
	accounts := map[string]bool{}
	var sights [][]history.Row
	for _, op := range h.Ops {
		var rows []history.Row
		for _, a := range op.Actions {
			if a.F == history.Scan {
				rows = a.Result.Rows()
				continue
			}
			accounts[a.Key] = true
			if a.F == history.Read {
				rows = append(rows, history.Row{Key: a.Key, Value: a.Result})
			}
		}
		if op.Outcome == history.OK {
			sights = append(sights, rows)
		}
		for _, row := range rows {
			accounts[row.Key] = true
		}
	}
	totals := map[int64]bool{}
	for _, rows := range sights {
		sum := int64(0)
		for _, row := range rows {
			n, _ := row.Value.Int()
			sum += n
		}
		if len(rows) == len(accounts) {
			totals[sum] = true
		}
	}
	return len(totals) <= 1
}

// forks writes each of three keys once, and reads groups of two or three.
func forks(r *rand.Rand) *history.History {
	broken := r.IntN(2) == 0
	there := make([]bool, 3)
	next := 0
	return concurrent(r, 6+r.IntN(5), func(_ int, applied bool) []history.Action {
		if next < len(there) && r.IntN(2) == 0 {
			there[next] = applied
			next++
			return []history.Action{{F: history.Write, Key: strconv.Itoa(next - 1), Arg: history.Int(1)}}
		}
		var found []history.Action
		without := r.IntN(4) // a key, or none
		for i, is := range there {
			if i == without {
				continue
			}
			a := history.Action{F: history.Read, Key: strconv.Itoa(i), Result: history.NoKey()}
			if is != (broken && i < next && r.IntN(3) == 0) {
				a.Result = history.Int(1)
			}
			found = append(found, a)
		}
		return found
	})
}

// oneOrder: the keys were written in some order in which no read found a key and missed an
// earlier one.
func oneOrder(h *history.History) bool {
	return permutations([]string{"0", "1", "2"}, func(order []string) bool {
		return !slices.ContainsFunc(reads(h), func(r *history.Op) bool {
			missed := false
			for _, key := range order {
				i := slices.IndexFunc(r.Actions, func(a history.Action) bool { return a.Key == key })
				if i < 0 {
					continue
				}
				if absent := r.Actions[i].Result.IsAbsent(); absent {
					missed = true
				} else if missed {
					return true
				}
			}
			return false
		})
	})
}

// families writes two keys of three parts each, and reads the parts of one, the last first,
// while more are written.
func families(r *rand.Rand) *history.History {
	broken := r.IntN(2) == 0
	written := make([]int, 2)
	return concurrent(r, 2+r.IntN(5), func(_ int, applied bool) []history.Action {
		k := r.IntN(2)
		key := strconv.Itoa(k)
		if r.IntN(3) == 0 {
			if applied {
				written[k] = 1 + r.IntN(3) // a write of unknown outcome may have stopped half-way
			}
			return []history.Action{{F: history.Write, Key: key, Arg: history.Int(1)}}
		}
		var rows []history.Row
		for part := 2; part >= 0; part-- {
			if written[k] < 3 && r.IntN(4) == 0 {
				written[k]++
			}
			row := history.Row{Key: strconv.Itoa(2 - part), Value: history.NoKey()}
			if (part < written[k]) != (broken && r.IntN(4) == 0) {
				row.Value = history.Int(int64(part))
			}
			rows = append(rows, row)
		}
		return []history.Action{{F: history.Read, Key: key, Result: history.Rows(rows...)}}
	})
}

// partsInOrder: for each read there are moments, one after another, at which its parts were
// found or missed while the writer had written so many of them and no others.
func partsInOrder(h *history.History) bool {
	var explained func(rows []history.Row, written int) bool
	explained = func(rows []history.Row, written int) bool {
		if len(rows) == 0 {
			return true
		}
		for now := written; now <= 3; now++ {
			if there := len(rows)-1 < now; there != rows[0].Value.IsAbsent() && explained(rows[1:], now) {
				return true
			}
		}
		return false
	}
	return !slices.ContainsFunc(reads(h), func(r *history.Op) bool { return !explained(r.Actions[0].Result.Rows(), 0) })
}

// rising adds values with rising timestamps, and reads them all at the end, while the last
// additions may still be under way.
func rising(r *rand.Rand) *history.History {
	broken := r.IntN(2) == 0
	var rows []history.Row
	h := concurrent(r, 2+r.IntN(4), func(i int, applied bool) []history.Action {
		if applied {
			rows = append(rows, history.Row{Key: strconv.Itoa(10 * (i + 1)), Value: history.Int(int64(i + 1))})
		}
		return []history.Action{{F: history.Add, Key: history.SetKey, Arg: history.Int(int64(i + 1))}}
	})
	if n := len(rows); broken && n > 0 {
		i, j := r.IntN(n), r.IntN(n)
		switch r.IntN(5) {
		case 0:
			rows[i], rows[j] = rows[j], rows[i]
		case 1:
			rows[i].Key, rows[j].Key = rows[j].Key, rows[i].Key
		case 2:
			rows = slices.Delete(rows, i, i+1)
		case 3:
			rows = slices.Insert(rows, i, rows[j])
		case 4: // of an addition that perhaps failed
			rows = append(rows, history.Row{Key: "90", Value: history.Int(int64(len(h.Ops)))})
		}
	}
	end := int64(0)
	for i := range h.Ops {
		end = max(end, h.Ops[i].Return)
	}
	h.Ops = append(h.Ops, history.Op{ID: len(h.Ops), Client: "reader", Call: max(end-r.Int64N(8), h.Ops[len(h.Ops)-1].Call), Return: end + 1, Outcome: history.OK,
		Actions: []history.Action{{F: history.Read, Key: history.SetKey, Result: history.Rows(rows...)}}})
	return h
}

// lastReadRises: some choice of the additions that the last read can have seen, sorted by
// their values, is what it found, and the timestamps rise.
func lastReadRises(h *history.History) bool {
	last := &h.Ops[len(h.Ops)-1]
	var found, stamps []int64
	for _, row := range last.Actions[0].Result.Rows() {
		n, _ := row.Value.Int()
		ts, _ := strconv.ParseInt(row.Key, 10, 64)
		found, stamps = append(found, n), append(stamps, ts)
	}
	return slices.IsSorted(stamps) && choices(h, last, func(chosen []*history.Op) bool {
		var values []int64
		for _, a := range chosen {
			values = append(values, argOf(a))
		}
		slices.Sort(values)
		return slices.Equal(values, found)
	})
}
