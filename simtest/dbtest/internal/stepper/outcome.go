package stepper

import (
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/scenarios"
	"simulacrum/scenarios/outside"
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
	// Statements counts queries and changes of rows, and Commits the transactions that wrote.
	Statements, Commits int64
	// Cuts counts the connections that were closed at a commit, by the text of the fault.
	Cuts map[string]int
	// Effective has an element for each fault on nodes that has started. It is set if the fault had an effect.
	Effective []bool
	// Suspects describes the races and lost commits that may explain a failure of the application.
	Suspects string
}

// maxTimelines limits the lost commits in Outcome.Suspects.
const maxTimelines = 3

func (s *session) outcome(r *scenarios.Result, err error) *Outcome {
	if err != nil {
		return &Outcome{Err: err}
	}
	o := &Outcome{Verdicts: r.Verdicts, Caveats: r.Caveats(), Hash: r.Hash, End: time.Duration(r.End), Inputs: s.recorded, Cuts: map[string]int{}}
	o.Obligations = r.Outcome().Obligations()
	if s.counts != nil {
		o.Statements, o.Commits = s.counts.Statements, s.counts.Commits
	}
	for _, f := range r.Faults {
		o.Effective = append(o.Effective, f.Count > 0)
	}
	var timelines []string
	for _, in := range r.Injections {
		if in.Effects > 0 {
			o.Cuts[in.Fault.String()]++
			timelines = append(timelines, in.Timeline())
		}
	}
	o.Suspects = r.Suspects() + strings.Join(timelines[max(0, len(timelines)-maxTimelines):], "\n")
	return o
}
