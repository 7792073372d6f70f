package guest

import (
	"cmp"
	"time"

	"simulacrum/sim/network"
)

// The times of Linux with its default settings: see tcp(7).
const (
	dataTimeout    = 924600 * time.Millisecond // tcp_retries2 = 15
	dialTimeout    = 127 * time.Second         // tcp_syn_retries = 6
	firstDialRetry = time.Second               // each later one waits twice as long
)

// dialing is the state of a dial that has no answer yet.
type dialing struct {
	open    *segment
	start   time.Duration // by Mono
	retryAt time.Duration // of the latest attempt, from start
	backoff time.Duration // from that attempt to the next
}

func (c *conn) dialLimit() time.Duration { return min(dialTimeout, cmp.Or(c.userTimeout, dialTimeout)) }

// applyTimeouts passes the time-outs and keep-alives of Linux to the network. A tunnel's Stream detects a
// lost server itself.
func (c *conn) applyTimeouts() {
	link, ok := c.link.(*network.Conn)
	if !ok {
		return
	}
	if c.open {
		link.SetTimeouts(network.Timeouts{Dial: c.dialLimit(), Data: cmp.Or(c.userTimeout, dataTimeout)})
		link.SetKeepAlive(c.keepAlive)
		return
	}
	// The segment that names the port and its answer are part of the handshake. Probes stand in for the
	// repeated SYN, which would find out that the peer has lost power before it answered.
	link.SetTimeouts(network.Timeouts{Dial: c.dialLimit(), Data: c.dialLimit()})
	link.SetKeepAlive(network.KeepAlive{Idle: firstDialRetry, Interval: firstDialRetry, Count: int(c.dialLimit() / firstDialRetry)})
}

// retryDial repeats a dial that has met a full backlog when Linux would, or lets it time out.
func (c *conn) retryDial() {
	d := c.dialing
	elapsed := c.net.env.Mono() - d.start
	for d.retryAt <= elapsed {
		d.retryAt += d.backoff
		d.backoff *= 2
	}
	if limit := c.dialLimit(); d.retryAt >= limit {
		c.timer = c.net.env.After(limit-elapsed, "guest: dial timed out", c.timeOut)
		return
	}
	c.timer = c.net.env.After(d.retryAt-elapsed, "guest: dial again", func() { _ = c.link.Send(d.open) })
}

// awaitWindow starts the wait for a peer that does not read. Only TCP_USER_TIMEOUT limits it.
func (c *conn) awaitWindow() {
	_, isTCP := c.link.(*network.Conn)
	if isTCP && c.open && c.userTimeout > 0 && c.timer == 0 {
		c.timer = c.net.env.After(c.userTimeout, "guest: window timed out", c.timeOut)
	}
}

func (c *conn) stopTimer() {
	c.net.env.Stop(c.timer)
	c.timer = 0
}

// timeOut ends the connection with ETIMEDOUT.
func (c *conn) timeOut() {
	if c.err == 0 {
		c.err = eTIMEDOUT
		_ = c.link.Send(&segment{kind: segReset})
		c.link.Close()
		c.net.wake()
	}
}
