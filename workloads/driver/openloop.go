package driver

import (
	"time"

	"simulacrum/checker/history"
	"simulacrum/sim/env"
)

// OpenLoop makes requests arrive at a given rate, however slowly they are answered. Each region
// with clients gets an equal share. Its clients are a connection pool: a request waits until one of
// them is free, and that wait counts towards its latency.
type OpenLoop struct {
	// Rate is the number of requests per second from Start on. 0 selects a closed loop.
	Rate  int
	Start time.Duration
	// If RampTime is not 0, the rate changes linearly to RampTo in that time, and then stays there.
	RampTo   int
	RampTime time.Duration
	// Timeout is how long a request may wait for a free client. After that it has failed.
	Timeout time.Duration
}

// rateAt returns the rate at a time, in requests per 1,000 seconds.
func (l OpenLoop) rateAt(at time.Duration) int64 {
	from, to := int64(l.Rate)*1000, int64(l.RampTo)*1000
	if l.RampTime == 0 {
		return from
	}
	const steps = 1 << 20
	step := min(at-l.Start, l.RampTime).Microseconds() * steps / max(l.RampTime.Microseconds(), 1)
	return from + (to-from)*step/steps
}

// nextArrival returns the arrival time of the next request of the client's region.
func (b *Base) nextArrival(c *Client) *time.Duration {
	for len(b.arrivals) <= c.Region {
		b.arrivals = append(b.arrivals, b.OpenLoop.Start)
	}
	return &b.arrivals[c.Region]
}

// takeArrival assigns the next request of its region to a client, and returns its arrival time.
// The gaps between arrivals are uniform between zero and twice their mean.
func (b *Base) takeArrival(c *Client) time.Duration {
	next := b.nextArrival(c)
	at := *next
	meanGap := 1000 * int64(time.Second) * int64(max(c.Regions, 1)) / b.OpenLoop.rateAt(at)
	*next += time.Duration(c.Rand.Int64N(2*meanGap + 1))
	return at
}

// runOpenLoop sends requests at their arrival times until the client is done.
func (b *Base) runOpenLoop(t env.Task, c *Client, step func() Outcome) {
	for !c.Done() && t.Err() == nil {
		arrival := b.takeArrival(c)
		early := arrival - time.Duration(c.Now())
		if -early > b.OpenLoop.Timeout {
			recordUnsent(c, arrival)
			continue
		}
		if early > 0 && !b.Wait(t, c, early) {
			break
		}
		if op := step().Op; op != nil {
			op.Queued = max(op.Call-int64(arrival), 0)
		}
	}
	if c.Done() && b.arrivalsEnd == 0 {
		b.arrivalsEnd = time.Duration(c.Now())
	}
	for c.Done() && *b.nextArrival(c) < b.arrivalsEnd { // a backlog at the end must not go unnoticed
		recordUnsent(c, b.takeArrival(c))
	}
}

// recordUnsent records a request for which no client became free.
func recordUnsent(c *Client, arrival time.Duration) {
	op := c.Recorder.Invoke(c.Name(), "", c.Now())
	op.Kind, op.Queued = "not sent", op.Call-int64(arrival)
	c.Recorder.Complete(op, c.Now(), history.Fail, history.NotSent, history.Timestamp{})
}
