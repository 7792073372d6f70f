package availability

import (
	"slices"
	"sort"
	"time"

	"simulacrum/checker"
	"simulacrum/nemesis"
)

// Forever is later than any time of a run.
const Forever = nemesis.Forever

// Period is the virtual time [From, To).
type Period struct{ From, To time.Duration }

// Length returns the period's duration.
func (p Period) Length() time.Duration { return p.To - p.From }

func (p Period) contains(t time.Duration) bool { return p.From <= t && t < p.To }

func (p Period) overlaps(o Period) bool { return p.From < o.To && o.From < p.To }

func periodOf(w checker.Window) Period { return Period{time.Duration(w.From), time.Duration(w.To)} }

// AppendPeriod adds a period to sorted ones, and joins it with the last if they touch.
func AppendPeriod(all []Period, p Period) []Period {
	if n := len(all); n > 0 && all[n-1].To >= p.From {
		all[n-1].To = max(all[n-1].To, p.To)
		return all
	}
	return append(all, p)
}

// Voters are the nodes that voted for a range during a period. Those of one range overlap in a joint
// configuration, and where the time of a change is not known exactly. Each then needs a majority.
type Voters struct {
	Period
	// Range is the range's ID, and Start and End are its keys. An empty End is beyond all keys.
	Range      int64
	Start, End string
	// System marks a range that all others depend on.
	System bool
	Nodes  []string
	// Absent are those whose disks were lost or had no space.
	Absent []string
}

func (v *Voters) hasKey(key string) bool { return v.Start <= key && (v.End == "" || key < v.End) }

// Timers are the times that a system needs. They come from its settings.
type Timers struct {
	// Request is how long a request may take if it meets no time-out. It adds to each of the next six.
	Request time.Duration
	// Election follows the removal of a leader, and Failover the loss of a node.
	Election, Failover time.Duration
	// Restart follows the start of a process, and Redial the repair of a link.
	Restart, Redial time.Duration
	// LostGateway and LostClient are how long the locks of a transaction outlive each. They are 0 without locks.
	LostGateway, LostClient time.Duration
	// Starvation is how long one client or one key may go unserved while others are served.
	Starvation time.Duration
	// RoundTrip is the longest between two nodes without faults.
	RoundTrip time.Duration
	// ClientTimeout is when clients give up, or 0.
	ClientTimeout time.Duration
}

// Bound returns how long an outage may last.
func (t Timers) Bound() time.Duration { return t.Failover + t.Request }

// A request takes up to requestSteps round trips or syncs in a row, and a failover as many again.
const requestSteps = 16

// Model describes one run. Its fields must not change after the first call of a method.
type Model struct {
	Timers
	Topology nemesis.Topology
	Faults   []nemesis.Disruption // in order of their start
	Voters   []Voters
	// KeyOf maps a key of the history to one of the ranges. If it is nil, each request needs all ranges.
	KeyOf func(string) string
	// Excused are the periods in which the scenario itself may keep any request waiting, such as the start-up.
	Excused []Period
	// Pauses are periods in which a client held locks between two statements. They may delay all requests
	// together, but excuse no starvation, since some client pauses at almost any time.
	Pauses []Period
	// Healed is when all faults ended, and End when the clients stopped.
	Healed, End time.Duration
	// MayRefuse is set if some members may refuse requests by design.
	MayRefuse bool
	// OnlyStarvation is set if the run has faults or delays that are not in Faults.
	OnlyStarvation bool

	instants []*instant // one for each period in which neither the faults nor any voters change
}

// during returns the instants that overlap a period.
func (m *Model) during(p Period) []*instant {
	if m.instants == nil {
		m.divide()
	}
	first := sort.Search(len(m.instants), func(i int) bool { return m.instants[i].To > p.From })
	end := sort.Search(len(m.instants), func(i int) bool { return m.instants[i].From >= max(p.To, p.From+1) })
	return m.instants[first:end]
}

// HasMajority reports whether a gateway reaches a majority of every range throughout a period.
func (m *Model) HasMajority(gateway string, p Period) bool {
	return !slices.ContainsFunc(m.during(p), func(x *instant) bool { return x.neededDelay(Route{Gateway: gateway}) == Forever })
}

// divide splits the time wherever a fault or the voters of a range change.
func (m *Model) divide() {
	edges := []time.Duration{0, Forever}
	for _, f := range m.Faults {
		edges = append(edges, f.From, m.recoveredAt(&f))
	}
	for _, v := range m.Voters {
		edges = append(edges, v.From, v.To)
	}
	slices.Sort(edges)
	edges = slices.Compact(edges)
	for i, from := range edges[:len(edges)-1] {
		m.instants = append(m.instants, &instant{Period: Period{from, edges[i+1]}, model: m})
	}
}

// reactions returns the periods in which the system may be reacting to the start and the end of a fault.
// A fault that delays little, or is soon over, earns no more than a multiple of that.
func (m *Model) reactions(f *nemesis.Disruption) (start, end Period) {
	reach := f.To - f.From
	if f.Impact == nemesis.Delaying && f.Delay < Forever {
		reach = min(reach, requestSteps*f.Delay)
	}
	failover, rejoin := m.LostClient, time.Duration(0)
	hitsNode := slices.ContainsFunc(m.Topology.All(), func(p nemesis.Place) bool { return f.Involves(p.Name) })
	if hitsNode {
		failover, rejoin = max(m.Failover, m.LostGateway), m.Election
	}
	if f.Links != nil {
		failover, rejoin = max(failover, m.LostClient), rejoin+m.Redial
	}
	switch {
	case f.Impact == nemesis.Announced:
		return Period{f.From, f.From + m.Request}, Period{}
	case f.Impact == nemesis.Deposing:
		return Period{f.From, f.From + m.Election}, Period{f.To, f.To + m.Election}
	case f.Impact == nemesis.Holding:
		return Period{f.From, f.To}, Period{f.To, f.To + min(2*reach, failover)}
	case f.MayRestart() && hitsNode:
		return Period{f.From, f.From + failover}, Period{f.To, f.To + m.Restart}
	case f.MayRestart():
		return Period{f.From, f.From + failover}, Period{}
	}
	return Period{f.From, f.From + min(3*reach, failover)}, Period{f.To, f.To + min(2*reach, rejoin)}
}

// recoveredAt returns when the nodes and links that a fault has disabled count again. Their return excuses
// nothing as long as the others are a majority. After healing, it is a reaction like any other.
func (m *Model) recoveredAt(f *nemesis.Disruption) time.Duration {
	if _, end := m.reactions(f); f.Disables() {
		return max(f.To, min(end.To, m.Healed))
	}
	return f.To
}

// concerns reports whether a fault acts on something that the requests of a unit need.
func (m *Model) concerns(f *nemesis.Disruption, u *Unit) bool {
	if m.LostGateway > 0 || u.key == "" || f.Endpoints == nil && f.Links == nil || f.Range == 0 && f.Involves(u.Gateway) {
		return true // any request can meet the lock of a transaction that the fault has hit
	}
	return slices.ContainsFunc(m.Voters, func(v Voters) bool {
		if !u.needs(&v) || f.Range != 0 {
			return u.needs(&v) && v.Range == f.Range
		}
		return v.From <= f.To && f.From <= v.To && slices.ContainsFunc(v.Nodes, f.Involves)
	})
}
