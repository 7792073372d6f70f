package recorded

import (
	"fmt"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// judgeEach checks the independent parts of a history one by one, for a model that knows only one
// object. It returns the worst verdict with the sums of the counts. A part with nothing to check
// makes the whole vacuous only if all parts are.
func judgeEach(h *history.History, partOf func(*history.Op) string, judge func(*history.History) []checker.Verdict) []checker.Verdict {
	parts := map[string]*history.History{}
	var names []string
	for i := range h.Ops {
		name := partOf(&h.Ops[i])
		if parts[name] == nil {
			parts[name] = &history.History{Words: h.Words}
			names = append(names, name)
		}
		parts[name].Ops = append(parts[name].Ops, h.Ops[i])
	}
	if len(names) <= 1 {
		return judge(h)
	}
	worst := checker.Verdict{Valid: checker.Vacuous}
	outcomes, counts := map[checker.Valid]int{}, map[string]int64{}
	for _, name := range names {
		v := judge(parts[name])[0]
		outcomes[v.Valid]++
		for _, c := range v.Counts {
			counts[c.Name] += c.N
		}
		if worst.Valid == checker.Vacuous || v.Valid != checker.Vacuous && checker.Worst(worst, v) != worst.Valid {
			worst = v
			worst.Summary = fmt.Sprintf("key %s: %s", name, v.Summary)
		}
	}
	for i, c := range worst.Counts {
		worst.Counts[i].N = counts[c.Name]
	}
	worst.Summary = fmt.Sprintf("%d of %d independent keys, such as %s", outcomes[worst.Valid], len(names), worst.Summary)
	if n := outcomes[checker.Vacuous]; n > 0 && n < len(names) {
		worst.Summary += "; nothing to check on " + checker.Plural(n, "key")
	}
	return []checker.Verdict{worst}
}
