package experiment

import (
	"fmt"
	"slices"

	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
)

// objectives counts the runs of one scenario by their verdict on its [slo].
type objectives struct {
	Met       int `json:"met"`
	Missed    int `json:"missed"`
	NotJudged int `json:"not_judged"` // an objective covered no request, or the run was not conclusive
}

// with returns the counts with a run added. The counts are nil until a run has a verdict on [slo].
func (o *objectives) with(r *run.Result) *objectives {
	i := slices.IndexFunc(r.Verdicts, func(v run.Verdict) bool { return v.Check == harness.SLOCheck })
	if i < 0 {
		return o
	}
	var sum objectives
	if o != nil {
		sum = *o
	}
	switch v := r.Verdicts[i]; {
	case v.Verdict == run.WordOK && !v.Unjudged && isConclusive(r):
		sum.Met++
	case v.Verdict == run.WordViolation:
		sum.Missed++
	default:
		sum.NotJudged++
	}
	return &sum
}

// String returns the worst verdict, with the number of its seeds unless all have it.
func (o *objectives) String() string {
	if o == nil {
		return noValue
	}
	verdict, n, all := verdictMet, o.Met, o.Met+o.Missed+o.NotJudged
	if o.Missed > 0 {
		verdict, n = verdictMissed, o.Missed
	} else if o.NotJudged > 0 {
		verdict, n = verdictNotJudged, o.NotJudged
	}
	if n < all {
		return fmt.Sprintf("%s in %d of %d", verdict, n, all)
	}
	return verdict
}

// isConclusive reports whether a run reached a verdict and carried out its written faults.
func isConclusive(r *run.Result) bool {
	return slices.Contains([]int{run.ExitOK, run.ExitSafety, run.ExitLiveness}, r.Exit) && untested(r) == ""
}

// untested returns the first written fault that a run did not carry out, with the reason, or "".
func untested(r *run.Result) string {
	for _, ob := range r.Obligations {
		if isFault(ob) && ob.Status != run.StatusMet && ob.Status != run.StatusPartlyMet {
			return ob.String()
		}
	}
	return ""
}

func isFault(ob run.Obligation) bool { return ob.Kind == "fault" }
