package rpc

import "time"

// An idle connection needs no pings of its own while the system connection to the same peer is
// pinged: it has nothing in flight that could be lost, and whatever breaks it (a dead peer, a
// restart, a partition) breaks the system connection too. Such a connection is called covered.
// It has no timer until it sends again.

// coverable reports whether c can rely on the pings of the system connection.
func (c *conn) coverable() bool {
	if c.unconfirmed || c.first != nil || len(c.streams) > 0 || c.window.backlogged() {
		return false
	}
	// A system connection that is younger than the last frame on c may lead to a later
	// incarnation of the peer.
	system := c.link.peer.links[System].conn
	return system != nil && system.ready && system.readyAt <= c.heardAt
}

// noteSend records that f is being sent, and restarts the pings of a covered connection.
func (c *conn) noteSend(f *frame, now time.Duration) {
	c.usedAt, c.sentAt = now, now
	c.unconfirmed, c.lastCall = true, 0
	if f.typ == frameRequest {
		c.lastCall = f.id
	}
	if c.covered {
		c.covered = false
		c.arm(c.link.node.pingInterval)
	}
}

// closeUnusedCovered closes the covered connections that have been idle for too long.
func (p *peer) closeUnusedCovered(now time.Duration) {
	for _, l := range p.links[System+1:] {
		if c := l.conn; c != nil && c.covered && c.unused(now) {
			c.close(ErrIdle)
		}
	}
}

// uncover is called when the system connection has failed with err. If the peer was silent, the
// pings that other connections skipped would have timed out by now, so those connections are
// closed. After any other failure they are pinged at once.
func (p *peer) uncover(err error) {
	for _, l := range p.links[System+1:] {
		switch c := l.conn; {
		case c == nil:
		case err == ErrPingTimeout && c.skippedPings:
			c.close(err)
		case c.covered:
			c.covered = false
			c.ping(l.node.e.Mono())
		}
	}
}
