package metering

import (
	"bytes"
	"slices"
	"sort"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/cluster"
	"simulacrum/simtest/measure"
)

// AddRangeOutage adds measure.RangeOutage, for the ranges with which the cluster began.
func (m Meter) AddRangeOutage(s *measure.Set, h *history.History) {
	var splits [][]byte
	for _, d := range m.Cluster.Ranges() {
		if k := cluster.UserKey(d.StartKey); len(k) > 0 {
			splits = append(splits, k)
		}
	}
	if longest, ok := longestRangeOutage(h.Ops, splits, s.Window); ok {
		s.Add(measure.RangeOutage, longest.Seconds())
	}
}

// longestRangeOutage returns the longest time from a request in the window until the next answer from
// its range, or until the window's end if there is none. ok is false without such requests.
func longestRangeOutage(ops []history.Op, splits [][]byte, window measure.Period) (longest time.Duration, ok bool) {
	ranges := make([]struct{ calls, answers []int64 }, len(splits)+1)
	for i := range ops {
		op := &ops[i]
		if op.Stale { // followers serve it without a leaseholder
			continue
		}
		for _, a := range op.Actions {
			r := &ranges[sort.Search(len(splits), func(i int) bool { return bytes.Compare([]byte(a.Key), splits[i]) < 0 })]
			if window.Contains(op.Call) {
				r.calls = append(r.calls, op.Call)
			}
			if checker.Answered(op) {
				r.answers = append(r.answers, op.Return)
			}
		}
	}
	for _, r := range ranges {
		slices.Sort(r.answers)
		for _, call := range r.calls {
			served := int64(window.To)
			if i, _ := slices.BinarySearch(r.answers, call); i < len(r.answers) {
				served = r.answers[i]
			}
			longest = max(longest, time.Duration(served-call))
			ok = true
		}
	}
	return longest, ok
}
