package invariants

import (
	"math"
	"slices"

	"simulacrum/db/concurrency"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
)

// latchSample selects the batches whose latches are checked. Computing them allocates, and they follow
// mostly from the kind of request, so only a rare kind is checked every time.
type latchSample struct {
	points, spans [math.MaxUint8 + 1]int // the numbers of batches, by the method of their last request
	declared      concurrency.Request    // reused
}

const (
	// rareBatches is how many batches of each kind are all checked. Background work seldom sends more.
	rareBatches = 256
	// latchCheckInterval makes the cost of the later checks negligible.
	latchCheckInterval = 64
)

// selects counts a batch, and reports whether to check it.
func (s *latchSample) selects(ba *kv.BatchRequest) bool {
	last := ba.Requests[len(ba.Requests)-1]
	count := &s.spans[last.Method()]
	if last.Span().IsPoint() {
		count = &s.points[last.Method()]
	}
	*count++
	return *count <= rareBatches || *count%latchCheckInterval == 0
}

// checkWriteIsLatched checks that a split or a merge would wait for a batch that writes. Both drain a
// range by latching all its keys, which do not include those below its range ID. A write without such
// a latch does harm only if it is in flight at that very moment.
func (w *Watcher) checkWriteIsLatched(r *replica.Replica, ba *kv.BatchRequest) {
	if !w.latches.selects(ba) {
		return
	}
	w.latches.declared.Set(ba, hlc.Timestamp{})
	if !latchesRange(w.latches.declared.Latches, r.Desc().Span()) {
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
