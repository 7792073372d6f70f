package rpc

import (
	"errors"
	"time"

	"simulacrum/sim/env"
)

// ErrSilent is the cause of a call that did not wait for its connection. See Kind.FailFast.
var ErrSilent = errors.New("peer does not answer attempts to connect")

// Suspect reports whether the peer is Failing, or is late with its answer to a ping. It shows a broken
// link well before the connection times out, and is wrong more often. Use it only to choose a route.
func (n *Node) Suspect(to string) bool {
	p := n.peers[to]
	if p == nil {
		return false
	}
	l := p.links[System]
	return l.failures > 0 || l.conn != nil && l.conn.waiting && l.conn.graceLeft() <= 0
}

// Silent reports whether the connection of a class to a peer has timed out, and no new one has been established.
func (n *Node) Silent(to string, class Class) bool {
	p := n.peers[to]
	return p != nil && p.links[class].isSilent()
}

func (l *link) isSilent() bool { return l.failures > 0 && IsSilence(l.lastErr) }

// graceLeft returns the time until the answer to the pending ping is late.
func (c *conn) graceLeft() time.Duration {
	n := c.link.node
	last, _ := n.measured(c.link.peer)
	// The first ping of a connection takes two round trips.
	grace := min(n.pingTimeout/4, time.Second) + 2*last.RTT
	return max(c.heardAt, c.pingAt) + grace - n.e.Mono()
}

// connectWait returns how much longer a call with Kind.FailFast waits for c to be established.
func (c *conn) connectWait() time.Duration {
	if c.link.peer.links[System].isSilent() {
		return 0
	}
	return c.graceLeft()
}

// awaitConnection waits until a call is sent or done, and fails it if its connection takes too long.
// It leaves deadlines and cancellation to await.
func (n *Node) awaitConnection(t env.Task, c *call) {
	for !c.done && !c.conn.ready && t.Err() == nil {
		wait := c.conn.connectWait()
		if wait <= 0 {
			c.settle(nil, &Error{Peer: c.conn.link.peer.name, Cause: ErrSilent})
			return
		}
		if c.deadline > 0 && c.deadline-n.e.Mono() <= wait {
			return
		}
		_ = t.Park("rpc call", wait) // the loop checks all reasons to wake
	}
}
