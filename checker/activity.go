package checker

import (
	"fmt"
	"sort"

	"simulacrum/checker/history"
)

// Want is how often operations of one kind must have succeeded.
type Want struct {
	F   history.F
	Min int
}

// Vacuity asks whether enough happened: each kind of operation must have
// succeeded at least so often. A run in which every write was refused passes
// every other check. It also counts conflicts (operations that overlapped another
// on the same key, at least one of them writing), failed conditions and unknown
// outcomes, on which the other verdicts rest.
func Vacuity(h *history.History, wants []Want) Verdict {
	var ok [history.Append + 1]int
	var info, failed, conditions, undone int
	for i := range h.Ops {
		op := &h.Ops[i]
		switch {
		case op.Err == history.Undone:
			undone++
		case op.Outcome == history.Info:
			info++
		case op.Outcome == history.Fail:
			failed++
			if op.Err == history.ConditionFailed {
				conditions++
			}
		default:
			for _, a := range op.Actions {
				if int(a.F) < len(ok) {
					ok[a.F]++
				}
			}
		}
	}
	v := Verdict{Check: "vacuity", Valid: OK}
	short := 0
	for _, w := range wants {
		v.Counts = append(v.Counts, Count{w.F.String() + " succeeded", int64(ok[w.F])})
		if ok[w.F] < w.Min {
			short++
			v.Details = append(v.Details, fmt.Sprintf("%s succeeded %d times; the workload requires at least %d.", w.F, ok[w.F], w.Min))
		}
	}
	v.Counts = append(v.Counts, Count{"operations", int64(len(h.Ops) - undone)}, Count{"conflicts", int64(conflicts(h))},
		Count{"conditions not met", int64(conditions)}, Count{"failed", int64(failed)}, Count{"unknown outcomes", int64(info)})
	if undone > 0 {
		v.Counts = append(v.Counts, Count{"undone on the way", int64(undone)})
	}
	v.Summary = fmt.Sprintf("%s, of which %d failed and %d have an unknown outcome", plural(len(h.Ops)-undone, "operation"), failed, info)
	if short > 0 || len(h.Ops) == 0 {
		v.Valid = Vacuous
		v.Summary = fmt.Sprintf("too few operations succeeded: %s below the required minimum", plural(short, "kind"))
	}
	return v
}

// conflicts counts operations that met another on one of their keys while both
// were open and one of them wrote.
func conflicts(h *history.History) int {
	type open struct {
		writes bool
		end    int64
		op     int
	}
	byKey := map[string][]open{}
	met := make([]bool, len(h.Ops))
	order := make([]int, len(h.Ops))
	for i := range order {
		order[i] = i
	}
	sort.SliceStable(order, func(i, j int) bool { return h.Ops[order[i]].Call < h.Ops[order[j]].Call })
	for _, i := range order {
		op := &h.Ops[i]
		if op.Err == history.Undone {
			continue
		}
		for _, a := range op.Actions {
			list := byKey[a.Key]
			n := 0
			for _, other := range list {
				if other.end < op.Call {
					continue
				}
				list[n] = other
				n++
				if other.op != i && (other.writes || a.F.Writes()) {
					met[i], met[other.op] = true, true
				}
			}
			// What never ended stays open for good; keeping a few is enough to know
			// that later operations met one.
			if n < 64 {
				list = append(list[:n], open{writes: a.F.Writes(), end: op.Return, op: i})
			} else {
				list = list[:n]
			}
			byKey[a.Key] = list
		}
	}
	count := 0
	for _, m := range met {
		if m {
			count++
		}
	}
	return count
}

// FirstSuccess is when something first worked after everything had healed: a
// range, a client, a transaction that was open.
type FirstSuccess struct {
	Name string
	// InVain is the longest time, in ns, for which it was asked for in vain before that. What
	// nobody asks for cannot be served.
	InVain int64
	// At is virtual ns; history.Never when it never did.
	At int64

	// stalled is one more than the ID of the slowest operation before At, or 0 if the wait was
	// within the bound.
	stalled int
}

// Liveness asks whether, once all faults had healed at the virtual time healed,
// everything named worked again, and was not asked for in vain for longer than the bound
// (ns) before that. Nothing named is vacuous.
func Liveness(healed, bound int64, firsts []FirstSuccess) Verdict {
	v := Verdict{Check: "liveness", Valid: OK}
	var last FirstSuccess
	late, never, longest := 0, 0, int64(0)
	for i, f := range firsts {
		if i == 0 || f.At > last.At {
			last = f
		}
		longest = max(longest, f.InVain)
		if f.At != history.Never && f.InVain <= bound {
			continue
		}
		if late++; v.WrongOps == nil && f.stalled > 0 {
			v.WrongOps = []int{f.stalled - 1}
		}
		if f.At == history.Never {
			never++
		}
		if len(v.Details) < maxDetails {
			at := "never"
			if f.At != history.Never {
				at = fmt.Sprintf("only at %s, after requests had failed for %.3f s", history.Clock(f.At), float64(f.InVain)/1e9)
			}
			v.Details = append(v.Details, fmt.Sprintf("%s recovered: %s.", f.Name, at))
		}
	}
	v.Counts = []Count{{"observed", int64(len(firsts))}, {"late", int64(late)}, {"never", int64(never)}, {"longest in vain (ms)", longest / 1e6}}
	limit := fmt.Sprintf("%.1f s of healing at %s", float64(bound)/1e9, history.Clock(healed))
	switch {
	case late > 0:
		v.Valid, v.Since, v.Summary = Violation, healed, fmt.Sprintf("%d of %d did not recover within %s", late, len(firsts), limit)
	case len(firsts) == 0:
		v.Valid, v.Summary = Vacuous, "no requests after healing"
	default:
		v.Summary = fmt.Sprintf("all %d recovered within %s; %s was last", len(firsts), limit, last.Name)
	}
	return v
}

// FirstSuccessByKey reads from a history when each of the keys was first served after
// healing, by a request that began then, and for how long it had been asked for in vain:
// see Unserved, with the same bound (ns).
func FirstSuccessByKey(h *history.History, healed, bound int64, keys []string) []FirstSuccess {
	since := &history.History{}
	for _, op := range h.Ops {
		if op.Call >= healed {
			since.Ops = append(since.Ops, op)
		}
	}
	d := DemandOf(since, nil)
	out := make([]FirstSuccess, 0, len(keys))
	for _, k := range keys {
		f := FirstSuccess{Name: "key " + k, At: history.Never}
		if served := d.served[k]; len(served) > 0 {
			f.At = served[0]
		}
		for _, s := range d.inVain(k, Window{healed, f.At}, bound/4) {
			f.InVain = max(f.InVain, s.To-s.From)
		}
		if f.At == history.Never || f.InVain > bound {
			if ops := d.slowest(k, Window{healed, f.At}); len(ops) > 0 {
				f.stalled = ops[0] + 1
			}
		}
		out = append(out, f)
	}
	return out
}
