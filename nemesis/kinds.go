package nemesis

import (
	"fmt"
	"slices"
	"strings"
)

// Kind is what a fault does.
type Kind uint8

// Family groups kinds by what they break.
type Family uint8

// The families. Clients is the process family, done to clients; Ranges are the
// parts into which the system cuts its data, and who serves them; Membership, called
// topology, is which nodes there are, and where copies of the data stand.
const (
	Process Family = iota
	Power
	Network
	Clock
	Disk
	Clients
	Ranges
	Membership
	NumFamilies
)

// String is the name that scenario files use.
func (f Family) String() string {
	return [...]string{"process", "power", "network", "clock", "disk", "clients", "ranges", "topology"}[f]
}

// ParseFamily is the inverse of Family.String.
func ParseFamily(s string) (Family, error) {
	for f := range NumFamilies {
		if f.String() == s {
			return f, nil
		}
	}
	return 0, fmt.Errorf("unknown fault family %q: use process, power, network, clock, disk, clients, ranges or topology", s)
}

const many = 1 << 20

// String is the word in a plan's line.
func (k Kind) String() string { return kinds[k].name }

// Family is what the kind breaks.
func (k Kind) Family() Family { return kinds[k].family }

// Doc says what happens, in a few words.
func (k Kind) Doc() string { return kinds[k].doc }

// Example is a line of a plan, without its time, that has all that the kind takes.
func (k Kind) Example() string {
	info, who := kinds[k], "n2"
	switch {
	case k == Partition:
		who = "halves n1,n2|n3,c1"
	case k == HoldTask:
		return "hold for 4s"
	case k == Race:
		return "race for 4s event=crash linger=100ms"
	case k == AddNode:
		who = "n10,n11"
	case k == Configure:
		who = "region:us-east"
	case info.asks:
		who = "r3"
	case info.max > 1:
		who = "n1|n2,n3"
	case strings.Contains(info.params, "stagger"):
		who = "n2,n3"
	}
	line := info.name + " " + who
	if info.lasting {
		line += " for 4s"
	}
	for _, p := range params {
		if slices.Contains(strings.Fields(info.params), p.name) {
			line += " " + p.name + "=" + p.sample
		}
	}
	return line
}

// Kinds lists the kinds that their families draw, in order. See also AllKinds.
func Kinds() []Kind {
	all := make([]Kind, Upgrade)
	for i := range all {
		all[i] = Kind(i)
	}
	return all
}

// AllKinds returns Kinds, followed by the kinds that are drawn only on request.
func AllKinds() []Kind {
	return slices.Concat(Kinds(), []Kind{Upgrade}, sectorKinds[:], schedulerKinds[:], []Kind{Finalize})
}

// Corrupts reports whether a fault of this kind can destroy data that a disk has acknowledged.
// The budget counts such a disk as lost.
func (k Kind) Corrupts() bool { return k == BitRot || slices.Contains(sectorKinds[:], k) }

// DrawnIn reports whether a family draws faults of the kind. Clients crash and pause.
func (k Kind) DrawnIn(family Family) bool {
	return k.Family() == family || family == Clients && (k == Crash || k == Pause)
}

// SimulatedOnly returns "" if signals, a clock offset or a proxy can do the fault to real processes.
// Otherwise it returns what needs the simulator: the fault's kind, or its aim.
func (f Fault) SimulatedOnly() string {
	switch f.Kind {
	case Crash, CleanStop, Pause, DrainNode, AddNode, Partition, Degrade, Reset, ClockStep, ClockOffset, ClockStrobe:
		if f.At.Probe != "" || f.hasRoles() {
			return "aimed at a probe or role"
		}
		return ""
	}
	return f.Kind.String()
}
