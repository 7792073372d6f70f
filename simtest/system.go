package simtest

import (
	"fmt"
	"regexp"
	"time"

	"pgregory.net/rapid"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/nemesis"
	"simulacrum/sim/disk"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
	"simulacrum/simtest/fault"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
	"simulacrum/simtest/world"
)

// System is a distributed system under test, and the clients that use it. It needs Name, Node, and Client or Monitor; the zero values
// of all others are sensible.
type System struct {
	// Name is what commands call it: lower-case letters, digits and dashes.
	Name string
	// Doc says in a line what is tested, for -list and the report.
	Doc string

	// Regions are where its machines stand. Nodes are n1, n2 and so on in their order, clients c1, c2 and so on. None: one region
	// of three zones, with a node in each and four clients.
	Regions []Region
	// Network and Disk describe the links, and the disk of each node.
	Network network.Config
	Disk    disk.Config
	// Memory is what a node's process may account as held, in bytes; 0: no limit.
	Memory int64

	// Node is called for each incarnation of a node, in a task of its own. An error ends the process, which is started again a
	// second later; nil leaves it to its listeners, timers and tasks. What must outlive the process is in e.FS().
	// An error of Node or Client, or a call of Fatal, is a violation unless a fault explains it.
	Node func(t env.Task, e env.Env) error
	// Stop ends a node in order before its process ends, when a fault asks for that; nil: the process is killed.
	Stop func(t env.Task, e env.Env)
	// Client is called for each incarnation of a client. It works until c.Done().
	Client func(t env.Task, c *Client) error
	// Probe reads and writes one key through c, recording the operations as Client does, and returns
	// nil if they succeeded. After the clients have stopped, it is retried for each key that has not
	// been both read and written since healing. nil: such keys are not judged for liveness.
	Probe func(t env.Task, c *Client, key string) error
	// Check judges the history; nil: each key is a linearizable register (checker.Registers).
	// If the run was stopped early, the history has Truncated set, and lacks the final operations.
	// After a pass it is called with corrupted copies of the history, and last with a correct copy.
	// If it accepts them all, the run is unknown. Only the first call can find a violation.
	Check func(h *history.History) []checker.Verdict
	// CheckOnce omits those further calls, for a Check with side effects such as failing a test.
	CheckOnce bool

	// Operator performs operations and compares the replicas; nil: there is none.
	Operator *Operator

	// Monitor returns what observes the programs of one run from the inside; nil: nothing does. A
	// system with a monitor needs no Client.
	Monitor func(*world.World) Monitor
	// Finished reports whether the nodes have done their work, which ends the run before its
	// duration; nil: they are servers, and never finish.
	Finished func(*world.World) bool

	// Duration is for how long clients work, in virtual time; 0: 30 s. Faults begin after a tenth of it, and heal after three
	// quarters.
	Duration time.Duration
	// Recovery is how long after all faults have healed each key must be served again; 0: 5 s.
	Recovery time.Duration
	// Failover is how soon a healthy, connected majority of the nodes must serve while a fault lasts;
	// 0: 15 s, or Recovery if that is more. If it is set, and four such bounds fit between the first and the
	// last fault, some seeds draw faults that outlast it.
	Failover time.Duration
	// Twin claims that a slow or partly cut node does no more harm than a dead one. Without it, a twin run
	// that shows the opposite only gives a remark.
	Twin bool
	// Faults are the families that a seed may draw; nil: all that any machine can have.
	Faults []nemesis.Family
	// Strength is how many faults there are and how hard, from 1 to 5; 0: 3.
	Strength int
	// MaxDown is how many nodes may be broken at one time; 0: all.
	MaxDown int
	// Damage has shell patterns for the files that seeds damage, permanently, on a minority of the nodes.
	Damage []string
	// Timeout is the system's own measure of a dead peer, about which lengths of faults are drawn; 0: 1 s.
	Timeout time.Duration
	// MaxOffset is how far apart the wall clocks may be; 0: 250 ms.
	MaxOffset time.Duration
	// Probes are the rare points in the system's code at which faults may come: see env.Process.Probe.
	Probes []env.Probe
	// Knobs are its tunables, which some seeds draw differently.
	Knobs []*env.Knob
	// Plan are faults that happen for every seed, beside those that it draws.
	Plan *nemesis.Plan
	// DrawFaults returns the faults of one case of Check, in place of those that the seed draws. They
	// count their delays from the start of the fault window. See fault.Sequences.
	DrawFaults func(t *rapid.T, l fault.Layout) []fault.Fault

	// Prepare is called before the first run, once for each; an error ends it as a mistake of the user's.
	Prepare func() error
	// PreparePatterns is called after Prepare, for each run, with the log lines, syncs and functions that
	// its plan waits for. An error is a mistake in the plan. nil: there is nothing to prepare.
	PreparePatterns func(nemesis.Patterns) error
	// PrepareRun is called after PreparePatterns, with the draws of the run's seed. An error is a mistake
	// in the scenario. nil: there is nothing to prepare.
	PrepareRun func(*harness.Setup) error
	// Configure is called with the scenario of a run before its machines start. It describes what
	// it has changed, which the result shows as remarks.
	Configure func(*world.World, *spec.Scenario) (changes []string)
	// Inputs returns the files that runs depend on, such as programs that Prepare has built. Sweeps
	// discard stored results when one of them changes. nil: there are none.
	Inputs func() ([]string, error)
	// File is the scenario file that describes the system, if there is one: -scenario accepts it.
	// Text is appended as a comment to the scenario that each run writes, unless SetScenario was called.
	File, Text string

	base *spec.Scenario // of SetScenario
}

// Monitor observes the programs of one run beyond what their clients see.
type Monitor interface {
	// Verdicts returns the results of its checks so far.
	Verdicts() []checker.Verdict
	// Goals returns the conditions that some run of a sweep must meet, each with the count 1 if this
	// run has met it.
	Goals() []run.EventCount
	// Stacks lists the goroutines of the programs that are running.
	Stacks() string
	// Coverage returns which code the programs have executed.
	Coverage() run.Coverage
	// Watch sets the patterns to count. It is called before any program starts.
	Watch(nemesis.Patterns)
	// Matches returns how often the probe of a watched pattern has been reached.
	Matches(env.Probe) int64
	// Conclude records the evidence of obligations, and the remarks on what was excused or left undecided.
	Conclude(*harness.Outcome)
	// Doubts returns run.Result.Doubts. It is called after Conclude.
	Doubts() []run.Doubt
	// MissingNode explains why some node has never started, or returns "".
	MissingNode() string
	// UnknownReply describes a reply that the clients could not take for a success or a failure, or returns "".
	UnknownReply() string
}

// Region is a place with some zones.
type Region struct {
	Name    string
	Zones   int // 0: 1
	Nodes   int // in each zone
	Clients int // in all of the region
	Spares  int // in each zone; they join by the fault add-node
}

var nameForm = regexp.MustCompile(`^[a-z][a-z0-9-]*$`)

// validScenario returns the system's scenario, or what is wrong with the system.
func (s *System) validScenario() (*spec.Scenario, error) {
	switch {
	case !nameForm.MatchString(s.Name):
		return nil, fmt.Errorf("simtest: invalid system name %q: use lower-case letters, digits and dashes, and start with a letter", s.Name)
	case s.Node == nil || s.Client == nil && s.Monitor == nil:
		return nil, fmt.Errorf("simtest: %s needs both a Node and a Client", s.Name)
	}
	if s.Operator != nil {
		if _, err := s.Operator.Validate(s.Probes); err != nil {
			return nil, fmt.Errorf("simtest: %s: %w", s.Name, err)
		}
	}
	sc := s.Scenario()
	if _, err := sc.Validate(); err != nil {
		return nil, fmt.Errorf("simtest: %s: %w", s.Name, err)
	}
	sc.WarnOfUnusedFields()
	return sc, nil
}
