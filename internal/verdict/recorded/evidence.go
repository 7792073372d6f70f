package recorded

import (
	"cmp"
	"fmt"
	"slices"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// judgeRevisions checks the revisions in etcd's responses: they follow real time, and each put
// has a new one. It returns nothing for a history without revisions.
func judgeRevisions(h *history.History) []checker.Verdict {
	var byCall []*history.Op
	for i := range h.Ops {
		if op := &h.Ops[i]; op.Revision > 0 && op.Outcome == history.OK {
			byCall = append(byCall, op)
		}
	}
	if len(byCall) == 0 {
		return nil
	}
	byReturn := slices.Clone(byCall)
	slices.SortStableFunc(byCall, func(a, b *history.Op) int { return cmp.Compare(a.Call, b.Call) })
	slices.SortStableFunc(byReturn, func(a, b *history.Op) int { return cmp.Compare(a.Return, b.Return) })
	var fs []checker.Finding
	highest := &history.Op{}        // of the operations that have returned
	puts := map[int64]*history.Op{} // by revision; only looked up
	for _, op := range byCall {
		for ; len(byReturn) > 0 && byReturn[0].Return < op.Call; byReturn = byReturn[1:] {
			if byReturn[0].Revision > highest.Revision {
				highest = byReturn[0]
			}
		}
		put := slices.ContainsFunc(op.Actions, func(a history.Action) bool { return a.F == history.Write })
		switch {
		case op.Revision < highest.Revision:
			fs = append(fs, finding("revision", fmt.Sprintf("it goes back to %d after a response with %d.", op.Revision, highest.Revision), op, highest))
		case put && puts[op.Revision] != nil:
			fs = append(fs, finding("revision", fmt.Sprintf("two puts have the revision %d.", op.Revision), op, puts[op.Revision]))
		case put && op.Revision == highest.Revision:
			fs = append(fs, finding("revision", fmt.Sprintf("a put has the revision %d, which a response had before the put began.", op.Revision), op, highest))
		}
		if put {
			puts[op.Revision] = op
		}
	}
	return conclude(checker.Verdict{Check: "revisions"}, fs, checker.Plural(len(byCall), "response")+" with revisions in real-time order", "", true)
}

// unjudgedStep describes a step that could break the model's promise and is not checked, or returns "".
func (m Model) unjudgedStep(op *history.Op, a history.Action) string {
	switch {
	case op.Outcome != history.OK:
	case m.Name == "sequential" && a.F == history.Scan:
		return "scans"
	case m.isOneOf("set-full", "broadcast", "sequential") && !a.F.Writes() && len(op.Actions) > 1:
		return "reads inside transactions"
	case m.Name == "fifo-queue" && len(op.Actions) == 1 && a.Result.Kind() == history.ListKind:
		return "order and completeness of a drain"
	}
	return ""
}

// ignoredStep describes a step about which the model promises nothing, or returns "".
func (m Model) ignoredStep(op *history.Op, a history.Action, lastRead *history.Op) string {
	read := !a.F.Writes() && op.Outcome == history.OK
	switch {
	case m.Name == "pn-counter" && read && op.Kind != history.FinalRead:
		return "reads without :final? true"
	case m.Name == "monotonic" && read && op != lastRead:
		return "reads other than the last"
	case m.Name == "monotonic" && a.F == history.Write:
		return "writes"
	case m.Name == "sequential" && a.F.Writes():
		return "values and outcomes of writes"
	case m.Name == "counter" && a.F == history.Increment && a.Result.Kind() == history.IntKind:
		return "results of increments, except for their order"
	case m.Shape == history.Accounts && a.F == history.Increment:
		return "which accounts a transfer changes"
	}
	return ""
}

// lastAcknowledgedRead returns the single read that returned last, or nil.
func lastAcknowledgedRead(h *history.History) (last *history.Op) {
	for i := range h.Ops {
		if op := &h.Ops[i]; op.Outcome == history.OK && len(op.Actions) == 1 && op.Actions[0].F == history.Read && (last == nil || op.Return > last.Return) {
			last = op
		}
	}
	return last
}

// lastAcknowledgedReads returns the single read of each key that returned last.
func lastAcknowledgedReads(h *history.History) map[string]*history.Op {
	last := map[string]*history.Op{}
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Outcome != history.OK || len(op.Actions) != 1 || op.Actions[0].F != history.Read {
			continue
		}
		if key := op.Actions[0].Key; last[key] == nil || op.Return > last[key].Return {
			last[key] = op
		}
	}
	return last
}
