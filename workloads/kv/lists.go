package kv

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/base/sampling"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// lists are read, and appended to at the end. Every other list is one value, which
// an append reads and replaces; the rest have a row for each element, which an append
// puts behind the last one it finds, so that what it depends on is an absence:
//
//	s00/list/000012        [7 12 31]
//	s01/list/000013/0000   9
//	s01/list/000013/0001   11
//
// Values show what was there before them, and so the order of all versions.
type lists struct {
	*driver.Base
	live  []*list // those that are appended to now, one for each of Keys
	named int     // lists so far
}

type list struct {
	name    string
	place   int // among those that are live
	rows    bool
	appends int // asked for so far
}

func newLists(b *driver.Base) *lists {
	l := &lists{Base: b}
	for i := range b.Keys {
		l.live = append(l.live, l.begin(i))
	}
	return l
}

// begin names a new list in the place of the i-th.
func (l *lists) begin(i int) *list {
	l.named++
	return &list{name: fmt.Sprintf("%slist/%06d", driver.SlotPrefix(i%l.Slots), l.named), place: i, rows: i/l.Slots%2 == i%2}
}

// Once does one transaction.
func (l *lists) Once(t env.Task, c *driver.Client) driver.Outcome {
	var chosen []*list
	p := l.DrawPlan(c, func(readOnly bool, before []driver.Move) driver.Move {
		i := driver.HotOr(c.Rand, len(l.live), l.Hot, l.HotPercent)
		if at := l.RevisitKey(c, before, func(k driver.MoveKind) bool { return k != driver.MoveNested }); at >= 0 {
			i = chosen[at].place
		}
		m := driver.Move{At: len(chosen)}
		m.Lock, m.Replicated = l.DrawLock(c, readOnly)
		if !readOnly && sampling.Weighted(c.Rand, l.Txn.Read, l.Txn.Write) == 1 {
			m.Kind = driver.MoveWrite
			if l.live[i].appends++; l.live[i].appends > l.Txn.PerKey {
				l.live[i] = l.begin(i)
			}
		}
		m.Delta = c.Rand.Int64N(2)
		chosen = append(chosen, l.live[i])
		return m
	})
	return l.RunPlan(t, c, p, func(x *driver.Transaction, m driver.Move) error { return l.exec(t, x, m, chosen[m.At]) }, nil)
}

// exec reads a list, and appends to it if it is to.
func (l *lists) exec(t env.Task, x *driver.Transaction, m driver.Move, on *list) error {
	if _, known := x.Known[on.name]; !known || m.Kind == driver.MoveRead {
		if err := x.Do(t, m.Locked(on.read(m.Delta == 1))); err != nil {
			return err
		}
	}
	if m.Kind == driver.MoveRead {
		return nil
	}
	n, old := l.NextValue(), x.Known[on.name].List()
	s := driver.Step{Op: driver.Op{Kind: driver.Put, Key: []byte(on.name), Value: driver.EncodeList(append(slices.Clone(old), n))},
		Action: history.Action{F: history.Append, Key: on.name, Arg: history.Int(n)}, Read: nil}
	if on.rows {
		s.Op.Key, s.Op.Value = []byte(fmt.Sprintf("%s/%04d", on.name, len(old))), driver.EncodeInt(n)
	}
	return x.Do(t, s)
}

// read reads a list; one of rows in either direction.
func (on *list) read(reverse bool) driver.Step {
	if !on.rows {
		return driver.Step{Op: driver.Op{Kind: driver.Get, Key: []byte(on.name)}, Action: history.Action{F: history.Read, Key: on.name}, Read: func(res driver.OpResult) (history.Value, error) {
			v, err := driver.Decode(res.Value)
			if n, ok := v.Int(); ok && err == nil {
				err = fmt.Errorf("list %s holds the number %d", on.name, n)
			}
			return v, err
		}}
	}
	key, end := driver.SpanOf(on.name)
	kind := driver.Scan
	if reverse {
		kind = driver.ReverseScan
	}
	return driver.Step{Op: driver.Op{Kind: kind, Key: key, End: end}, Action: history.Action{F: history.Read, Key: on.name}, Read: func(res driver.OpResult) (history.Value, error) {
		rows, odd := driver.SortedRows(res.Rows, key, end, reverse)
		all := make([]int64, 0, len(rows))
		for i, row := range rows {
			v, err := driver.Decode(row.Value)
			n, ok := v.Int()
			place, bad := driver.ElementNumber(row.Key)
			switch {
			case err != nil:
				odd = err
			case !ok:
				odd = fmt.Errorf("%s holds %s, which is not a number", row.Key, v)
			case bad != nil || place != int64(i):
				odd = fmt.Errorf("list %s lacks element %d but continues with %s", on.name, i, row.Key)
			}
			all = append(all, n)
		}
		return history.List(all...), odd
	}}
}

// Sweep reads the live lists of a slot.
func (l *lists) Sweep(slot int) []driver.Step {
	var steps []driver.Step
	for i := slot; i < len(l.live); i += l.Slots {
		steps = append(steps, l.live[i].read(false))
	}
	return steps
}

func (l *lists) Wants() []string {
	x := &l.Txn
	return append(driver.WeightedKinds(x.ReadOnly, driver.KindReadOnly, x.Past, driver.KindPast, x.Long, driver.KindLong, x.Low, driver.KindLow, x.High, driver.KindHigh, x.Nested, driver.KindUndone, x.Nested, driver.MoveNested.String(), x.Shared, driver.KindShared, x.Exclusive, driver.KindExclusive),
		driver.KindReadWrite, driver.KindAtOnce, driver.MoveRead.String(), driver.MoveWrite.String())
}

func (l *lists) Check(h *history.History, ctx driver.Context) []checker.Verdict {
	versions := driver.VersionsOf(ctx, "list")
	if versions != nil {
		versions = wholeLists(versions)
	}
	h = driver.Restrict(h, "list")
	return l.JudgeLists(h, driver.Context{Skewed: ctx.Skewed, Versions: versions}, driver.KeysOf(h, nil))
}

// wholeLists turns the versions of rows into versions of their lists: what the list
// was once everything up to a timestamp had been applied.
func wholeLists(versions []checker.Version) []checker.Version {
	var out []checker.Version
	rows := map[string][]checker.Version{}
	var names []string
	for _, v := range versions {
		if strings.Count(v.Key, "/") < 3 {
			out = append(out, v)
			continue
		}
		name := v.Key[:strings.LastIndexByte(v.Key, '/')]
		if rows[name] == nil {
			names = append(names, name)
		}
		rows[name] = append(rows[name], v)
	}
	for _, name := range names {
		all := rows[name]
		slices.SortStableFunc(all, func(a, b checker.Version) int {
			return cmp.Or(a.TS.Compare(b.TS), cmp.Compare(a.Key, b.Key))
		})
		var places, list []int64
		for i, v := range all {
			place, _ := driver.ElementNumber([]byte(v.Key))
			n, _ := v.Value.Int()
			at, found := slices.BinarySearch(places, place)
			if !found {
				places, list = slices.Insert(places, at, place), slices.Insert(list, at, n)
			}
			list[at] = n
			if i+1 == len(all) || all[i+1].TS != v.TS {
				out = append(out, checker.Version{Key: name, TS: v.TS, Value: history.List(slices.Clone(list)...)})
			}
		}
	}
	return out
}
