package availability

import (
	"slices"
	"time"
)

const (
	// shedTime is how long a system has to move its work away from a slow node.
	shedTime = 30 * time.Second
	// maxRise is the factor by which latency may stay above its healthy value.
	maxRise = 3
	// minSamples is how many requests are needed, before a fault and during it.
	minSamples = 10
)

// Slowdown is a lasting rise of a unit's latency, which a healthy majority could have avoided.
type Slowdown struct {
	Period
	Unit  *Unit
	Fault *Fault
	// Healthy is the median latency without faults. Nine of ten requests in the period took Latency or more.
	Healthy, Latency time.Duration
}

// slowdowns returns the units that stayed slow while the only fault slowed a single other node.
func (m *Model) slowdowns(units []*Unit) (all []Slowdown) {
	for i := range m.Faults {
		f := &m.Faults[i]
		if !f.SlowsOneNode || m.Direct {
			continue
		}
		alone := m.aloneAtEnd(f)
		alone.From += max(shedTime, f.Failover)
		for _, u := range units {
			if s, found := m.slowdown(u, f, alone); found {
				all = append(all, s)
			}
		}
	}
	return all
}

// aloneAtEnd returns the last part of a fault in which the system had got over all others.
func (m *Model) aloneAtEnd(f *Fault) Period {
	p := Period{f.From, f.To}
	for i := range m.Faults {
		if other := &m.Faults[i]; other != f && other.From < f.To {
			p.From = max(p.From, other.over())
		}
	}
	return p
}

func (m *Model) slowdown(u *Unit, f *Fault, p Period) (s Slowdown, found bool) {
	isFast := func(node string) bool { return node != f.Nodes[0] }
	needsSlowNode := func(x *instant) bool { return x.lacksMajority(u.Range, u.Gateway, isFast) != "" }
	if p.Length() <= 0 || !isFast(u.Gateway) || slices.ContainsFunc(m.during(p), needsSlowNode) {
		return s, false
	}
	var healthy, slow []time.Duration
	for _, q := range u.Requests {
		switch {
		case !q.Served:
		case p.contains(q.From):
			slow = append(slow, q.Length())
		case q.To <= f.From || q.From >= f.To:
			healthy = append(healthy, q.Length())
		}
	}
	if min(len(healthy), len(slow)) < minSamples {
		return s, false
	}
	slices.Sort(healthy)
	slices.Sort(slow)
	// Clients of the slow node hold their locks for longer, which delays some requests of others. A
	// slow leaseholder delays all of them.
	s = Slowdown{Period: p, Unit: u, Fault: f, Healthy: healthy[len(healthy)/2], Latency: slow[len(slow)/10]}
	// The next leaseholder may be a round trip from the gateway, and another from its majority.
	return s, s.Latency > maxRise*(s.Healthy+2*m.RoundTrip)
}
