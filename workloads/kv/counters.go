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

// Once increments, or sometimes reads, a counter.
func (w *counters) Once(t env.Task, c *driver.Client) driver.Outcome {
	i := driver.HotOr(c.Rand, w.Counters, w.Hot, w.HotPercent)
	if c.Rand.IntN(10) == 0 {
		return w.Do(t, c, driver.Options{}, driver.GetStep(w.keys[i]))
	}
	return w.Do(t, c, driver.Options{}, incrementStep(w.keys[i], 1+c.Rand.Int64N(9)))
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
	return []driver.Step{incrementStep(w.keys[slot], 1)}
}

func (w *counters) Sweep(slot int) []driver.Step { return readSlot(w.keys, slot, w.Slots) }

// readSlot returns a read of each key in a slot. Key i is in slot i mod slots.
func readSlot(keys []string, slot, slots int) []driver.Step {
	var steps []driver.Step
	for i := slot; i < len(keys); i += slots {
		steps = append(steps, driver.GetStep(keys[i]))
	}
	return steps
}

// universe returns all counters, sorted.
func (w *counters) universe() []string { return slices.Sorted(slices.Values(w.keys)) }
