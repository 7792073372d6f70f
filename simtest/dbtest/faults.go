package dbtest

import (
	"math"
	"slices"
	"time"

	"pgregory.net/rapid"

	"simulacrum/internal/app/inject"
	"simulacrum/internal/app/outside"
	"simulacrum/nemesis/faultspec"
	"simulacrum/simtest/fault"
)

const never = time.Duration(math.MaxInt64)

const (
	// longFaultShare is the ratio of Config.TimeLimit to the longest drawn fault.
	longFaultShare = 10
	// longFault is the duration that only one drawn fault of a case exceeds. Several in a row would
	// exhaust the retries of a correct application.
	longFault = time.Minute
)

// Faults returns a generator of faults of the given kinds, or of all kinds that apply, that the cluster
// should survive together with those injected so far. It also draws the statement, commit or response
// at which a fault begins, so any later request may fail until Heal is called. See fault.Survivable.
func (c *Cluster) Faults(kinds ...fault.Kind) *rapid.Generator[fault.Fault] {
	return rapid.Custom(func(t *rapid.T) fault.Fault {
		return fault.Survivable(c.layoutFor(kinds), kinds...).Draw(t, "fault")
	})
}

// Layout describes the cluster, its current faults and the application's traffic, for the generators
// of package fault.
func (c *Cluster) Layout() fault.Layout { return c.layoutFor(nil) }

// layoutFor returns the layout, and records the kinds that the test asks for.
func (c *Cluster) layoutFor(kinds []fault.Kind) fault.Layout {
	d := c.driver
	d.mu.Lock()
	defer d.mu.Unlock()
	q := &d.faults
	q.named = append(q.named, kinds...)
	q.drawsAnyKind = q.drawsAnyKind || len(kinds) == 0
	l := q.layoutAt(time.Since(d.epoch), func(*injection) bool { return true })
	l.Longest = d.timeLimit / longFaultShare
	if slices.ContainsFunc(q.all, func(in *injection) bool { return in.fault.For > longFault }) {
		l.Longest = min(l.Longest, longFault)
	}
	return l
}

// Inject requests a fault, and returns at once. A fault that cannot happen in this cluster fails the
// test. So does one that the application does not meet in Run, and in Check a kind that it never meets.
func (c *Cluster) Inject(f fault.Fault) {
	c.t.Helper()
	c.mustBeOpen()
	if c.inSetup {
		panic("dbtest: the setup runs without faults: call Inject in a case")
	}
	if err := c.driver.inject(f); err != nil {
		c.t.Fatalf("dbtest: %v", err)
	}
}

func (d *driver) inject(f fault.Fault) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := d.faults.layout.Check(f); err != nil {
		return err
	}
	spec, err := f.Spec()
	if err != nil {
		return err
	}
	in := &injection{fault: f, spec: spec, at: time.Since(d.epoch) + f.After}
	d.faults.all = append(d.faults.all, in)
	d.faults.waiting = append(d.faults.waiting, in)
	d.faults.due = 0
	d.notify()
	return nil
}

// Heal ends all faults, and cancels those that have not started. It returns at once. The cluster may
// need some seconds to recover, and a pool may still hold broken connections.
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
	fault fault.Fault
	spec  faultspec.Spec
	at    time.Duration // when it began, or else the end of its delay
	// sent is set once the simulation has the fault, which may then wait for its point.
	sent, begun bool
	met         bool // by the application; set at the end of the case
}

// faultQueue holds the faults of a case until they are due.
type faultQueue struct {
	layout             fault.Layout // without Earlier
	all, waiting, sent []*injection
	healed             int           // the length of all at the last Heal
	begun              int           // how many starts the simulation has reported
	due                time.Duration // no waiting fault can be sent earlier
	inputs             []outside.Input

	named        []fault.Kind // in calls of Faults
	drawsAnyKind bool         // the test has also left the choice to a generator
}

// layoutAt returns the layout with the selected faults that have not healed.
func (q *faultQueue) layoutAt(now time.Duration, selected func(*injection) bool) fault.Layout {
	l := q.layout
	for _, in := range q.all[q.healed:] {
		f := in.fault
		f.After = in.at - now
		if in.begun {
			f = fault.Fault{Kind: f.Kind, Target: f.Target, After: f.After, For: f.For, By: f.By}
		}
		if selected(in) {
			l.Earlier = append(l.Earlier, f)
		}
	}
	return l
}

// update takes the places and the starts that the simulation has reported so far.
func (q *faultQueue) update(places []fault.Place, starts []inject.Start) {
	q.layout.Places = slices.Clip(places)
	for ; q.begun < len(starts); q.begun++ {
		in := q.sent[starts[q.begun].Request]
		in.begun, in.at = true, starts[q.begun].At
		q.due = 0 // its end is known now
	}
}

// takeDue returns the inputs for the faults that are due, and when the next one is.
func (q *faultQueue) takeDue(now time.Duration) (inputs []outside.Input, next time.Duration) {
	inputs = q.inputs
	q.inputs = nil
	if now < q.due {
		return inputs, q.due
	}
	q.due = never
	for _, in := range q.waiting {
		if at := q.dueTime(in, now); at > now {
			q.due = min(q.due, at)
			continue
		}
		inputs = append(inputs, outside.Input{Kind: outside.Fault, Spec: &in.spec})
		in.sent = true
		q.sent = append(q.sent, in)
	}
	q.waiting = slices.DeleteFunc(q.waiting, func(in *injection) bool { return in.sent })
	return inputs, q.due
}

// dueTime returns when a waiting fault may be sent, or never if that is not yet known.
func (q *faultQueue) dueTime(in *injection, now time.Duration) time.Duration {
	if !in.fault.Queued || in.at > now {
		return in.at
	}
	// The other queued faults are left out, since they will wait for this one.
	delay, known := q.layoutAt(now, func(other *injection) bool { return other.sent || !other.fault.Queued }).EarliestStart(in.fault)
	if !known {
		return never
	}
	return now + delay
}

func (q *faultQueue) heal(now time.Duration) {
	due, _ := q.takeDue(now)
	q.inputs = append(due, outside.Input{Kind: outside.Heal})
	q.waiting, q.healed = nil, len(q.all)
}
