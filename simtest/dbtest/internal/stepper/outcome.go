package stepper

import (
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/internal/app/outside"
	"simulacrum/scenarios"
	"simulacrum/simtest/run"
)

// Outcome is a judged run. Unlike a scenarios.Result, it does not keep the cluster in memory.
type Outcome struct {
	Err         error // why the run could not be made; nothing else is set then
	Verdicts    []checker.Verdict
	Caveats     []string
	Obligations []run.Obligation
	Hash        uint64
	End         time.Duration
	Inputs      []outside.Input
	// Unjudged has the remarks that make the run unknown. Verdicts has no entry for them.
	Unjudged checker.Remarks
	// Statements, Commits and RowCommits are as in inject.Traffic.
	Statements, Commits, RowCommits int64
	// Effects has the time of each fault that had an effect, by its position among the inputs' faults.
	Effects map[int]Span
	// Suspects describes the races and faults that may explain a failure of the application.
	Suspects string
}

// Span is an interval of virtual time.
type Span struct{ Start, End time.Duration }

// Overlaps reports whether each span starts before the other ends.
func (s Span) Overlaps(other Span) bool { return s.Start < other.End && other.Start < s.End }

// maxTimelines limits the faults in Outcome.Suspects.
const maxTimelines = 3

// outcome extracts what a test needs of a finished run.
func (s *session) outcome(r *scenarios.Result, err error) *Outcome {
	if err != nil {
		return &Outcome{Err: err}
	}
	if search := r.RaceSearch().Search; search != nil {
		r.Verdicts = append(r.Verdicts, search.JudgeLostUpdates())
	}
	o := &Outcome{Verdicts: checker.Unsettle(r.Verdicts), Caveats: slices.Concat(r.Remarks().Warnings(r.Scenario.Waive), r.Remarks().Details()), Hash: r.Hash, End: time.Duration(r.End), Inputs: s.recorded, Effects: map[int]Span{}}
	o.Unjudged = r.Remarks().Unwaived(r.Scenario.Waive)
	o.Obligations = r.Outcome().Obligations()
	if t := s.traffic; t != nil {
		o.Statements, o.Commits, o.RowCommits = t.Statements, t.Commits, t.RowCommits
	}
	for _, start := range s.visitors.Starts() {
		if start.Report < 0 {
			o.Effects[start.Request] = Span{start.At, start.At}
		} else if report := r.Faults[start.Report]; report.Count > 0 {
			o.Effects[start.Request] = Span{start.At, start.At + report.End - report.Start}
		}
	}
	var timelines []string
	for _, in := range r.Injections {
		if in.Effects > 0 {
			timelines = append(timelines, in.Timeline())
		}
	}
	o.Suspects = r.Suspects() + strings.Join(timelines[max(0, len(timelines)-maxTimelines):], "\n")
	return o
}
