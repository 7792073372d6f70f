package scenarios

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/cluster/invariants"
	"simulacrum/cluster/survey"
	"simulacrum/db/placement"
	"simulacrum/nemesis"
	"simulacrum/sim"
)

// onRequest is the reason of who did what another asked for.
const onRequest = "on request"

// Reason says why a range was divided, merged or moved, or its lease: what the survey saw of
// it, else what the store said that did it, else the fault that asked for it. "" if nobody
// tells.
func (r *Result) Reason(e survey.Event) string {
	if e.Reason != "" {
		return e.Reason
	}
	reason := ""
	for i := range r.Movements {
		if m := &r.Movements[i]; explains(m, e) {
			_, reason = Told(m)
		}
	}
	if reason != "" && reason != onRequest {
		return reason
	}
	for _, f := range r.Faults { // of several the last
		if f.Count > 0 && asksFor(f, e) {
			reason = onRequest + ": " + f.Fault.Unmarked().String()
		}
	}
	if reason == "" && (e.Kind == survey.KindSplit || e.Kind == survey.KindMerge) {
		return "unknown: the store crashed before it reported the reason"
	}
	return reason
}

// Told takes a movement apart: what was decided, and why.
func Told(m *invariants.Movement) (decision, reason string) {
	decision, reason, _ = strings.Cut(m.Decision, " (")
	return decision, strings.TrimSuffix(reason, ")")
}

// explains reports that an event, which happened since the look before it, came of a movement.
func explains(m *invariants.Movement, e survey.Event) bool {
	switch {
	case m.Action == placement.Split:
		return e.Kind == survey.KindSplit && m.Right == e.Range
	case m.Action == placement.Merge:
		return e.Kind == survey.KindMerge && m.Right == e.Range
	case m.Range != e.Range || e.Kind != survey.KindLease && (e.Kind != survey.KindCopy || m.Action == placement.TransferLease):
		return false
	}
	return m.At >= e.At.Add(-lookEvery) && m.At.Add(-m.Took) <= e.At
}

// askedFor is how long after a fault asked for something it may still come of that: copies
// have to be carried first.
const askedFor = 20 * time.Second

// asksFor reports that an event may have come of a fault.
func asksFor(f nemesis.Report, e survey.Event) bool {
	kinds := map[string][]nemesis.Kind{
		survey.KindSplit: {nemesis.SplitRange},
		survey.KindMerge: {nemesis.MergeRanges},
		survey.KindCopy:  {nemesis.MoveReplica, nemesis.ScatterRange},
		survey.KindLease: {nemesis.LeaseTransfer, nemesis.MoveReplica, nemesis.ScatterRange},
	}
	who := f.Fault.Who[0]
	named := slices.ContainsFunc(who, func(w string) bool { return strings.Trim(w, "0123456789") == "r" })
	last := f.Start + time.Duration(f.Done-1)*f.Fault.Every
	return slices.Contains(kinds[e.Kind], f.Fault.Kind) && sim.Time(f.Start) <= e.At && e.At <= sim.Time(last+askedFor) &&
		(!named || e.Kind == survey.KindSplit || e.Kind == survey.KindMerge || slices.Contains(who, fmt.Sprint("r", e.Range)))
}
