package observed

import (
	"cmp"
	"fmt"
	"slices"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// Check is the name of the verdict.
const Check = "programs"

// Options tell what is known beside the transactions.
type Options struct {
	// SkewExceeded: clocks have left their bounds, so that reads may be stale.
	SkewExceeded bool
	// Name prints a key for people; nil prints it as it is.
	Name func(key string) string
}

// judgement is one look at all transactions.
type judgement struct {
	o     *Options
	txns  []Txn
	table table
	order []int32 // transactions with a timestamp, by that

	levels    [ReadCommitted + 1]int // counts the transactions of order
	snapshots []snapshotRead         // by timestamp

	unobserved, learnt int64 // versions without a known writer, outcomes that reads told
	reads, found       int64
	wrong              []contradiction
}

// contradiction is what the order of timestamps does not explain.
type contradiction struct {
	at   int64 // when it was evident
	txn  int32
	with int32 // the transaction that it missed, or saw too early; -1: not known
	key  int32
	text string
}

// mostWrong bounds how many contradictions are looked for.
const mostWrong = 256

// Judge checks that each transaction satisfies its level and saw what was acknowledged before it
// began. A pass has a Sensitivity. The history has the transactions as operations, in the order in
// which they began, and the IDs in the verdict refer to it.
func Judge(txns []Txn, o Options) (checker.Verdict, *history.History) {
	j := newJudgement(txns, o)
	h := j.history()
	v := j.verdict(h)
	if v.Valid == checker.OK {
		v = j.verify(v)
	}
	j.setConsistency(&v)
	return v, h
}

// newJudgement finds the contradictions among the transactions.
func newJudgement(txns []Txn, o Options) *judgement {
	if o.Name == nil {
		o.Name = func(key string) string { return key }
	}
	o.Name = distinctNames(o.Name)
	txns = slices.Clone(txns)
	slices.SortStableFunc(txns, func(a, b Txn) int { return int(min(max(a.Begin-b.Begin, -1), 1)) })
	j := &judgement{o: &o, txns: txns}
	j.tabulate()
	for i := range txns {
		if !txns[i].TS.IsZero() {
			j.order = append(j.order, int32(i))
		}
	}
	slices.SortStableFunc(j.order, func(a, b int32) int { return txns[a].TS.Compare(txns[b].TS) })
	j.checkWeakLevels()
	j.upwards()
	j.downwards()
	return j
}

// distinctNames numbers the keys that print alike, such as those of a table that was dropped and
// created again. The dependency graph identifies keys by their names.
func distinctNames(print func(key string) string) func(key string) string {
	keysOf := map[string][]string{}
	return func(key string) string {
		name := print(key)
		if !slices.Contains(keysOf[name], key) {
			keysOf[name] = append(keysOf[name], key)
		}
		if i := slices.Index(keysOf[name], key); i > 0 {
			return fmt.Sprintf("%s (%d)", name, i+1)
		}
		return name
	}
}

// groups calls fn for the transactions of each timestamp.
func (j *judgement) groups(fn func(group []int32)) {
	for from := 0; from < len(j.order); {
		to := from + 1
		for to < len(j.order) && j.txns[j.order[to]].TS == j.txns[j.order[from]].TS {
			to++
		}
		fn(j.order[from:to])
		from = to
	}
}

// upwards replays versions in the order of their timestamps. Each transaction must find what is there, without what it wrote itself.
func (j *judgement) upwards() {
	t := &j.table
	there := newCounter(len(t.names))
	live := make([]bool, len(t.names))
	set := func(k int32, is bool) {
		if live[k] != is && !t.lives[k].unsure {
			if live[k] = is; is {
				there.add(int(k), 1)
			} else {
				there.add(int(k), -1)
			}
		}
	}
	snapshots := j.snapshots
	j.groups(func(group []int32) {
		for ; len(snapshots) > 0 && snapshots[0].TS.Compare(j.txns[group[0]].TS) < 0; snapshots = snapshots[1:] {
			j.read(snapshots[0].txn, snapshots[0].Read, snapshots[0].mine, there, live)
		}
		for _, i := range group {
			for _, w := range final(&j.txns[i]) {
				k := t.ids[w.Key]
				set(k, !w.Delete)
				if v := t.lives[k].at(j.txns[i].TS, i); v != nil && v.ts == j.txns[i].TS && v.txn >= 0 && v.txn < i {
					j.contradict(i, v.txn, k, "both wrote %s at the same timestamp")
				}
			}
		}
		j.findCircularReads(group)
		for _, i := range group {
			x := &j.txns[i]
			if len(x.Reads) == 0 {
				continue
			}
			own := final(x)
			for _, w := range own { // it reads what was there before
				k := t.ids[w.Key]
				v := t.lives[k].at(x.TS, i)
				set(k, v != nil && !v.deleted)
			}
			mine := j.writes(x)
			for a := range x.Reads {
				if r := &x.Reads[a]; x.readTS(r) == x.TS {
					j.read(i, r, mine, there, live)
				}
			}
			for _, w := range own {
				set(t.ids[w.Key], !w.Delete)
			}
		}
	})
	for _, s := range snapshots {
		j.read(s.txn, s.Read, s.mine, there, live)
	}
}

// read checks that a read found the newest versions at its timestamp, and notes the reader in each version.
func (j *judgement) read(i int32, r *Read, mine []written, there counter, live []bool) {
	t, ts := &j.table, j.txns[i].readTS(r)
	j.reads++
	counted := int32(0)
	for a := range r.Rows {
		row := &r.Rows[a]
		k := t.ids[row.Key]
		j.found++
		v := t.lives[k].at(ts, i)
		switch {
		case row.Absent && (v == nil || v.deleted):
			v.noteRead(i, r)
			j.noteExposed(v, i)
		case !row.Absent && v != nil && v.ts == row.TS && !v.deleted:
			v.noteRead(i, r)
			j.noteExposed(v, i)
			if !t.lives[k].unsure {
				counted++
			}
		case row.Absent && t.lives[k].unsure:
		case !row.Absent && row.TS.Compare(ts) > 0:
			j.contradict(i, writer(&t.lives[k], row.TS), k, "the first read a version of %s above its own timestamp")
		case v == nil || v.txn < 0:
			j.contradict(i, -1, k, "it missed the current version of %s")
		default:
			j.contradict(i, v.txn, k, "the first missed the second's write to %s")
		}
	}
	if r.End == "" || r.Some || len(j.wrong) >= mostWrong {
		return
	}
	from, to := t.span(r)
	expected := there.before(to) - there.before(from)
	hidden := hidden(mine, r, from, to, live)
	if expected-int32(len(hidden)) == counted {
		return
	}
	// A key that was there is missing among the rows.
	rows := map[int32]bool{}
	for a := range r.Rows {
		rows[t.ids[r.Rows[a].Key]] = true
	}
	for k := int32(from); k < int32(to); k++ {
		if live[k] && !rows[k] && !slices.Contains(hidden, k) {
			if v := t.lives[k].at(ts, i); v != nil {
				j.contradict(i, v.txn, k, "the first read a span without %s, which the second had written (a phantom)")
			}
		}
	}
}

// written is a key that a transaction wrote, and how many of its writes came before the first one there.
type written struct{ key, order int32 }

// writes are those of a transaction that reads, undone ones too, by key.
func (j *judgement) writes(x *Txn) []written {
	all := make([]written, len(x.Writes))
	for i, w := range x.Writes {
		all[i] = written{j.table.ids[w.Key], int32(i)}
	}
	slices.SortFunc(all, func(a, b written) int { return cmp.Or(cmp.Compare(a.key, b.key), cmp.Compare(a.order, b.order)) })
	return slices.CompactFunc(all, func(a, b written) bool { return a.key == b.key })
}

// hidden lists the keys of a span that were there, and that a read is not asked about, since the transaction had written them before.
func hidden(mine []written, r *Read, from, to int, live []bool) (out []int32) {
	if r.After == 0 {
		return nil
	}
	i, _ := slices.BinarySearchFunc(mine, int32(from), func(w written, k int32) int { return cmp.Compare(w.key, k) })
	for ; i < len(mine) && int(mine[i].key) < to; i++ {
		if mine[i].order < r.After && live[mine[i].key] {
			out = append(out, mine[i].key)
		}
	}
	return out
}

// writer is the transaction that wrote a version; -1: not known.
func writer(l *life, ts history.Timestamp) int32 {
	for _, v := range l.versions {
		if v.ts == ts {
			return v.txn
		}
	}
	return -1
}

func (j *judgement) contradict(i, with, key int32, text string) {
	if len(j.wrong) >= mostWrong {
		return
	}
	x := &j.txns[i]
	at := x.Begin
	if x.End != history.Never {
		at = x.End
	}
	j.wrong = append(j.wrong, contradiction{at: at, txn: i, with: with, key: key, text: fmt.Sprintf(text, j.o.Name(j.table.names[key]))})
}
