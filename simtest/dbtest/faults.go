package dbtest

import (
	"maps"
	"math"
	"slices"
	"time"

	"pgregory.net/rapid"

	"simulacrum/scenarios/outside"
	"simulacrum/simtest/dbtest/internal/stepper"
	"simulacrum/simtest/fault"
)

const never = time.Duration(math.MaxInt64)

// Faults returns a generator of faults of the given kinds, or of all kinds, that the cluster should
// survive together with those injected so far. See fault.Survivable. Requests can still fail or time
// out meanwhile, and an application in a partitioned zone or region reaches no majority.
func (c *Cluster) Faults(kinds ...fault.Kind) *rapid.Generator[fault.Fault] {
	return rapid.Custom(func(t *rapid.T) fault.Fault {
		return fault.Survivable(c.Layout(), kinds...).Draw(t, "fault")
	})
}

// Layout describes the cluster and its current faults, for the generators of package fault.
func (c *Cluster) Layout() fault.Layout {
	d := c.driver
	d.mu.Lock()
	defer d.mu.Unlock()
	l := c.layout
	for _, in := range d.faults.all[d.faults.healed:] {
		f := in.fault
		f.After = in.at - time.Since(d.epoch)
		l.Earlier = append(l.Earlier, f)
	}
	return l
}

// Inject starts a fault after its delay, and returns at once. A fault that cannot happen in this
// cluster fails the test. So does one without effect in Run, and in Check a kind that never has one.
func (c *Cluster) Inject(f fault.Fault) {
	c.t.Helper()
	c.mustBeOpen()
	if err := c.layout.Check(f); err != nil {
		c.t.Fatalf("dbtest: %v", err)
	}
	d := c.driver
	d.mu.Lock()
	defer d.mu.Unlock()
	in := &injection{fault: f, at: time.Since(d.epoch) + f.After}
	d.faults.all = append(d.faults.all, in)
	d.faults.waiting = append(d.faults.waiting, in)
	d.notify()
}

// Heal ends all faults, and cancels those that have not started. It returns at once, and the cluster
// may need some seconds to recover.
func (c *Cluster) Heal() {
	c.mustBeOpen()
	d := c.driver
	d.mu.Lock()
	defer d.mu.Unlock()
	d.faults.heal(time.Since(d.epoch))
	d.notify()
}

// injection is one call of Inject.
type injection struct {
	fault     fault.Fault
	at        time.Duration
	effective bool // set by markEffective
}

// faultQueue holds the faults of a case.
type faultQueue struct {
	all, waiting, started []*injection
	healed                int // the length of all at the last Heal
	inputs                []outside.Input
}

// takeDue returns the inputs for the faults that start by now, and the start of the next one.
func (q *faultQueue) takeDue(now time.Duration) (inputs []outside.Input, next time.Duration) {
	inputs, next = q.inputs, never
	q.inputs = nil
	for _, in := range q.waiting {
		if in.at > now {
			next = min(next, in.at)
			continue
		}
		inputs = append(inputs, outside.Input{Kind: outside.Fault, Text: in.fault.Text()})
		q.started = append(q.started, in)
	}
	q.waiting = slices.DeleteFunc(q.waiting, func(in *injection) bool { return in.at <= now })
	return inputs, next
}

func (q *faultQueue) heal(now time.Duration) {
	due, _ := q.takeDue(now)
	q.inputs = append(due, outside.Input{Kind: outside.Heal})
	q.waiting, q.healed = nil, len(q.all)
}

// markEffective matches the started faults with the reports of the run, and returns how many had an effect.
func (q *faultQueue) markEffective(o *stepper.Outcome) (count int) {
	cuts, reports := maps.Clone(o.Cuts), o.Effective
	for _, in := range q.started {
		if text := in.fault.Text(); cuts[text] > 0 {
			cuts[text]--
			in.effective = true
		} else if !in.fault.Kind.AtCommit() && len(reports) > 0 {
			in.effective, reports = reports[0], reports[1:]
		}
		if in.effective {
			count++
		}
	}
	return count
}
