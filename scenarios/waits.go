package scenarios

import (
	"slices"

	"simulacrum/checker"
	"simulacrum/checker/history"
	runs "simulacrum/simtest/run"
	"simulacrum/workloads/pgbench"
)

// judgeTimeouts adds the timeouts of a user's scripts that no fault explains to their verdicts.
func (x *run) judgeTimeouts(r *Result, all []checker.Verdict) {
	w, ok := x.workload.(*pgbench.Workload)
	if !ok {
		return
	}
	// The search for races holds connections with their locks, until the faults end.
	undisturbed := len(r.Faults) == 0 && !x.Scenario.races().Search
	healed := x.Healed
	if undisturbed {
		healed = 0
	}
	for i := range all {
		switch v := &all[i]; {
		case v.Check == "liveness":
			w.FailIfBlocked(v, healed, x.Liveness)
		case v.Check == "scripts" && undisturbed:
			w.FailOnOwnTimeout(v)
		}
	}
}

const (
	startupCaveat = "all faults ended before the first answer, so they tested only the start-up: start them later"
	noWorkCaveat  = "no request succeeded under the faults of a run, so it counts for no failure in the analysis"
)

// untestedFaults returns a caveat if the run had faults, and none of them put any work at risk.
func (r *Result) untestedFaults(exposures []runs.Exposure) string {
	switch {
	case r.faultsPrecedeFirstAnswer():
		return startupCaveat
	case r.Cut || len(exposures) == 0 || slices.ContainsFunc(exposures, func(x runs.Exposure) bool { return x.AtRisk }):
		return ""
	}
	return noWorkCaveat
}

// faultsPrecedeFirstAnswer reports whether the run had faults, and all ended before any request was answered.
func (r *Result) faultsPrecedeFirstAnswer() (found bool) {
	if r.History == nil || len(r.Injections) > 0 {
		return false
	}
	first := checker.FirstAnswer(r.History, nil)
	for _, f := range r.Faults {
		if f.Done == 0 {
			continue
		}
		for _, period := range f.Each() {
			// A fault without a duration may have a lasting effect.
			if period.End <= period.Start || int64(period.End) >= first {
				return false
			}
			found = true
		}
	}
	return found && first != history.Never
}
