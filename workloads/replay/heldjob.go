package replay

import (
	"math"
	"slices"
	"strings"
	"time"

	"simulacrum/internal/sqlgen/alter"
	"simulacrum/internal/sqlgen/serial"
	"simulacrum/sim/env"
)

// heldJob is the change of a trial whose job may be running.
type heldJob struct {
	trial  *alter.Trial
	change *alter.Change
	task   env.Task // that runs the job
	steps  []string // that it has reached, without repetitions
	// pair is set if the job meets rivals, and no writes that take effect.
	pair *alter.Pair

	// nextRival returns a change to make between two steps. rivals is the number that are still to come,
	// and rivalPercent the chance that one comes at a step.
	nextRival            func() *alter.Step
	rivals, rivalPercent int
	rival                *rival // that is running, or nil

	// cancelAt is the number of the step, from 1, before which the job is canceled, or 0. Each part
	// of a backfill counts, as it does in started.
	cancelAt, started int
	// delayAfter is the number of waits after which the job is delayed within its step, or 0.
	delayAfter int
	// writing is set while a client writes. Writers take turns, since transactions that overlap
	// below SERIALIZABLE have no serial order.
	writing bool
	// ended is set once the change has returned, and failed if a fault has left the model uncertain.
	ended, failed bool
}

// rival is a schema change that has begun between two steps of a held job.
type rival struct {
	*alter.Step
	// stepsAhead is the number of steps that its own job takes before it waits for the end of the held one.
	stepsAhead int
	waiting    bool
}

const (
	// stepWaits is about the number of waits in one step of a backfill.
	stepWaits = 28
	// stepDelay is long enough for a few writes. It has to end by itself, since the job may hold locks.
	stepDelay, writesPerDelay = 15 * time.Millisecond, 2
	// publishTime is long enough for a step to commit, and for its node to lease the new descriptor.
	publishTime = 100 * time.Millisecond
	// trialPoll is how often a held job and the clients that serve it look at each other.
	trialPoll = 4 * time.Millisecond
	// rivalLimit is how long a job waits for a rival, which may be waiting for its table lock.
	rivalLimit = 300 * time.Millisecond
	// holdLimit ends the waits for a client that has died.
	holdLimit = 20 * time.Second
	// oldVersionPercent is the share of new descriptors that meet a transaction with the previous one.
	oldVersionPercent = 15
)

// waitUntil waits until done returns true, for at most limit, and reports whether it has.
func waitUntil(t env.Task, limit time.Duration, done func() bool) bool {
	for waited := time.Duration(0); !done(); waited += trialPoll {
		if waited >= limit || t.Sleep(trialPoll) != nil {
			return false
		}
	}
	return true
}

// overlapChance is chance for something that must overlap a job. Table locks usually prevent that,
// so runs with them spend most of their time on other things.
func (c *client) overlapChance(percent int) bool {
	if c.locksTables {
		percent /= 5
	}
	return c.chance(percent)
}

// writers returns the number of clients that serve held jobs.
func (w *Workload) writers() int { return len(w.clients) - len(w.changers) }

// drawsBothVersions reports whether the next step meets writeWithBothVersions, which takes two writers.
func (c *client) drawsBothVersions() bool {
	return c.writers() > 1 && c.overlapChance(oldVersionPercent)
}

// allowsRivals reports whether a rival can begin during a job. With table locks it waits for the
// job's end, so another writer must serve the remaining steps.
func (w *Workload) allowsRivals() bool { return w.writers() > 1 || !w.locksTables }

// post asks any idle client to call run.
func (w *Workload) post(run func(c *client)) *request {
	r := &request{run: func(c *client) *attempt {
		run(c)
		return &attempt{}
	}}
	w.requests = append(w.requests, r)
	return r
}

// postWrites is like post, and keeps other writers of the job waiting until run has returned.
func (w *Workload) postWrites(j *heldJob, run func(c *client)) {
	j.writing = true
	w.post(func(c *client) {
		defer func() { j.writing = false }()
		if w.held == j {
			run(c)
		}
	})
}

func (j *heldJob) isIdle() bool { return !j.writing }

// step returns the latest step that the job has reached.
func (j *heldJob) step() string {
	if len(j.steps) == 0 {
		return "starting"
	}
	return j.steps[len(j.steps)-1]
}

// holdJob runs in the task of a job before each step, and waits for the writes and the rival of that step.
func (w *Workload) holdJob(t env.Task, step string) {
	j := w.held
	if j == nil || w.writers() == 0 {
		return
	}
	if r := j.rival; r != nil && t != j.task {
		r.waiting = r.stepsAhead == 0
		r.stepsAhead--
		waitUntil(t, holdLimit, func() bool { return !r.waiting || j.ended || w.held != j })
		return
	}
	j.task = t
	if !waitUntil(t, holdLimit, j.isIdle) {
		return
	}
	released := false
	w.postWrites(j, func(c *client) { c.meetStep(j, step, func() { released = true }) })
	waitUntil(t, holdLimit, func() bool { return released || j.isIdle() || w.held != j })
}

// meetStep does what is due before a step of a job. It may call release to let the step begin earlier.
func (c *client) meetStep(j *heldJob, step string, release func()) {
	if j.pair != nil {
		c.meetPairStep(j, step)
		return
	}
	j.started++
	j.delayAfter = 0
	isNew := !slices.Contains(j.steps, step)
	if isNew {
		j.steps = append(j.steps, step)
	}
	isChunk := strings.HasSuffix(step, "filling") || strings.HasSuffix(step, "emptying")
	switch {
	case j.rival != nil && !j.rival.waiting: // it waits for a table lock, and writers would queue behind it
	case !j.trial.Rewrites():
		if isNew {
			c.writeDuring(j, math.MaxInt)
		}
	case j.nextRival != nil && c.chance(70): // the rivals are the subject of this job
	case isChunk:
		c.collide(j, 1+c.Rand.IntN(2))
	case j.started == 1 || c.chance(40): // few, because a later write can repair what an earlier one got wrong
		c.collide(j, 1)
	}
	switch {
	case j.rival != nil:
	case j.started == j.cancelAt:
		c.transact(func(a *attempt) { a.implicit(alter.ControlJobs("CANCEL", "running")) })
	case j.rivals > 0 && c.allowsRivals() && c.chance(j.rivalPercent):
		c.startRival(j)
		for j.rival == nil && j.rivals > 0 && c.chance(50) { // short jobs have too few steps for one each
			c.startRival(j)
		}
	case j.trial.Rewrites() && !isChunk && c.drawsBothVersions():
		c.writeWithBothVersions(j, release)
	case !j.trial.Rewrites() || j.nextRival == nil && c.chance(40):
		j.delayAfter = 1 + c.Rand.IntN(stepWaits)
	}
}

// startRival has another client change the schema. It returns when that change has ended, or when
// its job waits for the held one, so that either of them can finish first. A single writer makes
// the whole change itself. The result is the change, or nil if the trial has none.
func (c *client) startRival(j *heldJob) *alter.Step {
	j.rivals--
	s := j.nextRival()
	if s == nil {
		return nil
	}
	r := &rival{Step: s, stepsAhead: math.MaxInt}
	j.rival = r
	run := func(c *client) {
		defer func() { j.rival = nil }()
		if c.held != j || !c.prepareStep(s) || !c.runStep(s, true) {
			j.failed = true
		}
	}
	if c.writers() == 1 {
		run(c)
		return s
	}
	if j.trial.Rewrites() && c.chance(60) {
		r.stepsAhead = c.Rand.IntN(1 + c.Rand.IntN(cancelSteps/2))
	}
	c.post(run)
	limit := holdLimit
	if c.locksTables {
		limit = rivalLimit
	}
	waitUntil(c.task, limit, func() bool { return j.rival == nil || r.waiting })
	return s
}

// delayJob has a client write in the middle of a step, such as between the backfill's read
// of a row and its write of the index entry. It returns how long the job must wait.
func (w *Workload) delayJob() time.Duration {
	j := w.held
	if j == nil || j.delayAfter == 0 || j.writing {
		return 0
	}
	j.delayAfter--
	if j.delayAfter > 0 {
		return 0
	}
	w.postWrites(j, func(c *client) {
		switch {
		case j.ended: // the model has changed
		case j.trial.Rewrites():
			c.collide(j, 1)
		case c.chance(50):
			c.transact(func(a *attempt) { a.implicit(j.trial.WideWrite(j.change)) })
		default:
			c.writeDuring(j, writesPerDelay)
		}
	})
	return stepDelay
}

// collisions returns at most n writes for the present step of a rewrite trial.
func (c *client) collisions(j *heldJob, n int) []alter.Collision {
	open := []*alter.Change{j.change}
	if j.rival != nil {
		open = append(open, j.rival.Change)
	}
	return j.trial.Collisions(n, j.step(), open, c.readRows)
}

// readRows returns the rows of a query that is not replayed, or none if it fails.
func (c *client) readRows(s serial.Statement) [][]string {
	rows, _ := c.inspect(s.SQL) // generators must handle an empty table anyway
	return rows
}

// collide runs at most n writes of a rewrite trial, in one transaction or statement by statement.
func (c *client) collide(j *heldJob, n int) {
	writes := c.collisions(j, n)
	if c.chance(25) {
		c.transact(func(a *attempt) {
			a.control("BEGIN")
			a.runCollisions(writes)
			a.commit()
		})
		return
	}
	for _, write := range writes {
		for _, s := range write.Statements {
			a := c.transact(func(a *attempt) { a.implicit(s) })
			if a.acknowledged && a.Steps[0].Result.Changed > 0 {
				write.Wrote()
			}
		}
	}
}

// runCollisions runs writes in an open transaction, and rolls a few of their statements back.
func (a *attempt) runCollisions(writes []alter.Collision) {
	for _, write := range writes {
		for _, s := range write.Statements {
			mode := protected
			if a.client.chance(10) {
				mode = undone
			}
			if res := a.run(s, mode); res != nil && res.Changed > 0 {
				write.Wrote()
			}
		}
	}
}

// writeWithBothVersions opens a transaction, and calls release so that the job publishes its next
// descriptor. Another client writes with the new descriptor, and the transaction then with the old one.
func (c *client) writeWithBothVersions(j *heldJob, release func()) {
	writes := c.collisions(j, 1)
	c.transact(func(a *attempt) {
		a.control("BEGIN ISOLATION LEVEL SERIALIZABLE")
		a.run(j.trial.LeaseDescriptor(), unprotected)
		release()
		c.task.Sleep(publishTime)
		other := c.post(func(c *client) {
			if c.held != j {
				return
			}
			c.collide(j, 1)
			for _, s := range j.trial.NewColumnWrite(j.change) {
				c.transact(func(a *attempt) { a.implicit(s) })
			}
		})
		// The other client may be queued behind a change that waits for this transaction.
		if waitUntil(c.task, requestLimit, func() bool { return other.done }) {
			a.runCollisions(writes)
			a.commit()
			return
		}
		a.commit()
		waitUntil(c.task, holdLimit, func() bool { return other.done })
	})
}
