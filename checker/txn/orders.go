package txn

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"strconv"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// Monotonic judges transactions that each read the greatest value so far and wrote
// one greater: the order of their timestamps must be the order of their values, and
// no value comes twice (Jepsen's test of the same name for CockroachDB). The value
// is what was written, added or appended, or what an increment gave.
func Monotonic(h *history.History) checker.Verdict {
	type entry struct {
		op *history.Op
		n  int64
	}
	v := checker.Verdict{Check: "monotonic"}
	var all []entry
	untimed := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Outcome != history.OK {
			continue
		}
		for _, a := range op.Actions {
			if !a.F.Writes() {
				continue
			}
			n, ok := a.Arg.Int()
			if a.F == history.Increment {
				n, ok = a.Result.Int()
			}
			switch {
			case !ok:
			case op.TS.IsZero():
				untimed++
			default:
				all = append(all, entry{op, n})
			}
		}
	}
	sort.SliceStable(all, func(i, j int) bool {
		if c := all[i].op.TS.Compare(all[j].op.TS); c != 0 {
			return c < 0
		}
		return all[i].n < all[j].n
	})
	var fs []checker.Finding
	for i := 1; i < len(all); i++ {
		a, b := all[i-1], all[i]
		what := ""
		switch {
		case a.n == b.n:
			what = fmt.Sprintf("%d was written twice", a.n)
		case a.n > b.n:
			what = fmt.Sprintf("%d has an earlier timestamp than %d", a.n, b.n)
		case a.op != b.op && a.op.TS == b.op.TS:
			what = fmt.Sprintf("%d and %d have the same timestamp", a.n, b.n)
		default:
			continue
		}
		fs = append(fs, checker.Finding{When: max(a.op.Return, b.op.Return), Ops: []int{a.op.ID, b.op.ID}, Text: what + ".\n  " + title(a.op) + "\n  " + title(b.op)})
	}
	v.Counts = []checker.Count{{Name: "values", N: int64(len(all))}, {Name: "values without timestamp", N: int64(untimed)}}
	if len(fs) == 0 && untimed > 0 {
		v.Valid, v.Summary = checker.Unknown, checker.Plural(untimed, "value")+" without a timestamp"
		return v
	}
	return settle(v, fs, fmt.Sprintf("timestamps and values disagree %d times", len(fs)), fmt.Sprintf("%s increase with their timestamps", checker.Plural(len(all), "value")),
		"fewer than two values were written", len(all) > 1)
}

// Sequential checks families of keys that a client writes in order, each in its own transaction: a
// read that finds a key must find every earlier one. That is required if one gateway served both
// writes, and only counted otherwise. A key names its family and place as "family/3", unless parse
// says otherwise. An operation that reads several keys must read the later ones first.
func Sequential(h *history.History, universe []string, parse func(key string) (family string, place int, ok bool)) checker.Verdict {
	if parse == nil {
		parse = familyAndPlace
	}
	if universe == nil {
		universe = named(h)
	}
	v := checker.Verdict{Check: "sequential"}
	writer := map[string]*history.Op{}
	for i := range h.Ops {
		for _, a := range h.Ops[i].Actions {
			if a.F.Writes() && h.Ops[i].Outcome == history.OK && writer[a.Key] == nil {
				writer[a.Key] = &h.Ops[i]
			}
		}
	}
	var fs []checker.Finding
	reads, across := 0, 0
	for i := range h.Ops {
		op := &h.Ops[i]
		seen := sights(op, universe)
		if len(seen) > 0 {
			reads++
		}
		present := presentMembers(seen, parse)
		for _, s := range seen {
			f, place, ok := parse(s.key)
			first := writer[s.key]
			if !ok || !s.value.IsAbsent() || first == nil {
				continue
			}
			if late, second := writtenAfter(first, place, present[f], writer); second != nil && second.Gateway != first.Gateway {
				across++
			} else if second != nil {
				fs = append(fs, checker.Finding{When: op.Return, Key: s.key, Ops: []int{op.ID, first.ID, second.ID},
					Text: fmt.Sprintf("%s was seen and %s was not, although the same gateway had written it before.\n  %s\n  %s\n  %s", late, s.key, title(op), title(first), title(second))})
			}
		}
	}
	v.Counts = []checker.Count{{Name: "keys written", N: int64(len(writer))}, {Name: "reads", N: int64(reads)}, {Name: "out of order across gateways", N: int64(across)}}
	return settle(v, fs, fmt.Sprintf("%s out of order", checker.Plural(len(fs), "sight")), fmt.Sprintf("%s saw each gateway's writes in order", checker.Plural(reads, "read")),
		"nothing was written or read", reads > 0 && len(writer) > 1)
}

// familyMember is a key with its place in its family.
type familyMember struct {
	key   string
	place int
}

// presentMembers returns the keys that an operation has found, by family and with the last place first.
func presentMembers(seen []sight, parse func(key string) (string, int, bool)) map[string][]familyMember {
	present := map[string][]familyMember{}
	var families []string
	for _, s := range seen {
		if f, place, ok := parse(s.key); ok && !s.value.IsAbsent() {
			if present[f] == nil {
				families = append(families, f)
			}
			present[f] = append(present[f], familyMember{s.key, place})
		}
	}
	for _, f := range families {
		slices.SortStableFunc(present[f], func(a, b familyMember) int { return cmp.Compare(b.place, a.place) })
	}
	return present
}

// writtenAfter returns a member beyond place that was certainly written after first, with its write,
// or a nil write. It prefers one that the gateway of first has served, which need not be the last.
func writtenAfter(first *history.Op, place int, members []familyMember, writer map[string]*history.Op) (key string, write *history.Op) {
	for _, m := range members {
		if m.place <= place {
			break
		}
		if w := writer[m.key]; w != nil && first.Return < w.Call {
			key, write = m.key, w
			if w.Gateway == first.Gateway {
				break
			}
		}
	}
	return key, write
}

func familyAndPlace(key string) (string, int, bool) {
	i := strings.LastIndexByte(key, '/')
	if i < 0 {
		return "", 0, false
	}
	n, err := strconv.Atoi(key[i+1:])
	return key[:i], n, err == nil
}

// CausalReverse counts transactions that saw a write and not another that had been
// answered before it began. Between keys that no transaction ties together a
// database without waiting may show that: it is counted and never fails a run.
func CausalReverse(h *history.History, universe []string) checker.Verdict {
	v := checker.Verdict{Check: "causal-reverse"}
	if universe == nil {
		universe = named(h)
	}
	writer := map[string]*history.Op{} // of keys written once
	many := map[string]bool{}
	for i := range h.Ops {
		if h.Ops[i].Outcome == history.Fail {
			continue
		}
		for _, a := range h.Ops[i].Actions {
			if a.F.Writes() {
				many[a.Key] = many[a.Key] || writer[a.Key] != nil && writer[a.Key] != &h.Ops[i]
				writer[a.Key] = &h.Ops[i]
			}
		}
	}
	reads, reversed := 0, 0
	example := ""
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Stale {
			continue
		}
		var missed, saw *history.Op // of those missed the first to end, of those seen the last to begin
		seen := sights(op, universe)
		for _, s := range seen {
			w := writer[s.key]
			switch {
			case w == nil || many[s.key]:
			case s.value.IsAbsent() && w.Outcome == history.OK && (missed == nil || w.Return < missed.Return):
				missed = w
			case !s.value.IsAbsent() && (saw == nil || w.Call > saw.Call):
				saw = w
			}
		}
		if len(seen) > 1 {
			reads++
		}
		if missed != nil && saw != nil && missed != saw && missed.Return < saw.Call {
			if reversed++; example == "" {
				example = fmt.Sprintf("The second write was visible but not the first, which had returned before the second began.\n  %s\n  %s\n  %s", title(op), title(missed), title(saw))
			}
		}
	}
	v.Counts = []checker.Count{{Name: "reads of several keys", N: int64(reads)}, {Name: "reversed", N: int64(reversed)}}
	if example != "" {
		v.Details = []string{example}
	}
	v.Valid, v.Summary = checker.OK, fmt.Sprintf("%d of %s of several keys saw real time reversed across keys (allowed)", reversed, checker.Plural(reads, "read"))
	if reads == 0 {
		v.Valid, v.Summary = checker.Vacuous, "no transaction read several keys"
	}
	return v
}
