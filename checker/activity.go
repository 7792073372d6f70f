package checker

import (
	"fmt"
	"slices"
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

// Liveness checks that each of the keys was served by a request that began after all faults had healed.
// Without keys it is vacuous.
func Liveness(h *history.History, healed int64, keys []string) Verdict {
	served, slowest := map[string]bool{}, map[string]Wait{}
	Waits(h, healed, func(op *history.Op, waits []Wait) {
		WaitsForKeys(op, waits, func(key string, w Wait) {
			served[key] = served[key] || op.Call >= healed && w.Ending == Served
			if op.Call >= healed && w.Length() >= slowest[key].Length() {
				slowest[key] = w
			}
		})
	})
	v := Verdict{Check: "liveness", Valid: OK, Summary: fmt.Sprintf("%s served after healing at %s", plural(len(keys), "key"), history.Clock(healed))}
	missing := slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return served[key] })
	for _, key := range missing[:min(len(missing), maxDetails)] {
		v.Details = append(v.Details, fmt.Sprintf("key %s was never served.", key))
		if op := slowest[key].Op; op != nil && v.WrongOps == nil {
			v.WrongOps = []int{op.ID}
		}
	}
	v.Counts = []Count{{"observed", int64(len(keys))}, {"never", int64(len(missing))}}
	switch {
	case len(missing) > 0:
		v.Valid, v.Since = Violation, healed
		v.Summary = fmt.Sprintf("%d of %d keys did not recover after healing at %s", len(missing), len(keys), history.Clock(healed))
	case len(keys) == 0:
		v.Valid, v.Summary = Vacuous, "no requests after healing"
	}
	return v
}
