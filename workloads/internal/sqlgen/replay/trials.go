package replay

import (
	"math"
	"slices"
	"time"

	"simulacrum/sim/env"
	"simulacrum/workloads/internal/sqlgen/alter"
	"simulacrum/workloads/internal/sqlgen/serial"
)

// With Replay.Steps one client runs the trials of package alter. Their jobs stop before each step
// until another client has written to the table.

// jobHolder is the part of a Database that trials need.
type jobHolder interface {
	// HoldJobs makes each schema change job call hold before each step, once all nodes use its
	// latest descriptors. step describes how far the job has come.
	HoldJobs(hold func(t env.Task, step string))
	// DelayBackfills calls delay at each wait within a step that rewrites rows, and holds the job
	// there for the time that it returns.
	DelayBackfills(delay func() time.Duration)
}

// heldJob is the change of a trial whose job may be running.
type heldJob struct {
	trial  *alter.Trial
	change *alter.Change
	// interruption is the change to make between two steps, or nil.
	interruption func() *alter.Step
	steps        []string // that have had their writes
	// cancelAt is the number of the step, from 1, before which the job is canceled, or 0. Each part
	// of a backfill counts, as it does in started.
	cancelAt, started int
	// delayAfter is the number of waits after which the job is delayed within its step, or 0.
	delayAfter int
	// failed is set if a fault has left the model uncertain.
	failed bool
}

const (
	// cancelPercent is the share of jobs that are canceled before one of their first cancelSteps steps,
	// so that writes meet rollbacks too.
	cancelPercent, cancelSteps = 45, 8
	// writeDraws is how often a kind of write is tried until it affects a row.
	writeDraws = 3
	// stepWaits is about the number of waits in one step of a backfill.
	stepWaits = 28
	// stepDelay is long enough for a few writes. It has to end by itself, since the job may hold locks.
	stepDelay, writesPerDelay = 15 * time.Millisecond, 2
)

// trialsPerSeed is about the number of trials in a run of the scenario schema-steps, so that each
// seed continues the sequence of the previous one.
const trialsPerSeed = 20

// trialPoll is how often a held job and the client that serves it look at each other.
const trialPoll = 2 * time.Millisecond

// holdJob runs in the task of a job before each step, and waits for the other client.
func (w *Workload) holdJob(t env.Task, step string) {
	j := w.held
	if j == nil {
		return
	}
	w.await(t, trialPoll, func(c *client) (last *attempt) {
		last, j.delayAfter, j.started = &attempt{}, 1+c.Rand.IntN(stepWaits), j.started+1
		isNew := !slices.Contains(j.steps, step)
		if isNew {
			j.steps = append(j.steps, step)
			last = c.writeDuring(j, math.MaxInt)
		}
		if next := j.interruption; next != nil && isNew && c.chance(50) {
			// No writes follow: the model of a table with two open changes is uncertain.
			w.held, j.interruption = nil, nil
			j.failed = !c.runStep(next(), true)
		} else if j.started == j.cancelAt {
			last = c.transact(func(a *attempt) { a.implicit(alter.ControlJobs("CANCEL", "running")) })
		}
		return last
	})
}

// delayJob has the other client write in the middle of a step, such as between the backfill's read
// of a row and its write of the index entry.
func (w *Workload) delayJob() time.Duration {
	j := w.held
	if j == nil || j.delayAfter == 0 {
		return 0
	}
	if j.delayAfter--; j.delayAfter > 0 {
		return 0
	}
	w.requests = append(w.requests, &request{run: func(c *client) *attempt {
		if len(c.open) == 0 { // the job has ended, and the model has changed
			return &attempt{}
		}
		if c.chance(50) {
			return c.transact(func(a *attempt) { a.implicit(j.trial.WideWrite(j.change)) })
		}
		return c.writeDuring(j, writesPerDelay)
	}})
	return stepDelay
}

// writeDuring runs at most limit writes at the job's latest step, and returns the last one. That is
// empty if the step has none.
func (c *client) writeDuring(j *heldJob, limit int) *attempt {
	last := &attempt{}
	writes := j.trial.Writes(j.change, j.steps[len(j.steps)-1])
	for _, write := range writes[:min(limit, len(writes))] {
		for range writeDraws {
			last = c.transact(func(a *attempt) { a.implicit(write.Statement) })
			if last.checkValid(write); last.acknowledged && last.Steps[0].Result.Count > 0 {
				write.Wrote()
				break
			}
			if len(c.open) == 0 { // the job has ended, and the model has changed
				break
			}
			write.Statement = write.Redraw()
		}
	}
	return last
}

// serveTrials runs the request of a job, if there is one.
func (c *client) serveTrials() bool { return len(c.requests) == 0 || !c.serve().interrupted() }

// runTrial runs one trial. It returns false if a fault ended it.
func (c *client) runTrial() bool {
	c.settleLost(false)
	// The objects of the last trial stay for the checks at the end of the run.
	if c.trial != nil && !c.runChanges([]*alter.Change{{Statements: c.trial.Drop()}}, true, false) {
		return false
	}
	tr := c.generator().TrialNumber(c.Seed*trialsPerSeed+c.trials, c.Spaces)
	c.trial, c.trials = tr, c.trials+1
	for _, stage := range tr.Stages() {
		if !c.runStage(tr, stage) {
			return false
		}
	}
	a := c.transact(func(a *attempt) {
		a.control("BEGIN")
		a.runWrites(tr)
		tr.Audit(a.queries(math.MaxInt))
		a.commit()
	})
	c.audited = c.audited || a.acknowledged
	return a.acknowledged
}

// runStage reports whether the model still describes the database.
func (c *client) runStage(tr *alter.Trial, stage alter.Stage) bool {
	if len(stage.Steps) > 1 {
		return c.runTogether(tr, stage.Steps)
	}
	j := &heldJob{trial: tr, interruption: stage.During}
	if stage.During == nil && c.chance(cancelPercent) {
		j.cancelAt = 1 + c.Rand.IntN(cancelSteps)
	}
	if s := stage.Steps[0](); s != nil {
		if len(s.Before) > 0 && !c.runChanges([]*alter.Change{{Statements: s.Before}}, true, false) {
			return false
		}
		s.Before, j.change, c.held = nil, s.Change, j
		committed := len(c.committedChanges)
		ok := c.runStep(s, false)
		if c.held = nil; !ok || j.failed || len(c.open) > 0 {
			return false
		}
		// Later stages need the change, and repeating it shows what the rollback has left behind.
		if j.cancelAt > 0 && j.started >= j.cancelAt && len(c.committedChanges) == committed {
			return c.runStage(tr, stage)
		}
	}
	return j.interruption == nil || c.runStage(tr, alter.Stage{Steps: []func() *alter.Step{j.interruption}})
}

// runStep runs a change by itself, followed by its checks. It returns false if a fault ended it.
func (c *client) runStep(s *alter.Step, interrupts bool) bool {
	if s == nil {
		return true
	}
	if !c.runChanges([]*alter.Change{s.Change}, s.NeedsTxn || len(s.Statements) > 1, false) {
		return false
	}
	if !interrupts && c.held != nil && len(c.held.steps) > 0 {
		// Writes from the last step must not overlap the next statements, which may run at READ COMMITTED.
		c.await(c.task, trialPoll, func(*client) *attempt { return &attempt{} })
	}
	s.Answered(interrupts)
	// The replay takes a statement from the same instant to be older than the change.
	c.task.Sleep(time.Microsecond)
	if n := len(c.committedChanges); len(s.Checks) > 0 && c.committedChanges[n-1].Change == s.Change {
		c.transact(func(a *attempt) { a.implicit(s.Checks...) })
	}
	return true
}

// runTogether runs changes in one transaction, with writes between them. Each change needs the
// model of those before it, so the model is only right afterwards if runTogether returns true.
func (c *client) runTogether(tr *alter.Trial, steps []func() *alter.Step) bool {
	changes := 0
	a := c.transact(func(a *attempt) {
		a.control("BEGIN")
		for _, next := range steps {
			s := next()
			if s == nil {
				continue
			}
			a.runAll(s.Before)
			if a.runAll(s.Statements[:1]) {
				a.runAll(slices.Concat(s.Statements[1:], s.Checks))
				s.Commit()
				changes++
			}
			if a.err == nil {
				s.Answered(false)
			}
			if c.chance(50) {
				a.runWrites(tr)
			}
		}
		a.commit()
	})
	if a.acknowledged {
		c.schemaChanges += changes
	}
	return a.acknowledged
}

// runAll runs statements until one fails, and reports whether none did.
func (a *attempt) runAll(statements []serial.Statement) bool {
	for _, s := range statements {
		if s.Change != nil {
			s.Change.Modeled = a.client.Now()
		}
		if a.run(s, protected) == nil {
			return false
		}
	}
	return true
}

func (a *attempt) runWrites(tr *alter.Trial) {
	for _, write := range tr.Writes(nil, "") {
		a.run(write.Statement, protected)
		a.checkValid(write)
	}
}

// checkValid reports a write, the last step, that has not found a column. The reference would fail
// in the same way if the table's own expressions are to blame.
func (a *attempt) checkValid(write alter.TrialWrite) {
	const undefinedColumn = "42703"
	if len(a.Steps) == 0 || !write.Valid {
		return
	}
	if s := a.Steps[len(a.Steps)-1]; s.SQL == write.SQL && s.Result != nil && s.Result.Code == undefinedColumn {
		a.client.internal = append(a.client.internal, &serial.Mismatch{Txn: a.Txn, Statement: &s.Statement, Got: s.Result, Problem: "failed, although it is valid"})
	}
}
