package network

import (
	"time"

	"simulacrum/sim"
	"simulacrum/sim/env"
)

const (
	// MaxUnfragmented is the largest payload of UDP that fits into one packet of Ethernet.
	MaxUnfragmented = fragmentSize - udpHeader

	fragmentSize = 1480 // an MTU of 1,500 bytes, less the header of IP
	udpHeader    = 8
	// maxQueueTime is how much traffic may wait before a narrow link. Further datagrams are dropped.
	maxQueueTime = time.Second
	// maxReorderDelay is long enough for the next datagram of most protocols to overtake a late one.
	maxReorderDelay = 200 * time.Millisecond
)

// Datagram is a message that travels outside of connections, as in UDP. Nothing is retransmitted, so
// the receiver sees the losses, duplicates and reorderings of a degraded link.
type Datagram struct {
	// Message is passed by reference, and must not change afterwards.
	Message env.Message
	// Payload is its length on the wire. Beyond MaxUnfragmented it needs several packets, and is lost if
	// any of them is.
	Payload int
	// Refused, if not nil, is called in the sender's process if the receiver's host answers that
	// nothing listens.
	Refused func()
}

// ListenDatagrams sets the function that receives the endpoint's datagrams. It reports whether
// something listens for that datagram.
func (ep *Endpoint) ListenDatagrams(receive func(from string, m env.Message) bool) {
	ep.receiveDatagram = receive
}

// flight is one copy of a datagram on its way.
type flight struct {
	Datagram
	sender   *Endpoint
	link     *link
	sequence uint64 // of the datagram on its link
	record   sim.MessageID
	// These faults have made this copy, and have delayed it.
	duplicatedBy, reorderedBy *degrade
}

// SendDatagram sends a datagram to another endpoint without waiting.
func (ep *Endpoint) SendDatagram(peer string, d Datagram) {
	if !ep.proc.Alive() {
		return
	}
	n := ep.net
	l := n.link(ep.node, n.node(peer))
	l.datagramsSent++
	f := flight{Datagram: d, sender: ep, link: l, sequence: l.datagramsSent}
	l.traffic.sent(f.size())
	ep.proc.Charge(env.ClassMessage, 1)
	ep.proc.Charge(env.ClassByte, f.size())
	ep.proc.Charge(env.ClassSocket, 1)
	if n.sim.Recording() {
		text := describe(d.Message)
		n.sim.Remark("to %s, %d bytes: %s", peer, d.Payload, text)
		f.record = n.sim.RecordSend(ep.node.name, peer, d.Payload, text)
	}
	f.depart()
}

func (f flight) size() int64 { return int64(f.Payload + udpHeader) }

func (f flight) lose() { f.link.traffic.dropped(f.size()) }

// intercepted reports whether a cut has dropped the datagram, or holds it and will call resume.
func (f flight) intercepted(resume func()) bool {
	f.link.refresh()
	if f.link.cut == nil {
		return false
	}
	return f.link.net.intercept(&packet{link: f.link, label: "net.datagram held", arrive: resume, lost: f.lose, ordered: true})
}

// depart puts the datagram on its link, with the copies that faults make.
func (f flight) depart() {
	if f.intercepted(f.reachHost) {
		return
	}
	f.travel()
	for _, fault := range f.link.degrade {
		if f.link.happens(fault.Duplicate) {
			fault.count++
			duplicate := f
			duplicate.duplicatedBy, duplicate.record = fault, 0
			f.link.traffic.sent(f.size())
			duplicate.travel()
		}
	}
}

// travel draws the fate of one copy, and schedules its arrival.
func (f flight) travel() {
	l, now := f.link, f.link.net.sim.Now()
	speed, extra, lost := l.speed, time.Duration(0), false
	for _, fault := range l.degrade {
		touched := fault.addDelays(l, &extra, &speed)
		if l.happens(fault.Reorder) {
			extra += draw(l.fates, maxReorderDelay)
			f.reorderedBy, touched = fault, true
		}
		if f.damagedBy(fault) {
			lost, touched = true, true
		}
		if touched {
			fault.count++
		}
	}
	start := max(now, l.idleAt)
	if f.sender.proc.Alive() {
		start = max(start, f.sender.proc.Ready())
	}
	transmission := time.Duration(f.size() * 1e9 / speed)
	if max(l.idleAt.Sub(now), 0)+transmission > maxQueueTime && speed < l.speed {
		f.lose()
		return
	}
	l.idleAt = start.Add(transmission)
	if lost {
		f.lose()
		return
	}
	// The noise of a healthy link does not change the order, but the delays of faults do.
	l.lastDatagram = max(l.idleAt.Add(l.base+l.noise()), l.lastDatagram+1)
	l.net.sim.Schedule(l.lastDatagram.Add(extra).Sub(now), "net.datagram", func() {
		if !f.intercepted(f.reachHost) {
			f.reachHost()
		}
	})
}

// damagedBy draws whether a fault loses or corrupts any packet of the datagram. The checksum of UDP
// discards a corrupt one.
func (f flight) damagedBy(fault *degrade) bool {
	for range (f.size() + fragmentSize - 1) / fragmentSize {
		if f.link.happens(fault.Loss) {
			fault.acted |= paramLoss
			return true
		}
		if f.link.happens(fault.Corrupt) {
			fault.acted |= paramCorrupt
			return true
		}
	}
	return false
}

// reachHost passes the datagram to whichever incarnation runs on the receiver's host.
func (f flight) reachHost() {
	l := f.link
	overtaken := f.sequence < l.datagramsArrived
	l.datagramsArrived = max(l.datagramsArrived, f.sequence)
	if overtaken && f.reorderedBy != nil {
		f.reorderedBy.acted |= paramReorder
	}
	if f.duplicatedBy != nil {
		f.duplicatedBy.acted |= paramDuplicate
	}
	switch ep := l.to.ep; {
	case !l.to.up:
		f.lose()
	case !ep.proc.Alive() || ep.receiveDatagram == nil:
		f.refuse()
	default:
		// Events of one instant run in a drawn order, so the order is kept in a queue.
		ep.datagrams = append(ep.datagrams, f)
		ep.proc.Schedule(0, "net.datagram received", ep.takeDatagram)
	}
}

// takeDatagram passes the oldest datagram that has arrived to the process.
func (ep *Endpoint) takeDatagram() {
	n, f := ep.net, ep.datagrams[0]
	ep.datagrams[0] = flight{}
	ep.datagrams = ep.datagrams[1:]
	n.sim.Note("datagram", f.sequence, uint64(f.Payload))
	n.sim.RecordReceive(f.record)
	ep.proc.Charge(env.ClassMessage, 1)
	ep.proc.Charge(env.ClassByte, f.size())
	if n.sim.Recording() {
		n.sim.Remark("from %s: %s", f.link.from.name, describe(f.Message))
	}
	if ep.receiveDatagram(f.link.from.name, f.Message) {
		f.link.traffic.delivered(f.size())
	} else {
		f.refuse()
	}
}

// refuse answers as ICMP does for a closed port.
func (f flight) refuse() {
	f.lose()
	if n := f.link.net; f.Refused != nil {
		n.send(&packet{link: n.link(f.link.to, f.link.from), label: "net.port unreachable", proc: f.sender.proc, arrive: f.Refused})
	}
}
