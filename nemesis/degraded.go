package nemesis

import (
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

// hopeless reports that links under this fault let nothing useful through.
func (l LinkFault) hopeless() bool {
	return l.Loss >= hopelessLoss || l.Corrupt >= hopelessCorrupt || l.Delay+l.Jitter >= hopelessDelay ||
		l.Bandwidth != 0 && l.Bandwidth < hopelessBandwidth
}
