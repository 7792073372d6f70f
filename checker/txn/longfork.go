package txn

import (
	"fmt"
	"sort"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// LongFork looks for two transactions that saw two writes in opposite order: one
// saw x and not y, the other y and not x. Parallel snapshot isolation allows it
// (Sovran et al., 2011), serializability does not, whatever the clocks do. Each key
// is written once. Transactions that read the same keys are compared in pairs, then
// all together: three can contradict each other where no two do.
func LongFork(h *history.History, universe []string) checker.Verdict {
	v := checker.Verdict{Check: "long-fork"}
	if universe == nil {
		universe = named(h)
	}
	writers := map[string]int{}
	twice := ""
	for i := range h.Ops {
		if h.Ops[i].Outcome == history.Fail {
			continue
		}
		for _, a := range h.Ops[i].Actions {
			if a.F.Writes() {
				if writers[a.Key]++; writers[a.Key] == 2 && twice == "" {
					twice = a.Key
				}
			}
		}
	}
	groups := groupReads(h, universe)
	var fs []checker.Finding
	reads := 0
	for _, g := range groups {
		reads += len(g)
		// Sorted by how much they saw, reads that agree on an order of writes contain
		// each other like the beginnings of one list.
		sort.SliceStable(g, func(a, b int) bool { return g[a].count < g[b].count })
		for i := 1; i < len(g); i++ {
			a, b := &g[i-1], &g[i]
			// Who saw no less than the other has something beyond it, if the other has.
			onlyA, onlyB := a.beyond(b), b.beyond(a)
			if onlyA == "" {
				continue
			}
			fs = append(fs, checker.Finding{When: max(a.op.Return, b.op.Return), Key: onlyA, Ops: []int{a.op.ID, b.op.ID},
				Text: fmt.Sprintf("One transaction saw %s and not %s, the other %s and not %s: no order of the two writes explains both.\n  %s\n  %s", onlyA, onlyB, onlyB, onlyA, title(a.op), title(b.op))})
		}
	}
	if len(fs) == 0 && twice == "" {
		if p := newPrecedence(groups); !p.ordered() {
			fs = append(fs, p.cycle())
		}
	}
	v.Counts = []checker.Count{{Name: "keys written", N: int64(len(writers))}, {Name: "reads of groups", N: int64(reads)}, {Name: "groups", N: int64(len(groups))}}
	if twice != "" {
		v.Valid, v.Summary = checker.Unknown, "key "+twice+" is written more than once, so its writes cannot be ordered"
		return v
	}
	return settle(v, fs, checker.Plural(len(fs), "long fork"), fmt.Sprintf("%s of groups agree on one order of writes", checker.Plural(reads, "read")),
		"no transaction read two written keys together", reads > 1 && len(writers) > 1)
}

// groupRead is what a transaction found of a group of keys that it read together.
type groupRead struct {
	op    *history.Op
	keys  []string // sorted
	has   []bool   // whether the key was there
	count int      // of those that were
}

// beyond is the first key that r found and o, which read the same group, did not; "" if there
// is none.
func (r *groupRead) beyond(o *groupRead) string {
	for i, key := range r.keys {
		if r.has[i] && !o.has[i] {
			return key
		}
	}
	return ""
}

// groupReads collects the transactions that read two keys or more, those of the same keys
// together, in the order of history.
func groupReads(h *history.History, universe []string) [][]groupRead {
	var groups [][]groupRead
	at := map[string]int{}
	for i := range h.Ops {
		op := &h.Ops[i]
		seen := sights(op, universe)
		sort.SliceStable(seen, func(a, b int) bool { return seen[a].key < seen[b].key })
		r := groupRead{op: op}
		for j, s := range seen {
			if j > 0 && seen[j-1].key == s.key {
				continue
			}
			r.keys, r.has = append(r.keys, s.key), append(r.has, !s.value.IsAbsent())
			if !s.value.IsAbsent() {
				r.count++
			}
		}
		if len(r.keys) < 2 {
			continue
		}
		name := strings.Join(r.keys, "\x00")
		g, ok := at[name]
		if !ok {
			g = len(groups)
			at[name], groups = g, append(groups, nil)
		}
		groups[g] = append(groups[g], r)
	}
	return groups
}
