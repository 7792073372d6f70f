package kv

import (
	"fmt"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/plant"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// guarded are groups in two ranges each, into which clients insert if they find
// nothing in either: of all who try at about the same time at most one succeeds. What
// each depends on is the absence of keys that it does not name, in two spans:
//
//	s03/g2/000003/0 .. /3   and   s10/g2/000003/4 .. /7
//
// Of 1 or 7 ranges both are in the same, where each still has a span of its own:
//
//	s01/g2/000003/0/0 .. /3   and   s01/g2/000003/1/4 .. /7
type guarded struct {
	*driver.Base
	open []*group
	next int
}

type group struct {
	id     string
	places [2][]string // of each range, sorted
	tries  int
}

// span is what is scanned of a side.
func (g *group) span(side int) (key, end []byte) {
	first := g.places[side][0]
	return driver.SpanOf(first[:strings.LastIndexByte(first, '/')])
}

const (
	groupPlaces = 4 // in each range
	groupsOpen  = 2 // at a time
	groupTries  = 6 // at a group, before another takes its place
)

func newG2(b *driver.Base) *guarded {
	w := &guarded{Base: b}
	for range groupsOpen {
		w.open = append(w.open, w.begin())
	}
	return w
}

func (w *guarded) begin() *group {
	w.next++
	g := &group{id: fmt.Sprintf("%06d", w.next)}
	slots := [2]int{groupSlot(w.next, 0, w.Slots), groupSlot(w.next, 1, w.Slots)}
	for side, slot := range slots {
		name := driver.SlotPrefix(slot) + "g2/" + g.id
		if slots[0] == slots[1] {
			name += fmt.Sprintf("/%d", side)
		}
		for i := range groupPlaces {
			g.places[side] = append(g.places[side], fmt.Sprintf("%s/%d", name, side*groupPlaces+i))
		}
	}
	return g
}

// Once looks at both ranges of a group and inserts, or only looks.
func (w *guarded) Once(t env.Task, c *driver.Client) driver.Outcome {
	i := c.Rand.IntN(len(w.open))
	g := w.open[i]
	p := w.DrawPlan(c, func(bool, []driver.Move) driver.Move { return driver.Move{} })
	p.Moves = []driver.Move{{Kind: driver.MoveScan, At: c.Rand.IntN(2), To: c.Rand.IntN(groupPlaces), Delta: c.Rand.Int64N(2)}}
	p.Moves[0].Lock, p.Moves[0].Replicated = w.DrawLock(c, p.Kind != driver.KindReadWrite)
	p.VanishAt = min(p.VanishAt, 0)
	if g.tries++; g.tries >= groupTries {
		w.open[i] = w.begin()
	}
	return w.RunPlan(t, c, p, func(x *driver.Transaction, m driver.Move) error { return w.try(t, x, g, m, p) }, nil)
}

// try scans both sides, and inserts where both are empty.
func (w *guarded) try(t env.Task, x *driver.Transaction, g *group, m driver.Move, p driver.Plan) error {
	empty := true
	for _, side := range []int{m.At, 1 - m.At} {
		key, end := g.span(side)
		if err := x.Do(t, m.Locked(driver.ScanOf(key, end, g.places[side], m.Delta == 1))); err != nil {
			return err
		}
		empty = empty && len(x.Op.Actions[len(x.Op.Actions)-1].Result.Rows()) == 0
		if p.Pause > 0 {
			if err := x.Pause(t, driver.Exponential(x.Client.Rand, p.Pause)); err != nil {
				return err
			}
		}
	}
	if !empty || p.Kind != driver.KindReadWrite {
		return nil
	}
	x.Count(driver.MoveAdd.String())
	return x.Do(t, driver.PutStep(g.places[m.At][m.To], w.NextValue()))
}

func (w *guarded) Wants() []string {
	x := &w.Txn
	return append(driver.WeightedKinds(x.Past, driver.KindPast, x.ReadOnly, driver.KindReadOnly, x.Shared, driver.KindShared, x.Exclusive, driver.KindExclusive), driver.KindReadWrite, driver.MoveAdd.String())
}

func (w *guarded) Check(h *history.History, ctx driver.Context) []checker.Verdict {
	h, versions := driver.Restrict(h, "g2"), driver.VersionsOf(ctx, "g2")
	keys := driver.KeysOf(h, versions)
	all := plant.Predicate(h, keys, func(key string) string { return strings.Split(key, "/")[2] })
	return append(all, w.JudgeRegisters(h, driver.Context{Skewed: ctx.Skewed, Versions: versions}, keys)...)
}
