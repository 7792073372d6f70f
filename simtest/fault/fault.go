package fault

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"simulacrum/nemesis"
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
	// LostCommitResponse closes the connection of the next SQL transaction that writes, after it
	// has committed. It has no target and no duration.
	LostCommitResponse Kind = "LostCommitResponse"
	// LostCommitRequest looks the same to the client, but the transaction is rolled back.
	LostCommitRequest Kind = "LostCommitRequest"
)

// verbs are the kinds in the grammar of plans and live sessions. A cut without a filter would replace
// an earlier one that is still waiting.
var verbs = map[Kind]string{
	Crash: "crash", PowerLoss: "power-loss", Partition: "partition isolate", Pause: "pause", ClockOffset: "clock-offset",
	LostCommitResponse: `cut after commit 1 matching "."`, LostCommitRequest: `cut before commit 1 matching "."`,
}

// AtCommit reports whether faults of this kind wait for a commit, instead of affecting nodes.
func (k Kind) AtCommit() bool { return k == LostCommitResponse || k == LostCommitRequest }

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
}

// Text returns the fault without its delay, as the command "simulate fault" takes it.
func (f Fault) Text() string {
	text := verbs[f.Kind]
	if !f.Kind.AtCommit() {
		text += " " + f.Target.String()
	}
	if f.For != 0 {
		text += " for " + f.For.String()
	}
	if f.By != 0 {
		text += " by=" + f.By.String()
	}
	return text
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
	return b.String() + "}"
}

// validate returns an error if the fault is invalid in every layout.
func (f Fault) validate() error {
	switch {
	case verbs[f.Kind] == "":
		return errors.New("unknown kind: use a constant such as fault.Crash")
	case min(f.After, f.For) < 0 || max(f.After, f.For, f.By.Abs()) > MaxDuration:
		return fmt.Errorf("use durations from 0 to %v", MaxDuration)
	case (f.Kind == ClockOffset) != (f.By != 0):
		return errors.New("set By for a ClockOffset, and for no other kind")
	case f.Kind.AtCommit() && (f.Target != Target{} || f.For != 0):
		return errors.New("it affects the next commit on any node: remove Target and For")
	case !f.Kind.AtCommit() && f.Target == Target{}:
		return errors.New("it needs a Target: use fault.Node, fault.Zone or fault.Region")
	}
	return nil
}
