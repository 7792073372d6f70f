package report

import (
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/figures"
)

// Report is all that a page shows. Empty fields leave their section out or say
// that there was nothing.
type Report struct {
	// Title names the run for a person: "Crash loops under a register workload".
	Title string
	// Scenario is the name it is run by.
	Scenario string
	Seed     uint64
	// TraceHash identifies the run: two runs with the same are the same.
	TraceHash string
	// Build is the version of the code, and Started the wall time of the run as
	// text, if that should be on the page at all: it makes pages differ.
	Build, Started string
	// Events is the number of simulated events.
	Events uint64
	// SimTime is virtual time, WallTime what it took.
	SimTime, WallTime time.Duration
	Topology          []Node
	// RoundTrips is the matrix of round trips between regions, one row for each in the order
	// of the columns, and RoundTripsNote what else there is to say of it.
	RoundTrips     []RoundTrips
	RoundTripsNote string
	// Clients are the names of the endpoints that ask.
	Clients []string
	// ClientRegions maps clients to their regions, for the diagram.
	ClientRegions map[string]string
	// Figures are those of History. If they are nil, the page takes it for a history without faults or regions.
	Figures  *figures.Figures
	Verdicts []checker.Verdict
	// Judged replaces Verdicts as the evidence on guarantees, unless it is nil: see run.Result.JudgedVerdicts.
	Judged []checker.Verdict
	// Circumstances say what the run has put at risk; nil for a history that another test has recorded.
	Circumstances *checker.Circumstances
	History       *history.History
	Faults        []Fault
	Probes        []Probe
	Knobs         []Knob
	// Warnings name what the run did not do as written, and what could mislead a reader.
	Warnings []string
	// Reproduce is the command that runs this again.
	Reproduce string
	// View is the command that opens the run in the viewer; "" if there is none.
	View string
	// Plan is the content of plan.txt.
	Plan string
	// Trace is the content of trace.txt; nil leaves the file out.
	Trace []byte
	// Porcupine is the page of checker.Picture; nil leaves the file out.
	Porcupine []byte
	// PorcupineKey is the key that the picture shows.
	PorcupineKey string
	// Leads tell how operations came to their answers; examples show those of theirs.
	Leads []Lead
	// Places is where copies and leases were over time; nil if nobody looked.
	Places *Places
	// Skewed: clocks were out of bounds, where the database promises less.
	Skewed bool
	// Recorded names the file of a history that was not made by a run of ours. Then
	// nothing is known of faults, nodes, probes and knobs, and the page leaves their
	// sections out.
	Recorded string
	// Plain writes values in a text the way people do, if they are stored otherwise; nil:
	// they are not.
	Plain func(text string) string
	// Diagram is the space-time diagram; nil leaves the section out.
	Diagram *Diagram
	// Race is the race of an application that caused the violation. The page begins with it, and has no Diagram.
	Race *Sketch
	// Timeline leads to the earliest anomaly, with which the page then begins; nil leaves the section out.
	Timeline *Timeline
	// Explanation is shown after the verdict; nil leaves the section out.
	Explanation *Explanation
	// Files are those that somebody else writes into the same directory.
	Files []File
}

// File is a file beside the page, and what is in it.
type File struct{ Name, Doc string }

// RoundTrips are those between one region and all, such as "63-66 ms".
type RoundTrips struct {
	Region string
	To     []string
}

// Node is one machine of the cluster.
type Node struct {
	Name, Region string
	Zone         string // with the rack, if there is one: a/1
	// Note says what is special about it: "added at T+40s".
	Note string
}

// Fault is one fault of the run's plan.
type Fault struct {
	// Line is the fault as its plan prints it.
	Line string
	// Kind is its short name, such as "crash"; if empty, it is guessed from Line.
	Kind string
	// Family is process, power, network, clock, disk, topology, ranges or knobs; any
	// other is shown in grey.
	Family string
	// Effects counts what it did. A fault without effect proves nothing, and the
	// page says so.
	Effects int64
	// Harmless is set if it cannot have delayed the first answer, so that it does not end the start-up.
	Harmless bool
	// Nothing says why it had none.
	Nothing string
	// Cut describes how the end of the fault window shortened it; "": it did not.
	Cut string
	// Spells are the times for which it was in force, in order. A fault that never began
	// has none.
	Spells []Spell
}

// Spell is a time for which a fault was in force.
type Spell struct {
	// Targets are names of nodes, zones or regions; none means the whole cluster.
	Targets []string
	// Start and End are virtual ns; history.Never as End means that it never healed.
	Start, End int64
	Effects    int64
	// Missed is set if the fault affected none of its targets. Charts then leave the spell out.
	Missed bool
}

// Probe is a rare point of the code and how often the run reached it.
type Probe struct {
	Name  string
	Count int64
}

// Knob is a setting that this seed drew differently from its default.
type Knob struct {
	Name, Value, Default string
}

// span is the virtual time that the axes cover, in ns.
func (r *Report) span() int64 {
	end := int64(r.SimTime)
	if r.History != nil {
		for i := range r.History.Ops {
			op := &r.History.Ops[i]
			end = max(end, op.Call)
			if op.Return != history.Never {
				end = max(end, op.Return)
			}
		}
	}
	for _, f := range r.Faults {
		for _, s := range f.Spells {
			end = max(end, s.Start)
			if s.End != history.Never {
				end = max(end, s.End)
			}
		}
	}
	return max(end, 1)
}
