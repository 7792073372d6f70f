package nemesis

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"
)

// Forever is later than any time of a run, and can be added to itself.
const Forever = time.Duration(math.MaxInt64 / 4)

// Impact classifies a fault by what it takes from a system.
type Impact uint8

// The impacts of faults.
const (
	// Announced faults need no failure detector. Examples are a lease transfer and a reset.
	Announced Impact = iota
	// Deposing faults replace a leader, which may take an election.
	Deposing
	// Exiting faults end processes.
	Exiting
	// Pausing faults freeze processes.
	Pausing
	// Delaying faults slow down or block the processors, disks or links of running processes.
	Delaying
	// Holding faults hold or drop single requests, which no failover helps.
	Holding
)

// Link is a set of directions between endpoints.
type Link struct{ From, To []string }

// Disruption is what one occurrence of a fault has really done.
type Disruption struct {
	Kind Kind
	// Name is the kind and the targets, such as "power-loss region:us-east".
	Name string
	// Extent is "node", "nodes", "rack", "zone", "region", "links" or "ranges".
	Extent   string
	From, To time.Duration
	Impact   Impact
	// It acts either on Endpoints or on Links. With neither, it acts on ranges.
	Endpoints []string
	Links     []Link
	// Delay is the longest that a message, a sync or a turn on the processor took under a Delaying fault.
	// It is Forever if one failed, or did not end.
	Delay time.Duration
	// Range is the ID of the range on which a held task worked, or 0.
	Range int64
}

// String returns the fault with its start.
func (d *Disruption) String() string { return d.Name + " at " + formatTime(d.From) }

// Disables reports whether the fault takes nodes or links out of service.
func (d *Disruption) Disables() bool {
	return d.Impact == Exiting || d.Impact == Pausing || d.Delay == Forever
}

// MayRestart reports whether the fault can end processes.
func (d *Disruption) MayRestart() bool {
	return d.Impact == Exiting || d.Delay == Forever && d.Links == nil && d.Kind != StallDisk
}

// Involves reports whether the fault acts on an endpoint, or on one of its links.
func (d *Disruption) Involves(name string) bool {
	return slices.Contains(d.Endpoints, name) || slices.ContainsFunc(d.Links, func(l Link) bool {
		return slices.Contains(l.From, name) || slices.Contains(l.To, name)
	})
}

// Disruptions returns the occurrences of faults that had an effect, in order of time. A race is a hold,
// and each crash or partition that it has caused.
func Disruptions(reports []Report, m Model) (all []Disruption) {
	for _, report := range reports {
		for _, each := range report.Each() {
			// A fault on a process that is down already has no effect, but keeps it down.
			keepsDown := each.Fault.Kind.cost() == outage || each.Fault.Kind == Pause
			if each.Count > 0 || keepsDown || each.Fault.Kind == Race || each.Fault.Kind == Decommission {
				all = append(all, m.disruption(each))
			}
			for _, caused := range each.Hits[0].caused {
				caused.End = min(caused.End, each.End)
				all = append(all, m.disruption(caused))
			}
		}
	}
	all = append(all, m.skews(Happened(reports))...)
	slices.SortStableFunc(all, func(a, b Disruption) int { return cmp.Compare(a.From, b.From) })
	return all
}

// disruption describes a report of one occurrence.
func (m Model) disruption(r Report) Disruption {
	f, hit := r.Fault, r.Hits[0]
	x := force{Fault: f, who: m.Topology.group(f.Who[0], f.Kind.Family() == Network)}
	d := Disruption{Kind: f.Kind, Name: f.shortName(), From: r.Start, To: max(r.Start, r.End), Endpoints: x.who, Range: hit.rangeID}
	d.Extent = f.extent(without(x.who, names(slices.Concat(m.Topology.Applications, m.Topology.Clients))))
	onLinks := func(cuts []cut, delay time.Duration) {
		d.Impact, d.Endpoints, d.Delay = Delaying, nil, delay
		for _, c := range cuts {
			d.Links = append(d.Links, Link{c.from, c.to})
		}
	}
	switch k := f.Kind; {
	case k == LoseDisk, k == Decommission:
		d.Impact, d.To = Exiting, Forever
	case k.cost() == outage, k == ReplaceNode:
		d.Impact = Exiting
	case k == Pause:
		d.Impact = Pausing
	case k == Partition:
		onLinks(f.cuts(m.Topology), Forever)
	case k == NeedSnapshot:
		onLinks(m.deadByIsolation(x), Forever)
	case k == Degrade: // a proxy between real processes measures nothing
		onLinks(m.degradedLinks(&x), max(hit.delay, f.Link.Delay+f.Link.Jitter))
	case k == SlowCPU, k == SlowDisk:
		d.Impact, d.Delay = Delaying, hit.delay
	case k.Family() == Disk, k.Corrupts():
		d.Impact, d.Delay = Delaying, Forever
	case k == Buggify && f.Rate == 0: // it is soon forced so rarely that only single requests wait
	case k.cost().stalls != nil:
		d.Impact = Holding
	case k.cost().deposes, k.Family() == Clock:
		d.Impact = Deposing
	}
	if kinds[f.Kind].asks || f.Kind == Reset {
		d.Endpoints = nil
	}
	return d
}

// skews returns the periods in which clocks were further apart than the maximum offset. No node can
// then be expected to serve, since it cannot know whose clock is wrong.
func (m Model) skews(happened *Plan) (all []Disruption) {
	m.spans(happened.forces(m), func(from, to time.Duration, in []*force) {
		skew := m.skew(in)
		switch n := len(all); {
		case skew <= m.MaxOffset:
		case n > 0 && all[n-1].To == from:
			all[n-1].To = to
		default:
			all = append(all, Disruption{Kind: ClockOffset, Name: fmt.Sprintf("clocks %v apart", skew.Round(time.Millisecond)), Extent: "nodes",
				From: from, To: to, Impact: Delaying, Endpoints: names(m.Topology.All()), Delay: Forever})
		}
	})
	return all
}

// shortName returns the kind, the shape and the targets of a fault.
func (f Fault) shortName() string {
	var groups []string
	for _, group := range f.Who {
		groups = append(groups, strings.Join(group, ","))
	}
	return strings.TrimSpace(f.Kind.String()+" "+f.Shape.String()) + " " + strings.Join(groups, "|")
}

func (f Fault) extent(nodes []string) string {
	switch {
	case kinds[f.Kind].asks:
		return "ranges"
	case f.Kind.Family() == Network && f.Shape != Isolate:
		return "links"
	}
	return sizeOf(f.Who[0], nodes)
}

// Delayer is an Effect that measures how much it delays.
type Delayer interface {
	// LongestDelay returns the longest time that an affected message or sync took. It is Forever if one was lost.
	LongestDelay() time.Duration
}

// longestDelay returns a function that reads the longest delay of the effects.
func longestDelay(effects []Effect) func() time.Duration {
	return func() (longest time.Duration) {
		for _, e := range effects {
			if d, ok := e.(Delayer); ok {
				longest = max(longest, min(d.LongestDelay(), Forever))
			}
		}
		return longest
	}
}

// sizeOf returns the extent of a group of a fault.
func sizeOf(who, nodes []string) string {
	switch {
	case len(who) == 1 && strings.HasPrefix(who[0], "region:"):
		return "region"
	case len(who) == 1 && strings.HasPrefix(who[0], "zone:"):
		return "zone"
	case len(who) == 1 && strings.HasPrefix(who[0], "rack:"):
		return "rack"
	case len(nodes) > 1:
		return "nodes"
	}
	return "node"
}
