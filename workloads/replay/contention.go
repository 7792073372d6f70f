package replay

import (
	"slices"
	"time"

	"simulacrum/internal/base/sampling"
	"simulacrum/internal/sqlgen/alter"
	"simulacrum/internal/sqlgen/smith"
	"simulacrum/sim/env"
)

// request is work that one client asks any other to run. Random statements rarely touch
// the rows that an open transaction has read, so such conflicts are arranged.
type request struct {
	run  func(c *client) (last *attempt)
	done bool
}

// requestLimit is how long a client waits for its request, which may be blocked by its own locks.
const requestLimit = 700 * time.Millisecond

// ask waits until another client has run a transaction.
func (c *client) ask(body func(c *client, a *attempt)) {
	c.await(c.task, 10*time.Millisecond, func(c *client) *attempt { return c.transact(func(a *attempt) { body(c, a) }) })
}

// await waits until a client has called run, for at most requestLimit.
func (w *Workload) await(t env.Task, poll time.Duration, run func(c *client) *attempt) {
	r := &request{run: run}
	w.requests = append(w.requests, r)
	for waited := time.Duration(0); !r.done && waited < requestLimit && t.Sleep(poll) == nil; {
		waited += poll
	}
	w.requests = slices.DeleteFunc(w.requests, func(o *request) bool { return o == r })
}

// serve runs the oldest request.
func (c *client) serve() *attempt {
	r := c.requests[0]
	c.requests = c.requests[1:]
	defer func() { r.done = true }()
	return r.run(c)
}

// overwrite returns a transaction that changes a row of a probe's result, and that pushes a later
// write of the probe's transaction beyond that change.
func overwrite(p alter.Probe) func(c *client, a *attempt) {
	return func(c *client, a *attempt) {
		a.control("BEGIN")
		if res := a.run(p.Statement, unprotected); res != nil {
			a.run(c.orRead(c.generator().WriteFound(p, res.Rows)), protected)
			a.run(c.generator().ReadDigests(), protected)
		}
		a.commit()
	}
}

// dependentWrite writes what it has derived from a read. If the commit is pushed to a later
// timestamp, everything that the read touched, on whichever node, has to be validated again.
func (c *client) dependentWrite(a *attempt) { c.readThenWrite(a, c.table(), 30, 50) }

// maxShadows is the number of transactions that shadow runs at most.
const maxShadows = 5

// shadow runs contended transactions on a table, one right after another, while its schema changes.
// Each step of a job waits for the open transaction, so the next one spans the following step.
func (c *client) shadow(o *openChange) (last *attempt) {
	for i := 0; last == nil || i < maxShadows && slices.Contains(c.open, o) && slices.Contains(c.gen.Tables(), o.Table()) && !c.Done(); i++ {
		last = c.transact(func(a *attempt) { c.readThenWrite(a, o.Table(), 100, 100) })
	}
	return last
}

// readThenWrite pauses and is overwritten between its read and its write, with the given chances.
func (c *client) readThenWrite(a *attempt, t *smith.Table, pausePercent, overwritePercent int) {
	p := c.generator().Probe(t)
	p.Generated = c.Now()
	c.begin(a)
	switch sampling.Weighted(c.Rand, 5, 2, 3) {
	case 1: // remote readers must see the transaction's own writes
		a.run(c.orRead(c.generator().Write(t)), protected)
	case 2: // the probe meets a row that is newer than the transaction
		if a.run(c.generator().Ping(c.generator().Table()), unprotected) != nil {
			c.ask(overwrite(p))
		}
	}
	res := a.run(p.Statement, unprotected)
	if res == nil {
		return
	}
	c.pause(pausePercent) // lets schema changes pass
	if !p.Locks && c.chance(overwritePercent) {
		c.ask(overwrite(p))
	}
	write := c.generator().WriteDigest(res.Rows)
	if c.chance(35) {
		write = c.generator().WriteFound(p, res.Rows)
	}
	a.run(c.orRead(write), protected)
	a.commit()
}

// maxSuspension is the longest time for which a client keeps a job paused.
const maxSuspension = 1500 * time.Millisecond

// interruptJob cancels a running job, or pauses it for a while so that statements and other schema
// changes meet one of its intermediate states.
func (c *client) interruptJob() *attempt {
	control := func(verb, status string) *attempt {
		return c.transact(func(a *attempt) { a.implicit(alter.ControlJobs(verb, status)) })
	}
	if c.chance(20) {
		return control("CANCEL", "running")
	}
	a := control("PAUSE", "running")
	if a.acknowledged && a.Steps[0].Result.Changed > 0 {
		c.task.Sleep(time.Duration(c.Rand.Int64N(int64(maxSuspension))))
		if c.chance(20) {
			control("CANCEL", "paused")
		}
	}
	return c.transact(func(a *attempt) { a.implicit(alter.ResumeJobs()) })
}
