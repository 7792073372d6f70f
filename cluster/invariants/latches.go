package invariants

import (
	"slices"

	"simulacrum/db/concurrency"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
)

// checkWriteIsLatched checks that a split or a merge would wait for a batch that writes. Both drain a
// range by latching all its keys, which do not include those below its range ID. A write without such
// a latch does harm only if it is in flight at that very moment.
func (w *Watcher) checkWriteIsLatched(r *replica.Replica, ba *kv.BatchRequest) {
	w.declared.Set(ba, hlc.Timestamp{})
	if !latchesRange(w.declared.Latches, r.Desc().Span()) {
		w.problem("r%d: %s writes without a latch for which a split or a merge of %s would wait", r.RangeID(), ba, r.Desc())
	}
}

// latchesRange reports whether a latch covers a key of the span, or a local key that belongs to one.
func latchesRange(latches []concurrency.Latch, span keys.Span) bool {
	overlaps := func(s keys.Span) bool {
		return slices.ContainsFunc(latches, func(l concurrency.Latch) bool { return l.Span.Overlaps(s) })
	}
	return overlaps(span) || overlaps(keys.RangeLocalSpan(span))
}
