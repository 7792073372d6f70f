package kv

import (
	"slices"

	"simulacrum/checker/history"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// counters are keys that only grow: what is acknowledged counts exactly once, and
// what failed not at all.
type counters struct {
	*driver.Base
	keys []string
}

func newCounters(b *driver.Base) *counters {
	p := b.Params
	c := &counters{Base: b}
	for i := range p.Counters {
		c.keys = append(c.keys, driver.CounterKey(p.Slots, i))
	}
	return c
}

func (w *counters) name() string { return "increments" }

// Once increments, or sometimes reads, a counter.
func (w *counters) Once(t env.Task, c *driver.Client) driver.Outcome {
	i := driver.HotOr(c.Rand, w.Counters, w.Hot, w.HotPercent)
	if c.Rand.IntN(10) == 0 {
		return w.Do(t, c, driver.Options{}, w.get(i))
	}
	return w.Do(t, c, driver.Options{}, w.add(i, 1+c.Rand.Int64N(9)))
}

func (w *counters) get(i int) driver.Step {
	return driver.GetStep(w.keys[i])
}

func (w *counters) add(i int, delta int64) driver.Step {
	return incrementStep(w.keys[i], delta)
}

func incrementStep(key string, delta int64) driver.Step {
	return driver.Step{Op: driver.Op{Kind: driver.Increment, Key: []byte(key), Delta: delta},
		Action: history.Action{F: history.Increment, Key: key, Arg: history.Int(delta)},
		Read:   func(res driver.OpResult) (history.Value, error) { return history.Int(res.Int), nil }}
}

func (w *counters) touch(slot int) []driver.Step {
	if slot >= len(w.keys) {
		return nil
	}
	return []driver.Step{w.add(slot, 1)}
}

func (w *counters) Sweep(slot int) []driver.Step {
	var steps []driver.Step
	for i := slot; i < len(w.keys); i += w.Slots {
		steps = append(steps, w.get(i))
	}
	return steps
}

// universe lists all counters.
func (w *counters) universe() []string {
	all := slices.Clone(w.keys)
	slices.Sort(all)
	return all
}
