package checker

import (
	"cmp"
	"slices"

	"simulacrum/checker/history"
)

// Circumstances say what a run has put at risk. A check can pass without them, but its guarantee
// then counts as not tested. The zero value stands for a run that risked nothing.
type Circumstances struct {
	// Concurrent is set if successful requests of two clients overlapped.
	Concurrent bool `json:"concurrent,omitempty"`
	// Faulted is set if a fault had an effect after the workload had begun.
	Faulted bool `json:"faulted,omitempty"`
	// FailedOver is set if a fault outlasted its bound while requests had to be served.
	FailedOver bool `json:"failed_over,omitempty"`
	// Survived is set if a write was acknowledged before a failure of the system, and read after it.
	Survived bool `json:"survived,omitempty"`
	// Replicated is set if a check has compared two replicas.
	Replicated bool `json:"replicated,omitempty"`
}

// Failover is a fault whose failover a check has compared with a bound. Times are virtual nanoseconds.
type Failover struct {
	Kind         string
	Start, Bound int64
}

// RecordedCircumstances returns those of a history that another test has recorded. Its faults are
// unknown, and its times may give only the order within each client. So any two clients count as
// concurrent, and any write that was read back counts for durability. h may be nil.
func RecordedCircumstances(h *history.History) Circumstances {
	if h == nil {
		return Circumstances{}
	}
	ofOtherClient := func(op history.Op) bool { return op.Client != h.Ops[0].Client }
	return Circumstances{Concurrent: slices.ContainsFunc(h.Ops, ofOtherClient), Survived: true}
}

// HasConcurrency reports whether successful requests of two clients of the workload overlapped.
func HasConcurrency(h *history.History) bool {
	var ops []*history.Op
	for i := range h.Ops {
		if op := &h.Ops[i]; op.Outcome == history.OK && op.Purpose == history.ForWorkload {
			ops = append(ops, op)
		}
	}
	slices.SortStableFunc(ops, func(a, b *history.Op) int { return cmp.Compare(a.Call, b.Call) })
	var latest *history.Op // of the earlier operations, the one that returned last
	for _, op := range ops {
		if latest != nil && op.Call < latest.Return && op.Client != latest.Client {
			return true
		}
		if latest == nil || op.Return > latest.Return {
			latest = op
		}
	}
	return false
}
