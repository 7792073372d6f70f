package harness

import (
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/report"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
	"simulacrum/simtest/measure"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// System is a system under test.
type System interface {
	// Prepare makes the draws of the request's seed for a valid scenario, and builds or reads what
	// the run needs. An error is a mistake in the user's input.
	Prepare(s *spec.Scenario, q run.Request) (*Setup, error)
}

// Setup is a run that is ready to be executed, any number of times.
type Setup struct {
	*spec.Resolved
	// Build creates the machines in a new simulation. It starts nothing.
	Build func(*Run) (Deployment, error)
	// NarrateChanges, if set, is called before a run is repeated for a timeline. It reports the visits of changed code.
	NarrateChanges func(r *Run, emit func(report.TxnStep))

	// Network is the system's own configuration, to which the scenario's [network] is applied.
	Network network.Config
	// Epoch is the wall time at T+0, in nanoseconds since 1970. Zero selects the kernel's default.
	Epoch int64
	// Probes and KnownKnobs are all that the system has, for the report.
	Probes     []env.Probe
	KnownKnobs []*env.Knob
	// Events name what the deployment counts besides probes: see EventCounter.
	Events []string
	// EventPrefixes begin the names of further events, which cannot be listed before the run.
	EventPrefixes []string
	// Bounds returns the system's part of the bounds within which a search adds faults; nil: it only forks.
	Bounds func() nemesis.Bounds
	// FaultProbes are those of Probes that a wildcard can choose; nil: all.
	FaultProbes []env.Probe
	// RaceEvents are the events that races can cause; nil: the system does not support races.
	RaceEvents []nemesis.RaceEvent
	// Drain is how long operations in flight may take once the clients stop.
	Drain time.Duration
	// LivenessChecks name the verdicts that are about progress and not about safety.
	LivenessChecks []string
	// Inputs are the files that the run depends on, besides those of the scenario and the plan.
	Inputs []string
	// Scripts is the folder with the originals of the scenario's scripts, or "". Runner.Prepare sets it.
	Scripts string
	// Original is the user's test from which the run derives, with absolute paths, or nil if that is
	// unknown. Requested is the scenario before the draws of the seed. Runner.Prepare sets both.
	Original  *spec.Original
	Requested *spec.Scenario
	// Notes are shown with the result.
	Notes []string
	// ClaimsTwins is set if a half-broken node must do no more harm than a dead one.
	ClaimsTwins bool
	// OpenLoop is set if clients send requests at a given rate, however slowly they are answered.
	OpenLoop bool
	// Unrepeatable is set if the run takes live input, so that it cannot be executed again to
	// explain a violation.
	Unrepeatable bool
	// Real is set by a system that has honored Request.Real.
	Real bool
	// TwoBuilds is set by a system that has honored Request.From.
	TwoBuilds bool

	conditional []string     // for run.Result.Conditions
	origin      *spec.Origin // of the scenario's file
	isEdited    bool         // by -duration or -plan
	storedFile  string       // that file, if it is a stored run and this is its seed
}

// TriggerProbes returns the probes that drawn faults can wait for.
func (s *Setup) TriggerProbes() []env.Probe {
	if s.FaultProbes != nil {
		return s.FaultProbes
	}
	return append([]env.Probe{}, s.Probes...) // nil would allow all
}

// Pinned returns the run as a scenario with every draw made.
func (s *Setup) Pinned() *spec.Scenario { return s.Pin(s.Network) }

// Deployment is a system on the machines of one simulation.
type Deployment interface {
	// Target returns what the faults act on.
	Target() nemesis.Target
	// Start boots the nodes and the clients. Clients work until Run.Stopped is set.
	Start()
	// Finish runs the final operations with Run.While, after all faults have healed and the clients
	// have stopped. The deadline is the scenario's settle time after the call.
	Finish(deadline sim.Time)
	// Judge returns the system's verdicts. It may set the outcome's Deaths and Reporter. If the run
	// was cut, it makes only the checks that need no end.
	Judge(o *Outcome) []checker.Verdict
	// CloseDeployment releases resources outside of the simulation.
	CloseDeployment()
	// Stacks lists the goroutines of all running programs. It reports false if the system has no
	// programs. It must not change the course of the run.
	Stacks() (text string, ok bool)
	// DescribeWaits returns lines about locks, leases, quorums and the like. op is the operation
	// that makes no progress, or nil. It is called under Sim.Aside, in a repetition of the run that
	// ends afterwards.
	DescribeWaits(op *history.Op) []string
	// Counters returns, without changing the run, the current values of cumulative metrics, always in the same order. The
	// harness reports how much they grew during the window.
	Counters() []measure.Value
	// Measure adds the system's other metrics, after the final operations.
	Measure(*measure.Set)
}

// Driver is a Deployment that controls how virtual time passes, in order to look at its state
// between events or to take input from outside.
type Driver interface {
	// Work replaces the phase in which clients work until the scenario's duration.
	Work()
	// Drive takes the simulation to the given time by calls of Run.Step.
	Drive(to sim.Time)
}

// Reporter adds what only one system knows to the result and the report of a run.
type Reporter interface {
	// Explain sets the Event of those violations whose origin the system can find. It returns an
	// error if it executed the run again and got another trace.
	Explain(o *Outcome) error
	// Summarize adds to the result.
	Summarize(out *run.Result)
	// Report adds to the report and returns further files for its folder. It may change the pinned
	// scenario so that it names them.
	Report(page *report.Report, pinned *spec.Scenario) ([]File, error)
	// BatchName returns the kind under which operations with several actions are counted.
	BatchName() string
	// InjectedFaults returns the faults at statements, which the nemesis does not know.
	InjectedFaults() []report.Fault
	// Diagnose explains a violation in the terms of the system. -explain calls it on the original run,
	// before any other step. It may execute further simulations while hasTime returns true. folder is where the
	// files of Reporter.Report will be written if the diagnosis is complete.
	Diagnose(o *Outcome, folder string, hasTime func() bool) Diagnosis
}

// File is a file in the folder of a run.
type File struct {
	Name, Doc string
	Data      []byte // if empty, the file that an earlier run left is removed
	Private   bool   // only the owner may read it
}
