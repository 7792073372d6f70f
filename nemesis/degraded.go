package nemesis

import (
	"slices"
	"time"
)

// deadByDegradation returns the links that a fault makes useless.
func (m Model) deadByDegradation(x force) []cut {
	if !m.breaks(x.Link) {
		return nil
	}
	return m.degradedLinks(&x)
}

// degradedLinks returns the links that a degradation affects, in both directions.
func (m Model) degradedLinks(x *force) []cut {
	others := m.farSide(x)
	return []cut{{x.who, others}, {others, x.who}}
}

// breaks reports whether a degradation makes a link useless. Short time-outs lower the limit on
// delays. A leader cannot keep its followers if a round trip takes half an election time-out. On a
// link with losses, neither can a connection last, since a ping that is sent again takes two round trips.
func (m Model) breaks(l LinkFault) bool {
	delay := l.Delay + l.Jitter
	return l.hopeless() || isTooSlow(delay, m.Election) || l.Loss+l.Corrupt > 0 && isTooSlow(delay, m.PingTimeout)
}

// isTooSlow reports whether a delay in both directions takes half of a time-out, if that is set.
func isTooSlow(delay, timeout time.Duration) bool { return timeout > 0 && delay >= timeout/4 }

// deadBySum returns the links that several degradations make useless together, and those whose
// round trip is too long for frequent reordering.
func (m Model) deadBySum(in []*force) (dead []cut) {
	in = slices.DeleteFunc(slices.Clone(in), func(x *force) bool { return x.Kind != Degrade })
	if len(in) == 0 || len(in) == 1 && in[0].Link.Reorder < frequentReordering {
		return nil
	}
	all := slices.Concat(m.Topology.All(), m.Topology.Applications, m.Topology.Clients)
	for _, a := range all {
		for _, b := range all {
			var sum LinkFault
			for _, x := range in {
				if isDead(m.degradedLinks(x), a.Name, b.Name) {
					sum.Delay += x.Link.Delay + x.Link.Jitter
					sum.Loss += x.Link.Loss
					sum.Corrupt += x.Link.Corrupt
					sum.Reorder += x.Link.Reorder
				}
			}
			if a.Name != b.Name && (m.breaks(sum) || m.breaksByReordering(sum, a.Region, b.Region)) {
				dead = append(dead, cut{[]string{a.Name}, []string{b.Name}})
			}
		}
	}
	return dead
}

// frequentReordering is the share of late frames, in ppm, from which they delay a whole connection.
const frequentReordering = 100_000

// breaksByReordering reports whether late frames make the link between two regions too slow for
// elections. A reordered frame is late by up to two round trips, and later frames wait for it.
func (m Model) breaksByReordering(l LinkFault, a, b string) bool {
	if l.Reorder < frequentReordering || m.RoundTrip == nil {
		return false
	}
	return isTooSlow(l.Delay+l.Jitter+2*m.RoundTrip(a, b), m.Election)
}

// delaysNodes reports whether a link between two nodes is degraded at all, since any delay may add up.
func (m Model) delaysNodes(x *force) bool { return m.separatesNodes([]cut{{x.who, m.farSide(x)}}) }

// hopeless reports that links under this fault let nothing useful through.
func (l LinkFault) hopeless() bool {
	return l.Loss >= hopelessLoss || l.Corrupt >= hopelessCorrupt || l.Delay+l.Jitter >= hopelessDelay ||
		l.Bandwidth != 0 && l.Bandwidth < hopelessBandwidth
}
