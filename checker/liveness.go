package checker

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"simulacrum/checker/history"
)

// conclusiveAttempts is how many unanswered requests show that something does not work. One or
// two may have lost a conflict.
const conclusiveAttempts = 3

// KindOf returns the kind of an operation: the name that its client gave it, the name of its only
// action, or "read-only transaction" or "read-write transaction".
func KindOf(op *history.Op) string {
	switch {
	case op.Kind != "":
		return op.Kind
	case len(op.Actions) == 1:
		if name, ok := actionNames[op.Actions[0].F]; ok {
			return name
		}
		return op.Actions[0].F.String()
	case len(op.Actions) == 0:
		return "transaction"
	case slices.ContainsFunc(op.Actions, func(a history.Action) bool { return a.F.Writes() }):
		return "read-write transaction"
	}
	return "read-only transaction"
}

var actionNames = map[history.F]string{
	history.Read: "read", history.Write: "write", history.CAS: "compare-and-set",
	history.Increment: "increment", history.Delete: "delete", history.Dequeue: "dequeue",
}

// LivenessByKind checks that the system made progress after all faults had healed. The arguments
// are virtual nanoseconds: the time of healing, the time allowed for recovery, and the end of the run.
//
// Each kind of operation (see KindOf) is judged as a whole and on each key. It fails if clients
// requested it without success for longer than the bound, at any time after healing, or if it
// never succeeded although clients still retried it after the bound. A key that no client
// requested is not judged, so a client that wants every key judged must retry each until it is
// answered or the bound has passed.
//
// The verdict is unknown if a kind never succeeded but the evidence is too thin to blame the
// system, and vacuous if nothing was requested after healing, or if a kind failed throughout the run.
func LivenessByKind(h *history.History, healed, bound, end int64) Verdict {
	kinds, keys := servicesAfter(h, healed, end)
	l := &livenessCheck{healed: healed, bound: bound, end: end}
	for _, kind := range slices.Sorted(maps.Keys(kinds)) {
		l.judgeKind(kinds[kind], kind)
	}
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		l.judgeKey(keys[key], key)
	}
	v := Verdict{Check: "liveness", Valid: OK, Counts: []Count{
		{"observed", int64(len(kinds) + len(keys))}, {"late", int64(len(l.failures))}, {"never", l.never},
		{"longest in vain (ms)", l.longest / 1e6}, {"kinds", int64(len(kinds))}, {"not retried", l.notRetried},
	}}
	limit := fmt.Sprintf("%.1f s after healing at %s", float64(bound)/1e9, history.Clock(healed))
	untested := UnansweredKind(h)
	switch {
	case len(l.failures) > 0:
		v.Valid, v.Since, v.WrongOps = Violation, l.since, l.stalled
		v.Summary = fmt.Sprintf("no progress within %s: %s", limit, l.failures[0])
		for _, f := range l.failures[:min(len(l.failures), maxDetails)] {
			v.Details = append(v.Details, f+".")
		}
	case l.inconclusive != "":
		v.Valid, v.Summary = Unknown, l.inconclusive
	case l.served == 0:
		v.Valid, v.Summary = Vacuous, "no operation succeeded after healing, and too few were attempted to judge"
	case untested != "":
		v.Valid, v.Summary = Vacuous, untested
	default:
		v.Summary = fmt.Sprintf("%s of operation succeeded within %s; the longest wait was %s", plural(l.served, "kind"), limit, seconds(l.longest))
	}
	return v
}

// manyAttempts is how many requests of a kind must all fail before it counts as untested. Fewer may
// all fall into one outage.
const manyAttempts = 20

// UnansweredKind describes a kind of operation that clients requested many times and always in
// vain, so that no safety check has tested it. It returns "" if there is none.
func UnansweredKind(h *history.History) string {
	attempts, answered := map[string]int{}, map[string]bool{}
	for i := range h.Ops {
		if op := &h.Ops[i]; op.Err != history.Undone {
			kind := KindOf(op)
			attempts[kind]++
			answered[kind] = answered[kind] || Answered(op)
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(attempts)) {
		if attempts[kind] >= manyAttempts && !answered[kind] {
			return fmt.Sprintf("no %s succeeded in %d attempts, so it is not tested", kind, attempts[kind])
		}
	}
	return ""
}

// servicesAfter returns the waits after healing, grouped by kind and by key. A single action is also
// grouped by kind and key together, so that reads of a key do not hide that its writes hang.
func servicesAfter(h *history.History, healed, end int64) (kinds, keys Services) {
	kinds, keys = Services{}, Services{}
	Waits(h, end, func(op *history.Op, waits []Wait) {
		w, kind := waits[len(waits)-1], KindOf(op)
		if w.From = max(w.From, healed); min(w.To, op.Return) < healed {
			return
		}
		kinds.Add(kind, w)
		if op.Call < healed {
			return // a fault may have lost this request, which says nothing about its key
		}
		WaitsForKeys(op, waits, func(key string, w Wait) { keys.Add("request for key "+key, w) })
		if len(op.Actions) == 1 && op.Actions[0].F != history.Scan {
			keys.Add(kind+" of key "+op.Actions[0].Key, w)
		}
	})
	return kinds, keys
}

// livenessCheck accumulates the findings of LivenessByKind.
type livenessCheck struct {
	healed, bound, end int64

	failures          []string
	since             int64 // the start of the first failure
	stalled           []int // its slowest operation
	inconclusive      string
	served            int // kinds
	never, notRetried int64
	longest           int64
}

func (l *livenessCheck) judgeKind(s *Service, kind string) {
	if l.waitedTooLong(s, kind) {
		return
	}
	attempts, late := len(s.Waits), l.lateAttempts(s)
	switch {
	case s.Count(Served) > 0:
		l.served++
	case late > 0 && attempts >= conclusiveAttempts:
		l.neverSucceeded(s, kind)
	case late > 0:
		l.inconclusive = fmt.Sprintf("no %s succeeded after healing, but %s cannot show a lack of progress", kind, plural(attempts, "attempt"))
	case l.end < l.healed+l.bound:
		l.inconclusive = fmt.Sprintf("no %s succeeded after healing, but the run ended after %s of the %s allowed", kind, seconds(l.end-l.healed), seconds(l.bound))
	default:
		l.notRetried++
	}
}

func (l *livenessCheck) judgeKey(s *Service, name string) {
	switch {
	case l.waitedTooLong(s, name), s.Count(Served) > 0:
	case l.lateAttempts(s) >= conclusiveAttempts:
		l.neverSucceeded(s, name)
	default:
		l.notRetried++
	}
}

// waitedTooLong reports whether requests of a group went unanswered for longer than the bound,
// and records that as a failure.
func (l *livenessCheck) waitedTooLong(s *Service, name string) bool {
	for _, o := range s.Outages(0, l.bound/4) {
		for _, w := range o.Parts {
			if l.longest = max(l.longest, w.Length()); w.Length() > l.bound {
				l.fail(s, w.From, fmt.Sprintf("no %s succeeded from %s to %s", name, history.Clock(w.From), history.Clock(w.To)))
				return true
			}
		}
	}
	return false
}

// lateAttempts returns how many requests of a group ended after the bound had passed.
func (l *livenessCheck) lateAttempts(s *Service) (n int) {
	for _, w := range s.Waits {
		if min(w.To, w.Op.Return) > l.healed+l.bound {
			n++
		}
	}
	return n
}

func (l *livenessCheck) neverSucceeded(s *Service, name string) {
	l.fail(s, s.Waits[0].From, fmt.Sprintf("no %s succeeded in %s", name, plural(len(s.Waits), "attempt")))
}

func (l *livenessCheck) fail(s *Service, since int64, text string) {
	if len(l.failures) == 0 {
		l.since, l.stalled = since, []int{cmp.Or(s.Longest(Window{since, since + l.bound + 1}).Op, s.Waits[0].Op).ID}
	}
	if s.Count(Served) == 0 {
		l.never++
	}
	l.failures = append(l.failures, text)
}

func seconds(ns int64) string { return fmt.Sprintf("%.3f s", float64(ns)/1e9) }
