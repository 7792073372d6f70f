package driver

import (
	"time"

	"simulacrum/sim/env"
)

// Loop does step after step, until the client is done.
func (b *Base) Loop(t env.Task, c *Client, step func() Outcome) {
	if b.OpenLoop.Rate > 0 {
		b.runOpenLoop(t, c, step)
		return
	}
	for !c.Done() && t.Err() == nil {
		o := step()
		pause := c.Pause(b.Think)
		if !o.OK() { // a refusal may cost no time: never ask again at the same instant
			pause = max(pause, b.Backoff(c))
		}
		if pause > 0 && t.Sleep(pause) != nil {
			return
		}
	}
}

// Backoff draws how long a client waits after an error.
func (b *Base) Backoff(c *Client) time.Duration {
	return time.Duration(5+c.Rand.IntN(45)) * time.Millisecond
}

// Retry calls attempt until it succeeds, with a backoff after each error. If the client or its task
// must stop first, it returns the last error.
func (b *Base) Retry(t env.Task, c *Client, attempt func() error) error {
	for {
		if err := attempt(); err == nil || t.Sleep(b.Backoff(c)) != nil || c.Done() {
			return err
		}
	}
}

// Wait sleeps as long as clients are to work, and reports whether they still are.
func (b *Base) Wait(t env.Task, c *Client, d time.Duration) bool {
	const slice = 250 * time.Millisecond
	for ; d > 0 && !c.Done(); d -= slice {
		if t.Sleep(min(d, slice)) != nil {
			return false
		}
	}
	return !c.Done()
}

// ServeSlots calls serve for each slot, until it fails. Each slot restarts the client's time limit, which
// would otherwise depend on their number. The caller judges the time of the slowest.
func (b *Base) ServeSlots(c *Client, serve func(slot int) error) Final {
	f := Final{Slots: b.Slots}
	for slot := range b.Slots {
		begin := c.Now()
		if err := serve(slot); err != nil {
			f.Missing, f.LastError = SlotPrefix(slot), err.Error()
			break
		}
		f.Served++
		c.ReportProgress()
		if took := time.Duration(c.Now() - begin); took > f.Longest {
			f.Longest, f.Slowest = took, SlotPrefix(slot)
		}
	}
	return f
}

// WriteAndReadSlots implements Workload.Final: it writes to each slot and then reads all of it.
func (b *Base) WriteAndReadSlots(t env.Task, c *Client, write, read func(t env.Task, c *Client, slot int) error) Final {
	return b.ServeSlots(c, func(slot int) error {
		if err := write(t, c, slot); err != nil {
			return err
		}
		// A read that starts at the instant of the write's response would count as concurrent with it.
		if err := t.Sleep(time.Millisecond); err != nil {
			return err
		}
		return read(t, c, slot)
	})
}
