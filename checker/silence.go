package checker

import (
	"cmp"
	"slices"

	"simulacrum/checker/history"
)

// Silence is the longest time, and when it began, in which operations of some clients were
// under way and none of them was answered. While nobody asks there is nothing to answer.
func Silence(h *history.History, of func(client string) bool) (length, from int64) {
	asked, answers := demand(h, of)
	for _, w := range asked {
		last := w.From
		for len(answers) > 0 && answers[0] <= w.To {
			if answers[0]-last > length {
				length, from = answers[0]-last, last
			}
			last, answers = answers[0], answers[1:]
		}
		if w.To-last > length {
			length, from = w.To-last, last
		}
	}
	return length, from
}

// demand returns the periods in which clients waited, joined across pauses shorter than patience,
// and the times of the answers. Both are sorted.
func demand(h *history.History, of func(client string) bool) (asked []Window, answers []int64) {
	asked, answers = requestsOf(h, func(op *history.Op) bool { return of(op.Client) }, Answered)
	n := 0
	for _, w := range asked {
		if n > 0 && w.From <= asked[n-1].To+patience {
			asked[n-1].To = max(asked[n-1].To, w.To)
			continue
		}
		asked[n] = w
		n++
	}
	return asked[:n], answers
}

// requestsOf returns the periods of the operations that include accepts, and the return times of
// those among them that answered accepts. Both are sorted.
func requestsOf(h *history.History, include, answered func(*history.Op) bool) (asked []Window, answers []int64) {
	again, end := map[string]int64{}, int64(0) // the last call of each client; the end of all
	for i := range h.Ops {
		op := &h.Ops[i]
		again[op.Client] = max(again[op.Client], op.Call)
		end = max(end, op.Call)
		if op.Return != history.Never {
			end = max(end, op.Return)
		}
	}
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Err == history.Undone || !include(op) {
			continue
		}
		w := Window{op.Call, op.Return}
		switch {
		case op.Return != history.Never:
		case again[op.Client] > op.Call: // the client died over it, and came back
			w.To = op.Call
		default:
			w.To = end
		}
		asked = append(asked, w)
		if answered(op) {
			answers = append(answers, op.Return)
		}
	}
	slices.Sort(answers)
	slices.SortFunc(asked, func(a, b Window) int { return cmp.Compare(a.From, b.From) })
	return asked, answers
}

// Answered reports that an operation had the answer that it asked for, if only that its
// condition does not hold.
func Answered(op *history.Op) bool {
	return op.Outcome == history.OK || op.Err == history.ConditionFailed
}
