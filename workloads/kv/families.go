package kv

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/checker/txn"
	"simulacrum/internal/base/sampling"
	"simulacrum/internal/verdict/plant"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// families are keys in different ranges that one client writes one after the other,
// each in a transaction of its own, while others read them, the last one first:
// whoever sees a key sees those before it, if one gateway wrote them. Without waiting
// for commits that need not hold across gateways, where it is counted.
//
//	s03/seq/000012/0   s08/seq/000012/1   s01/seq/000012/2   ..
type families struct {
	*driver.Base
	open []*family
	next int
}

type family struct {
	keys   []string
	writer string // the client
	next   int    // key to write
}

const (
	familyKeys   = 5
	familiesOpen = 40 // that are read, the newest last
)

func newSequential(b *driver.Base) *families { return &families{Base: b} }

// own is the family that a client is to go on with.
func (w *families) own(client string) *family {
	for _, f := range w.open {
		if f.writer == client && f.next < len(f.keys) {
			return f
		}
	}
	w.next++
	f := &family{writer: client}
	for i := range familyKeys {
		f.keys = append(f.keys, fmt.Sprintf("%sseq/%06d/%d", driver.SlotPrefix(groupSlot(w.next, i, w.Slots)), w.next, i))
	}
	if w.open = append(w.open, f); len(w.open) > familiesOpen {
		w.open = slices.Delete(w.open, 0, 1)
	}
	return f
}

// Once writes the next key of the client's family, or reads any family from its last key to its first.
func (w *families) Once(t env.Task, c *driver.Client) driver.Outcome {
	p := driver.Plan{Kind: driver.KindReadOnly, FixAt: -1, VanishAt: -1}
	var f *family
	if sampling.Weighted(c.Rand, w.Txn.Read, w.Txn.Write) == 1 || len(w.open) == 0 {
		f = w.own(c.Name())
		p.Kind, p.Moves = driver.KindReadWrite, []driver.Move{{Kind: driver.MoveWrite, At: f.next}}
		f.next++ // each key is written once, even if the outcome is unknown
	} else {
		f = w.open[c.Rand.IntN(len(w.open))]
		for i := range slices.Backward(f.keys) {
			p.Moves = append(p.Moves, driver.Move{Kind: driver.MoveRead, At: i})
		}
		if c.Rand.IntN(100) < w.Txn.Long {
			p.Pause = w.Txn.Pause
		}
	}
	p.Options.Name = p.Kind
	return w.RunPlan(t, c, p, func(x *driver.Transaction, m driver.Move) error {
		if m.Kind == driver.MoveWrite {
			return x.Do(t, driver.PutStep(f.keys[m.At], w.NextValue()))
		}
		return x.Do(t, driver.GetStep(f.keys[m.At]))
	}, nil)
}

func (w *families) Wants() []string {
	return append(driver.WeightedKinds(w.Txn.Long, driver.KindLong), driver.KindReadWrite, driver.KindReadOnly)
}

func (w *families) Check(h *history.History, ctx driver.Context) []checker.Verdict {
	h, versions := driver.Restrict(h, "seq"), driver.VersionsOf(ctx, "seq")
	keys := driver.KeysOf(h, versions)
	place := func(key string) (string, int, bool) {
		parts := strings.Split(key, "/")
		if len(parts) != 4 {
			return "", 0, false
		}
		return parts[2], int(parts[3][0] - '0'), true
	}
	all := append(plant.Sequential(h, keys, place), txn.CausalReverse(h, keys))
	return append(all, w.JudgeRegisters(h, driver.Context{Skewed: ctx.Skewed, Versions: versions}, keys)...)
}
