package recorded

import (
	"cmp"
	"fmt"
	"slices"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/checker/origin"
)

// logEntry is a message at an offset, with an operation that shows it there.
type logEntry struct {
	key             string
	offset, message int64
	op              *history.Op
}

// logs holds what all clients saw of Kafka-style logs. Its maps are only looked up.
type logs struct {
	entries  []logEntry                // one for each offset, in order of discovery
	byOffset map[element]logEntry      // by key and offset
	offsets  map[string][]int64        // the known offsets of each key, sorted
	sends    map[element][]*history.Op // by key and message
	polled   map[element]bool          // by key and offset
	furthest map[string]logEntry       // the highest offset of each key that a poll returned
	findings []checker.Finding
	// skips counts the polls that skipped a message. Without findings, each consumer was free to move.
	skips int
}

// judgeKafka checks append-only logs for the anomalies of Maelstrom's and Jepsen's kafka workload.
// Offsets may be sparse, and polls may lag, so a gap counts only if some client saw a message in it.
// A pass remarks on what that workload allows, but a stricter log would not.
func judgeKafka(h *history.History, _ Options) []checker.Verdict {
	l := &logs{byOffset: map[element]logEntry{}, offsets: map[string][]int64{}, sends: map[element][]*history.Op{},
		polled: map[element]bool{}, furthest: map[string]logEntry{}}
	l.collect(h)
	l.checkOrigins(originsOf(h).writers)
	unobserved := append(l.checkLosses(), l.checkAtomicity(h)...)
	l.checkCycles(h)
	l.checkOrder(h)
	v := checker.Verdict{Check: "kafka", Counts: []checker.Count{
		{Name: "messages", N: int64(len(l.entries))}, {Name: "polled", N: int64(len(l.polled))}, {Name: "unobserved", N: int64(len(unobserved))}}}
	out := conclude(v, l.findings, checker.Plural(len(l.polled), "message")+" polled in order, none lost, skipped or duplicated", "no poll returned a message", len(l.polled) > 0)
	if out[0].Valid == checker.OK && len(unobserved) > 0 {
		out[0].Report(unobserved)
		out[0].Valid, out[0].Summary = checker.Unknown, checker.Plural(len(unobserved), "acknowledged message")+" never polled: late or lost; end the test with polls that reach the end of each log"
	}
	if out[0].Valid == checker.OK {
		out[0].Remarks.Add(checker.Detail, l.permitted(h)...)
	}
	return out
}

// permitted describes what the workload allows, but a stricter log would not.
func (l *logs) permitted(h *history.History) (texts []string) {
	if l.skips > 0 {
		texts = []string{checker.Plural(l.skips, "skip") + " after an assign, a subscribe or an unsuccessful poll, which may move a consumer"}
	}
	if early, late, found := reorderedSends(h); found {
		texts = append(texts, fmt.Sprintf("producers are not ordered: on key %s, op %d got offset %d after op %d had returned offset %d",
			late.key, late.op.ID, late.offset, early.op.ID, early.offset))
	}
	return texts
}

// reorderedSends returns two sends to one key, of which the later in real time has the lower offset.
func reorderedSends(h *history.History) (early, late logEntry, found bool) {
	var sends []logEntry
	for i := range h.Ops {
		for _, a := range h.Ops[i].Actions {
			if a.F == history.Append {
				sends = append(sends, entriesOf(&h.Ops[i], a)...)
			}
		}
	}
	slices.SortStableFunc(sends, func(a, b logEntry) int { return cmp.Compare(a.offset, b.offset) })
	latest := map[string]logEntry{} // by key, the send that began last among those with lower offsets
	for _, e := range sends {
		if lower, ok := latest[e.key]; ok && e.op.Return < lower.op.Call {
			return e, lower, true
		} else if !ok || e.op.Call > lower.op.Call {
			latest[e.key] = e
		}
	}
	return logEntry{}, logEntry{}, false
}

func (l *logs) report(key, format string, ops []*history.Op, args ...any) {
	l.findings = append(l.findings, finding(key, fmt.Sprintf(format, args...), slices.Compact(ops)...))
}

// isPoll reports whether a scan can be a poll of logs: all of its rows are pairs.
func isPoll(a history.Action) bool {
	return !slices.ContainsFunc(a.Result.Rows(), func(r history.Row) bool { return len(r.Value.List()) != 2 })
}

// entriesOf returns the entries that an action of an acknowledged operation shows.
func entriesOf(op *history.Op, a history.Action) (all []logEntry) {
	if op.Outcome != history.OK {
		return nil
	}
	if offset, ok := a.Result.Int(); ok && a.F == history.Append {
		message, _ := a.Arg.Int()
		return []logEntry{{a.Key, offset, message, op}}
	}
	for _, row := range a.Result.Rows() {
		if pair := row.Value.List(); len(pair) == 2 {
			all = append(all, logEntry{row.Key, pair[0], pair[1], op})
		}
	}
	return all
}

// collect merges all observations, and reports offsets that hold two messages.
func (l *logs) collect(h *history.History) {
	for i := range h.Ops {
		op := &h.Ops[i]
		for _, a := range op.Actions {
			if message, ok := a.Arg.Int(); ok && a.F == history.Append {
				l.sends[element{a.Key, message}] = append(l.sends[element{a.Key, message}], op)
			}
			for _, e := range entriesOf(op, a) {
				at := element{e.key, e.offset}
				if first, known := l.byOffset[at]; !known {
					l.byOffset[at], l.entries, l.offsets[e.key] = e, append(l.entries, e), append(l.offsets[e.key], e.offset)
				} else if first.message != e.message {
					l.report(e.key, "inconsistent offsets: offset %d holds both %d and %d.", []*history.Op{op, first.op}, e.offset, first.message, e.message)
				}
				if a.F != history.Scan {
					continue
				}
				l.polled[at] = true
				if last, ok := l.furthest[e.key]; !ok || last.offset < e.offset {
					l.furthest[e.key] = e
				}
			}
		}
	}
	for _, offsets := range l.offsets { //determinism:ok each is sorted by itself
		slices.Sort(offsets)
	}
}

// checkOrigins reports the entries that no send explains.
func (l *logs) checkOrigins(writers origin.Writers) {
	earlier := map[element][]logEntry{} // by key and message
	for _, e := range l.entries {
		sent := element{e.key, e.message}
		all, copies := l.sends[sent], earlier[sent]
		possible := slices.DeleteFunc(slices.Clone(all), func(op *history.Op) bool { return op.Outcome == history.Fail })
		value := origin.Value{Key: e.key, N: e.message}
		switch flaw := writers.Check(value, e.op.Return); {
		case flaw == origin.Unwritten:
			l.report(e.key, "offset %d holds %d, which no client sent.", []*history.Op{e.op}, e.offset, e.message)
		case flaw == origin.Failed:
			l.report(e.key, "aborted read: offset %d holds %d, whose send failed.", []*history.Op{e.op, writers[value]}, e.offset, e.message)
		case flaw == origin.Future:
			l.report(e.key, "%d was polled before its send began.", []*history.Op{e.op, writers[value]}, e.message)
		case len(copies) >= len(possible):
			l.report(e.key, "duplicate: %d is at the offsets %d and %d.", []*history.Op{e.op, copies[0].op}, e.message, copies[0].offset, e.offset)
		}
		earlier[sent] = append(copies, e)
	}
}

// checkLosses reports acknowledged messages that no poll returned, although one returned a later
// message. It returns those after which nothing was polled.
func (l *logs) checkLosses() (unobserved []checker.Finding) {
	for _, e := range l.entries {
		switch last, ok := l.furthest[e.key]; {
		case l.polled[element{e.key, e.offset}]:
		case ok && last.offset > e.offset:
			l.report(e.key, "lost write: no poll returned %d at offset %d, but one returned offset %d.", []*history.Op{last.op, e.op}, e.message, e.offset, last.offset)
		default:
			unobserved = append(unobserved, finding(e.key, fmt.Sprintf("no poll returned %d at offset %d.", e.message, e.offset), e.op))
		}
	}
	return unobserved
}

// logClient holds the last entries that one client sent and polled, by key.
type logClient struct {
	sent, polled map[string]logEntry
	// subscribed is set while the server assigns the keys, and may do so between any two polls.
	subscribed bool
}

// checkOrder reports clients whose offsets do not increase, and polls that skip a message. It only
// counts a skip if the consumer may have moved.
func (l *logs) checkOrder(h *history.History) {
	lastPolled := map[[2]string]logEntry{} // by client and key, regardless of assignments
	clients := map[string]*logClient{}
	for i := range h.Ops {
		op := &h.Ops[i]
		c := clients[op.Client]
		reassigns := op.Kind == history.Assign || op.Kind == history.Subscribe
		if reassigns && op.Outcome == history.Fail {
			continue
		}
		if c == nil || reassigns {
			c = &logClient{map[string]logEntry{}, map[string]logEntry{}, op.Kind == history.Subscribe}
			clients[op.Client] = c
		}
		polls := slices.ContainsFunc(op.Actions, func(a history.Action) bool { return a.F == history.Scan })
		if c.subscribed || polls && op.Outcome != history.OK { // a failed poll may have moved the position
			clear(c.polled)
		}
		for _, a := range op.Actions {
			last, verb := c.polled, "poll"
			if a.F == history.Append {
				last, verb = c.sent, "send"
			}
			for _, e := range entriesOf(op, a) {
				if before, ok := last[e.key]; ok {
					l.checkStep(before, e, verb)
				}
				last[e.key] = e
				if a.F != history.Scan {
					continue
				}
				consumer := [2]string{op.Client, e.key}
				if before, ok := lastPolled[consumer]; ok && l.between(before, e) != nil {
					l.skips++
				}
				lastPolled[consumer] = e
			}
		}
	}
}

// checkStep checks two consecutive sends or polled messages of one client on one key.
func (l *logs) checkStep(before, e logEntry, verb string) {
	ops := []*history.Op{e.op, before.op}
	switch skipped := l.between(before, e); {
	case e.offset <= before.offset:
		l.report(e.key, "nonmonotonic %s: offset %d follows offset %d.", ops, verb, e.offset, before.offset)
	case verb == "poll" && skipped != nil:
		l.report(e.key, "poll skip: offset %d follows offset %d, but offset %d holds %d.", append(ops, skipped.op), e.offset, before.offset, skipped.offset, skipped.message)
	}
}

// between returns the first known entry after from and before to, or nil.
func (l *logs) between(from, to logEntry) *logEntry {
	offsets := l.offsets[from.key]
	i, _ := slices.BinarySearch(offsets, from.offset)
	if to.offset <= from.offset || offsets[i+1] == to.offset {
		return nil
	}
	next := l.byOffset[element{from.key, offsets[i+1]}]
	return &next
}
