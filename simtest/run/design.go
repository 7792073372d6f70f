package run

import (
	"simulacrum/checker"
	"simulacrum/internal/verdict/figures"
	"simulacrum/internal/verdict/guarantee"
)

// Design describes what a run has tested.
type Design struct {
	// Doc is the scenario's own description.
	Doc string `json:"doc,omitempty"`
	// System names what was tested; "" for a user's code that is linked into the executable.
	System string `json:"system,omitempty"`
	// Version is that of the system, if it has one besides its commit.
	Version string `json:"version,omitempty"`
	// Application is set if the run tests a user's SQL, to which the database's probes do not matter.
	Application bool     `json:"application,omitempty"`
	Regions     []Region `json:"regions,omitempty"`
}

// Parameters are the bounds with which a run was judged, in nanoseconds. A zero one does not apply.
type Parameters struct {
	// Recovery is how soon requests had to succeed after all faults had healed.
	Recovery int64 `json:"recovery_bound_ns,omitempty"`
	// Failovers has the bounds of the faults whose failover was judged.
	Failovers []FailoverBound `json:"failover_bounds,omitempty"`
	// MaxOffset is the clock bound, and ClocksExceeded is set if the checks allowed for clocks beyond it.
	MaxOffset      int64 `json:"clock_bound_ns,omitempty"`
	ClocksExceeded bool  `json:"clock_bound_exceeded,omitempty"`
}

// FailoverBound is how long requests were allowed to wait after a kind of fault.
type FailoverBound struct {
	Kind  string `json:"kind"`
	Bound int64  `json:"bound_ns"`
}

// TestsApplication reports whether the run has tested a user's SQL.
func (r *Result) TestsApplication() bool { return r.Design != nil && r.Design.Application }

// Region is a part of a run's topology at its start.
type Region struct {
	Name    string `json:"name"`
	Zones   []Zone `json:"zones,omitempty"`
	Clients int    `json:"clients"`
}

// Zone is a part of a Region.
type Zone struct {
	Name  string `json:"name"`
	Nodes int    `json:"nodes"`
}

// Failure classifies faults by what an operator would say has happened.
type Failure string

// The failures. A loss counts only as the largest that fits it.
const (
	NodeLoss         Failure = "node loss"
	ZoneLoss         Failure = "zone loss"
	RegionLoss       Failure = "region loss"
	ClusterLoss      Failure = "total outage"
	Partition        Failure = "partitions"
	ClockFault       Failure = "clock faults"
	DiskFault        Failure = "disk faults"
	MembershipChange Failure = "membership changes"
	LinkFault        Failure = "bad links"
	Pause            Failure = "pauses"
	ClientFault      Failure = "client faults"
	OtherFault       Failure = "other faults"
)

// Exposure is what clients saw of one kind of failure in a run. It covers the faults of that kind
// that had an effect between the workload's first operation and the last one that was checked.
type Exposure struct {
	Failure Failure `json:"failure"`
	// First is when the first such fault began.
	First int64 `json:"first_ns,omitempty"`
	figures.Impact
	// AtRisk is set if the failure has met the work of the clients. Requests must have succeeded before
	// its end and after its start, and some before the run's faults had healed.
	AtRisk bool `json:"at_risk,omitempty"`
	// Survived is set if a write was acknowledged before such a fault, and read after it.
	Survived bool `json:"survived,omitempty"`
	// FailedOver is set if the failover after such a fault was judged.
	FailedOver bool `json:"failed_over,omitempty"`
}

// CheckerVerdicts returns the verdicts as package checker has them, without their explanations. A
// run that broke down or did not repeat gets an unknown one too, since its passes prove nothing.
func (r *Result) CheckerVerdicts() []checker.Verdict {
	verdicts := make([]checker.Verdict, len(r.Verdicts))
	for i, v := range r.Verdicts {
		valid, _ := checker.ParseValid(v.Verdict) // another word is unknown
		verdicts[i] = checker.Verdict{Check: v.Check, Valid: valid, Unjudged: v.Unjudged, Anomalies: v.Anomalies, Sensitivity: v.Sensitivity, Consistency: v.Consistency}
	}
	if r.Internal != "" || r.Difference != "" {
		verdicts = append(verdicts, checker.Verdict{Check: "internal", Valid: checker.Unknown})
	}
	return verdicts
}

// JudgedVerdicts returns CheckerVerdicts as evidence on guarantees. A test suite that fails has
// violated nothing if its triage blames the injected error or the delay, so that verdict is unknown.
func (r *Result) JudgedVerdicts() []checker.Verdict {
	verdicts := r.CheckerVerdicts()
	if r.Triage == nil || r.Triage.Class != ClassError && r.Triage.Class != ClassDelay {
		return verdicts
	}
	for i := range verdicts {
		if verdicts[i].Valid == checker.Violation {
			verdicts[i].Valid = checker.Unknown
		}
	}
	return verdicts
}

func (r *Result) guaranteeStates() (states map[string]string) {
	for _, j := range guarantee.Judge(r.JudgedVerdicts(), r.Circumstances).Judgments {
		if states == nil {
			states = map[string]string{}
		}
		states[j.Name] = j.State.String()
	}
	return states
}
