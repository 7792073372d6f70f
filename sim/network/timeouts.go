package network

import (
	"time"

	"simulacrum/sim/env"
)

// maxRTO is the longest time between two retransmissions, as on Linux.
const maxRTO = 120 * time.Second

// Timeouts say when one end of a connection gives up with env.ErrUnreachable.
type Timeouts struct {
	Dial time.Duration // from the start of a dial that has no answer
	Data time.Duration // from the loss of data that stays unacknowledged
}

// SetTimeouts replaces Config.DialTimeout and Config.Timeout for this end. A wait that has begun keeps
// its start, and gets the new length. A dial is then also repeated if its answer is lost for good, which
// the short default leaves to the caller.
func (c *Conn) SetTimeouts(t Timeouts) {
	c.redials = true
	if t == c.timeouts || c.settled() {
		return
	}
	c.timeouts = t
	if c.dialTimeout != 0 {
		c.cancelDial()
		c.armDialTimeout()
	}
	if st := &c.out; st.timeout != 0 {
		st.disarmTimeout()
		st.scheduleTimeout()
	}
}

func (c *Conn) armDialTimeout() {
	left := c.dialedAt.Add(c.timeouts.Dial).Sub(c.net.sim.Now())
	c.dialTimeout = c.ep.proc.Schedule(max(left, 0), "net.dial timeout", func() {
		c.net.stats.Unreachable++
		c.fail(env.ErrUnreachable)
	})
}

// redialIfUnanswered is called when a stream is discarded. If it held the answer to a dial, the dialer
// forgets the end that had accepted it, and tries again.
func (st *stream) redialIfUnanswered() {
	dialer := st.to
	if dialer == nil || !dialer.redials || dialer.state != opening || dialer.peer != st.from {
		return
	}
	dialer.peer, dialer.out.to = nil, nil
	st.from.peer, st.to = nil, nil
	st.from.retire()
	dialer.synLost()
}

// armTimeout starts the wait for an acknowledgement, unless it has begun.
func (st *stream) armTimeout() {
	if st.timeout == 0 && st.motion != over {
		st.unackedSince = st.net.sim.Now()
		st.scheduleTimeout()
	}
}

func (st *stream) scheduleTimeout() {
	left := st.unackedSince.Add(st.from.timeouts.Data).Sub(st.net.sim.Now())
	st.timeout = st.from.ep.proc.Schedule(max(left, 0), "net.timeout", st.timedOut)
}
