package kv

import (
	"math/rand/v2"
	"slices"

	"simulacrum/checker/history"
	"simulacrum/internal/base/sampling"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// registers are keys that are read, written, compared and deleted, alone, in
// atomic batches, and by scans. Every value is written at most once.
type registers struct {
	*driver.Base
	slots [][]string // the registers of each slot, ascending
	keys  []string
	last  map[string]history.Value // by key: the last value that any client has seen
}

// Manners of asking for registers that must succeed in a run.
const (
	kindReverse  = "reverse scan"
	kindBatch    = "batch"
	kindPastRead = "read of the past"
	kindBounded  = "read of bounded staleness"
)

func newRegisters(b *driver.Base) *registers {
	p := b.Params
	r := &registers{Base: b, slots: make([][]string, p.Slots), last: map[string]history.Value{}}
	for i := range p.Keys {
		k := driver.RegisterKey(p.Slots, i)
		r.keys = append(r.keys, k)
		r.slots[i%p.Slots] = append(r.slots[i%p.Slots], k)
	}
	return r
}

// draw picks a register, one of the hot ones more often than not.
func (r *registers) draw(rng *rand.Rand) int { return driver.HotOr(rng, r.Keys, r.Hot, r.HotPercent) }

// Once does one operation.
func (r *registers) Once(t env.Task, c *driver.Client) driver.Outcome {
	i := r.draw(c.Rand)
	m := r.Mix
	switch sampling.Weighted(c.Rand, m.Read, m.Write, m.CAS, m.Delete, m.Scan, m.Reverse, m.Batch, m.Past) {
	case 0:
		return r.single(t, c, r.get(i))
	case 1:
		return r.single(t, c, r.put(i))
	case 2:
		return r.single(t, c, r.cas(i))
	case 3:
		return r.single(t, c, r.delete(i))
	case 4:
		return r.Do(t, c, driver.Options{}, r.scan(c.Rand, i%r.Slots, false))
	case 5:
		return r.CountIfOK(kindReverse, r.Do(t, c, driver.Options{}, r.scan(c.Rand, i%r.Slots, true)))
	case 6:
		return r.CountIfOK(kindBatch, r.batch(t, c, i))
	}
	return r.past(t, c, i, "")
}

// single runs one step and remembers the value that it has read or written.
func (r *registers) single(t env.Task, c *driver.Client, s driver.Step) driver.Outcome {
	o := r.Do(t, c, driver.Options{}, s)
	if !o.Result().IsNone() { // of a read or a failed condition
		r.last[s.Action.Key] = o.Result()
	} else if o.OK() {
		r.last[s.Action.Key] = s.Action.Arg
	}
	return o
}

func (r *registers) get(i int) driver.Step { return driver.GetStep(r.keys[i]) }

func (r *registers) put(i int) driver.Step { return driver.PutStep(r.keys[i], r.NextValue()) }

func (r *registers) delete(i int) driver.Step { return driver.DeleteStep(r.keys[i]) }

// cas expects what some client knew last, which is often still so: clients may
// tell each other.
func (r *registers) cas(i int) driver.Step {
	return casStep(r.keys[i], r.last[r.keys[i]], r.NextValue())
}

// scan reads a stretch of a slot's registers, mostly all of them.
func (r *registers) scan(rng *rand.Rand, slot int, reverse bool) driver.Step {
	keys := r.slots[slot]
	if len(keys) > 1 && rng.IntN(3) == 0 {
		from := rng.IntN(len(keys) - 1)
		keys = keys[from : from+1+rng.IntN(len(keys)-from)]
	}
	return driver.ScanStep(keys, reverse)
}

// batch reads and writes several registers of one slot at one moment.
func (r *registers) batch(t env.Task, c *driver.Client, i int) driver.Outcome {
	var steps []driver.Step
	for j := i % r.Slots; j < r.Keys; j += r.Slots {
		if j != i && c.Rand.IntN(2) == 0 {
			continue
		}
		switch c.Rand.IntN(5) {
		case 0, 1:
			steps = append(steps, r.get(j))
		case 2, 3:
			steps = append(steps, r.put(j))
		default:
			steps = append(steps, r.delete(j))
		}
		if len(steps) == 4 {
			break
		}
	}
	o := r.Do(t, c, driver.Options{}, steps...)
	for _, s := range steps {
		if o.OK() && s.Action.F == history.Write {
			r.last[s.Action.Key] = s.Action.Arg
		}
	}
	return o
}

// manners returns the manners that must succeed in a run.
func (r *registers) manners() []string {
	return driver.WeightedKinds(r.Mix.Reverse, kindReverse, r.Mix.Batch, kindBatch, r.Mix.Past, kindPastRead, r.Mix.Past, kindBounded)
}

// onceOf does one operation of a manner such as kindBatch.
func (r *registers) onceOf(t env.Task, c *driver.Client, manner string) driver.Outcome {
	i := r.draw(c.Rand)
	switch manner {
	case kindReverse:
		return r.CountIfOK(kindReverse, r.Do(t, c, driver.Options{}, r.scan(c.Rand, i%r.Slots, true)))
	case kindBatch:
		return r.CountIfOK(kindBatch, r.batch(t, c, i))
	}
	return r.past(t, c, i, manner)
}

// past reads at the timestamp of an earlier operation of this client, or at any since then. manner
// is kindPastRead, kindBounded, or "" for a random one.
func (r *registers) past(t env.Task, c *driver.Client, i int, manner string) driver.Outcome {
	if len(c.PastTimestamps) == 0 {
		return r.single(t, c, r.get(i))
	}
	kind, o := kindPastRead, driver.Options{AtTimestamp: driver.Timestamp(c.PastTimestamps[c.Rand.IntN(len(c.PastTimestamps))])}
	if manner == kindBounded || manner == "" && c.Rand.IntN(3) == 0 {
		kind, o = kindBounded, driver.Options{NotBefore: o.AtTimestamp}
	}
	if c.Rand.IntN(2) == 0 {
		return r.CountIfOK(kind, r.Do(t, c, o, r.get(i)))
	}
	return r.CountIfOK(kind, r.Do(t, c, o, driver.ScanStep(r.slots[i%r.Slots], c.Rand.IntN(2) == 0)))
}

// touch writes something of a slot; it is how Final asks whether writes are served.
func (r *registers) touch(slot int) []driver.Step {
	if len(r.slots[slot]) == 0 {
		return nil
	}
	return []driver.Step{r.put(slot)}
}

// Sweep reads all of a slot.
func (r *registers) Sweep(slot int) []driver.Step {
	if len(r.slots[slot]) == 0 {
		return nil
	}
	return []driver.Step{driver.ScanStep(r.slots[slot], false)}
}

// universe returns all registers, sorted.
func (r *registers) universe() []string { return slices.Sorted(slices.Values(r.keys)) }
