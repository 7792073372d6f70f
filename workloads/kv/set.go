package kv

import (
	"simulacrum/checker/history"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// sets are elements that are added once and never removed, a key each: what was
// acknowledged is there for ever, and nothing is there that nobody added. Each
// slot is a set of its own.
type sets struct {
	*driver.Base
	next int64 // the last element that was given out
}

func newSets(b *driver.Base) *sets { return &sets{Base: b} }

// Once adds an element to some set, or sometimes reads one.
func (w *sets) Once(t env.Task, c *driver.Client) driver.Outcome {
	slot := c.Rand.IntN(w.Slots)
	if c.Rand.IntN(20) == 0 {
		return w.Do(t, c, driver.Options{}, w.Sweep(slot)...)
	}
	return w.Do(t, c, driver.Options{}, w.touch(slot)...)
}

// touch returns a batch that adds a new element to the set of a slot.
func (w *sets) touch(slot int) []driver.Step {
	w.next++
	return []driver.Step{{Op: driver.Op{Kind: driver.Put, Key: []byte(driver.ElementKey(slot, w.next)), Value: driver.EncodeInt(w.next)},
		Action: history.Action{F: history.Add, Key: driver.SetName(slot), Arg: history.Int(w.next)}}}
}

// Sweep reads the whole set of a slot.
func (w *sets) Sweep(slot int) []driver.Step {
	key, end := driver.SpanOf(driver.SetName(slot))
	read := func(res driver.OpResult) (history.Value, error) {
		rows, odd := driver.SortedRows(res.Rows, key, end, false)
		all := make([]int64, 0, len(rows))
		for _, row := range rows {
			n, err := driver.ElementNumber(row.Key)
			if err != nil {
				odd = err
			}
			all = append(all, n)
		}
		return history.List(all...), odd
	}
	return []driver.Step{{Op: driver.Op{Kind: driver.Scan, Key: key, End: end}, Action: history.Action{F: history.Read, Key: driver.SetName(slot)}, Read: read}}
}

// universe lists the sets.
func (w *sets) universe() []string {
	var all []string
	for i := range w.Slots {
		all = append(all, driver.SetName(i))
	}
	return all
}
