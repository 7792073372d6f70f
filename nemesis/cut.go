package nemesis

import (
	"fmt"
	"time"
)

// EarliestStart returns the time of a fault, or the earliest time at which a probe can start it.
func (f Fault) EarliestStart() time.Duration { return f.At.T + f.At.After + f.At.Delay }

// LastStart returns when the last repetition of a fault reaches its last target, if the first
// repetition starts at the given time.
func (f Fault) LastStart(topo Topology, start time.Duration) time.Duration {
	start += time.Duration(f.Times-1) * f.Every
	if f.Stagger > 0 {
		start += time.Duration(max(len(f.Targets(topo))-1, 0)) * f.Stagger
	}
	return start
}

// Cut describes what a fault window that ends at end takes from a fault that starts at start. It
// returns "" if the whole fault fits. A fault without a duration is meant to end with the window.
func (f Fault) Cut(topo Topology, start, end time.Duration) string {
	last := f.LastStart(topo, start)
	switch {
	case last < end && last+f.For <= end:
		return ""
	case start >= end:
		return "it never starts"
	case last == start:
		return fmt.Sprintf("it lasts %v instead of %v", (end - start).Round(time.Millisecond), f.For)
	case f.Times > 1 && start+time.Duration(f.Times-1)*f.Every >= end:
		return fmt.Sprintf("only %d of its %d repetitions start", len(f.spans(start, end)), f.Times)
	case last >= end:
		return "it does not reach all of its targets"
	}
	return fmt.Sprintf("its last part lasts %v instead of %v", (end - last).Round(time.Millisecond), f.For)
}

// Cut is Fault.Cut for the time at which the fault really started. It returns "" if it never did.
func (r Report) Cut(topo Topology, end time.Duration) string {
	if r.Done == 0 || kinds[r.Fault.Kind].until && r.Done == r.Fault.Times && r.End < end { // a probe can release a task early
		return ""
	}
	return r.Fault.Cut(topo, r.Start, end)
}
