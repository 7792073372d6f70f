package explain

import (
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/sim"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/internal/decisive"
)

// minStopGap is the precision to which the time of stopping is bisected.
const minStopGap = 20 * time.Millisecond

// stopTimes locate a violation that only a check of the final state sees.
type stopTimes struct {
	// The check passes if the clients stop at passes, and fails if they stop at fails.
	passes, fails sim.Time
	// end is when the second of these runs ends. The damage may be done as late as that, by an
	// operation in flight or by background work.
	end sim.Time
}

func (s stopTimes) window(log *workLog) decisive.Window {
	return decisive.Window{From: log.lastEventBy(s.passes) + 1, To: log.lastEventBy(s.end)}
}

// bisectStop searches for the earliest time at which the clients can stop so that the check still
// fails. It returns false if the check fails however early they stop, or if the time is up.
func (f *forker) bisectStop(deadline time.Time) (s stopTimes, ok bool) {
	o := f.subject.outcome
	s = stopTimes{fails: f.subject.log.timeOf(o.StoppedAt), end: o.End}
	isViolation := func(v checker.Verdict) bool { return v.Check == f.anomaly.check && v.Valid == checker.Violation }
	for s.fails.Sub(s.passes) > minStopGap && f.hasTime(deadline) {
		mid := (s.passes + s.fails) / 2
		t, err := f.runRequest(f.request, harness.Options{StopAt: mid})
		switch {
		case err != nil || t.outcome == nil:
			return s, false
		case slices.ContainsFunc(t.outcome.Verdicts, isViolation):
			s.fails, s.end = mid, min(s.end, t.outcome.End)
		default:
			s.passes = mid
		}
	}
	return s, s.passes > 0
}
