package kv

import (
	"fmt"
	"slices"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/base/sampling"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// ledger is transactions of every operation that there is, on registers of all
// ranges; with weights for them, on sets and counters as well, where an element or
// an increment that was rolled back must not count. Every value is written at most
// once. A delete leaves no value to know it by, so a transaction that deletes writes a
// value somewhere too: then the store tells of each whether it happened.
type ledger struct {
	*driver.Base
	keys     []string // the registers; the first ones are hot, and are in different ranges
	counters *counters
	sets     *sets
}

func newRegisterTxns(b *driver.Base) *ledger {
	return &ledger{Base: b, keys: newRegisters(b).keys, counters: newCounters(b), sets: newSets(b)}
}

// sorted returns the registers in key order.
func (l *ledger) sorted() []string { return slices.Sorted(slices.Values(l.keys)) }

// Once runs one transaction, or one operation outside of any.
func (l *ledger) Once(t env.Task, c *driver.Client) driver.Outcome {
	if c.Rand.IntN(100) < l.Txn.Alone {
		return l.alone(t, c)
	}
	p := l.DrawPlan(c, func(readOnly bool, before []driver.Move) driver.Move { return l.next(c, readOnly, before) })
	if p.Options.Patient && p.VanishAt > 0 {
		rereadAroundAbsence(&p)
	}
	sorted := l.sorted()
	return l.RunPlan(t, c, p,
		func(x *driver.Transaction, m driver.Move) error { return l.exec(t, x, m, sorted) },
		func(x *driver.Transaction) error { return l.mark(t, x) })
}

// rereadAroundAbsence makes a client read the registers that it has used, both before and after it is
// away. Whatever has happened to its transaction meanwhile, it must get the same values or an error.
func rereadAroundAbsence(p *driver.Plan) {
	var reads []driver.Move
	for _, m := range p.Moves[:p.VanishAt] {
		if ofOneKey(m.Kind) {
			reads = append(reads, driver.Move{Kind: driver.MoveRead, At: m.At})
		}
	}
	p.Moves = slices.Concat(p.Moves[:p.VanishAt], reads, reads, p.Moves[p.VanishAt:])
	p.VanishAt += len(reads)
}

// alone runs one operation outside a transaction, so that transactions conflict with those too.
func (l *ledger) alone(t env.Task, c *driver.Client) driver.Outcome {
	key := l.keys[driver.HotOr(c.Rand, len(l.keys), l.Hot, l.HotPercent)]
	s := driver.GetStep(key)
	if c.Rand.IntN(2) == 0 {
		s = driver.PutStep(key, l.NextValue())
	}
	return l.CountIfOK(driver.KindAlone, l.Do(t, c, driver.Options{}, s))
}

// ofOneKey reports that moves of the kind are of the register at their place.
func ofOneKey(k driver.MoveKind) bool { return k <= driver.MoveDelete }

// next draws a move that comes after others.
func (l *ledger) next(c *driver.Client, readOnly bool, before []driver.Move) driver.Move {
	x, r := &l.Txn, c.Rand
	m := driver.Move{At: driver.HotOr(r, len(l.keys), l.Hot, l.HotPercent)}
	if readOnly {
		m.Kind = []driver.MoveKind{driver.MoveRead, driver.MoveScan, driver.MoveReverse, driver.MoveLimited}[sampling.Weighted(r, x.Read, x.Scan, x.Reverse, x.Limited)]
	} else {
		m.Kind = driver.MoveKind(sampling.Weighted(r, x.Read, x.Write, x.CAS, x.InitPut, x.Delete, x.DeleteRange, x.Scan, x.Reverse, x.Limited, x.Add, x.Increment))
	}
	if ofOneKey(m.Kind) {
		if at := l.RevisitKey(c, before, ofOneKey); at >= 0 {
			m.At = at
		}
	}
	switch m.Kind {
	case driver.MoveRead:
		m.Lock, m.Replicated = l.DrawLock(c, readOnly)
	case driver.MoveScan, driver.MoveReverse, driver.MoveLimited:
		m.Lock, m.Replicated = l.DrawLock(c, readOnly)
		m.At, m.To = 0, len(l.keys)-1 // all of them, through all ranges
		if r.IntN(3) > 0 || m.Lock != driver.NoLock {
			m.At = r.IntN(len(l.keys))
			m.To = min(len(l.keys)-1, m.At+r.IntN(6))
		}
		m.Delta = 1 + r.Int64N(4)
	case driver.MoveDeleteRange:
		m.To = 1 + r.IntN(3)
	case driver.MoveAdd:
		m.At = r.IntN(l.Slots)
	case driver.MoveIncrement:
		m.At, m.Delta = driver.HotOr(r, l.Counters, l.Hot, l.HotPercent), 1+r.Int64N(9)
	}
	return m
}

// exec runs one move in the transaction.
func (l *ledger) exec(t env.Task, x *driver.Transaction, m driver.Move, sorted []string) error {
	switch m.Kind {
	case driver.MoveRead:
		return x.Do(t, m.Locked(driver.GetStep(l.keys[m.At])))
	case driver.MoveWrite:
		return x.Do(t, driver.PutStep(l.keys[m.At], l.NextValue()))
	case driver.MoveCAS:
		return l.cas(t, x, l.keys[m.At])
	case driver.MoveInitPut:
		return l.initPut(t, x, m.At)
	case driver.MoveDelete:
		return x.Do(t, driver.DeleteStep(l.keys[m.At]))
	case driver.MoveDeleteRange:
		return l.deleteRange(t, x, l.neighbours(m.At, m.To))
	case driver.MoveScan, driver.MoveReverse:
		return x.Do(t, m.Locked(driver.ScanStep(sorted[m.At:m.To+1], m.Kind == driver.MoveReverse)))
	case driver.MoveLimited:
		s := m.Locked(driver.ScanStep(sorted[m.At:m.To+1], m.At%2 == 0))
		s.Op.Limit = m.Delta
		return x.Do(t, s)
	case driver.MoveAdd:
		return x.Do(t, l.sets.touch(m.At)...)
	}
	return x.Do(t, incrementStep(l.counters.keys[m.At], m.Delta))
}

// cas replaces what the transaction finds: it reads first, if it has not yet.
func (l *ledger) cas(t env.Task, x *driver.Transaction, key string) error {
	if _, ok := x.Known[key]; !ok {
		if err := x.Do(t, driver.GetStep(key)); err != nil {
			return err
		}
	}
	return x.Do(t, casStep(key, x.Known[key], l.NextValue()))
}

// initPut writes the i-th register if it does not exist, and the next one, which lies in
// another range: if the first exists, what was done to the other must not count.
func (l *ledger) initPut(t env.Task, x *driver.Transaction, i int) error {
	s := casStep(l.keys[i], history.NoKey(), l.NextValue())
	s.Op.Kind = driver.InitPut
	if len(l.keys) == 1 {
		return x.Do(t, s)
	}
	return x.Do(t, driver.PutStep(l.keys[(i+1)%len(l.keys)], l.NextValue()), s)
}

// neighbours are up to n registers from the i-th on that have no keys of other parts
// between them: those of its slot.
func (l *ledger) neighbours(i, n int) []string {
	keys := []string{l.keys[i]}
	for i += l.Slots; i < len(l.keys) && len(keys) < n; i += l.Slots {
		keys = append(keys, l.keys[i])
	}
	return keys
}

// deleteRange looks what there is, then removes it: as many as it saw.
func (l *ledger) deleteRange(t env.Task, x *driver.Transaction, keys []string) error {
	if err := x.Do(t, driver.ScanStep(keys, false)); err != nil {
		return err
	}
	var there []history.Action
	for _, r := range x.Op.Actions[len(x.Op.Actions)-1].Result.Rows() {
		there = append(there, history.Action{F: history.Delete, Key: r.Key})
	}
	x.Op.Actions = append(x.Op.Actions, there...)
	res, err := x.Tx.Do(t, driver.Op{Kind: driver.DeleteRange, Key: []byte(keys[0]), End: []byte(keys[len(keys)-1] + "\x00")})
	if err != nil {
		return err
	}
	if len(res) != 1 || res[0].Int != int64(len(there)) {
		x.Contradictions = append(x.Contradictions, fmt.Sprintf("a scan of %s to %s found %d keys, but deleting the same span deleted %v", keys[0], keys[len(keys)-1], len(there), res))
	}
	for i := range there {
		x.CheckRead(&there[i])
	}
	return nil
}

// mark writes a value, if the transaction deletes and leaves none.
func (l *ledger) mark(t env.Task, x *driver.Transaction) error {
	deletes, last := false, map[string]history.F{}
	for _, a := range x.Op.Actions {
		deletes = deletes || a.F == history.Delete
		if a.F.Writes() && driver.PartOf(a.Key) == "reg" {
			last[a.Key] = a.F
		}
	}
	free := l.keys[0]
	for _, key := range l.keys {
		switch f := last[key]; f {
		case history.Write, history.CAS:
			return nil
		case history.Delete:
		default:
			free = key
		}
	}
	if !deletes {
		return nil
	}
	return x.Do(t, driver.PutStep(free, l.NextValue()))
}

// casStep writes a value where another, or nothing, is expected.
func casStep(key string, expect history.Value, n int64) driver.Step {
	op := driver.Op{Kind: driver.CPut, Key: []byte(key), Value: driver.EncodeInt(n)}
	if old, ok := expect.Int(); ok {
		op.Expect = driver.EncodeInt(old)
	} else {
		expect = history.NoKey()
	}
	return driver.Step{Op: op, Action: history.Action{F: history.CAS, Key: key, Arg: history.Int(n), Expect: expect}, Read: nil}
}

// Sweep reads a slot's registers, and its set and counters.
func (l *ledger) Sweep(slot int) []driver.Step {
	steps := readSlot(l.keys, slot, l.Slots)
	if l.Txn.Add > 0 {
		steps = append(steps, l.sets.Sweep(slot)...)
	}
	if l.Txn.Increment > 0 {
		steps = append(steps, l.counters.Sweep(slot)...)
	}
	return steps
}

func (l *ledger) Wants() []string {
	x := &l.Txn
	all := driver.WeightedKinds(1, driver.KindReadWrite, 1, driver.KindAtOnce, x.ReadOnly, driver.KindReadOnly, x.Past, driver.KindPast, x.Long, driver.KindLong, x.Nested, driver.KindUndone, x.Nested, driver.MoveNested.String(),
		x.Alone, driver.KindAlone, x.Low, driver.KindLow, x.High, driver.KindHigh, x.Fixed, driver.KindFixed, x.Shared, driver.KindShared, x.Exclusive, driver.KindExclusive)
	for k, weight := range []int{x.Read, x.Write, x.CAS, x.InitPut, x.Delete, x.DeleteRange, x.Scan, x.Reverse, x.Limited, x.Add, x.Increment} {
		if weight > 0 {
			all = append(all, driver.MoveKind(k).String())
		}
	}
	return all
}

func (l *ledger) Check(h *history.History, ctx driver.Context) []checker.Verdict {
	all := l.JudgeRegisters(driver.Restrict(h, "reg"), driver.Context{Skewed: ctx.Skewed, Versions: driver.VersionsOf(ctx, "reg")}, l.sorted())
	if l.Txn.Add > 0 {
		all = append(all, l.sets.Check(h, ctx)...)
	}
	if l.Txn.Increment > 0 {
		all = append(all, l.counters.Check(driver.Restrict(h, "ctr"), ctx)...)
	}
	return all
}
