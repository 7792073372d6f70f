package recorded

import (
	"fmt"
	"slices"

	"simulacrum/checker"
	"simulacrum/checker/graph"
	"simulacrum/checker/history"
)

// allowForMissing revises the violation of a history that lacks operations. A value that no
// operation wrote gets a writer of unknown outcome. A violation that remains stands if no missing
// operation can explain it, and is unknown otherwise.
func (m Model) allowForMissing(h *history.History, o Options, judge func(*history.History, Options) []checker.Verdict, found []checker.Verdict) []checker.Verdict {
	conclusive, assumed := false, ""
	switch m.Name {
	case "register", "cas-register", "etcd-register", "multi-register", "kv":
		if hasAction(h, func(a *history.Action) bool { return a.F == history.Append || a.F == history.Increment }) {
			return excuse(found)
		}
		conclusive = writesAreUnique(h, o)
		h, assumed = supplyWriters(h, o, history.Write)
	case "set", "set-full", "broadcast":
		conclusive = true
		h, assumed = supplyWriters(h, o, history.Add)
	case "total-queue", "fifo-queue":
		h, assumed = supplyWriters(h, o, history.Append)
	case "counter", "pn-counter":
		if hasAction(h, func(a *history.Action) bool { n, _ := a.Arg.Int(); return n < 0 }) || m.Name == "pn-counter" {
			return excuse(found)
		}
		conclusive, o.missingIncrements, assumed = true, true, "some reads exceed the recorded increments"
	case "mutex", "watch", "lease", "kafka":
		return excuse(found)
	default:
		// The models of transactions supply missing writers themselves. The others compare recorded
		// operations only with each other.
		return found
	}
	verdicts := judge(h, o)
	switch {
	case checker.Worst(verdicts...) != checker.Violation:
		verdicts[0].Remarks.Add(checker.Detail, assumed)
	case !conclusive:
		return excuse(verdicts)
	}
	return verdicts
}

// excuse turns violations into unknown verdicts.
func excuse(verdicts []checker.Verdict) []checker.Verdict {
	for i := range verdicts {
		if v := &verdicts[i]; v.Valid == checker.Violation {
			v.Valid, v.Summary = checker.Unknown, v.Summary+"; operations that the partial history lacks may explain it"
		}
	}
	return verdicts
}

func hasAction(h *history.History, match func(*history.Action) bool) bool {
	return slices.ContainsFunc(h.Ops, func(op history.Op) bool {
		return slices.ContainsFunc(op.Actions, func(a history.Action) bool { return match(&a) })
	})
}

// writesAreUnique reports whether each value is written once and no key is deleted. Missing
// operations are then assumed to follow the same rule, so they cannot bring back an old value.
func writesAreUnique(h *history.History, o Options) bool {
	written := map[[2]string]bool{}
	return !hasAction(h, func(a *history.Action) bool {
		if !a.F.Writes() {
			return false
		}
		at := [2]string{a.Key, a.Arg.String()}
		repeats := written[at] || a.F == history.Delete || a.Arg.IsAbsent() || o.initial != nil && o.initial.Equal(a.Arg)
		written[at] = true
		return repeats
	})
}

// supplyWriters returns h with an operation of unknown outcome for each value that was observed and
// never written, and a description of what it assumed. It leaves out failed compare-and-sets that
// did not report a value, since any missing write explains them.
func supplyWriters(h *history.History, o Options, f history.F) (*history.History, string) {
	// values returns the values that one operation of kind f each would have written.
	values := func(v history.Value) (all []history.Value) {
		if f != history.Write {
			for _, n := range elementsOf(v) {
				all = append(all, history.Int(n))
			}
		} else if len(elementsOf(v)) > 0 && (o.initial == nil || !o.initial.Equal(v)) {
			all = append(all, v)
		}
		return all
	}
	out := &history.History{Words: h.Words, Warnings: h.Warnings}
	written := map[[2]string]bool{}
	name := func(key string, v history.Value) [2]string { return [2]string{key, fmt.Sprint(elementsOf(v))} }
	var observed []history.Row
	id, start := 0, int64(history.Never)
	for _, op := range h.Ops {
		id, start = max(id, op.ID+1), min(start, op.Call)
		for _, a := range op.Actions {
			for _, v := range values(a.Arg) {
				written[name(a.Key, v)] = true
			}
			observed = append(append(observed, history.Row{Key: a.Key, Value: a.Result}), a.Result.Rows()...)
			if op.Outcome == history.OK {
				observed = append(observed, history.Row{Key: a.Key, Value: a.Expect})
			}
		}
		if op.Outcome != history.Fail || len(op.Actions) != 1 || op.Actions[0].F != history.CAS || !op.Actions[0].Result.IsNone() {
			out.Ops = append(out.Ops, op)
		}
	}
	recorded := len(out.Ops)
	for _, row := range observed {
		for _, v := range values(row.Value) {
			if !written[name(row.Key, v)] {
				written[name(row.Key, v)] = true
				out.Ops = append(out.Ops, history.Op{ID: id, Client: graph.Unrecorded, Call: start, Return: history.Never, Actions: []history.Action{{F: f, Key: row.Key, Arg: v}}})
				id++
			}
		}
	}
	if len(out.Ops) == recorded {
		return out, "assumed missing writes before compare-and-sets that failed"
	}
	return out, "assumed " + checker.Plural(len(out.Ops)-recorded, "missing write") + " for values that no recorded operation wrote"
}
