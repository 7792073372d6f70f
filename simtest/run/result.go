package run

import (
	"simulacrum/checker"
	"simulacrum/internal/verdict/figures"
	"simulacrum/internal/verdict/report"
	"simulacrum/sim/space"
	"simulacrum/simtest/measure"
	"simulacrum/simtest/spec"
)

// Result is what one run gave. Its JSON form is the output of -json and what a
// sweep keeps.
type Result struct {
	Scenario   string           `json:"scenario"`
	Seed       uint64           `json:"seed"`
	Exit       int              `json:"exit"`
	Outcome    string           `json:"outcome"`
	Topology   string           `json:"topology,omitempty"`
	Nodes      int              `json:"nodes,omitempty"`
	Regions    int              `json:"regions,omitempty"`
	Clients    int              `json:"clients,omitempty"`
	RoundTrips []RoundTrip      `json:"round_trips,omitempty"`
	Faults     []FaultCount     `json:"faults,omitempty"`
	Operations []OpCount        `json:"operations,omitempty"`
	Latency    *figures.Latency `json:"latency,omitempty"` // nil: no request was answered
	Figures    *figures.Figures `json:"figures,omitempty"`
	Ranges     []EventCount     `json:"range_events,omitempty"`        // of every kind that there is
	Flows      *Flows           `json:"distributed_queries,omitempty"` // nil: there were none
	Verdicts   []Verdict        `json:"verdicts,omitempty"`
	Unreached  []string         `json:"probes_never_reached,omitempty"`
	// NoCoverage is set if Unreached leaves out probes of the catalog's coverage sections.
	NoCoverage bool     `json:"no_coverage,omitempty"`
	Probes     int      `json:"probes,omitempty"` // in total; 0: the run broke down and reported none
	Cut        bool     `json:"cut,omitempty"`    // stopped before its end
	Notes      []string `json:"notes,omitempty"`  // what a reader must know to read the rest
	Events     uint64   `json:"events"`
	Virtual    int64    `json:"virtual_ns"`
	Wall       int64    `json:"wall_ns"`
	Trace      string   `json:"trace,omitempty"` // 16 hexadecimal digits, or NoTrace
	Files      []string `json:"files,omitempty"`
	Why        []string `json:"why,omitempty"`
	Inspection string   `json:"inspection,omitempty"` // of the node that -inspect names
	Leads      []Lead   `json:"leads,omitempty"`      // of the first example of each violation
	Internal   string   `json:"internal,omitempty"`   // internal error, with its stack
	Unwritten  string   `json:"unwritten,omitempty"`  // why the run's files are missing: an internal error as well
	Difference string   `json:"difference,omitempty"` // between two runs of the seed

	// Warnings name what the run did not do as written, and what could mislead a reader.
	Warnings []string `json:"warnings,omitempty"`
	// Caveats are the warnings about what the run has not reached, or the user has waived. A sweep
	// prints those of all its runs.
	Caveats []string `json:"caveats,omitempty"`
	// Remarks cannot change the verdict, and are printed only with -details.
	Remarks []string `json:"remarks,omitempty"`
	// Doubts are the events that package recheck weighs before it calls a failure gone.
	Doubts []Doubt `json:"doubts,omitempty"`
	// Obligations are all that the user wrote for the run, each with its evidence.
	Obligations []Obligation `json:"obligations,omitempty"`
	// Conditions name the scenario's settings that need not change a run, and say why. They are set for
	// a request with Sample.
	Conditions []string `json:"conditional_settings,omitempty"`
	// Twice is set if the run was made a second time to compare the traces.
	Twice bool `json:"run_twice,omitempty"`
	// Sensitivity describes what the checks of histories could have found; see checker.Sensitivities.
	Sensitivity []string `json:"sensitivity,omitempty"`
	// Triage is set by simulate exec if the command or a check failed under faults.
	Triage *Triage `json:"triage,omitempty"`
	// FirstAnswer is when a request of the workload was first answered; 0: none was.
	FirstAnswer int64 `json:"first_answer_ns,omitempty"`
	// LostData names the tables and other data that were lost with the disks that the plan destroyed.
	LostData []string `json:"lost_data,omitempty"`
	// Story is what -story asked for.
	Story *report.Timeline `json:"story,omitempty"`
	// Stacks is what -stacks asked for.
	Stacks string `json:"stacks,omitempty"`
	// Goals are the assertions that some run of a sweep must satisfy. The count is 1 if this run did.
	Goals []EventCount `json:"goals,omitempty"`
	// Coverage is that of the guest programs that were built with coverage counters.
	Coverage Coverage `json:"coverage,omitempty"`
	// Spaces are the cells that the run has filled.
	Spaces []space.Counts `json:"spaces,omitempty"`
	// Explanation is what -explain found.
	Explanation *report.Explanation `json:"explanation,omitempty"`
	// Usage is set if the run failed because of a mistake in the user's input. Once returns it as its error.
	Usage *UsageError `json:"-"`
	// Measurements are set if the request asked for them and the run reached its end.
	Measurements *measure.Set `json:"measurements,omitempty"`

	// Design, Exposures and Permitted are the run's part of a sweep's analysis. Permitted counts the
	// anomalies that the system's guarantees allow.
	Design    *Design         `json:"design,omitempty"`
	Exposures []Exposure      `json:"exposures,omitempty"`
	Permitted []checker.Count `json:"permitted_anomalies,omitempty"`
	// Circumstances say what the run has put at risk, and Parameters with which bounds it was judged.
	Circumstances checker.Circumstances `json:"circumstances,omitzero"`
	Parameters    *Parameters           `json:"parameters,omitempty"`
	// Guarantees has "held", "violated", "undecided" or "untested" by name. Judge sets it.
	Guarantees map[string]string `json:"guarantees,omitempty"`
	// Findings are the anomalies that no earlier one explains, the earliest first. Judge sets them.
	Findings []Finding `json:"findings,omitempty"`
	// Timeline leads to the first finding. It is set if a full report was written.
	Timeline *report.Timeline `json:"timeline,omitempty"`
	// Sketch shows the violation that decides the exit code.
	Sketch *report.Sketch `json:"sketch,omitempty"`
	// Chart is set for a run that did not pass, if it has a history.
	Chart *report.LatencyChart `json:"latency_chart,omitempty"`

	// Origin is set if the run was stored.
	Origin *spec.Origin `json:"origin,omitempty"`
	// Replay describes how the replay of a stored run differs from that run, and the limits of its verdict.
	Replay string `json:"replay,omitempty"`
	// Lineage is set if a search has derived the run from that of another seed.
	Lineage *Lineage `json:"lineage,omitempty"`
	// Features are set if the request asked for them.
	Features []Feature `json:"-"`

	Spacing     uint64   `json:"-"` // events between two checkpoints
	Checkpoints []uint64 `json:"-"` // trace hashes
	Recorded    []Event  `json:"-"`
}

// Flows is what queries cost whose parts ran on several nodes.
type Flows struct {
	Parts       int64 `json:"parts"`
	Interrupted int64 `json:"interrupted"`
	Sent        int64 `json:"sent_bytes"` // between nodes
	Read        int64 `json:"read_bytes"` // on other nodes than the gateway: they would have been sent to it
}

// RoundTrip is between what bounds the round trip of two regions lies while no fault is in
// force; from a region to itself, that of two of its zones.
type RoundTrip struct {
	From    string `json:"from"`
	To      string `json:"to"`
	Min     int64  `json:"min_ns"`
	Max     int64  `json:"max_ns"`
	Assumed bool   `json:"assumed,omitempty"` // no distance of the two is known
}

// Lead names the event in which an operation of an example was answered: where to
// ask why.
type Lead struct {
	Op     int    `json:"op"`
	Answer uint64 `json:"answer"`
}

// FaultCount is one fault that the run's plan held. One without effects did
// nothing, which the report says.
type FaultCount struct {
	Kind    string `json:"kind"`
	Fault   string `json:"fault"`
	Effects int64  `json:"effects"`
	Unit    string `json:"unit,omitempty"`    // of the effects, such as "messages dropped"
	Nothing string `json:"nothing,omitempty"` // why there were none
	// Start is when it first began, or 0 if that is not known.
	Start int64 `json:"start_ns,omitempty"`
	// Lasted is the time from its first start to its last end.
	Lasted int64 `json:"lasted_ns,omitempty"`
	// Cut describes how the end of the fault window shortened it; "": it did not.
	Cut string `json:"cut,omitempty"`
}

// EventCount is how often something happened to ranges.
type EventCount struct {
	Kind   string `json:"kind"`
	Count  int64  `json:"count"`
	Wanted bool   `json:"wanted,omitempty"` // the scenario is there to have some
	// Always is set for an Always assertion, which a sweep of any size must reach.
	Always bool `json:"always,omitempty"`
	// Check names the check that needs a goal. It is empty for the assertions of a program.
	Check string `json:"check,omitempty"`
}

// OpCount counts the operations of one kind by outcome.
type OpCount = figures.Operations

// Verdict is the finding of one check.
type Verdict struct {
	Check     string   `json:"check"`
	Verdict   string   `json:"verdict"` // one of the words below
	Liveness  bool     `json:"liveness,omitempty"`
	Unjudged  bool     `json:"unjudged,omitempty"` // ok, for there was nothing to judge
	Summary   string   `json:"summary,omitempty"`
	Confirmed string   `json:"confirmed,omitempty"` // the evidence that other code confirmed
	Details   []string `json:"details,omitempty"`   // of a violation, the first example explained
	Event     uint64   `json:"event,omitempty"`     // of a violation: in which the state first became wrong
	// Anomalies has at least one entry for a violation: see checker.Verdict.
	Anomalies []checker.Anomaly `json:"anomalies,omitempty"`
	// Sensitivity is set if a check of a history passed.
	Sensitivity *checker.Sensitivity `json:"sensitivity,omitempty"`
	// Consistency is set by the checks of consistency models.
	Consistency *checker.Consistency `json:"consistency,omitempty"`
	// Waits describes, for a liveness violation, what the tasks involved wait for and who holds it.
	Waits string `json:"waits,omitempty"`
	// Unlocated is set if the check knows no operation or time, so that Event is only the end of
	// the clients' work.
	Unlocated bool `json:"unlocated,omitempty"`
	// At is the time of Event, or 0 if that is not known.
	At int64 `json:"at_ns,omitempty"`
	// Ops are the operations of the first example. LastCorrect and Evidence are those of checker.Verdict.
	Ops         []int  `json:"ops,omitempty"`
	LastCorrect int64  `json:"last_correct_ns,omitempty"`
	Evidence    string `json:"evidence,omitempty"`
}

// The words of verdicts.
const (
	WordOK        = "ok"
	WordViolation = "violation"
	WordUnknown   = "unknown"
	WordVacuous   = "vacuous"
)

// Event is one executed event of a recorded window.
type Event struct {
	Number uint64
	Hash   uint64
	Text   string // on one line: time, cause, machine, label, notes
}

// NoTrace is the Trace of a run on real nodes.
const NoTrace = "none: a run on real nodes cannot be repeated exactly"

// ShowRemarks records the texts of the remarks that have not made the run unknown.
func (r *Result) ShowRemarks(all checker.Remarks, waived checker.Waivers) {
	warnings := all.Warnings(waived)
	r.Warnings, r.Caveats = append(r.Warnings, warnings...), append(r.Caveats, warnings...)
	r.Remarks = append(r.Remarks, all.Details()...)
}
