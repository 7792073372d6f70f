package kv

import (
	"math/rand/v2"
	"testing"

	"simulacrum/workloads/driver"
)

// The two spans of a group have no key in common, also where one range has both.
func TestSidesOfAGroupAreApart(t *testing.T) {
	for _, ranges := range []int{1, 2, 7, 12} {
		w := newG2(driver.NewBase("g2", driver.Params{Slots: ranges}))
		for range 2 * ranges {
			g := w.begin()
			for side, places := range g.places {
				key, end := g.span(side)
				for _, k := range g.places[1-side] {
					if k >= string(key) && k < string(end) {
						t.Errorf("%d ranges: the span of %s holds %s", ranges, places[0], k)
					}
				}
			}
		}
	}
}

// Transactions have the ranks, and come back to their keys, as often as was asked for;
// not at all if it was not asked for.
func TestRanksAndComingBack(t *testing.T) {
	for _, share := range []int{0, 20} {
		p := driver.Params{Keys: 999, Hot: -1, Txn: driver.Defaults().Txn}
		p.Txn.Low, p.Txn.High, p.Txn.Again, p.Txn.Nested = share, share/2, share, 0
		// Without Scripted no kind of operation is required, so plans are drawn without bias.
		l := newRegisterTxns(driver.NewBase("registers", p))
		c := &driver.Client{Rand: rand.New(rand.NewPCG(1, 2))}
		ranks := map[driver.Priority]int{}
		const n = 10_000
		later, back := 0, 0
		for range n {
			plan := l.DrawPlan(c, func(readOnly bool, before []driver.Move) driver.Move { return l.next(c, readOnly, before) })
			ranks[plan.Options.Priority]++
			seen := map[int]bool{}
			for _, m := range plan.Moves {
				if !ofOneKey(m.Kind) {
					continue
				}
				if len(seen) > 0 {
					later++
					if seen[m.At] {
						back++
					}
				}
				seen[m.At] = true
			}
		}
		about := func(what string, got, of, percent int) {
			if 100*got < of*(percent-1) || 100*got > of*(percent+1) {
				t.Errorf("%s: %d of %d, not %d percent", what, got, of, percent)
			}
		}
		about("low", ranks[driver.LowPriority], n, share)
		about("high", ranks[driver.HighPriority], n, share/2)
		about("operations that come back", back, later, share)
	}
}
