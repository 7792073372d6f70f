package network

import (
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"simulacrum/sim"
)

// link is one direction between two endpoints.
type link struct {
	net      *Network
	from, to *node
	rand     *rand.Rand // of the link's own name: its jitter
	fates    *rand.Rand // draws for faults, apart; nil until one is in force
	base     time.Duration
	jitter   time.Duration
	speed    int64 // bytes a second
	idleAt   sim.Time
	traffic  *Traffic // of the pair of regions

	datagramsSent    uint64
	datagramsArrived uint64   // the highest sequence number
	lastDatagram     sim.Time // the latest arrival, without the delays of faults

	placed bool // the locations of both ends are known

	// The faults in force, as of epoch.
	epoch   uint64
	cut     *cut
	degrade []*degrade

	// What is kept back.
	listed  bool      // in Network.blocked
	waiting []*stream // that cannot send
	unacked []*stream // of the other direction, whose acknowledgements are cut off
	held    []*packet

	hampered []*stream // that sent something while the link was degraded
}

// link returns the link between two nodes, and makes it when it is first used.
func (n *Network) link(from, to *node) *link {
	for len(from.out) <= to.id {
		from.out = append(from.out, nil)
	}
	l := from.out[to.id]
	if l == nil {
		l = n.newLink(from, to)
		from.out[to.id] = l
	}
	return l
}

func (n *Network) newLink(from, to *node) *link {
	l := &link{
		net: n, from: from, to: to,
		rand:  n.sim.Rand("net/" + from.name + ">" + to.name),
		epoch: n.epoch - 1,
	}
	l.place()
	return l
}

// place gives the link what follows from where its ends stand. A link to a name
// that was never attached is placed again when that is known.
func (l *link) place() {
	n := l.net
	places := [2]Location{l.from.loc, l.to.loc}
	d, ok := n.apart[places]
	if !ok {
		d = n.cfg.distance(l.from.loc, l.to.loc)
		n.apart[places] = d
	}
	l.placed = l.from.known && l.to.known
	l.jitter, l.speed = d.jitter, n.cfg.Bandwidth
	if d.wide {
		l.speed = n.cfg.WideBandwidth
	}
	for _, end := range places {
		if limit := n.cfg.RegionBandwidth[end.Region]; limit > 0 && (!d.wide || limit < l.speed) {
			l.speed = limit
		}
	}
	l.traffic = n.pair(l.from.loc.Region, l.to.loc.Region)
	l.base = d.min + draw(l.rand, d.max-d.min)
	if l.from == l.to {
		l.base, l.jitter = 20*time.Microsecond, 0
	}
}

// rto is how long a sender waits for an acknowledgement before it sends again.
func (l *link) rto() time.Duration { return max(l.net.cfg.RTO, 3*l.base) }

// noise is a draw of jitter: mostly small (the product of two uniform draws), and
// once in about a thousand times up to eight times its scale.
func (l *link) noise() time.Duration {
	u := l.rand.Uint64()
	x := (u & 0xffff) * (u >> 16 & 0xffff) >> 16
	d := time.Duration(uint64(l.jitter) * x >> 16)
	if u>>32&1023 == 0 {
		d *= 8
	}
	return d
}

// trip is how one segment or packet fared.
type trip struct {
	arrival sim.Time
	lost    bool // for good
	corrupt bool
	flip    uint64 // a draw: which bit
}

// travel puts size bytes on the link, no sooner than at. The sender retransmits lost bytes for up to
// retryFor, which is 0 for a packet outside of streams.
func (l *link) travel(at sim.Time, size int64, retryFor time.Duration) trip {
	l.refresh()
	if len(l.degrade) > 0 {
		return l.travelDegraded(at, size, retryFor)
	}
	start := max(at, l.idleAt)
	l.idleAt = start.Add(time.Duration(size * 1e9 / l.speed))
	return trip{arrival: l.idleAt.Add(l.base + l.noise())}
}

// travelDegraded is travel on a link with faults. It records which of their parameters have acted,
// and the most that each has added.
func (l *link) travelDegraded(at sim.Time, size int64, retryFor time.Duration) trip {
	speed, delay, copies := l.speed, l.base+l.noise(), int64(1)
	var t trip
	for _, f := range l.degrade {
		before := delay
		touched := f.addDelays(l, &delay, &speed)
		if l.happens(f.Reorder) {
			delay += draw(l.fates, 4*l.base+2*time.Millisecond)
			f.acted |= paramReorder
			touched = true
		}
		if l.happens(f.Duplicate) { // the receiver discards the copy, so the parameter has not acted
			copies++
			l.net.stats.Duplicated++
			touched = true
		}
		if retryFor > 0 && l.happens(f.Corrupt) {
			f.acted |= paramCorrupt
			t.corrupt, t.flip, touched = true, l.fates.Uint64(), true
			f.longest = math.MaxInt64
		}
		for rto := l.rto(); l.happens(f.Loss); rto = min(2*rto, maxRTO) {
			f.acted |= paramLoss
			touched = true
			delay += rto
			if delay > retryFor {
				t.lost, f.longest = true, math.MaxInt64
				break
			}
			l.net.stats.Retransmitted++
		}
		if f.longest = max(f.longest, delay-before); touched {
			f.count++
		}
	}
	start := max(at, l.idleAt)
	each := time.Duration(size * 1e9 / speed)
	l.idleAt = start.Add(each * time.Duration(copies))
	t.arrival = start.Add(each + delay)
	for _, f := range l.degrade {
		if f.Bandwidth > 0 {
			f.longest = max(f.longest, start.Sub(at)+each)
		}
	}
	return t
}

// happens draws whether something does that has the given chance in a million.
func (l *link) happens(ppm int64) bool {
	return ppm > 0 && l.fates.Int64N(1_000_000) < ppm
}

// refresh looks at the faults in force, if they changed. It is small so that the
// compiler inlines it: it is asked twice a message.
func (l *link) refresh() {
	if l.epoch != l.net.epoch {
		l.look()
	}
}

func (l *link) look() {
	n := l.net
	l.epoch = n.epoch
	if !l.placed {
		l.place()
	}
	l.cut, l.degrade = nil, l.degrade[:0]
	for _, f := range n.faults {
		if f.covers(l.from.name, l.to.name) {
			f.apply(l)
		}
	}
	if len(l.degrade) > 0 {
		l.drawFates()
	}
}

// drawFates makes the stream that faults draw from. It is apart from the jitter's,
// so that a fault shifts no other draw.
func (l *link) drawFates() *rand.Rand {
	if l.fates == nil {
		l.fates = l.net.sim.Rand("net/" + l.from.name + ">" + l.to.name + "/fates")
	}
	return l.fates
}

// drops reports whether a cut loses what is sent now.
func (l *link) drops() bool {
	l.refresh()
	return l.cut != nil && l.cut.mode == Drop
}

// block lists a link that keeps something back.
func (n *Network) block(l *link) {
	if !l.listed {
		l.listed = true
		n.blocked = append(n.blocked, l)
	}
}

// changed is called when faults were begun or healed: links that are free again
// let go of what they kept, and what a new cut drops begins to time out.
func (n *Network) changed() {
	n.epoch++
	blocked := n.blocked
	n.blocked = nil
	for _, l := range blocked {
		l.listed = false
		l.reconsider()
	}
}

func (l *link) reconsider() {
	before := slices.Clone(l.degrade)
	l.refresh()
	if !slices.Equal(before, l.degrade) {
		l.recall()
	} else if len(l.hampered) > 0 {
		l.net.block(l)
	}
	if l.cut != nil && l.cut.mode == Hold {
		l.net.block(l)
		l.acknowledge()
		return
	}
	if l.cut != nil {
		l.net.block(l)
		for _, st := range l.waiting {
			st.hurt = true
			st.armTimeout()
		}
		l.release()
		return
	}
	l.acknowledge()
	waiting := l.waiting
	l.waiting = nil
	for _, st := range waiting {
		st.unblocked()
	}
	// Resets come after what they follow, though they may still overtake it: the
	// process on the other end learns either way that it cannot know.
	l.release()
}

// hamper notes that a degradation may have lost or delayed what a stream sent.
func (l *link) hamper(st *stream) {
	if !st.hampered {
		st.hampered = true
		l.hampered = append(l.hampered, st)
		l.net.block(l)
	}
}

// recall ends what a degradation did that is over: neither the line of bytes before a narrow
// link nor the wait for the next attempt after a loss may outlive it.
func (l *link) recall() {
	l.idleAt = min(l.idleAt, l.net.sim.Now())
	hampered := l.hampered
	l.hampered = nil
	for _, st := range hampered {
		st.hampered = false
		st.recall()
	}
}

// release sends the packets that were held on their way, or loses them.
func (l *link) release() {
	held := l.held
	l.held = nil
	for _, p := range held {
		l.net.send(p)
	}
}

// acknowledge lets acknowledgements pass again. A hold delays them, and breaks
// nothing.
func (l *link) acknowledge() {
	unacked := l.unacked
	l.unacked = nil
	for _, st := range unacked {
		st.noAck = false
		if st.motion == flowing || st.motion == resting && !st.hurt {
			st.disarmTimeout()
		}
	}
}
