// Package trial has the messages between the command change and its workers. They are lines of JSON: a worker
// writes a Hello, and then a Result for each Request.
package trial

import (
	"fmt"
	"strings"
	"time"

	"simulacrum/simtest/run"
)

// Hello describes a worker.
type Hello struct {
	Scenarios []Scenario // those of -scenario all
	UsedEarly bool       // see tap.UsedEarly
}

// Scenario is a built-in one.
type Scenario struct {
	Name string
	SQL  bool // its workload uses SQL
}

// Trial identifies a run.
type Trial struct {
	Scenario string
	Seed     uint64
	Strikes  []run.Strike
	Fork     *run.Fork
}

// String names the trial for a reader.
func (t Trial) String() string {
	text := fmt.Sprintf("seed %d of %s", t.Seed, t.Scenario)
	for _, s := range t.Strikes {
		text += fmt.Sprintf(", forked at T+%.3fs with faults at %s", s.At.Seconds(), s.Node)
	}
	return text
}

// Request asks for a run.
type Request struct {
	Trial
	// Old lists the hunks whose version of the base runs.
	Old []int
	// Limit is the processor time after which the run is cut; 0: none. Its safety is still judged.
	Limit time.Duration
	// Report, if not nil, asks for the report of a failing run.
	Report *ReportRequest
}

// ReportRequest describes the report of a failure.
type ReportRequest struct {
	Out    string
	Shrink time.Duration // of processor time
	Lines  []Line        // by decision
}

// Line is a changed line of code.
type Line struct{ Source, Code string }

// Result describes a run.
type Result struct {
	Exit    int
	Finding *run.Finding // the first one; nil if a run passes, or breaks down
	Problem string       // why it broke down
	Cut     bool         // by Request.Limit
	CPU     time.Duration
	// Trace is the hash of all events, and Checkpoints has one after each Spacing events.
	Trace       string
	Checkpoints []uint64
	Spacing     uint64
	// Entered lists the hunks whose functions were called.
	Entered []int
	// Triggers has the last visit of each decision between two checkpoints, in the order of the first visits.
	Triggers []Trigger
	Service  Service
	Report   *Report
}

// Failed reports whether the run has shown a bug.
func (r *Result) Failed() bool {
	return r.Exit != run.ExitOK && r.Exit != run.ExitUnknown && r.Exit != run.ExitVacuous
}

// FailsLike reports whether the run has the failure of another.
func (r *Result) FailsLike(other *Result) bool {
	if r.Finding == nil || other.Finding == nil {
		return r.Exit == other.Exit
	}
	return r.Finding.Exit == other.Finding.Exit && (r.Finding.Kind == other.Finding.Kind || r.Finding.Check == other.Finding.Check)
}

// Headline describes a failure in one line.
func (r *Result) Headline() string {
	if r.Finding == nil {
		line, _, _ := strings.Cut(r.Problem, "\n")
		return line
	}
	return r.Finding.Title + ": " + r.Finding.Message
}

// Trigger is a visit of a decision.
type Trigger struct {
	Decision int
	Visits   int // since the last checkpoint
	Event    uint64
	At       time.Duration
	Node     string
	Range    int64 // 0: none
}

// Service has the figures of a run's clients, and the cost of their requests.
type Service struct {
	Available float64 // in percent of the time
	Answered  float64 // requests
	Excused   float64 // seconds of the longest outage beyond its bound
	// Messages and Restarts, of transactions, are averages for an answered request.
	Messages, Restarts float64
}

// Report describes a failure, after it was shrunk.
type Report struct {
	Folder   string
	Shrunk   string // describes the shrunk run, or is ""
	Timeline string
	// ProofLines are the sources of the changed lines that ran for the operations of the proof.
	ProofLines []string
	Dialogue   string // the file of a draft, or ""
}
