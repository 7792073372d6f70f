package kv

import (
	"fmt"
	"slices"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/plant"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// rising are transactions that look for the greatest value in every range and write a
// greater one into some range: the order of their timestamps is the order of values.
// In the history all are writes and reads of one register, which holds the maximum:
//
//	s00/max/00000000001048613   s02/max/00000000002097190   ..
//
// Below the count of steps a value has a number of its own, so that two who saw the
// same maximum do not write the same.
type rising struct{ *driver.Base }

const (
	risingBits = 20
	risingKey  = "all/max"
)

func newMonotonic(b *driver.Base) *rising { return &rising{b} }

// ranges are how many slots hold values: each read looks at all of them.
func (w *rising) ranges() int { return min(w.Slots, 4) }

func maxName(slot int) string { return driver.SlotPrefix(slot) + "max" }

// Once finds the maximum, and goes beyond it unless the transaction only reads.
func (w *rising) Once(t env.Task, c *driver.Client) driver.Outcome {
	p := w.DrawPlan(c, func(bool, []driver.Move) driver.Move { return driver.Move{} })
	p.Moves = []driver.Move{{Kind: driver.MoveLimited, At: c.Rand.IntN(w.ranges())}}
	p.VanishAt = min(p.VanishAt, 0)
	return w.RunPlan(t, c, p, func(x *driver.Transaction, m driver.Move) error {
		top, err := w.top(t, x, p)
		if err != nil || p.Kind != driver.KindReadWrite {
			return err
		}
		n := (top>>risingBits+1)<<risingBits | w.NextValue()&(1<<risingBits-1)
		s := driver.PutStep(fmt.Sprintf("%s/%017d", maxName(m.At), n), n)
		s.Action.Key = risingKey
		x.Count(driver.MoveWrite.String())
		return x.Do(t, s)
	}, nil)
}

// top reads the last key of each range, and records the greatest.
func (w *rising) top(t env.Task, x *driver.Transaction, p driver.Plan) (int64, error) {
	top := int64(0)
	for i, slot := range x.Client.Rand.Perm(w.ranges()) {
		if i > 0 && p.Pause > 0 {
			if err := x.Pause(t, driver.Exponential(x.Client.Rand, p.Pause)); err != nil {
				return 0, err
			}
		}
		key, end := driver.SpanOf(maxName(slot))
		res, err := x.Tx.Do(t, driver.Op{Kind: driver.ReverseScan, Key: key, End: end, Limit: 1})
		if err != nil {
			return 0, err
		}
		if len(res) != 1 || len(res[0].Rows) > 1 {
			return 0, fmt.Errorf("a scan with limit 1 was answered by %v", res)
		}
		if _, err := driver.SortedRows(res[0].Rows, key, end, true); err != nil {
			x.Contradictions = append(x.Contradictions, err.Error())
		}
		for _, row := range res[0].Rows {
			n, err := driver.ElementNumber(row.Key)
			if v, bad := driver.Decode(row.Value); err != nil || bad != nil || !v.Equal(history.Int(n)) {
				x.Contradictions = append(x.Contradictions, fmt.Sprintf("%s holds %q", row.Key, row.Value))
			}
			top = max(top, n)
		}
	}
	a := history.Action{F: history.Read, Key: risingKey, Result: history.Int(top)}
	if top == 0 {
		a.Result = history.NoKey()
	}
	x.Op.Actions = append(x.Op.Actions, a)
	return top, nil
}

func (w *rising) Wants() []string {
	return append(driver.WeightedKinds(w.Txn.Past, driver.KindPast, w.Txn.ReadOnly, driver.KindReadOnly, w.Txn.Long, driver.KindLong), driver.KindReadWrite, driver.MoveWrite.String())
}

func (w *rising) Check(h *history.History, ctx driver.Context) []checker.Verdict {
	h = driver.Restrict(h, "max")
	all := plant.Monotonic(h)
	return append(all, w.JudgeRegisters(h, driver.Context{Skewed: ctx.Skewed, Versions: w.maxima(ctx)}, []string{risingKey})...)
}

// maxima are the versions of the register that the keys make up. Those that are below
// another of an earlier timestamp are kept as they are: the checks will say so.
func (w *rising) maxima(ctx driver.Context) []checker.Version {
	versions := driver.VersionsOf(ctx, "max")
	for i := range versions {
		n, _ := driver.ElementNumber([]byte(versions[i].Key))
		versions[i].Key, versions[i].Value = risingKey, history.Int(n)
	}
	slices.SortStableFunc(versions, func(a, b checker.Version) int { return a.TS.Compare(b.TS) })
	return versions
}
