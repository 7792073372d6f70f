package recorded

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// judgeSetFull follows each element through all reads, as Jepsen's set-full does: once it is
// known to be there (its addition was acknowledged, or a client read it), the reads that
// begin later may miss it for a while, and the last of them must find it.
func judgeSetFull(h *history.History, _ Options) []checker.Verdict {
	v := checker.Verdict{Check: "set-full", Valid: checker.OK}
	fs := impossibleReads(h, Options{}) // allowForMissing supplies the writes that a history lacks
	elements := map[element]*life{}
	var order []element
	of := func(e element) *life {
		if elements[e] == nil {
			elements[e] = &life{known: history.Never}
			order = append(order, e)
		}
		return elements[e]
	}
	for i := range h.Ops {
		op := &h.Ops[i]
		for _, a := range op.Actions {
			if n, ok := a.Arg.Int(); ok && a.F == history.Add {
				l := of(element{a.Key, n})
				if l.add == nil || l.add.Outcome == history.Fail {
					l.add = op
				}
				if op.Outcome == history.OK {
					l.known = min(l.known, op.Return)
				}
			}
		}
	}
	reads := 0
	missing := map[string][]*history.Op{} // the reads of each set
	has := map[*history.Op]map[int64]bool{}
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Outcome != history.OK || len(op.Actions) != 1 || op.Actions[0].F != history.Read {
			continue
		}
		reads++
		key := op.Actions[0].Key
		missing[key] = append(missing[key], op)
		has[op] = map[int64]bool{}
		for _, n := range op.Actions[0].Result.List() {
			l := of(element{key, n})
			if has[op][n] {
				fs = append(fs, finding(key, fmt.Sprintf("%d was read twice.", n), op))
			}
			has[op][n] = true
			l.known = min(l.known, op.Return)
			if l.present == nil || l.present.Call < op.Call {
				l.present = op
			}
		}
	}
	stable, lost := 0, 0
	for _, e := range order {
		l := elements[e]
		reads := missing[e.key]
		for i := len(reads) - 1; i >= 0 && reads[i].Call > l.known; i-- {
			if !has[reads[i]][e.n] {
				l.absent = reads[i]
				break
			}
		}
		switch {
		case l.absent != nil && (l.present == nil || l.present.Call < l.absent.Call):
			lost++
			ops := []*history.Op{l.absent}
			if l.add != nil {
				ops = append(ops, l.add)
			}
			if l.present != nil {
				ops = append(ops, l.present)
			}
			fs = append(fs, finding(e.key, fmt.Sprintf("%d was lost: it was present, but neither this read nor a later one returns it.", e.n), ops...))
		case l.present != nil:
			stable++
		}
	}
	v.Counts = []checker.Count{{Name: "elements", N: int64(len(order))}, {Name: "stable", N: int64(stable)}, {Name: "lost", N: int64(lost)}, {Name: "reads", N: int64(reads)}}
	return conclude(v, fs, checker.Plural(stable, "element")+" present in every later read, or eventually", "no element was read after it was added", stable > 0)
}

// element is one element of one set or queue.
type element struct {
	key string
	n   int64
}

// life is what is known of an element.
type life struct {
	add             *history.Op
	known           int64       // when it was there for certain
	present, absent *history.Op // the last reads that found it and that missed it
}

// finding is something wrong with operations, the first of which shows it.
func finding(key, text string, ops ...*history.Op) checker.Finding {
	f := checker.Finding{When: ops[0].Return, Key: key, Text: fmt.Sprintf("%s: %s", key, text)}
	for _, op := range ops {
		f.Text += "\n  " + op.String()
		f.Ops = append(f.Ops, op.ID)
	}
	return f
}

// conclude fills in a verdict: wrong when there are findings, fine if enough was judged.
func conclude(v checker.Verdict, fs []checker.Finding, fine, little string, enough bool) []checker.Verdict {
	v.Report(fs)
	switch {
	case len(fs) > 0:
		v.Valid, v.Summary = checker.Violation, checker.Plural(len(fs), "problem")
	case !enough:
		v.Valid, v.Summary = checker.Vacuous, "nothing to check: "+little
	default:
		v.Valid, v.Summary = checker.OK, fine
	}
	return []checker.Verdict{v}
}

// judgeUniqueIDs asks whether the generator gave an id twice.
func judgeUniqueIDs(h *history.History, _ Options) []checker.Verdict {
	var fs []checker.Finding
	given := map[element]*history.Op{}
	for i := range h.Ops {
		op := &h.Ops[i]
		for _, a := range op.Actions {
			n, ok := a.Result.Int()
			if !ok || op.Outcome != history.OK {
				continue
			}
			e := element{a.Key, n}
			if first := given[e]; first != nil {
				fs = append(fs, finding("ids", fmt.Sprintf("%d was generated twice.", n), op, first))
				continue
			}
			given[e] = op
		}
	}
	v := checker.Verdict{Check: "unique-ids", Counts: []checker.Count{{Name: "ids", N: int64(len(given))}}}
	return conclude(v, fs, checker.Plural(len(given), "id")+", all unique", "no id was generated", len(given) > 0)
}

// judgeTotalQueue checks that every enqueued element is dequeued, and no other. Elements may be
// dequeued more than once, and in any order. An element is lost only if a dequeue began after its enqueue.
func judgeTotalQueue(h *history.History, _ Options) []checker.Verdict {
	type count struct {
		tried, put, taken int
		ops               []*history.Op // its enqueues and dequeues
	}
	counts := map[element]*count{}
	var order []element
	of := func(key string, n int64) *count {
		e := element{key, n}
		if counts[e] == nil {
			counts[e] = &count{}
			order = append(order, e)
		}
		return counts[e]
	}
	maybe := map[string][]*history.Op{} // dequeues that may have taken something, by queue
	for i := range h.Ops {
		op := &h.Ops[i]
		for _, a := range op.Actions {
			if n, ok := a.Arg.Int(); ok && a.F == history.Append {
				c := of(a.Key, n)
				if c.tried++; op.Outcome == history.OK {
					c.put++
				}
				c.ops = append(c.ops, op)
			}
			if a.F != history.Dequeue {
				continue
			}
			if op.Outcome == history.Info {
				maybe[a.Key] = append(maybe[a.Key], op)
			}
			if op.Outcome == history.OK {
				for _, n := range elementsOf(a.Result) {
					c := of(a.Key, n)
					c.taken++
					c.ops = append(c.ops, op)
				}
			}
		}
	}
	fs := impossibleReads(h, Options{})
	lost, twice, taken := map[string]int{}, 0, 0
	var missing []checker.Finding
	lastDequeue, undecided := lastDequeues(h), ""
	for _, e := range order {
		c := counts[e]
		taken += c.taken
		twice += max(0, c.taken-c.tried)
		switch n := c.put - c.taken; {
		case n <= 0:
		case lastDequeue[e.key] == nil || enqueuedAfter(c.ops, lastDequeue[e.key]) >= n:
			undecided = fmt.Sprintf("no dequeue began after %d was enqueued in %s, so it may still be there; end the test with a drain", e.n, e.key)
		default:
			lost[e.key] += n
			missing = append(missing, finding(e.key, fmt.Sprintf("%d was never dequeued.", e.n), slices.Compact(append(c.ops, lastDequeue[e.key]))...))
		}
	}
	v := checker.Verdict{Check: "total-queue", Counts: []checker.Count{{Name: "elements", N: int64(len(order))}, {Name: "taken", N: int64(taken)}, {Name: "taken again", N: int64(twice)}}}
	for _, f := range missing {
		if lost[f.Key] > len(maybe[f.Key]) {
			fs = append(fs, f)
		} else {
			undecided = fmt.Sprintf("%d elements of %s were never dequeued, and %d dequeues of unknown outcome may have taken them", lost[f.Key], f.Key, len(maybe[f.Key]))
		}
	}
	out := conclude(v, fs, fmt.Sprintf("%s enqueued, none lost", checker.Plural(len(order), "element")), "nothing was enqueued", len(order) > 0)
	if len(fs) > 0 {
		explainLosses(&out[0], missing, maybe)
	}
	if len(fs) == 0 && undecided != "" {
		out[0].Valid, out[0].Summary = checker.Unknown, undecided
	}
	return out
}

// lastDequeues returns the dequeue of each queue that began last. It may have failed, since that is
// how Jepsen records an empty queue.
func lastDequeues(h *history.History) map[string]*history.Op {
	last := map[string]*history.Op{}
	for i := range h.Ops {
		op := &h.Ops[i]
		for _, a := range op.Actions {
			if a.F == history.Dequeue && (last[a.Key] == nil || op.Call > last[a.Key].Call) {
				last[a.Key] = op
			}
		}
	}
	return last
}

// enqueuedAfter counts the acknowledged enqueues that returned after a dequeue began.
func enqueuedAfter(ops []*history.Op, dequeue *history.Op) (n int) {
	for _, op := range ops {
		isEnqueue := op.Outcome == history.OK && op.Actions[0].F == history.Append
		if isEnqueue && op.Return > dequeue.Call {
			n++
		}
	}
	return n
}

// explainLosses completes a first example that is a lost element. Each dequeue of unknown outcome
// excuses one loss, so the example needs more losses than there are such dequeues.
func explainLosses(v *checker.Verdict, losses []checker.Finding, open map[string][]*history.Op) {
	first := slices.IndexFunc(losses, func(f checker.Finding) bool { return f.Text == v.Details[0] })
	if first < 0 || len(open[losses[first].Key]) == 0 {
		return
	}
	key := losses[first].Key
	lines := []string{v.Details[0]}
	for i, f := range losses {
		if i != first && f.Key == key && len(lines) <= len(open[key]) {
			lines = append(lines, f.Text)
		}
	}
	lines = append(lines, "The dequeues of unknown outcome are too few to have taken them:")
	for _, op := range open[key] {
		lines = append(lines, "  "+op.String())
	}
	v.Details[0] = strings.Join(lines, "\n")
}

// elementsOf are those of a list, or one alone.
func elementsOf(v history.Value) []int64 {
	if n, ok := v.Int(); ok {
		return []int64{n}
	}
	return v.List()
}

// judgeQueue searches for an order in which each element comes out as it was put in, the
// first first. A drain is as many dequeues, one after the other.
func judgeQueue(h *history.History, o Options) []checker.Verdict {
	single := &history.History{Words: h.Words, Warnings: h.Warnings}
	for _, op := range h.Ops {
		if len(op.Actions) != 1 || op.Actions[0].F != history.Dequeue || op.Actions[0].Result.Kind() != history.ListKind {
			single.Ops = append(single.Ops, op)
			continue
		}
		for _, n := range op.Actions[0].Result.List() {
			one := op
			one.Actions = []history.Action{{F: history.Dequeue, Key: op.Actions[0].Key, Result: history.Int(n)}}
			single.Ops = append(single.Ops, one)
		}
	}
	return judgeKV(single, o)
}

// withoutDuplicates returns a history whose reads have each element once.
func withoutDuplicates(h *history.History) *history.History {
	out := *h
	out.Ops = slices.Clone(h.Ops)
	for i := range out.Ops {
		op := &out.Ops[i]
		op.Actions = slices.Clone(op.Actions)
		for j, a := range op.Actions {
			if a.F == history.Read && a.Result.Kind() == history.ListKind {
				op.Actions[j].Result = a.Result.WithList(slices.Compact(slices.Sorted(slices.Values(a.Result.List()))))
			}
		}
	}
	return &out
}
