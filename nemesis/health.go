package nemesis

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"
)

// Health is what the faults of a plan do to nodes and links during [From, To).
type Health struct {
	From, To time.Duration
	// Unhealthy are the endpoints that are down, paused or very slow, or whose disks fail.
	Unhealthy []string
	// Excuse names a fault under which no node can be expected to serve, or is "".
	Excuse string

	dead []cut
}

// Connected reports whether messages pass between two endpoints in both directions, without a long
// delay or heavy losses.
func (h *Health) Connected(a, b string) bool { return inTouch(h.dead, a, b) }

// AllConnected reports whether no link is broken.
func (h *Health) AllConnected() bool { return len(h.dead) == 0 }

// Health returns consecutive periods from time 0 on. The last one begins at m.End, has no faults and
// never ends. A fault that waits for a probe counts as always active, so the method is meant for the
// result of Happened. A node whose disk was replaced counts as healthy, although it has no replicas.
func (p *Plan) Health(m Model) []Health {
	m.Repair = 1
	var forces []force
	edges := []time.Duration{0, m.End}
	for _, f := range p.Faults {
		if !kinds[f.Kind].asks || f.Kind.cost().deposes {
			forces = append(forces, m.forces(f)...)
		}
	}
	for _, x := range forces {
		edges = append(edges, min(x.from, m.End), min(x.to, m.End))
	}
	slices.Sort(edges)
	edges = append(slices.Compact(edges), math.MaxInt64)
	all := make([]Health, len(edges)-1)
	for i := range all {
		h := &all[i]
		h.From, h.To = edges[i], edges[i+1]
		if h.From == m.End {
			break
		}
		var in []*force
		for j := range forces {
			if x := &forces[j]; x.from < h.To && h.From < x.to {
				in = append(in, x)
			}
		}
		h.Unhealthy, _ = m.out(in)
		h.dead, h.Excuse = append(deadOf(in), m.deadBySum(in)...), m.excuseForAll(in)
		if x := flapping(in, without(names(m.Topology.All()), h.Unhealthy)); x != nil && h.Excuse == "" {
			h.Excuse = fmt.Sprintf("%s every %v", x.Kind, x.Every)
		}
	}
	return all
}

// excuseForAll names one of these faults under which any request may wait, or returns "".
func (m Model) excuseForAll(in []*force) string {
	if skew := m.skew(in); skew > m.MaxOffset {
		return fmt.Sprintf("clocks were %v apart", skew.Round(time.Millisecond))
	}
	for _, x := range in {
		if kinds[x.Kind].asks {
			return fmt.Sprintf("%s every %v", x.Kind, x.Every)
		}
		if x.stalls() {
			return x.Kind.String()
		}
	}
	return ""
}

// Impact classifies a fault by the timers that a system needs to get over it.
type Impact uint8

// The impacts of faults.
const (
	// Announced faults need no failure detector. Examples are a drain, a lease transfer and a reset.
	Announced Impact = iota
	// Deposing faults replace a leader, which may take an election.
	Deposing
	// Exiting faults end processes, whose connections are then refused.
	Exiting
	// Silent faults disable nodes or links without notice.
	Silent
	// Hindering faults leave all nodes healthy, but may trigger a failure detector.
	Hindering
	// Unbounded faults hold or drop single requests, which no failover helps.
	Unbounded
)

// Disruption is one occurrence of a fault.
type Disruption struct {
	Kind Kind
	// Name is the kind and the targets, such as "power-loss region:us-east".
	Name string
	// Extent is "node", "nodes", "rack", "zone", "region", "links" or "ranges".
	Extent   string
	Nodes    []string
	From, To time.Duration
	Impact   Impact
	// Effective reports whether it affected any process, message or operation.
	Effective bool
	// Momentary is set if faults of its kind cannot outlast a failover.
	Momentary bool
	// SlowsOneNode is set if it only slows the disk or all links of a single node.
	SlowsOneNode bool
	// Delay is the most that it adds to the time of a message.
	Delay time.Duration
}

// StopsProcesses reports whether the fault ends or pauses the processes of its nodes.
func (d *Disruption) StopsProcesses() bool {
	return d.Impact == Exiting || d.Kind == PowerLoss || d.Kind == Pause
}

// Disables reports whether the fault takes nodes or links out of service.
func (d *Disruption) Disables() bool {
	return d.Impact == Exiting || d.Impact == Silent || d.Kind == DrainNode
}

// Disruptions returns each occurrence of a fault that can delay the nodes, in order of time.
func Disruptions(reports []Report, m Model) (all []Disruption) {
	outsiders := names(slices.Concat(m.Topology.Applications, m.Topology.Clients))
	for _, report := range reports {
		for _, each := range report.Each() {
			f := each.Fault
			nodes := without(f.Targets(m.Topology), outsiders)
			x := &force{Fault: f, who: m.Topology.group(f.Who[0], true)}
			if deadLinks := f.Kind.cost().deadLinks; deadLinks != nil {
				x.dead = deadLinks(m, *x)
			}
			if len(nodes) == 0 && !kinds[f.Kind].asks || f.Kind == Partition && !m.separatesNodes(x.dead) {
				continue
			}
			onlyDelays := f.Link == LinkFault{Delay: f.Link.Delay, Jitter: f.Link.Jitter}
			slows := f.Kind == SlowDisk || f.Kind == Degrade && onlyDelays
			all = append(all, Disruption{
				Kind: f.Kind, Name: f.shortName(), Extent: f.extent(nodes), Nodes: nodes, From: each.Start, To: max(each.Start, each.End),
				Impact: m.impact(x, nodes), Effective: each.Count > 0, Momentary: f.Kind.isMomentary(),
				SlowsOneNode: slows && len(nodes) == 1 && len(f.Who) == 1, Delay: f.Link.Delay + f.Link.Jitter,
			})
		}
	}
	slices.SortStableFunc(all, func(a, b Disruption) int { return int(min(max(a.From-b.From, -1), 1)) })
	return all
}

// isMomentary reports whether faults of the kind are short by nature. An upgrade is a restart, and a
// frozen clock soon exceeds the maximum offset.
func (k Kind) isMomentary() bool { return !kinds[k].lasting || k == Upgrade || k == ClockFreeze }

func (m Model) impact(x *force, nodes []string) Impact {
	switch c := x.Kind.cost(); {
	case c.stalls != nil:
		return Unbounded
	case x.Kind == DrainNode && len(nodes) == 1: // several may find no node for their leases
		return Announced
	case c == outage && x.Kind != PowerLoss:
		return Exiting
	case c.disables != nil && c.disables(x), m.separatesNodes(x.dead):
		return Silent
	case x.Times > 1 && x.Every < hopelessMoves: // each may interrupt the recovery from the last
		return Hindering
	case c.deposes:
		return Deposing
	case kinds[x.Kind].asks, x.Kind.Family() == Membership, x.Kind == Reset:
		return Announced
	}
	return Hindering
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
