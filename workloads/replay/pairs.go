package replay

import (
	"math"
	"slices"
	"strings"
	"time"

	"simulacrum/internal/sqlgen/alter"
)

const (
	// pairsPerTrial is the number of pairs between two trials. With regions, a pair costs
	// much more, since it waits for other nodes and splits ranges.
	pairsPerTrial, regionalPairsPerTrial = 3, 1
	// pairStepPercent is the chance that the rivals of a pair come at a step. Most jobs have two to five.
	pairStepPercent = 35
	// leaseDelay is long enough for a node to get a lease. After losing one, it waits for a second.
	leaseDelay = time.Second + publishTime
)

// runsPairs reports whether two changes of a table can overlap. Table locks prevent that.
func (w *Workload) runsPairs() bool { return !w.locksTables && w.writers() > 0 }

// runPairs runs the pairs that precede the next trial, and sometimes a conflict. It returns false if a
// fault ended one.
func (c *client) runPairs() bool {
	// The first trial starts at once, so that its writes meet the faults at the start of the run.
	if !c.runsPairs() || c.trials == 0 {
		return true
	}
	count := uint64(pairsPerTrial)
	if c.Regions > 1 {
		count = regionalPairsPerTrial
	}
	for i := range count {
		n := (c.Seed*trialsPerSeed+c.trials)*count + i
		if !c.runPair(c.generator().PairNumber(n, c.Spaces)) {
			return false
		}
	}
	// A conflict stalls the clients for the duration of a lease, so there is only one in each round of trials.
	if c.trials%trialsPerSeed != trialsPerSeed-1 {
		return true
	}
	wait, ok := c.db.LeaseWait(c.Client)
	if !ok {
		return true
	}
	if c.Away != nil {
		c.Away(c.Now(), c.Now()+int64(wait))
	}
	return c.runConflict()
}

// createPair creates the table of a pair, and reports whether it has. The next trial drops it.
func (c *client) createPair(p *alter.Pair) bool {
	c.undropped = append(c.undropped, p.Trial)
	return c.transact(func(a *attempt) {
		a.control("BEGIN")
		a.runChange(p.Create())
		a.commit()
	}).acknowledged
}

// runPair runs the job of a pair with its rivals. It returns false if a fault ended them.
func (c *client) runPair(p *alter.Pair) bool {
	if !c.createPair(p) {
		return false
	}
	s := p.Job()
	if s == nil {
		return true
	}
	j := &heldJob{trial: p.Trial, pair: p, nextRival: p.Rival, rivals: p.Accepts}
	return c.runHeld(j, s) && c.audit(p.Audit)
}

// meetPairStep may run the rivals of a pair before a step. Once they have all ended, it checks before
// each step that the job rejects no more rows than the remaining indexes do.
func (c *client) meetPairStep(j *heldJob, step string) {
	if mayBeLastStep(step) || c.chance(pairStepPercent) {
		c.runRivals(j)
	}
	if j.rivals > 0 || j.rival != nil || j.failed {
		return
	}
	if s := j.pair.DuplicateInsert(); s != nil {
		c.transact(func(a *attempt) {
			a.control("BEGIN")
			a.run(*s, undone)
			a.commit()
		})
	}
}

// runRivals runs the rivals of a pair, until one has to wait for the job. A rival that is refused does
// not count, since it is cheap and cannot hide the effect of another.
func (c *client) runRivals(j *heldJob) {
	for j.rivals > 0 && j.rival == nil && !j.failed {
		s := c.startRival(j)
		if s != nil && j.rival == nil && !c.isLatestChange(s) {
			j.rivals++
		}
	}
}

// mayBeLastStep reports whether some kind of job ends with a step.
func mayBeLastStep(step string) bool {
	return slices.ContainsFunc([]string{"filled", "validated", "emptied", "removing, delete-only"}, func(end string) bool {
		return strings.HasSuffix(step, end)
	})
}

// runConflict changes a table in a transaction for whose row another client's write is waiting. That
// write keeps its descriptor lease, so the commit waits until the lease expires. The write then continues
// with an outdated descriptor. runConflict returns false if a fault ended it.
func (c *client) runConflict() bool {
	p, first, second := c.generator().ConflictPair(c.Spaces)
	if !c.createPair(p) {
		return false
	}
	waiter := &request{done: true}
	a := c.transact(func(a *attempt) {
		a.control("BEGIN")
		a.run(first, protected)
		waiter = c.post(func(c *client) {
			// A node takes a lease only after a statement has found none.
			c.transact(func(a *attempt) { a.implicit(p.LeaseDescriptor()) })
			c.task.Sleep(leaseDelay)
			c.transact(func(a *attempt) { a.implicit(second) })
		})
		c.task.Sleep(leaseDelay + publishTime)
		for range p.Accepts {
			a.runChange(p.Rival())
		}
		a.commit()
	})
	hasEnded := waitUntil(c.task, holdLimit, func() bool { return waiter.done })
	return hasEnded && a.acknowledged && c.audit(p.Audit)
}

// audit runs the statements of check in one transaction, and reports whether that has committed.
func (c *client) audit(check func(alter.QueryFunc)) bool {
	return c.transact(func(a *attempt) {
		a.control("BEGIN")
		check(a.queries(math.MaxInt))
		a.commit()
	}).acknowledged
}
