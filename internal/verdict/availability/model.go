package availability

import (
	"math"
	"slices"
	"sort"
	"time"

	"simulacrum/nemesis"
)

// Forever is later than any time of a run, and can be added to itself.
const Forever = time.Duration(math.MaxInt64 / 4)

// Period is the virtual time [From, To).
type Period struct{ From, To time.Duration }

// Length returns the period's duration.
func (p Period) Length() time.Duration { return p.To - p.From }

func (p Period) contains(t time.Duration) bool { return p.From <= t && t < p.To }

// AppendPeriod adds a period to sorted ones, and joins it with the last if they touch.
func AppendPeriod(all []Period, p Period) []Period {
	if n := len(all); n > 0 && all[n-1].To >= p.From {
		all[n-1].To = max(all[n-1].To, p.To)
		return all
	}
	return append(all, p)
}

// periodAt returns the one of sorted, disjoint periods that contains t.
func periodAt(all []Period, t time.Duration) (p Period, found bool) {
	i := sort.Search(len(all), func(i int) bool { return all[i].To > t })
	if i == len(all) || all[i].From > t {
		return Period{}, false
	}
	return all[i], true
}

// Range is a set of keys that one group of voters replicates.
type Range struct {
	Name string
	// System marks a range that all others depend on.
	System bool
	// Idle marks a range that got no request, so that its outage excuses no client.
	Idle bool
	// Voters has its configurations. They overlap in a joint configuration, and where the time of a
	// change is not known exactly. Each of them then needs a majority.
	Voters []Voters
}

// Voters are the nodes that voted for a range during a period.
type Voters struct {
	Period
	Nodes []string
	// Absent are those whose replica could not vote, for example while it restarted after a fault.
	Absent []string
}

// Fault is an occurrence of a fault, with the time that the system may need for it.
type Fault struct {
	nemesis.Disruption
	// Failover and Rejoin are how long requests may wait after its start and after its end.
	Failover, Rejoin time.Duration
	// FirstUse is how long any later request may wait. An idle range notices a fault only then.
	FirstUse time.Duration
}

// over returns when the system must have got over the fault.
func (f *Fault) over() time.Duration { return max(f.From+f.Failover, f.To+f.Rejoin) }

// Model describes one run. Its fields must not change after the first call of a method.
type Model struct {
	Topology nemesis.Topology
	Health   []nemesis.Health
	Ranges   []*Range
	Faults   []Fault // in order of their start

	// Healed is when all faults ended.
	Healed time.Duration
	// Recovered, if not 0, ends a time after Healed in which no wait is late.
	Recovered time.Duration
	// Limit bounds a wait that is near no fault.
	Limit time.Duration
	// Suspect is how long after its failure a store receives no replicas.
	Suspect time.Duration
	// Resume bounds a wait that follows a time in which service was not due.
	Resume time.Duration
	// Brief is the length of a wait that is no sign of an outage.
	Brief time.Duration
	// RoundTrip is the longest between two nodes without faults.
	RoundTrip time.Duration

	// Direct is set for a system that does not route requests around a broken link.
	Direct bool
	// SystemPlaced is set if the user has placed the system ranges, and so chosen what they survive.
	SystemPlaced bool
	// Busy are the sorted periods in which requests of an operator were in progress.
	Busy []Period

	instants []*instant // one for each period in which neither the health nor any voters change
}

// The rules that excuse an outage.
const (
	unhealthyGateway = "the gateway was not healthy"
	noMajority       = "no majority of the voters was healthy and connected"
	unreachable      = "the gateway reached no voter of the majority"
	systemLost       = "a system range was out of reach, after a failure that no table was configured to survive"
	indirect         = "links between healthy members were broken, and the system need not route around them"
	operatorBusy     = "a request of the operator was in progress"
	unknownRange     = "the range did not exist"
)

// AnyGateway stands for the gateway of a client that can choose among all.
const AnyGateway = ""

// Excuse returns the rule under which a gateway need not be served by a range at a time. It returns
// "" if service is due.
func (m *Model) Excuse(r *Range, gateway string, at time.Duration) string {
	return m.during(Period{at, at + 1})[0].excuse(r, gateway)
}

// during returns the instants that overlap a period.
func (m *Model) during(p Period) []*instant {
	if m.instants == nil {
		m.divide()
	}
	first := sort.Search(len(m.instants), func(i int) bool { return m.instants[i].To > p.From })
	end := sort.Search(len(m.instants), func(i int) bool { return m.instants[i].From >= p.To })
	return m.instants[first:max(first, end)]
}

// divide splits the time wherever an input of the rule changes.
func (m *Model) divide() {
	edges := []time.Duration{0, Forever}
	for _, h := range m.Health {
		edges = append(edges, min(h.From, Forever))
	}
	for _, f := range m.Faults {
		edges = append(edges, f.From)
	}
	for _, p := range m.Busy {
		edges = append(edges, p.From, p.To)
	}
	var system []*Range
	for _, r := range m.Ranges {
		for _, v := range r.Voters {
			edges = append(edges, v.From, v.To)
		}
		if r.System {
			system = append(system, r)
		}
	}
	slices.Sort(edges)
	edges = slices.Compact(edges)
	health, nodes := m.Health, m.Topology.All()
	for i, from := range edges[:len(edges)-1] {
		for health[0].To <= from {
			health = health[1:]
		}
		m.instants = append(m.instants, &instant{Period: Period{from, edges[i+1]}, model: m, health: &health[0], nodes: nodes, system: system})
	}
}
