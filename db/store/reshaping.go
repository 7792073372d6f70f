package store

import (
	"fmt"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/placement"
	"simulacrum/db/replica"
)

// reshaping is a split or a merge under way. It becomes a Movement when its outcome is known,
// so that a reader learns why there is a range, or is none any more.
type reshaping struct {
	a     *allocator
	m     Movement
	began time.Duration // Mono
	// spread is set if a split was requested or separates two parts of the layout. Ranges that are
	// split for size or load are too large to be moved merely because they are new.
	spread bool
}

// reshape begins to tell of a split or merge of r; without a reason somebody has asked for it.
func (s *Store) reshape(r *replica.Replica, what placement.Action, why *placement.Reason) *reshaping {
	decision := fmt.Sprintf("r%d: %s (on request)", r.RangeID(), what)
	if why != nil {
		decision = placement.Decision{Range: r.RangeID(), Action: what, Reason: *why}.String()
	}
	x := s.allocator.reshape(r.RangeID(), what, decision)
	x.spread = why == nil || why.Cause == placement.Parted
	return x
}

// reshape takes no reading from the clock: to be told of must not change what happens.
func (a *allocator) reshape(id kv.RangeID, what placement.Action, decision string) *reshaping {
	at := a.clock.Present()
	return &reshaping{a: a, m: Movement{At: at, Range: id, Action: what, Decision: decision, Outcome: "done"}, began: a.p.Mono()}
}

// end notes the outcome. The log, which is a part of the trace, does not need it.
func (x *reshaping) end(right kv.RangeID, err *kv.Error) {
	x.m.Right, x.m.Took = right, x.a.p.Mono()-x.began
	if err != nil {
		x.m.Outcome = err.Error()
	}
	x.a.tell(x.m)
}
