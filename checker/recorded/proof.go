package recorded

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/reduce"
)

const (
	// maxSources bounds the writes that are listed only to show where values came from.
	maxSources = 12
	// maxPrinted is how many added operations are printed in full. The others are named by id.
	maxPrinted = 40
	// proofWork bounds the operations that are checked again to complete one proof.
	proofWork = 300_000
)

// opSet is a set of indexes into a history.
type opSet map[int]bool

func (s opSet) sorted() []int { return slices.Sorted(maps.Keys(s)) }

func (s opSet) with(more []int) opSet {
	union := maps.Clone(s)
	for _, i := range more {
		union[i] = true
	}
	return union
}

// prover completes the first example of each violation, so that its operations are invalid by
// themselves. It tests that by running the model's check on them.
type prover struct {
	h       *history.History
	judge   func(*history.History) []checker.Verdict
	byID    map[int]int
	writers map[element][]int
	work    int
}

// completeProofs adds the operations that the violations among verdicts depend on.
func completeProofs(h *history.History, verdicts []checker.Verdict, judge func(*history.History) []checker.Verdict) {
	var p *prover
	for i := range verdicts {
		// The linearizability search builds its own counterexamples.
		if v := &verdicts[i]; v.Valid == checker.Violation && v.Check != "porcupine" && len(v.Details) > 0 && len(v.Ops) > 0 {
			if p == nil {
				p = newProver(h, judge)
			}
			p.complete(v)
		}
	}
}

func newProver(h *history.History, judge func(*history.History) []checker.Verdict) *prover {
	p := &prover{h: h, judge: judge, byID: map[int]int{}, writers: map[element][]int{}}
	for i := range h.Ops {
		p.byID[h.Ops[i].ID] = i
		for _, a := range h.Ops[i].Actions {
			if !a.F.Writes() || a.F == history.Increment {
				continue
			}
			for _, n := range elementsOf(a.Arg) {
				p.writers[element{a.Key, n}] = append(p.writers[element{a.Key, n}], i)
			}
		}
	}
	return p
}

// mention matches the name of an operation in an explanation.
var mention = regexp.MustCompile(`\b(?:op |T)(\d+)\b`)

func (p *prover) complete(v *checker.Verdict) {
	ids := slices.Clone(v.Ops)
	if len(v.Figures) > 0 {
		ids = slices.Clone(v.Figures[0].Ops)
	}
	for _, m := range mention.FindAllStringSubmatch(v.Details[0], -1) {
		if id, err := strconv.Atoi(m[1]); err == nil {
			ids = append(ids, id)
		}
	}
	listed := opSet{}
	for _, id := range ids {
		if i, ok := p.byID[id]; ok {
			listed[i] = true
		}
	}
	if v.Check == "counter" || v.Check == "pn-counter" {
		listed = listed.with(p.increments(listed))
	}
	p.work = 0
	listed = p.withSources(listed)
	if !p.proves(v.Check, listed) {
		listed = p.extend(v.Check, listed)
	}
	p.show(v, listed)
}

// increments returns the increments that the listed results can include. A sum depends on all of them.
func (p *prover) increments(listed opSet) (all []int) {
	for _, i := range listed.sorted() {
		for _, j := range p.sharingKeys(opSet{i: true}) {
			if op := &p.h.Ops[j]; op.Outcome != history.Fail && op.Call <= p.h.Ops[i].Return && writes(op) {
				all = append(all, j)
			}
		}
	}
	return all
}

func writes(op *history.Op) bool {
	return slices.ContainsFunc(op.Actions, func(a history.Action) bool { return a.F.Writes() })
}

// sharingKeys returns the other operations on the keys of the listed ones.
func (p *prover) sharingKeys(listed opSet) (all []int) {
	keys := map[string]bool{}
	for _, i := range listed.sorted() {
		for _, a := range p.h.Ops[i].Actions {
			keys[a.Key] = true
		}
	}
	for i := range p.h.Ops {
		if !listed[i] && slices.ContainsFunc(p.h.Ops[i].Actions, func(a history.Action) bool { return keys[a.Key] }) {
			all = append(all, i)
		}
	}
	return all
}

// observed returns the values that an operation found.
func observed(op *history.Op) (all []element) {
	add := func(key string, values []int64) {
		for _, n := range values {
			all = append(all, element{key, n})
		}
	}
	for _, a := range op.Actions {
		add(a.Key, elementsOf(a.Expect))
		if !a.F.Writes() || a.F == history.Dequeue || a.F == history.CAS {
			add(a.Key, elementsOf(a.Result))
		}
		for _, row := range a.Result.Rows() {
			add(row.Key, elementsOf(row.Value))
		}
	}
	return all
}

// sources returns a write for each value that the listed operations found and none of them wrote.
// Of several it picks the last that can have been read.
func (p *prover) sources(listed opSet) []int {
	found := opSet{}
	for _, i := range listed.sorted() {
		for _, e := range observed(&p.h.Ops[i]) {
			all := p.writers[e]
			possible := slices.DeleteFunc(slices.Clone(all), func(w int) bool {
				return p.h.Ops[w].Outcome == history.Fail || p.h.Ops[w].Call > p.h.Ops[i].Return
			})
			if len(possible) > 0 {
				all = possible
			}
			if len(all) > 0 && !slices.ContainsFunc(all, func(w int) bool { return listed[w] }) {
				found[all[len(all)-1]] = true
			}
		}
	}
	return found.sorted()
}

// withSources adds the sources of the listed operations and, if they are few, theirs in turn.
func (p *prover) withSources(listed opSet) opSet {
	direct := listed.with(p.sources(listed))
	for all := direct; len(all) <= len(listed)+maxSources; {
		more := p.sources(all)
		if len(more) == 0 {
			return all
		}
		all = all.with(more)
	}
	if len(direct) <= len(listed)+maxSources {
		return direct
	}
	return listed
}

// proves reports whether the listed operations fail a check, both alone and when the writes of the
// values that they read may have happened.
func (p *prover) proves(check string, listed opSet) bool {
	sources := p.sources(listed)
	return p.fails(check, listed, sources) && (len(sources) == 0 || p.fails(check, listed, nil))
}

// fails runs a check on the listed operations and on the writes of the optional ones.
func (p *prover) fails(check string, listed opSet, optional []int) bool {
	part := &history.History{Words: p.h.Words}
	for _, i := range listed.with(optional).sorted() {
		op := p.h.Ops[i]
		if !listed[i] {
			op = onlyWrites(op)
		}
		part.Ops = append(part.Ops, op)
	}
	p.work += len(part.Ops) + 20
	return slices.ContainsFunc(p.judge(part), func(v checker.Verdict) bool { return v.Check == check && v.Valid == checker.Violation })
}

// onlyWrites returns the writes of op, as an operation that may have happened and constrains nothing else.
func onlyWrites(op history.Op) history.Op {
	stub := history.Op{ID: op.ID, Client: "unlisted " + strconv.Itoa(op.ID), Call: op.Call, Return: history.Never}
	for _, a := range op.Actions {
		if a.F == history.CAS {
			a.F = history.Write
		}
		if a.F.Writes() {
			stub.Actions = append(stub.Actions, history.Action{F: a.F, Key: a.Key, Arg: a.Arg})
		}
	}
	return stub
}

// extend returns the listed operations with the few others that make them a proof.
func (p *prover) extend(check string, listed opSet) opSet {
	proves := func(more []int) bool { return p.proves(check, listed.with(more)) }
	candidates := p.sources(listed)
	if !proves(candidates) {
		candidates = p.sharingKeys(listed)
	}
	if !proves(candidates) {
		candidates = nil
		for i := range p.h.Ops {
			candidates = append(candidates, i)
		}
	}
	// Until removes from the end. Those closest to the example most likely belong to it.
	anchor := slices.Max(append(listed.sorted(), 0))
	distance := func(i int) int { return max(i-anchor, anchor-i) }
	slices.SortStableFunc(candidates, func(a, b int) int { return distance(a) - distance(b) })
	listed = listed.with(reduce.Until(candidates, proves, func() bool { return p.work > proofWork }))
	if sourced := p.withSources(listed); p.proves(check, sourced) {
		return sourced
	}
	return listed
}

// show makes the text, the operations and the figure of the first example list the same operations.
func (p *prover) show(v *checker.Verdict, listed opSet) {
	var text strings.Builder
	var ids []int
	printed := 0
	for _, i := range listed.sorted() {
		op := &p.h.Ops[i]
		ids = append(ids, op.ID)
		switch {
		case strings.Contains(v.Details[0], fmt.Sprintf("op %d of ", op.ID)):
			continue
		case printed == 0:
			text.WriteString("\nThe example also involves:\n  " + op.String())
		case printed < maxPrinted:
			text.WriteString("\n  " + op.String())
		case printed == maxPrinted:
			fmt.Fprintf(&text, "\n  and op %d", op.ID)
		default:
			fmt.Fprintf(&text, ", op %d", op.ID)
		}
		printed++
	}
	if n := len(p.sources(listed)); n > 0 {
		fmt.Fprintf(&text, "\nNot listed: %s of other values that these operations read.", checker.Plural(n, "write"))
	}
	v.Details[0] = strings.TrimRight(v.Details[0], "\n") + text.String()
	v.Ops = mergeIDs(v.Ops, ids)
	if len(v.Figures) > 0 && len(ids) <= maxPrinted { // a report draws a card for each operation
		v.Figures[0].Ops = mergeIDs(v.Figures[0].Ops, ids)
	}
}

// mergeIDs returns ids followed by those of more that it lacks.
func mergeIDs(ids, more []int) []int {
	has := opSet{}.with(ids)
	return slices.Concat(ids, slices.DeleteFunc(slices.Clone(more), func(id int) bool { return has[id] }))
}
