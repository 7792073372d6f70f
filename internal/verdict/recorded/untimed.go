package recorded

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/graph"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/plant"
)

// A history without invocations has two kinds of order: that of each session, and whatever its
// recorded times imply. The checks know only intervals, which cannot express both at once. So they run
// on several views of the history. Each view keeps a part of the known order and adds none that the
// check uses, so a violation in any view is real. A pass counts only if the model needs no real time.

// judgeFunc checks a history.
type judgeFunc = func(*history.History, Options) []checker.Verdict

const (
	sessionSerializable = "strong-session-serializable"
	// maxSessionViews bounds the sessions that are checked one by one, since each costs a whole check.
	maxSessionViews = 32
	// viewLength is the duration of a view whose times are not recorded ones.
	viewLength = 1 << 31
)

// lacksTimes reports whether an operation that matters to a check has no recorded call.
func lacksTimes(h *history.History) bool { return slices.ContainsFunc(h.Ops, lacksCall) }

// lacksCall reports whether an operation has no recorded call, and may have written or observed a key.
func lacksCall(op history.Op) bool {
	compares := func(a history.Action) bool { return a.F == history.CAS }
	return op.Timing != history.CallAndReturn && (op.Outcome != history.Fail || slices.ContainsFunc(op.Actions, compares))
}

// withKnownOrder returns the history and the check to use if some operations lack times.
func (m Model) withKnownOrder(h *history.History, judge judgeFunc) (*history.History, judgeFunc) {
	if hasOneClient(h) {
		return inSessionOrder(h), judge // the session's order is real time
	}
	inViews := m.judgeObjects
	if m.inputs().has(consistencyOption) {
		inViews = judgeSessions
	}
	return h, func(h *history.History, o Options) []checker.Verdict {
		if !lacksTimes(h) { // an excerpt may have only complete operations
			return judge(h, o)
		}
		verdicts, needsRealTime := inViews(h, o, judge)
		if !needsRealTime || checker.Worst(verdicts...) == checker.Violation {
			return verdicts
		}
		// An operation of unknown outcome may never have happened, and then its times do not matter.
		rest := *h
		rest.Ops = slices.DeleteFunc(slices.Clone(h.Ops), func(op history.Op) bool { return op.Outcome == history.Info && lacksCall(op) })
		if !lacksTimes(&rest) {
			complete := o
			complete.Partial = false // no assumed write may stand in for those operations
			if pass := judge(&rest, complete); plant.Passed(pass) {
				return pass
			}
		}
		return []checker.Verdict{m.withoutRealTime(h, o, verdicts)}
	}
}

func hasOneClient(h *history.History) bool {
	return !slices.ContainsFunc(h.Ops, func(op history.Op) bool { return op.Client != h.Ops[0].Client })
}

// withoutRealTime returns the verdict of a model that needs real time, and has found no violation.
func (m Model) withoutRealTime(h *history.History, o Options, found []checker.Verdict) checker.Verdict {
	untimed := slices.DeleteFunc(slices.Clone(h.Ops), func(op history.Op) bool { return !lacksCall(op) })
	v := checker.Verdict{Check: found[0].Check, Valid: checker.Unknown, Counts: found[0].Counts}
	v.Summary = fmt.Sprintf("real-time order was not tested, because the history lacks the start of %s", checker.Plural(len(untimed), "operation"))
	remedy := "Record an :invoke event before each operation"
	if m.inputs().has(consistencyOption) {
		requested := o.Consistency.List()
		v.SetChecked(o.checkedLevel(requested[max(0, slices.IndexFunc(requested, hasRealTime))]))
		levels := o.inSessions().Consistency
		remedy += ", or ask for a model without real time: -consistency " + string(levels)
		if plant.Passed(found) && o.Anomalies == "" {
			v.Summary += "; no violation of " + string(levels) + " was found"
		}
	}
	v.Details = []string{remedy + ". The first such operation is:\n  " + untimed[0].String()}
	return v
}

// judgeSessions checks transactions in the order of their sessions, and then against the recorded times.
func judgeSessions(h *history.History, o Options, judge judgeFunc) (_ []checker.Verdict, needsRealTime bool) {
	needsRealTime = o.needsRealTime()
	verdicts := judge(inSessionOrder(h), o.inSessions())
	if checker.Worst(verdicts...) == checker.Violation || !hasTimes(h) {
		return verdicts, needsRealTime
	}
	if !needsRealTime {
		return append(verdicts, judgeFutureReads(h, o)...), false
	}
	if timed := judge(h, o); checker.Worst(timed...) == checker.Violation {
		return timed, true
	}
	return verdicts, true
}

func hasTimes(h *history.History) bool {
	return slices.ContainsFunc(h.Ops, func(op history.Op) bool { return op.Timing != history.SessionOnly })
}

// sessionLevel returns the strongest model without real time that a consistency model implies.
func sessionLevel(model string) string {
	switch g, _ := held(model, graph.Options{}); {
	case g.NoRealTime:
		return model
	case strings.HasPrefix(model, "strong-"):
		return "strong-session-" + strings.TrimPrefix(model, "strong-")
	}
	return sessionSerializable
}

func hasRealTime(model string) bool { return sessionLevel(model) != model }

// inSessions returns the options for the view of inSessionOrder, with sessions in place of real time.
func (o Options) inSessions() Options {
	levels, extra := o.Consistency.List(), o.extra.List()
	for i, level := range levels {
		levels[i] = sessionLevel(level)
	}
	for i, name := range extra {
		extra[i] = strings.Replace(name, "-realtime", "-session", 1)
	}
	o.Consistency = Names("").And(slices.Compact(levels)...)
	o.extra = Names("").And(extra...)
	o.sessionsOnly = true
	return o
}

// needsRealTime reports whether the options forbid a cycle with a real-time edge.
func (o *Options) needsRealTime() bool {
	isForbidden := func(cycle string) bool { return o.wanted(cycle + "-realtime") }
	if slices.ContainsFunc(o.Consistency.List(), hasRealTime) && slices.ContainsFunc(cycleNames(), isForbidden) {
		return true
	}
	return strings.Contains(string(o.extra), "-realtime")
}

// inSessionOrder returns a view in which each operation begins after the previous one of its client
// has returned. Between clients its times mean nothing, and only guide the searches.
func inSessionOrder(h *history.History) *history.History {
	view := *h
	view.Ops = slices.Clone(h.Ops)
	estimate := estimateTimes(h)
	free := map[string]int64{} // when each client can begin its next operation
	for i := range view.Ops {
		op := &view.Ops[i]
		if op.Timing == history.SessionOnly {
			op.Call, op.Return = estimate[i], estimate[i]
		}
		if from, ok := free[op.Client]; ok {
			op.Call = max(op.Call, from)
		}
		op.Return = max(op.Return, op.Call)
		if op.Return != history.Never {
			free[op.Client] = op.Return + 1
		}
	}
	return &view
}

// estimateTimes guesses when each operation ran. If the file lists one session after the other, they
// have probably run side by side. Otherwise its order is the best guess.
func estimateTimes(h *history.History) []int64 {
	total, runs, previous := map[string]int64{}, 0, ""
	for i := range h.Ops {
		op := &h.Ops[i]
		total[op.Client]++
		if op.Outcome != history.Fail && op.Client != previous {
			runs++
			previous = op.Client
		}
	}
	times, done := make([]int64, len(h.Ops)), map[string]int64{}
	for i := range h.Ops {
		client := h.Ops[i].Client
		times[i] = int64(i)
		if runs <= len(total) {
			times[i] = viewLength * done[client] / total[client]
		}
		done[client]++
	}
	return times
}

// testLevelsInSessions is testLevels for a history that lacks times.
func testLevelsInSessions(h *history.History, options plant.Options, o Options, verdicts []checker.Verdict) {
	view := inSessionOrder(h)
	o.sessionsOnly = !hasOneClient(h)
	testLevels(view, plant.NewIndex(view, options), &o, verdicts)
}

// requireCountedWrites makes a pass unknown if the user has set -min-read-back, and the history lacks
// the times to count by.
func requireCountedWrites(h *history.History, o Options, verdicts []checker.Verdict) {
	v := &verdicts[0]
	counted := v.Sensitivity != nil && v.Sensitivity.ReadBack+v.Sensitivity.Unread > 0
	if o.HasMinReadBack && o.MinReadBack > 0 && plant.Passed(verdicts) && !counted && !hasTimes(h) {
		plant.Withdraw(v, checker.Unknown, "-min-read-back needs real time to determine which reads follow a write; record invocations, or leave out the flag")
	}
}

// judgeObjects runs a model that has no notion of sessions: with the recorded times, and then with the
// order of one client at a time.
func (m Model) judgeObjects(h *history.History, o Options, judge judgeFunc) (_ []checker.Verdict, needsRealTime bool) {
	if m.isOneOf("unique-ids", "bank", "bank-negative-allowed") { // they use no order at all
		return judge(h, o), false
	}
	needsRealTime = !m.isOneOf("long-fork", "sequential", "total-queue", "kafka")
	// A set may lack an element for a while, so a loss shows only in the read that came last.
	isUsable := func(view *history.History) bool {
		return !m.isOneOf("set", "set-full", "broadcast") || readsAreOrdered(view)
	}
	clients := clientsToOrder(h)
	o.Steps = max(1, o.Steps/(1+min(len(clients), maxSessionViews)))
	first := h
	if !isUsable(h) {
		first = orderedOnly(h, "")
	}
	verdicts := judge(first, o)
	if checker.Worst(verdicts...) == checker.Violation {
		return verdicts, needsRealTime
	}
	for _, client := range clients[:min(len(clients), maxSessionViews)] {
		view := orderedOnly(h, client)
		if !isUsable(view) {
			continue
		}
		if found := judge(view, o); checker.Worst(found...) == checker.Violation {
			return found, needsRealTime
		}
	}
	if n := len(clients) - maxSessionViews; n > 0 {
		verdicts[0].Remarks.Add(checker.UnknownOrder, "whether a read precedes its own client's write was not checked for "+checker.Plural(n, "client"))
	}
	return verdicts, needsRealTime
}

// clientsToOrder returns the clients that have several operations, not all with a recorded call.
func clientsToOrder(h *history.History) []string {
	var clients []string
	count, lacks := map[string]int{}, map[string]bool{}
	for _, op := range h.Ops {
		lacks[op.Client] = lacks[op.Client] || lacksCall(op)
		count[op.Client]++
		if count[op.Client] == 2 {
			clients = append(clients, op.Client)
		}
	}
	return slices.DeleteFunc(clients, func(client string) bool { return !lacks[client] })
}

// orderedOnly returns a view in which the operations of one client follow each other, and all others
// are concurrent with everything.
func orderedOnly(h *history.History, client string) *history.History {
	view := *h
	view.Ops = slices.Clone(h.Ops)
	for i := range view.Ops {
		op := &view.Ops[i]
		call, end := int64(0), int64(viewLength)
		if op.Client == client {
			call, end = int64(2*i+1), int64(2*i+2)
		}
		op.Call, op.Timing = call, history.SessionOnly
		if op.Return != history.Never {
			op.Return = end
		}
	}
	slices.SortStableFunc(view.Ops, func(a, b history.Op) int { return cmp.Compare(a.Call, b.Call) })
	return &view
}

// readsAreOrdered reports whether no successful read without a recorded call overlaps another read of
// its key.
func readsAreOrdered(h *history.History) bool {
	for _, e := range endingsOf(h) {
		// The latest returns so far, of all reads and of those without a recorded call.
		var anyEnd, untimedEnd int64 = math.MinInt64, math.MinInt64
		for _, r := range e.reads {
			if r.Outcome != history.OK {
				continue
			}
			untimed := lacksCall(*r.Op)
			if r.Call <= untimedEnd || untimed && r.Call <= anyEnd {
				return false
			}
			anyEnd = max(anyEnd, r.Return)
			if untimed {
				untimedEnd = anyEnd
			}
		}
	}
	return true
}
