package kv

import (
	"fmt"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/base/sampling"
	"simulacrum/internal/verdict/plant"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// forks are small groups of keys in different ranges, each written once and alone,
// while others read the whole group: who saw x before y, and who y before x?
//
//	s03/fork/000012/0   s08/fork/000012/1   s01/fork/000012/2
//
// Half of the writers write a key of their own beside it, first and in another range, as
// one does who keeps a journal. Nobody reads it, but such a commit is one of two ranges:
// for a while it is acknowledged, and the record that says so is not where the key is.
type forks struct {
	*driver.Base
	open []*fork // groups that are written and read now
	next int
}

type fork struct {
	id      int
	keys    []string
	written int
	reads   int
}

const (
	forkKeys  = 3 // of a group
	forkOpen  = 4 // groups at a time
	forkReads = 8 // of a group, before another takes its place
)

func newLongFork(b *driver.Base) *forks {
	f := &forks{Base: b}
	for range forkOpen {
		f.open = append(f.open, f.begin())
	}
	return f
}

func (f *forks) begin() *fork {
	f.next++
	g := &fork{id: f.next}
	for i := range forkKeys {
		g.keys = append(g.keys, fmt.Sprintf("%sfork/%06d/%d", driver.SlotPrefix(groupSlot(f.next, i, f.Slots)), f.next, i))
	}
	return g
}

// Once writes the next key of a group, or reads a group.
func (f *forks) Once(t env.Task, c *driver.Client) driver.Outcome {
	i := c.Rand.IntN(len(f.open))
	g := f.open[i]
	p := f.DrawPlan(c, func(bool, []driver.Move) driver.Move { return driver.Move{Kind: driver.MoveRead} })
	p.Moves = p.Moves[:1]
	p.VanishAt = min(p.VanishAt, 0)
	if write := g.written < len(g.keys) && sampling.Weighted(c.Rand, f.Txn.Read, f.Txn.Write) == 1; write {
		p.Kind, p.Options.At, p.Pause = driver.KindReadWrite, driver.Timestamp{}, 0
		p.Moves[0] = driver.Move{Kind: driver.MoveWrite, At: g.written, Delta: c.Rand.Int64N(2)}
		g.written++
	} else {
		if p.Kind != driver.KindPast {
			p.Kind = driver.KindReadOnly
		}
		g.reads++
	}
	p.Options.Name = p.Kind
	if g.written == len(g.keys) && g.reads >= forkReads {
		f.open[i] = f.begin()
	}
	return f.RunPlan(t, c, p, func(x *driver.Transaction, m driver.Move) error {
		switch {
		case m.Kind == driver.MoveWrite && m.Delta == 1:
			journal := driver.SlotPrefix((groupSlot(g.id, m.At, f.Slots)+1)%f.Slots) + "journal/" + c.Name()
			return x.Do(t, driver.PutStep(journal, f.NextValue()), driver.PutStep(g.keys[m.At], f.NextValue()))
		case m.Kind == driver.MoveWrite:
			return x.Do(t, driver.PutStep(g.keys[m.At], f.NextValue()))
		}
		return f.read(t, x, g, p)
	}, nil)
}

// groupSlot returns the slot of a group's i-th key. It spreads each group over several ranges.
func groupSlot(group, i, slots int) int { return (group*5 + i*7) % slots }

// read reads a group in some order, at leisure if it is a long transaction.
func (f *forks) read(t env.Task, x *driver.Transaction, g *fork, p driver.Plan) error {
	for n, i := range x.Client.Rand.Perm(len(g.keys)) {
		if n > 0 && p.Pause > 0 {
			if err := x.Pause(t, driver.Exponential(x.Client.Rand, p.Pause)); err != nil {
				return err
			}
		}
		if err := x.Do(t, driver.GetStep(g.keys[i])); err != nil {
			return err
		}
	}
	return nil
}

func (f *forks) Wants() []string {
	return append(driver.WeightedKinds(f.Txn.Past, driver.KindPast), driver.KindReadWrite, driver.KindReadOnly)
}

func (f *forks) Check(h *history.History, ctx driver.Context) []checker.Verdict {
	h, versions := driver.Restrict(h, "fork"), driver.VersionsOf(ctx, "fork")
	keys := driver.KeysOf(h, versions)
	all := plant.Forks(h, keys)
	return append(all, f.JudgeRegisters(h, driver.Context{Skewed: ctx.Skewed, Versions: versions}, keys)...)
}
