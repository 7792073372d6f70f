package nemesis

import (
	"fmt"
	"slices"
	"time"

	"simulacrum/sim/env"
)

// All timers draw their tie-breaks from one stream, so one timer more or less reorders simultaneous
// events for the rest of the run. To confine an edit of a plan to the edited faults, the runner
// compares the plan with Options.Original. A removed fault still sets its timers but injects nothing,
// and an added fault has tie-breaks of its own.

// planEdit is how a fault differs from the original plan.
type planEdit uint8

const (
	unchanged planEdit = iota
	added
	removed
)

// independentTimers is implemented by a world whose timers can bypass the shared tie-breaks.
type independentTimers interface {
	AfterIndependent(d time.Duration, label, key string, fn func()) env.Timer
}

func newRunning(f Fault, edit planEdit) *running {
	return &running{Fault: f, report: Report{Fault: f, Bound: f}, wildcard: isWildcard(f.At.Probe), edit: edit}
}

// mergePlans returns the faults of plan in their order, and all faults to schedule: those of the
// original plan in their order, followed by the added ones. original may be nil.
func mergePlans(plan, original *Plan) (planned, all []*running) {
	for _, f := range plan.Faults {
		planned = append(planned, newRunning(f, unchanged))
	}
	if original == nil {
		return planned, slices.Clone(planned)
	}
	unmatched := map[string][]*running{} // looked up only
	for _, x := range planned {
		x.edit = added
		unmatched[x.Unmarked().String()] = append(unmatched[x.Unmarked().String()], x)
	}
	for _, f := range original.Faults {
		if same := unmatched[f.Unmarked().String()]; len(same) > 0 {
			same[0].edit = unchanged
			all, unmatched[f.Unmarked().String()] = append(all, same[0]), same[1:]
		} else if f.Kind != Race { // a race sets no timer before it takes effect
			all = append(all, newRunning(f, removed))
		}
	}
	for _, x := range planned {
		if x.edit == added {
			all = append(all, x)
		}
	}
	return planned, all
}

// faultTimer sets a timer that starts or heals a fault.
func (r *Runner) faultTimer(x *running, d time.Duration, fn func()) env.Timer {
	world, ok := r.world.(independentTimers)
	if x.edit != added || !ok {
		return r.after(d, fn)
	}
	// The key omits the trigger, whose text changes when a wildcard is bound.
	timer := world.AfterIndependent(d, "nemesis", fmt.Sprint(x.Kind, x.Who, d), fn)
	r.timers = append(r.timers, timer)
	return timer
}
