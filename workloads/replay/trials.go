package replay

import (
	"math"
	"slices"
	"time"

	"simulacrum/sim/env"
	"simulacrum/workloads/alter"
	"simulacrum/workloads/serial"
)

// With Replay.Steps one client runs the trials of package alter. Their jobs stop before each step
// until another client has written to the table.

// jobHolder is the part of a Database that trials need.
type jobHolder interface {
	// HoldJobs makes each schema change job call hold before each step, once all nodes use its
	// latest descriptors. step describes how far the job has come.
	HoldJobs(hold func(t env.Task, step string))
}

// heldJob is the change of a trial whose job may be running.
type heldJob struct {
	trial  *alter.Trial
	change *alter.Change
	// interruption is the change to make between two steps, or nil.
	interruption func() *alter.Step
	steps        []string // that have had their writes
	// failed is set if a fault has left the model uncertain.
	failed bool
}

// cancelPercent is the chance that a job is canceled at a step, so that writes meet its rollback too.
const cancelPercent = 3

// trialPoll is how often a held job and the client that serves it look at each other.
const trialPoll = 2 * time.Millisecond

// holdJob runs in the task of a job.
func (w *Workload) holdJob(t env.Task, step string) {
	j := w.held
	if j == nil || slices.Contains(j.steps, step) {
		return
	}
	j.steps = append(j.steps, step)
	w.await(t, trialPoll, func(c *client) (last *attempt) {
		for _, write := range j.trial.Writes(j.change, step) {
			last = c.transact(func(a *attempt) { a.implicit(write.Statement) })
			last.checkValid(write)
			if last.acknowledged && last.Steps[0].Result.Count > 0 {
				write.Wrote()
			}
		}
		if next := j.interruption; next != nil && c.chance(40) {
			// No writes follow: the model of a table with two open changes is uncertain.
			w.held, j.interruption = nil, nil
			j.failed = !c.runStep(next(), true)
		} else if c.chance(cancelPercent) {
			last = c.transact(func(a *attempt) { a.implicit(alter.ControlJobs("CANCEL", "running")) })
		}
		return last
	})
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
	tr := c.generator().NewTrial(c.Spaces)
	c.trial = tr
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
	if s := stage.Steps[0](); s != nil {
		if len(s.Before) > 0 && !c.runChanges([]*alter.Change{{Statements: s.Before}}, true, false) {
			return false
		}
		s.Before, j.change, c.held = nil, s.Change, j
		ok := c.runStep(s, false)
		if c.held = nil; !ok || j.failed || len(c.open) > 0 {
			return false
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
