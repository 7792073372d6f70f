package proof

import (
	"fmt"
	"regexp"
	"slices"
	"sort"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// FromVersions completes the violations of a check that has used stored versions. judge runs the
// check without them. If the example's operations do not fail it, the text lists the versions.
func FromVersions(h *history.History, verdicts []checker.Verdict, versions []checker.Version, judge Judge) {
	withoutTimestamps := func(part *history.History) []checker.Verdict {
		for i := range part.Ops {
			part.Ops[i].TS = history.Timestamp{}
		}
		return judge(part)
	}
	for p := range provers(h, verdicts, withoutTimestamps) {
		// A search for more operations could end at an unrelated anomaly, so there is none.
		listed := p.withSources(p.example())
		if p.proves(listed) && p.fails(listed, append(p.sources(listed), p.deletes()...)) {
			p.show(listed)
			p.showOmitted(listed)
		} else {
			p.showStored(versions)
		}
	}
}

// FromTimestamps completes the violations of a check that replays a history in timestamp order.
// Such a check depends on every write to a key, so no part of the history is a proof by itself.
// versions is nil if they were not collected.
func FromTimestamps(h *history.History, verdicts []checker.Verdict, versions []checker.Version) {
	for p := range provers(h, verdicts, nil) {
		p.showStored(versions)
	}
}

// deletes returns the operations that can explain why a read found a key absent.
func (p *prover) deletes() (all []int) {
	deletes := func(a history.Action) bool { return a.F == history.Delete || a.F.Writes() && a.Arg.IsAbsent() }
	for i := range p.h.Ops {
		if op := &p.h.Ops[i]; op.Outcome != history.Fail && slices.ContainsFunc(op.Actions, deletes) {
			all = append(all, i)
		}
	}
	return all
}

// showStored adds the stored versions that the example rests on, and the writes that its
// operations read or should have read.
func (p *prover) showStored(versions []checker.Version) {
	example := p.example()
	// If the first finding has no operations, the figure belongs to a later one.
	if !mention.MatchString(p.verdict.Details[0]) {
		example = opSet{}
	}
	listed := example
	var lines []string
	for _, key := range p.exampleKeys(example) {
		stored := sortedVersions(versions, key)
		var positions []int
		for _, i := range example.sorted() {
			listed = listed.with(p.relatedWrites(&p.h.Ops[i], key))
			positions = append(positions, relatedVersions(&p.h.Ops[i], key, stored)...)
		}
		for i, s := range stored {
			if slices.Contains(positions, i) || strings.Contains(firstLine(p.verdict.Details[0]), " at "+s.TS.String()) {
				lines = append(lines, fmt.Sprintf("  %s, version %d of %d: %s @%s", key, i+1, len(stored), s.Value, s.TS))
			}
		}
		if len(stored) == 0 {
			lines = append(lines, "  "+key+" has no version")
		}
	}
	p.show(listed)
	switch {
	case versions == nil:
		p.addLine("The example rests on the timestamps (@) of these operations and of all other writes to the key.")
	case len(lines) == 0:
		p.addLine("The example rests on the stored versions; confirm it on the whole history.")
	default:
		p.addLine("The example rests on the timestamps (@) and on these stored versions:")
		p.addLine(strings.Join(lines[:min(len(lines), maxPrinted)], "\n"))
		if len(lines) > maxPrinted {
			p.addLine(fmt.Sprintf("  and %d more", len(lines)-maxPrinted))
		}
	}
}

// exampleKeys returns the keys that the example's finding or cycle names, or else all keys of its
// operations.
func (p *prover) exampleKeys(example opSet) (keys []string) {
	if m := keyOfFinding.FindStringSubmatch(p.verdict.Details[0]); m != nil {
		return m[1:]
	}
	if len(p.verdict.Figures) > 0 {
		for _, edge := range p.verdict.Figures[0].Edges {
			keys = append(keys, edge.Key)
		}
	}
	if len(keys) == 0 {
		for _, i := range example.sorted() {
			for _, a := range p.h.Ops[i].Actions {
				if a.F != history.Scan {
					keys = append(keys, a.Key)
				}
			}
			for _, e := range observed(&p.h.Ops[i]) {
				keys = append(keys, e.key)
			}
		}
	}
	slices.Sort(keys)
	return slices.DeleteFunc(slices.Compact(keys), func(key string) bool { return key == "" })
}

// keyOfFinding matches the key at the start of a finding.
var keyOfFinding = regexp.MustCompile(`^(?:Key|\S+ at key) (.+?): `)

// sortedVersions returns the versions of a key in timestamp order, without the replicas' copies.
func sortedVersions(versions []checker.Version, key string) (stored []checker.Version) {
	for _, v := range versions {
		if v.Key == key {
			stored = append(stored, v)
		}
	}
	slices.SortStableFunc(stored, func(a, b checker.Version) int { return a.TS.Compare(b.TS) })
	return slices.CompactFunc(stored, func(a, b checker.Version) bool { return a.TS == b.TS && a.Value.Equal(b.Value) })
}

// newest returns the integer that identifies a version: the value, or a list's last element.
func newest(v history.Value) []int64 {
	all := elementsOf(v)
	return all[max(0, len(all)-1):]
}

// accessed returns the integers that identify the versions of a key that op read or wrote.
func accessed(op *history.Op, key string) (all []int64) {
	for _, a := range op.Actions {
		if a.Key == key {
			all = slices.Concat(all, newest(a.Arg), newest(a.Expect), newest(a.Result))
		}
		for _, row := range a.Result.Rows() {
			if row.Key == key {
				all = append(all, newest(row.Value)...)
			}
		}
	}
	return all
}

// relatedVersions returns the positions of the versions that op read or wrote, and of the two around
// its timestamp, which show that none lies between. A position may be out of range.
func relatedVersions(op *history.Op, key string, stored []checker.Version) (positions []int) {
	if !op.TS.IsZero() {
		next := sort.Search(len(stored), func(i int) bool { return stored[i].TS.Compare(op.TS) >= 0 })
		positions = append(positions, next-1, next)
	}
	values := accessed(op, key)
	for i, s := range stored {
		if n := newest(s.Value); len(n) > 0 && slices.Contains(values, n[0]) {
			positions = append(positions, i)
		}
	}
	return positions
}

// relatedWrites returns the writers of the versions of a key that op accessed, and the last other
// writer at or below its timestamp.
func (p *prover) relatedWrites(op *history.Op, key string) (all []int) {
	for _, n := range accessed(op, key) {
		writers := p.writers[element{key, n}]
		all = append(all, writers[:min(len(writers), maxSources)]...)
	}
	writesKey := func(a history.Action) bool { return a.Key == key && a.F.Writes() }
	last := -1
	for i := range p.h.Ops {
		w := &p.h.Ops[i]
		if w == op || w.Outcome == history.Fail || w.TS.IsZero() || w.TS.Compare(op.TS) > 0 || !slices.ContainsFunc(w.Actions, writesKey) {
			continue
		}
		if last < 0 || w.TS.Compare(p.h.Ops[last].TS) > 0 {
			last = i
		}
	}
	if last >= 0 {
		all = append(all, last)
	}
	return all
}
