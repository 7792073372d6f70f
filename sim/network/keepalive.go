package network

import (
	"slices"
	"time"

	"simulacrum/sim"
	"simulacrum/sim/env"
)

// KeepAlive configures the probes of an idle connection, as in tcp(7). The zero value sends none.
type KeepAlive struct {
	Idle     time.Duration // from the peer's last packet to the first probe
	Interval time.Duration // between unanswered probes
	Count    int           // of unanswered probes that end the connection
}

// keepAlive is the state of one end's probes. Its timer runs only while a probe could fail, so a
// healthy connection costs no events.
type keepAlive struct {
	KeepAlive
	timer      env.Timer
	due        sim.Time // of the timer
	idleSince  sim.Time // Conn.lastHeard when the timer was set
	unanswered int
}

// SetKeepAlive replaces the connection's keep-alive settings. A probe ends the connection with
// env.ErrReset if the peer's host has no state for it. Unanswered probes end it with env.ErrUnreachable.
func (c *Conn) SetKeepAlive(config KeepAlive) {
	unchanged := c.keepAlive != nil && c.keepAlive.KeepAlive == config
	if unchanged || c.settled() {
		return
	}
	c.stopKeepAlive()
	if config.Idle <= 0 {
		c.keepAlive = nil
		return
	}
	if c.keepAlive == nil {
		c.keepAlive = &keepAlive{}
		c.lastHeard = c.net.sim.Now() // Linux starts its timer now
	}
	c.keepAlive.KeepAlive = config
	if !slices.Contains(c.net.probers, c.ep.node) {
		c.net.probers = append(c.net.probers, c.ep.node)
	}
	c.armKeepAlive()
}

// HalfOpen returns when keep-alives last ended a connection, or 0. It also reports whether a probe is
// due before a deadline on a connection for which the peer's host has no state.
func (n *Network) HalfOpen(deadline sim.Time) (lastEnded sim.Time, pending bool) {
	for _, d := range n.probers {
		for _, c := range d.ep.conns {
			if c.needsProbes() && c.peer.forgotten() {
				// A probe that is unanswered may be on its way.
				pending = pending || c.keepAlive.due <= deadline || c.keepAlive.unanswered > 0
			}
		}
	}
	return n.lastProbeFailure, pending
}

// forgotten reports whether the host of this end would answer a packet with a reset. A closed end
// is kept until its last segment is delivered.
func (c *Conn) forgotten() bool { return c.gone() || c.out.motion == over }

// faulty reports whether the link is cut or degraded.
func (l *link) faulty() bool {
	l.refresh()
	return l.cut != nil || len(l.degrade) > 0
}

// needsProbes reports whether the connection has keep-alives, and the next one could fail.
func (c *Conn) needsProbes() bool {
	if c.keepAlive == nil || c.state != open || !c.ep.proc.Alive() {
		return false
	}
	awaitsAnswer := c.keepAlive.unanswered > 0 && c.keepAlive.idleSince == c.lastHeard
	return awaitsAnswer || c.peer.forgotten() || c.out.link.faulty() || c.peer.out.link.faulty()
}

// resumeKeepAlives starts the timers of the connections that a new fault affects.
func (n *Network) resumeKeepAlives() {
	for _, d := range n.probers {
		for _, c := range d.ep.conns {
			c.resumeKeepAlive()
		}
	}
}

// resumeKeepAlive starts the timer if the connection has just stopped being healthy.
func (c *Conn) resumeKeepAlive() {
	if !c.needsProbes() || c.keepAlive.timer != 0 {
		return
	}
	// The peer would have answered each probe until now.
	idle := c.net.sim.Now().Sub(c.lastHeard)
	c.lastHeard = c.lastHeard.Add(idle.Truncate(c.keepAlive.Idle))
	c.armKeepAlive()
}

// armKeepAlive sets the timer for the first probe after the peer's last packet, if that could fail.
func (c *Conn) armKeepAlive() {
	c.keepAlive.unanswered = 0
	if c.needsProbes() {
		c.setKeepAliveTimer(max(0, c.keepAlive.Idle-c.net.sim.Now().Sub(c.lastHeard)))
	}
}

func (c *Conn) setKeepAliveTimer(d time.Duration) {
	const label = "net.keep-alive"
	k := c.keepAlive
	k.due = c.net.sim.Now().Add(d)
	k.idleSince = c.lastHeard
	// Most timers are stopped by a reset, and should then leave the order of other events unchanged.
	k.timer = c.ep.proc.AfterIndependent(d, label, label, c.keepAliveExpired)
}

func (c *Conn) stopKeepAlive() {
	if k := c.keepAlive; k != nil {
		c.ep.proc.Stop(k.timer)
		k.timer = 0
	}
}

// keepAliveExpired sends a probe or ends the connection, as tcp_keepalive_timer of Linux does.
func (c *Conn) keepAliveExpired() {
	n, k := c.net, c.keepAlive
	k.timer = 0
	switch {
	case !c.needsProbes(), c.lastHeard != k.idleSince:
		c.armKeepAlive()
	case c.out.head != nil || c.out.timeout != 0: // unacknowledged data has its own time-out
		c.setKeepAliveTimer(k.Idle)
	case k.unanswered >= k.Count:
		n.stats.Unreachable++
		n.lastProbeFailure = n.sim.Now()
		n.reset(c.ep.node, c.peer, nil)
		c.fail(env.ErrUnreachable)
	default:
		k.unanswered++
		c.setKeepAliveTimer(k.Interval)
		n.send(&packet{link: c.out.link, label: "net.keep-alive probe", arrive: c.peer.answerProbe})
	}
}

// answerProbe handles a probe of the peer. The host answers it, even while the process is paused.
func (c *Conn) answerProbe() {
	n := c.net
	switch {
	case !c.ep.node.up:
	case c.forgotten():
		n.lastProbeFailure = n.sim.Now()
		n.reset(c.ep.node, c.peer, nil)
	default:
		n.send(&packet{link: c.out.link, label: "net.keep-alive ack", arrive: func() { c.peer.lastHeard = n.sim.Now() }})
	}
}
