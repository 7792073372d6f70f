package recorded

import (
	"slices"

	"simulacrum/checker/history"
)

// withClientOrder returns the history with each call delayed by a nanosecond that has the time of its
// client's previous return. The checks would take the two operations for concurrent.
//
// A call stays if any other operation returns at that time, since the delay would also order those
// two. It also stays if its client ever has several operations in flight. unordered counts the calls
// of sequential clients that have stayed.
func withClientOrder(h *history.History) (_ *history.History, unordered int) {
	previous, concurrent := map[string]*history.Op{}, map[string]bool{}
	returnsAt := map[int64]int{} // only the times of ties
	var ties []int
	for i := range h.Ops {
		op := &h.Ops[i]
		switch p := previous[op.Client]; {
		case p == nil || p.Outcome != history.OK:
		case op.Call < p.Return:
			concurrent[op.Client] = true
		case op.Call == p.Return:
			ties = append(ties, i)
			returnsAt[op.Call] = 0
		}
		previous[op.Client] = op
	}
	if ties == nil {
		return h, 0
	}
	for i := range h.Ops {
		if _, isTie := returnsAt[h.Ops[i].Return]; isTie {
			returnsAt[h.Ops[i].Return]++
		}
	}
	ordered := *h
	ordered.Ops = slices.Clone(h.Ops)
	for _, i := range ties {
		switch op := &ordered.Ops[i]; {
		case concurrent[op.Client]:
		case returnsAt[op.Call] == 1 && !sharesCall(h, i):
			op.Call++
		default:
			unordered++
		}
	}
	return &ordered, unordered
}

// sharesCall reports whether the next operation begins at the same time, so that a delay would
// break the order of the history.
func sharesCall(h *history.History, i int) bool {
	return i+1 < len(h.Ops) && h.Ops[i+1].Call == h.Ops[i].Call
}
