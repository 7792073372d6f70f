package kv

import (
	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/base/sampling"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// part is one kind of data that a workload keeps, on keys of its own.
type part interface {
	// Once does one operation of one client.
	Once(t env.Task, c *driver.Client) driver.Outcome
	// touch is a batch that writes to a slot, sweep one that reads all of it; nil if
	// the part has nothing there.
	touch(slot int) []driver.Step
	Sweep(slot int) []driver.Step
	// universe lists the keys, as histories call them.
	universe() []string
	// kinds are the operations that must succeed in a run that means anything.
	kinds() []history.F
	// Check judges the part's keys.
	Check(h *history.History, ctx driver.Context) []checker.Verdict
}

// mixed is a workload of one or more parts. A client draws for each operation
// which part it is of.
type mixed struct {
	*driver.Base
	parts     []part
	weights   []int
	registers *registers // the first part, or nil if the workload has no registers
	// overtime is set if the run continues only because it would be vacuous.
	overtime bool
}

func newMixed(b *driver.Base, parts ...part) *mixed {
	r, _ := parts[0].(*registers)
	return &mixed{Base: b, parts: parts, weights: []int{1}, registers: r}
}

// Setup implements Workload: a first write to each slot, so that the run begins
// with every range served.
func (w *mixed) Setup(t env.Task, c *driver.Client) error {
	for slot := range w.Slots {
		if err := w.onParts(part.touch)(t, c, slot); err != nil {
			return err
		}
	}
	return nil
}

// Run implements Workload.
func (w *mixed) Run(t env.Task, c *driver.Client) {
	w.Loop(t, c, func() driver.Outcome { return w.once(t, c) })
}

// once does one operation. In overtime it picks a manner of reading registers that has not
// succeeded yet, because a slow run may draw a rare one too seldom.
func (w *mixed) once(t env.Task, c *driver.Client) driver.Outcome {
	p := w.parts[sampling.Weighted(c.Rand, w.weights...)]
	if r, ok := p.(*registers); ok && w.overtime {
		for _, manner := range r.manners() {
			if w.Succeeded[manner] == 0 && c.Rand.IntN(2) == 0 {
				return r.onceOf(t, c, manner)
			}
		}
	}
	return p.Once(t, c)
}

// Final implements Workload.
func (w *mixed) Final(t env.Task, c *driver.Client) driver.Final {
	return w.WriteAndReadSlots(t, c, w.onParts(part.touch), w.onParts(part.Sweep))
}

// onParts returns a function that runs each part's batch for a slot until it is acknowledged. Each
// attempt is a new operation with new values.
func (w *mixed) onParts(batch func(part, int) []driver.Step) func(env.Task, *driver.Client, int) error {
	return func(t env.Task, c *driver.Client, slot int) error {
		for _, p := range w.parts {
			err := w.Retry(t, c, func() error {
				if steps := batch(p, slot); len(steps) > 0 {
					return w.Do(t, c, driver.Options{}, steps...).Err
				}
				return nil
			})
			if err != nil {
				return err
			}
		}
		return nil
	}
}
