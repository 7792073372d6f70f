package driver

import "time"

// Bursts make all clients work without pauses at the same moments. Requests then overlap each other
// and the faults, although the run has few clients.
type Bursts struct {
	At   []time.Duration // in ascending order
	Size int             // requests of each client in one burst
	// LullFrom and LullTo bound a time with longer pauses, in which long faults cost little.
	LullFrom, LullTo time.Duration
}

// lullSlowdown multiplies the pauses in a lull.
const lullSlowdown = 10

// burstSpeedup divides the pauses within a burst. They stay random, so that clients do not move in
// lockstep.
const burstSpeedup = 200

// pacer is one client's position in the bursts.
type pacer struct {
	next int // index in Bursts.At
	left int // requests of the current burst
}

// Pause draws the time until the client's next request. Its mean is think, except in a burst or a
// lull. A client that an outage kept from a burst makes up for it when the outage ends.
func (c *Client) Pause(think time.Duration) time.Duration {
	pause, now := Exponential(c.Rand, think), time.Duration(c.Now())
	p, at := &c.pacer, c.Bursts.At
	for ; p.next < len(at) && at[p.next] <= now; p.next++ {
		p.left = c.Bursts.Size
	}
	if p.left > 1 {
		p.left--
		return pause / burstSpeedup
	}
	if c.Bursts.LullFrom <= now && now < c.Bursts.LullTo {
		pause = min(pause*lullSlowdown, pause+c.Bursts.LullTo-now)
	}
	if p.next < len(at) {
		return min(pause, at[p.next]-now+pause/burstSpeedup)
	}
	return pause
}
