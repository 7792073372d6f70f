package dbtest

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"simulacrum/internal/app/outside"
	"simulacrum/simtest/dbtest/internal/bubble"
	"simulacrum/simtest/dbtest/internal/stepper"
)

const (
	// stimulusGap separates stimuli, so that equal timeouts which they start do not fire together.
	stimulusGap = time.Microsecond
	// closeDelay lets time pass for an application that reconnects in a loop to a dead cluster.
	closeDelay = time.Millisecond
	// After maxCloses in a row, each takes slowCloseDelay. Otherwise such a loop would open millions of
	// connections before Config.TimeLimit.
	maxCloses      = maxConns
	slowCloseDelay = 200 * time.Millisecond
	// stallLimit is how long the cluster may stay silent while a mutex stops the application's clock.
	stallLimit = 5 * time.Minute
	// exitTime is how long the application gets to return or to clean up once the cluster is gone.
	exitTime = time.Minute

	maxInputBytes = 64 << 10 // the limit of a recording
	ackBytes      = 1 << 20
)

// driver carries bytes between the application and the simulation, and keeps their clocks together.
// Its times count from epoch.
type driver struct {
	bubble    *bubble.Bubble
	stepper   *stepper.Stepper
	epoch     time.Time
	timeLimit time.Duration
	wake      chan struct{}
	done      chan struct{}
	// sleeping is set while time passes, when only its own timers can wake the application.
	sleeping atomic.Bool

	mu        sync.Mutex
	conns     []*conn // the open ones
	faults    faultQueue
	traffic   traffic
	lastUsed  map[string]*conn // by goroutine
	schedule  *schedule        // nil outside of Concurrently
	ending    bool             // the test function and its cleanups have returned
	discarded bool             // rapid has discarded the case, so it is not judged
	over      bool             // no more connections are accepted

	// The remaining fields belong to run until done is closed.
	now          time.Duration // ahead of the bubble's clock while that is stalled
	nextEvent    time.Duration
	lastProgress time.Duration // when the application last ran or could have
	byID         []*conn       // by ID minus one
	closes       int           // connections that the cluster has closed since it last sent data
	requests     *Requests
	outcome      *stepper.Outcome
	stuck        error
}

// notify wakes the driver after the application has done something.
func (d *driver) notify() {
	select {
	case d.wake <- struct{}{}:
	default:
	}
}

// boot starts the cluster, and sets the bubble's clock to the cluster's. It returns the voting nodes
// of each range.
func (d *driver) boot() [][]string {
	reply := d.stepper.Step(0, nil)
	d.now, d.nextEvent, d.outcome = reply.Now, reply.NextEvent, reply.Outcome
	d.lastProgress = d.now
	time.Sleep(time.Until(d.epoch.Add(d.now)))
	return reply.Voters
}

// run drives the case to its end.
func (d *driver) run() {
	defer close(d.done)
	d.bubble.Settle()
	for limit := d.now + d.timeLimit; d.outcome == nil; {
		d.startCalls()
		inputs, due := d.collect()
		if len(inputs) == 0 && d.isEnding() {
			break
		}
		if until := min(due, d.nextEvent); len(inputs) == 0 && d.now < until {
			d.sleep(until, d.wake)
		} else {
			d.step(inputs)
		}
		d.stuck = d.checkProgress(limit)
		if d.stuck != nil {
			break
		}
	}
	d.stopCluster()
	d.awaitExit()
	d.bubble.Leave()
}

func (d *driver) isEnding() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.ending
}

// checkProgress returns an error if the case is stuck.
func (d *driver) checkProgress(limit time.Duration) error {
	d.mu.Lock()
	busyLoop := d.traffic.busyLoop
	d.mu.Unlock()
	switch {
	case busyLoop != nil:
		return fmt.Errorf("%w.\n%s", busyLoop, d.bubble.Describe())
	case d.bubble.Stalled() && (d.now > limit || d.now-d.lastProgress > stallLimit):
		return d.mutexError()
	case d.now > limit:
		return fmt.Errorf("the case has not ended after %v of virtual time. A query may wait for a transaction that was left open, or for a fault that never ends. "+
			"If the case needs more time, raise Config.TimeLimit.\n%s", d.timeLimit, d.bubble.Describe())
	}
	return nil
}

func (d *driver) mutexError() error {
	return fmt.Errorf("a mutex is never released. The application's clock stops while a goroutine waits for a mutex, so the holder must not depend on a sleep or a timeout. "+
		"Unlock before waiting, or lock with a channel of capacity 1.\n%s", d.bubble.Describe())
}

// sleep lets time pass for the application, at most until wake is ready.
func (d *driver) sleep(until time.Duration, wake <-chan struct{}) {
	if d.bubble.Stalled() {
		d.now = until
		return
	}
	d.sleeping.Store(true)
	d.bubble.Sleep(d.epoch.Add(until), wake)
	d.sleeping.Store(false)
	d.now = max(d.now, time.Since(d.epoch))
	d.lastProgress = d.now
}

// stimulate calls fn at a new instant, no earlier than at, and waits until the application is idle.
func (d *driver) stimulate(at time.Duration, fn func()) {
	at = max(at, d.now+stimulusGap)
	d.sleep(at, nil)
	d.now, d.lastProgress = at, at
	fn()
	d.bubble.Settle()
}

// step runs the simulation, and delivers each of its outputs alone.
func (d *driver) step(inputs []outside.Input) {
	reply := d.stepper.Step(d.now, inputs)
	d.nextEvent, d.outcome = reply.NextEvent, reply.Outcome
	d.mu.Lock()
	d.faults.update(reply.Places, reply.Starts)
	d.mu.Unlock()
	for _, out := range reply.Outputs {
		at := reply.Now + d.delayOf(out)
		d.stimulate(at, func() { d.byID[out.Conn-1].receive(out.Data) })
	}
}

// delayOf counts an output, and returns how long it takes to reach the application.
func (d *driver) delayOf(out stepper.Output) time.Duration {
	if out.Data != nil {
		d.closes = 0
		return 0
	}
	d.closes++
	if d.closes > maxCloses {
		return slowCloseDelay
	}
	return closeDelay
}

// collect returns what the idle application has for the cluster, and when more is due by itself.
func (d *driver) collect() (inputs []outside.Input, due time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	select {
	case <-d.wake:
	default:
	}
	inputs, due = d.faults.takeDue(d.now)
	// New connections are numbered by their contents, because goroutines race to dial: after a timeout
	// pgx sends a cancel request while the application reconnects.
	slices.SortStableFunc(d.conns, func(a, b *conn) int {
		return cmp.Or(cmp.Compare(a.id, b.id), cmp.Compare(a.region, b.region), cmp.Compare(a.call, b.call), bytes.Compare(a.unsent, b.unsent))
	})
	var held []*conn
	for _, c := range d.conns {
		if d.schedule.holds(c) {
			c.heldSince = cmp.Or(c.heldSince, d.now)
			held = append(held, c)
		} else {
			inputs = d.flush(inputs, c)
		}
	}
	d.conns = slices.DeleteFunc(d.conns, func(c *conn) bool { return c.closed || c.broken })
	if len(held) > 0 {
		released, next := d.schedule.release(held, d.conns, d.now)
		for _, c := range released {
			inputs = d.flush(inputs, c)
		}
		due = min(due, next)
	}
	return inputs, due
}

// flush appends what a connection has for the cluster.
func (d *driver) flush(inputs []outside.Input, c *conn) []outside.Input {
	if c.broken || c.id == 0 && len(c.unsent) == 0 {
		return inputs
	}
	if c.id == 0 {
		d.byID = append(d.byID, c)
		c.id = uint64(len(d.byID))
		inputs = append(inputs, outside.Input{Kind: outside.Open, Conn: c.id, From: c.region})
	}
	if c.unacked >= ackBytes {
		inputs = append(inputs, outside.Input{Kind: outside.Taken, Conn: c.id, N: c.unacked})
		c.unacked = 0
	}
	if len(c.unsent) > 0 {
		c.beginWait()
		d.requests.add(c, d.now)
	}
	for data := range slices.Chunk(c.unsent, maxInputBytes) {
		inputs = append(inputs, outside.Input{Kind: outside.Bytes, Conn: c.id, Data: data, NewRequest: c.newRequest})
		c.sentAt, c.newRequest = d.now, false
	}
	c.unsent, c.heldSince = nil, 0
	if c.closed {
		c.endWait()
		inputs = append(inputs, outside.Input{Kind: outside.Close, Conn: c.id})
	}
	return inputs
}

// stopCluster closes all connections, which releases their locks, and has the run healed and judged.
func (d *driver) stopCluster() {
	d.mu.Lock()
	d.over = true
	open, discarded := d.conns, d.discarded
	for _, c := range open {
		c.endWait()
	}
	d.mu.Unlock()
	var inputs []outside.Input
	for _, c := range open {
		if c.id != 0 {
			inputs = append(inputs, outside.Input{Kind: outside.Close, Conn: c.id})
		}
	}
	if d.outcome == nil && !discarded {
		d.outcome = d.stepper.Step(d.now, append(inputs, outside.Input{Kind: outside.End})).Outcome
	}
	for _, c := range open {
		d.stimulate(d.now, func() { c.receive(nil) })
	}
}

// awaitExit waits for the application to return and to end its goroutines. If it does not return,
// the bubble is abandoned.
func (d *driver) awaitExit() {
	for limit := d.now + exitTime; d.now < limit; {
		d.startCalls()
		d.sleep(limit, d.wake)
	}
	switch {
	case d.bubble.Stalled():
		d.bubble.Abandon(cmp.Or(d.stuck, d.mutexError()))
	case !d.isEnding():
		d.bubble.Abandon(cmp.Or(d.stuck, failedChecks(d.outcome), errOver))
	}
}
