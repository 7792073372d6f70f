package harness

import (
	"fmt"
	"slices"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/availability"
	"simulacrum/internal/verdict/report"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/disk"
	"simulacrum/sim/env"
	"simulacrum/sim/space"
	"simulacrum/simtest/internal/aim"
	"simulacrum/simtest/measure"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// Outcome is a finished and judged run.
type Outcome struct {
	// Resolved has the times that the run ended with.
	*spec.Resolved
	Setup   *Setup
	Options Options

	History *history.History
	// Moments are the events of the history's operations, by id.
	Moments  []Moment
	Verdicts []checker.Verdict // in the order of importance to a reader
	Faults   []nemesis.Report
	Findings []sim.Finding
	Deaths   []string // processes that exited unexpectedly, and why
	Probes   []ProbeCount
	// Spaces are the cells that the run and its checks have filled.
	Spaces []space.Counts
	// PowerLosses are those that discarded something.
	PowerLosses []disk.Loss
	// UnreadKnobs were set or drawn, but no code read them.
	UnreadKnobs []string

	End sim.Time
	Cut bool // the run stopped early, and was judged only as far as a prefix allows
	// GaveUp names the checks that had no result on a run that was cut. Their verdicts say "not judged".
	GaveUp []string
	// StoppedAt is the last event before the clients were stopped; 0 if they were not.
	StoppedAt   uint64
	Events      uint64
	Hash        uint64
	Checkpoints []uint64
	Recorded    []sim.Event
	Why         func(event uint64) []sim.Event

	Inspection string // see Options.Inspect
	Stacks     string // see Options.Stacks

	// Explanation, if set before WriteReport or Conclude, is shown in the report after the verdict.
	Explanation *report.Explanation

	Measurements *measure.Set // see Options.Measure; nil if the run was cut

	Features []run.Feature // see Options.Features

	LostData []string    // see run.Result
	Triage   *run.Triage // likewise; it is set before Conclude, so that the report agrees with the result

	Reporter Reporter // nil if the system adds nothing

	copied    []string // notes on what Options.Copy and Options.Spans have written
	unlocated []string // the checks for whose violations Explain found no event

	trail      *aim.Trail // see SetTrail
	eventTimes []sim.Time
	eventTime  func(event uint64) sim.Time // see sim.Sim.TimeOf; nil if the caller has built the outcome

	reached map[string]int64 // how often each probe and event was reached
	ledger  *ledger

	// Suspects are the outages that twin runs must decide. A Deployment sets them in Judge.
	Suspects []availability.Suspect
	// Excused is the longest outage that exceeded its bound, and that faults excuse. A Deployment sets it too.
	Excused checker.Window
	// TwinEvents counts the events of those runs.
	TwinEvents uint64

	// Remarks are those that belong to no verdict. A Deployment adds them in Judge.
	Remarks checker.Remarks
}

// ProbeCount is how often a probe was reached.
type ProbeCount struct {
	Probe env.Probe
	Count int64
}

// Judge runs the checks on the run so far, and returns its outcome. The outcome is ok only if every
// obligation has evidence.
func (r *Run) Judge() *Outcome {
	o := &Outcome{
		Resolved: r.Resolved, Setup: r.setup, Options: r.opt, History: r.Recorder.History(), Moments: r.moments,
		Faults: r.Nemesis.Reports(), Findings: r.Sim.Findings(), End: r.Sim.Now(), Cut: r.Cut, StoppedAt: r.stoppedAt,
		Events: r.Sim.Events(), Hash: r.Sim.Hash(), Checkpoints: r.Sim.Checkpoints(), Recorded: r.Sim.Recorded(), Why: r.Sim.Why,
		ledger: newLedger(r.Scenario.Obligations()), eventTime: r.Sim.TimeOf,
	}
	o.recordFaults()
	// From here on the plan and the reports name the probes that wildcards have chosen.
	o.Plan = nemesis.Bound(o.Faults[:len(o.Plan.Faults)])
	for i := range o.Faults {
		o.Faults[i].Fault = o.Faults[i].Bound
	}
	if r.features != nil {
		o.Features = append(r.features.features, r.racePoints()...)
	}
	if machines, ok := r.Deployment.Target().(interface{ PowerLosses() []disk.Loss }); ok {
		o.PowerLosses = machines.PowerLosses()
	}
	for _, p := range r.setup.Probes {
		if !r.setup.Real {
			o.Probes = append(o.Probes, ProbeCount{p, r.Sim.ProbeCount(p)})
		}
	}
	for _, k := range r.Knobs {
		if !r.Sim.KnobsRead(k.Name) && !r.setup.Real {
			o.UnreadKnobs = append(o.UnreadKnobs, k.Name)
		}
	}
	o.Verdicts = append(o.judgeDataLoss(r.Deployment.Target()), judgePanics(o.Findings)...)
	recorded := o.History // the deployment may substitute a history of outside clients
	if o.Cut {
		o.Verdicts = append(o.Verdicts, r.judgePrefix(o)...)
	} else {
		own := r.Deployment.Judge(o)
		o.requireJudgment(own)
		o.Verdicts = append(o.Verdicts, own...)
		o.JudgeTwins()
	}
	if slo := r.Scenario.SLO; slo != nil && !o.Cut {
		o.Verdicts = append(o.Verdicts, o.judgeSLO(slo, r.windowEnd()))
		if len(slo.Latency) > 0 && !r.setup.OpenLoop {
			o.Remarks.Add(checker.ClosedLoop, closedLoopGap)
		}
	}
	o.reached, o.Spaces = r.countReached(), r.Sim.Spaces().Counts()
	if len(r.Scenario.Require) > 0 && !o.Cut && !r.setup.Real {
		o.Verdicts = append(o.Verdicts, o.judgeRequired())
	}
	o.Verdicts = append(o.Verdicts, judgeObligations(o.Obligations(), o.Verdicts)...)
	if len(recorded.Ops) > 0 {
		requests := o.requests()
		requests.History = recorded
		o.Verdicts = append(o.Verdicts, requests.Figures().Verdict())
	}
	o.Settle()
	return o
}

// Settle makes the run unknown if its remarks leave something unjudged. A run that was cut is vacuous at best.
func (o *Outcome) Settle() {
	if !o.Cut {
		o.Verdicts = checker.Settle(o.Verdicts, o.Remarks, o.Scenario.Waive)
	}
}

// LimitsCheck is the name of the verdict on what the simulator could not provide to a program.
const LimitsCheck = "limits"

// judgePrefix judges a run that was cut. Safety violations stand, since nothing that happens later
// can repair them. Liveness is not judged, and the run is vacuous at best.
func (r *Run) judgePrefix(o *Outcome) []checker.Verdict {
	const vacuity = "vacuity"
	o.History = checker.Prefix(o.History, int64(o.End))
	safety := slices.DeleteFunc(r.Deployment.Judge(o), func(v checker.Verdict) bool {
		return v.Check == vacuity || slices.Contains(r.setup.LivenessChecks, v.Check)
	})
	for _, v := range safety {
		if v.Valid == checker.Unknown {
			o.GaveUp = append(o.GaveUp, v.Check)
		}
	}
	judged := checker.OnPrefix(safety)
	if i := slices.IndexFunc(safety, func(v checker.Verdict) bool { return v.Check == LimitsCheck }); i >= 0 {
		judged[i] = safety[i] // if it is unknown, that is why the run was cut
	}
	summary := fmt.Sprintf("stopped at %s: the checks that need the end of the run were not made", o.End)
	return append([]checker.Verdict{{Check: vacuity, Valid: checker.Vacuous, Summary: summary}}, judged...)
}

// StartedFaults returns the reports of the plan's faults. For a run that was cut, it omits the
// faults whose time had not come.
func (o *Outcome) StartedFaults() []nemesis.Report {
	return slices.DeleteFunc(slices.Clone(o.Faults), func(f nemesis.Report) bool { return o.Cut && f.Done == 0 })
}
