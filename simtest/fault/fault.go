package fault

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"simulacrum/nemesis"
	"simulacrum/nemesis/faultspec"
)

// Kind is what a fault does.
type Kind string

const (
	// Crash kills the processes of the target, and restarts them when the fault ends.
	Crash Kind = "Crash"
	// PowerLoss is like Crash, but unsynced writes may be lost, and peers notice only by timeouts.
	PowerLoss Kind = "PowerLoss"
	// Partition cuts the target off from all others. A zone or region includes its clients.
	Partition Kind = "Partition"
	// Pause freezes the processes of the target while their clocks keep running.
	Pause Kind = "Pause"
	// ClockOffset shifts the wall clocks of the target by Fault.By.
	ClockOffset Kind = "ClockOffset"
	// LostCommitResponse closes the connection of a SQL transaction that writes, after it has
	// committed. Like the following kinds, it has no target.
	LostCommitResponse Kind = "LostCommitResponse"
	// LostCommitRequest looks the same to the client, but the transaction is rolled back.
	LostCommitRequest Kind = "LostCommitRequest"
	// LostResponse closes a connection at BeforeResponse or BetweenRows.
	LostResponse Kind = "LostResponse"
	// SerializationFailure returns the error 40001 at AtStatement or BeforeCommit.
	SerializationFailure Kind = "SerializationFailure"
	// AmbiguousCommit returns the error 40003 at AfterCommit or BeforeCommit.
	AmbiguousCommit Kind = "AmbiguousCommit"
	// DropIdle closes all connections that are outside a transaction.
	DropIdle Kind = "DropIdle"
	// Delay stalls one connection for Fault.For, at BeforeResponse, AtStatement or BetweenRows.
	Delay Kind = "Delay"
)

// Point is a kind of moment in the traffic of a SQL application.
type Point = faultspec.Point

// The points. A statement is a query or a change of rows.
const (
	AtStatement    = faultspec.AtStatement    // before a statement runs
	BeforeCommit   = faultspec.BeforeCommit   // of a transaction that writes or locks
	AfterCommit    = faultspec.AfterCommit    // it has taken effect, and the client does not know yet
	BeforeResponse = faultspec.BeforeResponse // to a statement or a commit
	BetweenRows    = faultspec.BetweenRows    // in the middle of a batch of two or more rows
)

var pointNames = map[Point]string{
	AtStatement: "AtStatement", BeforeCommit: "BeforeCommit", AfterCommit: "AfterCommit", BeforeResponse: "BeforeResponse", BetweenRows: "BetweenRows",
}

// Each kind is either a fault of the nemesis, or an action on connections.
var (
	nodeKinds = map[Kind]nemesis.Kind{
		Crash: nemesis.Crash, PowerLoss: nemesis.PowerLoss, Partition: nemesis.Partition, Pause: nemesis.Pause, ClockOffset: nemesis.ClockOffset,
	}
	actions = map[Kind]faultspec.Action{
		LostCommitResponse: faultspec.Cut, LostCommitRequest: faultspec.Cut, LostResponse: faultspec.Cut, Delay: faultspec.Delay,
		SerializationFailure: faultspec.SerializationFailure, AmbiguousCommit: faultspec.AmbiguousCommit, DropIdle: faultspec.DropIdle,
	}
)

// AtCommit reports whether faults of this kind can only happen at a commit.
func (k Kind) AtCommit() bool {
	return k == LostCommitResponse || k == LostCommitRequest || k == AmbiguousCommit
}

// OnNodes reports whether faults of this kind affect a Target, instead of connections.
func (k Kind) OnNodes() bool {
	_, ok := nodeKinds[k]
	return ok
}

// lasts reports whether faults of this kind have a duration.
func (k Kind) lasts() bool { return k.OnNodes() || k == Delay }

// points returns the points at which faults of this kind can begin. The first is the default.
func (k Kind) points() []Point {
	switch k {
	case LostCommitResponse:
		return []Point{AfterCommit}
	case LostCommitRequest:
		return []Point{BeforeCommit}
	case LostResponse:
		return []Point{BeforeResponse, BetweenRows}
	}
	return actions[k].Points()
}

// Target is a set of nodes.
type Target struct{ node, region, zone string }

// Node returns the target for one node. Nodes are named n1, n2 and so on, region by region.
func Node(name string) Target { return Target{node: name} }

// Zone returns the target for the nodes of a zone, such as Zone("us-east", "a").
func Zone(region, zone string) Target { return Target{region: region, zone: "/" + zone} }

// Region returns the target for the nodes of a region.
func Region(name string) Target { return Target{region: name} }

// String returns the target as plans name it.
func (t Target) String() string {
	switch {
	case t.zone != "":
		return "zone:" + t.region + t.zone
	case t.region != "":
		return "region:" + t.region
	}
	return t.node
}

// GoString returns the target as Go source.
func (t Target) GoString() string {
	switch {
	case t.zone != "":
		return fmt.Sprintf("fault.Zone(%q, %q)", t.region, t.zone[1:])
	case t.region != "":
		return fmt.Sprintf("fault.Region(%q)", t.region)
	}
	return fmt.Sprintf("fault.Node(%q)", t.node)
}

func (t Target) contains(p nemesis.Place) bool {
	return t == Node(p.Name) || t == Region(p.Region) || t == Zone(p.Region, p.Zone)
}

// MaxDuration limits each duration of a Fault.
const MaxDuration = 24 * time.Hour

// Fault is one fault.
type Fault struct {
	Kind   Kind
	Target Target
	// After delays the start, so that the fault can strike in the middle of later requests.
	After time.Duration
	// For is how long the fault lasts. Zero means until all faults heal.
	For time.Duration
	// By is the shift of a ClockOffset.
	By time.Duration

	// At makes the fault wait for a point in the application's traffic. By default, DropIdle and the
	// faults on nodes begin at once, and the others at the first point that their comment names.
	At Point
	// Nth counts the visits of that point, from the end of After. Zero means the first.
	Nth int
	// Of restricts the count to the statements or transactions with a name, as simulate exec prints
	// it: "UPDATE wallets; INSERT entries #1f03c2". The digest may be omitted.
	Of string
	// Matching restricts the count to those with a statement that matches a regular expression.
	Matching string
	// Queued makes a fault on nodes wait until the cluster survives it together with the other faults.
	Queued bool
}

// point returns At, or the default of the kind.
func (f Fault) point() Point { return cmp.Or(f.At, f.Kind.points()[0]) }

// Spec is a fault as the simulator carries it out. It is the same type as outside.FaultSpec.
type Spec = faultspec.Spec

// Spec returns the fault without After and Queued, as live.Session.Inject takes it. It returns an
// error if the fault is invalid in every layout.
func (f Fault) Spec() (Spec, error) {
	spec := faultspec.Spec{Action: actions[f.Kind], For: f.For}
	err := f.validate()
	if f.Kind.OnNodes() {
		spec = faultspec.OnCluster(f.onNodes())
	}
	spec.Point, spec.Of = f.point(), f.Of
	if spec.Point != faultspec.Immediately {
		spec.N = int64(max(f.Nth, 1))
	}
	if err == nil && f.Matching != "" {
		spec.Filter.Match = regexp.MustCompile(f.Matching)
	}
	return spec.Additional(), err
}

// onNodes converts a fault on nodes for the nemesis.
func (f Fault) onNodes() nemesis.Fault {
	n := nemesis.Fault{Kind: nodeKinds[f.Kind], Who: [][]string{{f.Target.String()}}, For: f.For, By: f.By, Times: 1}
	if f.Kind == Partition {
		n.Shape = nemesis.Isolate
	}
	return n
}

// Text returns a valid fault without After and Queued, as the command "simulate fault" takes it.
func (f Fault) Text() string {
	spec, _ := f.Spec() // Layout.Check reports the error
	return spec.String()
}

// GoString returns the fault as Go source.
func (f Fault) GoString() string {
	var b strings.Builder
	fmt.Fprintf(&b, "fault.Fault{Kind: fault.%s", f.Kind)
	if f.Target != (Target{}) {
		fmt.Fprintf(&b, ", Target: %#v", f.Target)
	}
	field := func(name string, d time.Duration) {
		switch {
		case d == 0:
		case d%time.Second == 0:
			fmt.Fprintf(&b, ", %s: %d * time.Second", name, d/time.Second)
		case d%time.Millisecond == 0:
			fmt.Fprintf(&b, ", %s: %d * time.Millisecond", name, d/time.Millisecond)
		default:
			fmt.Fprintf(&b, ", %s: %d", name, d)
		}
	}
	field("After", f.After)
	field("For", f.For)
	field("By", f.By)
	if f.At != "" {
		fmt.Fprintf(&b, ", At: fault.%s", cmp.Or(pointNames[f.At], fmt.Sprintf("Point(%q)", f.At)))
	}
	if f.Nth != 0 {
		fmt.Fprintf(&b, ", Nth: %d", f.Nth)
	}
	if f.Of != "" {
		fmt.Fprintf(&b, ", Of: %q", f.Of)
	}
	if f.Matching != "" {
		fmt.Fprintf(&b, ", Matching: %#q", f.Matching)
	}
	if f.Queued {
		b.WriteString(", Queued: true")
	}
	return b.String() + "}"
}

// validate returns an error if the fault is invalid in every layout.
func (f Fault) validate() error {
	switch {
	case !f.Kind.OnNodes() && actions[f.Kind] == "":
		return errors.New("unknown kind: use a constant such as fault.Crash")
	case min(f.After, f.For) < 0 || max(f.After, f.For, f.By.Abs()) > MaxDuration:
		return fmt.Errorf("use durations from 0 to %v", MaxDuration)
	case (f.Kind == ClockOffset) != (f.By != 0):
		return errors.New("set By for a ClockOffset, and for no other kind")
	case !f.Kind.OnNodes() && (f.Target != Target{} || f.Queued):
		return errors.New("it affects connections to any node: remove Target and Queued")
	case f.Kind.OnNodes() && f.Target == Target{}:
		return errors.New("it needs a Target: use fault.Node, fault.Zone or fault.Region")
	case !f.Kind.lasts() && f.For != 0:
		return errors.New("it has no duration: remove For")
	case f.Kind == Delay && f.For == 0:
		return errors.New("it needs a duration: set For")
	}
	return f.validatePlace()
}

// validatePlace checks the fields that place the fault in the traffic.
func (f Fault) validatePlace() error {
	counts := f.Nth != 0 || f.Of != "" || f.Matching != ""
	switch {
	case !slices.Contains(f.Kind.points(), f.point()):
		return fmt.Errorf("this kind begins at one of %q: change At", f.Kind.points())
	case f.Nth < 0:
		return errors.New("use an Nth from 1 up")
	case counts && f.point() == faultspec.Immediately:
		return errors.New("set At, since Nth, Of and Matching count the visits of a point")
	case f.Matching != "":
		_, err := regexp.Compile(f.Matching)
		return err
	}
	return nil
}
