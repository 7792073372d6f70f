package repro

import "slices"

// Case is a wrong result that a workload has seen, with the statements that repeat it.
type Case struct {
	// Check is the name of the verdict that reports it.
	Check string
	// Gateway is the node that ran the statements, as a history names it: n2 or n2/1.
	Gateway string
	// Cluster, if set, replaces the cluster of the run.
	Cluster *Cluster
	// Setups are alternative ways to restore the state before the probe. The first one with which
	// the probe fails is used.
	Setups [][]string
	Probe  Probe
	// Kind is that of the original failure.
	Kind string
	// Stored is set if the workload can run the case again from its text.
	Stored *Stored
}

// Probe runs the statements that show a bug, and judges their results.
type Probe interface {
	// Run returns the failure, or nil. The session has executed setup.
	Run(s Session, setup []string) *Failure
	// Simplify calls accept with simpler probes, and continues from each one that is accepted. It
	// stops when more is false.
	Simplify(accept func(Probe) (accepted, more bool))
}

// Failure is a failed probe.
type Failure struct {
	// Kind is the same for failures that are likely to have the same cause.
	Kind string
	// Why is one line for people.
	Why   string
	Steps []Step
	// Assertion does not hold now, and holds on a correct database. It is empty if the last step
	// returned an internal error.
	Assertion string
	// Codes are the SQLSTATEs that steps returned, or return on a correct database.
	Codes []string
	// Depends limits how the setup may be reduced.
	Depends Dependency
}

// Dependency is the part of the setup that an assertion relies on. A reduction that removed it would
// yield a script that also fails on a correct database.
type Dependency int

// The dependencies.
const (
	// OnNothing is for assertions that hold for any schema and rows.
	OnNothing Dependency = iota
	// OnConstraints is for assertions that the rows of the queried tables obey their constraints.
	OnConstraints
	// OnRows is for assertions with constant rows that the probe does not recompute.
	OnRows
)

// KnownAnswer is a probe for a query whose ordered result is known.
type KnownAnswer struct {
	SQL string
	// Lines is the result in the form of Result.Lines.
	Lines []string
}

// KindKnownAnswer is the kind of the failures of KnownAnswer.
const KindKnownAnswer = "a query against its known result"

// Run implements Probe.
func (k KnownAnswer) Run(s Session, _ []string) *Failure {
	if r := s.Exec(k.SQL); r.Code != "" || slices.Equal(r.Lines(), k.Lines) {
		return nil
	}
	return &Failure{Kind: KindKnownAnswer, Why: KindKnownAnswer, Steps: []Step{{k.SQL, "got"}}, Assertion: "got = " + Literal(k.Lines) + " ordered", Depends: OnRows}
}

// Simplify implements Probe. Another query would have another result.
func (KnownAnswer) Simplify(func(Probe) (bool, bool)) {}
