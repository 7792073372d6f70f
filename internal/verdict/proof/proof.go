package proof

import (
	"fmt"
	"iter"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/base/reduce"
)

const (
	// maxSources bounds the writes that are listed only to show where values came from.
	maxSources = 12
	// maxPrinted is how many added operations are printed in full. The others are named by id.
	maxPrinted = 40
	// fileWork and runWork bound the operations that are checked again to shrink one proof. A run
	// gets less, because reducing a failure repeats it many times.
	fileWork = 300_000
	runWork  = 50_000
)

// unproven ends an example whose operations could not be shown to fail the check.
const unproven = "These operations alone were not shown to fail the check; confirm the violation on the whole history."

// Judge runs a check on a part of a history.
type Judge func(*history.History) []checker.Verdict

// element is an integer that was written to a key or read from it.
type element struct {
	key string
	n   int64
}

// elementsOf returns the elements of a list, or a single integer.
func elementsOf(v history.Value) []int64 {
	if n, ok := v.Int(); ok {
		return []int64{n}
	}
	return v.List()
}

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

// prover completes the first example of one violation.
type prover struct {
	h        *history.History
	verdict  *checker.Verdict
	judge    Judge
	byID     map[int]int
	writers  map[element][]int
	workLeft int
}

// Complete adds the operations that each violation's first example depends on to its text, its
// Ops and its figure.
func Complete(h *history.History, verdicts []checker.Verdict, judge Judge) {
	for p := range provers(h, verdicts, judge) {
		v := p.verdict
		// The linearizability search builds its own counterexamples.
		if v.Check == "porcupine" || len(v.Ops) == 0 {
			continue
		}
		p.workLeft = fileWork
		var ids []int
		for _, i := range p.complete().sorted() {
			ids = append(ids, h.Ops[i].ID)
		}
		v.Ops = mergeIDs(v.Ops, ids)
		if len(v.Figures) > 0 && len(ids) <= maxPrinted { // a report draws a card for each operation
			v.Figures[0].Ops = mergeIDs(v.Figures[0].Ops, ids)
		}
	}
}

// FromOperations is like Complete, but changes only the text.
func FromOperations(h *history.History, verdicts []checker.Verdict, judge Judge) {
	for p := range provers(h, verdicts, judge) {
		p.complete()
	}
}

// FromFinding adds operations to the text until the check reports the same finding for them alone.
// It suits checks that do not trace values to their writes.
func FromFinding(h *history.History, verdicts []checker.Verdict, judge Judge) {
	for p := range provers(h, verdicts, judge) {
		finding := firstLine(p.verdict.Details[0])
		p.writers = nil
		p.judge = func(part *history.History) []checker.Verdict {
			return slices.DeleteFunc(judge(part), func(v checker.Verdict) bool {
				return !slices.ContainsFunc(v.Details, func(text string) bool { return firstLine(text) == finding })
			})
		}
		p.complete()
	}
}

func firstLine(text string) string {
	line, _, _ := strings.Cut(text, "\n")
	return line
}

// provers returns a prover for each violation that has an explanation.
func provers(h *history.History, verdicts []checker.Verdict, judge Judge) iter.Seq[*prover] {
	return func(yield func(*prover) bool) {
		for i := range verdicts {
			if v := &verdicts[i]; v.Valid == checker.Violation && len(v.Details) > 0 && !yield(newProver(h, v, judge)) {
				return
			}
		}
	}
}

func newProver(h *history.History, v *checker.Verdict, judge Judge) *prover {
	p := &prover{h: h, verdict: v, judge: judge, byID: map[int]int{}, writers: map[element][]int{}, workLeft: runWork}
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

// example returns the operations that the check itself gave for its first example.
func (p *prover) example() opSet {
	v := p.verdict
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
	return listed
}

// complete extends the example to a proof, adds that to the text, and returns its operations. If it
// finds none, the text says so.
func (p *prover) complete() opSet {
	listed := p.example()
	if check := p.verdict.Check; check == "counter" || check == "pn-counter" {
		listed = listed.with(p.increments(listed))
	}
	listed = p.withSources(listed)
	proven := p.proves(listed)
	if !proven {
		listed, proven = p.extend(listed)
	}
	p.show(listed)
	p.showOmitted(listed)
	if !proven {
		p.addLine(unproven)
	}
	return listed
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

// proves reports whether the listed operations fail the check, both alone and when the writes of the
// values that they read may have happened.
func (p *prover) proves(listed opSet) bool {
	sources := p.sources(listed)
	return p.fails(listed, sources) && (len(sources) == 0 || p.fails(listed, nil))
}

// fails runs the check on the listed operations and on the writes of the optional ones.
func (p *prover) fails(listed opSet, optional []int) bool {
	part := &history.History{Words: p.h.Words, Truncated: p.h.Truncated}
	for _, i := range listed.with(optional).sorted() {
		op := p.h.Ops[i]
		if !listed[i] {
			op = onlyWrites(op)
		}
		part.Ops = append(part.Ops, op)
	}
	p.workLeft -= len(part.Ops) + 20
	return slices.ContainsFunc(p.judge(part), func(v checker.Verdict) bool { return v.Check == p.verdict.Check && v.Valid == checker.Violation })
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

// extend returns the listed operations with the few others that make them a proof, and reports
// whether it found one.
func (p *prover) extend(listed opSet) (opSet, bool) {
	proves := func(more []int) bool { return p.proves(listed.with(more)) }
	candidates := p.sources(listed)
	if !proves(candidates) {
		candidates = p.sharingKeys(listed)
	}
	if !proves(candidates) {
		candidates = nil
		for i := range p.h.Ops {
			candidates = append(candidates, i)
		}
		if !proves(candidates) { // the judge may have a lower step limit than the check had
			return listed, false
		}
	}
	// Until removes from the end. Those closest to the example most likely belong to it.
	anchor := slices.Max(append(listed.sorted(), 0))
	distance := func(i int) int { return max(i-anchor, anchor-i) }
	slices.SortStableFunc(candidates, func(a, b int) int { return distance(a) - distance(b) })
	listed = listed.with(reduce.Until(candidates, proves, func() bool { return p.workLeft < 0 }))
	if sourced := p.withSources(listed); p.proves(sourced) {
		return sourced, true
	}
	return listed, true
}

// show adds the listed operations that the text of the example lacks.
func (p *prover) show(listed opSet) {
	v := p.verdict
	var text strings.Builder
	printed := 0
	for _, i := range listed.sorted() {
		op := &p.h.Ops[i]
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
	v.Details[0] = strings.TrimRight(v.Details[0], "\n") + text.String()
}

// showOmitted adds the number of writes that the listed operations read and do not include.
func (p *prover) showOmitted(listed opSet) {
	if n := len(p.sources(listed)); n > 0 {
		p.addLine(fmt.Sprintf("Not listed: %s of other values that these operations read.", checker.Plural(n, "write")))
	}
}

func (p *prover) addLine(line string) { p.verdict.Details[0] += "\n" + line }

// mergeIDs returns ids followed by those of more that it lacks.
func mergeIDs(ids, more []int) []int {
	has := opSet{}.with(ids)
	return slices.Concat(ids, slices.DeleteFunc(slices.Clone(more), func(id int) bool { return has[id] }))
}
