package replay

import (
	"math"
	"slices"
	"time"

	"simulacrum/internal/sqlgen/alter"
	"simulacrum/internal/sqlgen/serial"
)

// With Replay.Steps one client runs the trials of package alter. Their jobs stop before each step
// until another client has written to the table.

const (
	// cancelPercent is the share of jobs that are canceled before one of their first cancelSteps steps,
	// so that writes meet rollbacks too.
	cancelPercent, cancelSteps = 20, 8
	// writeDraws is how often a kind of write is tried until it affects a row.
	writeDraws = 2
	// rivalPercent is the share of the jobs of rewrite trials that meet other schema changes.
	rivalPercent = 45
	// maxRivals is small, because a rival that makes a job fail hides the effects of the others.
	maxRivals = 4
)

// trialsPerSeed is the least number of trials in a run. Every second one is a rewrite trial, and the
// others continue the sequence of the previous seed.
const trialsPerSeed = 8

// writeDuring runs at most limit writes at the job's latest step.
func (c *client) writeDuring(j *heldJob, limit int) {
	if j.nextRival != nil && j.rivals == 0 {
		return // these writes need a certain model, which a table with two changes lacks
	}
	writes := j.trial.Writes(j.change, j.step())
	for _, write := range writes[:min(limit, len(writes))] {
		for range writeDraws {
			a := c.transact(func(a *attempt) { a.implicit(write.Statement) })
			a.checkValid(write)
			if a.acknowledged && a.Steps[0].Result.Changed > 0 {
				write.Wrote()
				break
			}
			if j.ended { // the model has changed
				break
			}
			write.Statement = write.Redraw()
		}
	}
}

// serveTrials runs the request of a job, if there is one.
func (c *client) serveTrials() bool { return len(c.requests) == 0 || !c.serve().interrupted() }

// runTrial runs some pairs and one trial. It returns false if a fault ended them.
func (c *client) runTrial() bool {
	c.inTrial = true
	defer func() { c.inTrial = false }()
	c.settleLost(false)
	// The objects of the last trial stay for the checks at the end of the run.
	if !c.dropTrials() {
		return false
	}
	if !c.runPairs() {
		c.trials++ // the same pairs might fail again
		return false
	}
	tr := c.nextTrial()
	c.undropped = append(c.undropped, tr)
	stages := tr.Stages()
	create := stages[0].Steps[0]()
	if !c.runStep(create, false) {
		return false
	}
	if !c.isLatestChange(create) { // the database has refused the table
		return true
	}
	for _, stage := range stages[1:] {
		if !c.runStage(tr, stage) {
			return false
		}
	}
	a := c.transact(func(a *attempt) {
		a.control("BEGIN")
		if !tr.Rewrites() {
			a.runWrites(tr)
		}
		tr.Audit(a.queries(math.MaxInt))
		a.commit()
	})
	c.audited = c.audited || a.acknowledged
	if a.acknowledged && tr.Rewrites() {
		return c.runViolation(tr)
	}
	return a.acknowledged
}

// dropTrials drops the objects of earlier trials. It returns false if a fault ended that.
func (c *client) dropTrials() bool {
	var drops []serial.Statement
	for _, tr := range c.undropped {
		drops = append(drops, tr.Drop()...)
	}
	if len(drops) > 0 && !c.runChanges([]*alter.Change{{Statements: drops}}, true, false) {
		return false
	}
	c.undropped = nil
	return true
}

// runViolation runs a change that one row should make fail, and audits the rows if it succeeds. It
// returns false if a fault ended it.
func (c *client) runViolation(tr *alter.Trial) bool {
	s := tr.Violation(c.readRows)
	if s == nil {
		return true
	}
	if !c.prepareStep(s) || !c.runStep(s, false) {
		return false
	}
	return !c.isLatestChange(s) || c.audit(tr.AuditRows)
}

func (c *client) nextTrial() *alter.Trial {
	c.trials++
	if c.trials%2 == 1 {
		return c.generator().RewriteTrial(c.Spaces)
	}
	return c.generator().TrialNumber((c.Seed*trialsPerSeed+c.trials)/2, c.Spaces)
}

// runStage runs a stage, and reports whether the model still describes the database.
func (c *client) runStage(tr *alter.Trial, stage alter.Stage) bool {
	if len(stage.Steps) > 1 {
		return c.runTogether(tr, stage.Steps)
	}
	if tr.Rewrites() {
		return c.runRewrite(tr, stage)
	}
	j := &heldJob{trial: tr, nextRival: stage.During, rivalPercent: 40}
	if stage.During != nil {
		j.rivals = 1
	} else if c.chance(cancelPercent) {
		j.cancelAt = 1 + c.Rand.IntN(cancelSteps)
	}
	if s := stage.Steps[0](); s != nil {
		if !c.runHeld(j, s) {
			return false
		}
		// Later stages need the change, and repeating it shows what the rollback has left behind.
		if j.cancelAt > 0 && j.started >= j.cancelAt && !c.isLatestChange(s) {
			return c.runStage(tr, stage)
		}
	}
	return j.rivals == 0 || c.runStage(tr, alter.Stage{Steps: []func() *alter.Step{stage.During}})
}

// runRewrite is runStage for a rewrite trial. It audits the rows after each job, before the next
// one can repair them.
func (c *client) runRewrite(tr *alter.Trial, stage alter.Stage) bool {
	s := stage.Steps[0]()
	j := &heldJob{trial: tr}
	if c.overlapChance(rivalPercent) {
		j.nextRival = stage.During
		j.rivals = 1 + c.Rand.IntN(maxRivals)
		j.rivalPercent = 30 + c.Rand.IntN(70) // jobs have between one and ten steps
	}
	if c.chance(cancelPercent) {
		j.cancelAt = 1 + c.Rand.IntN(cancelSteps)
	}
	if !c.runHeld(j, s) {
		return false
	}
	if j.started == 0 && !c.isLatestChange(s) { // it was refused
		return true
	}
	return c.audit(tr.AuditRows)
}

// runHeld runs a change whose job stops before each step. It reports whether the model still describes the database.
func (c *client) runHeld(j *heldJob, s *alter.Step) bool {
	if !c.prepareStep(s) {
		return false
	}
	j.change = s.Change
	c.held = j
	defer func() { c.held = nil }()
	if j.trial.Rewrites() && j.nextRival == nil && c.drawsBothVersions() {
		released := false
		c.postWrites(j, func(c *client) { c.writeWithBothVersions(j, func() { released = true }) })
		waitUntil(c.task, holdLimit, func() bool { return released })
	}
	return c.runStep(s, false) && !j.failed && len(c.open) == 0
}

// prepareStep runs the statements that a change needs first. It returns false if a fault ended them.
func (c *client) prepareStep(s *alter.Step) bool {
	return len(s.Before) == 0 || c.runChanges([]*alter.Change{{Statements: s.Before}}, true, false)
}

// isLatestChange reports whether s is the last change that has succeeded.
func (c *client) isLatestChange(s *alter.Step) bool {
	return c.committedChanges[len(c.committedChanges)-1].Change == s.Change
}

// runStep runs a change by itself, followed by its checks. It returns false if a fault ended it.
func (c *client) runStep(s *alter.Step, interrupts bool) bool {
	ok := c.runChanges([]*alter.Change{s.Change}, s.NeedsTxn || len(s.Statements) > 1, false)
	if j := c.held; j != nil && !interrupts {
		j.ended = true
		// Writes from the last step must not overlap the next statements, which may run at READ COMMITTED.
		isQuiet := waitUntil(c.task, holdLimit, func() bool { return j.isIdle() && j.rival == nil })
		ok = ok && isQuiet
	}
	if !ok {
		return false
	}
	s.Answered(interrupts)
	// The replay takes a statement from the same instant to be older than the change.
	c.task.Sleep(time.Microsecond)
	if len(s.Checks) > 0 && c.isLatestChange(s) {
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
			if a.runChange(s) {
				changes++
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

// runChange runs a change in an open transaction, and reports whether it has succeeded. It then
// updates the model at once. s may be nil.
func (a *attempt) runChange(s *alter.Step) bool {
	if s == nil {
		return false
	}
	a.runAll(s.Before)
	succeeded := a.runAll(s.Statements[:1])
	if succeeded {
		a.runAll(slices.Concat(s.Statements[1:], s.Checks))
		s.Commit()
	}
	if a.err == nil {
		s.Answered(false)
	}
	return succeeded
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
