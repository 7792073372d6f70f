package observed

import (
	"cmp"
	"slices"

	"simulacrum/checker/history"
)

// version is one step in the life of a key.
type version struct {
	ts      history.Timestamp
	txn     int32 // -1: its writer was not observed
	deleted bool
	// exposed is set if a non-historical read found the version. exposedBy is the reader that returned first.
	exposed   bool
	exposedBy int32
	// read is the first read that returned the version, or nil; reader is its transaction.
	reader int32
	read   *Read
	// lastReader is the last transaction that returned it, if read is set.
	lastReader int32
}

// life is what is known of one key.
type life struct {
	versions []version // by timestamp
	// unsure: a writer that was not observed, or whose outcome is unknown, may have deleted it. That it is not there says nothing.
	unsure bool
}

// table has all keys that were written or found, in order.
type table struct {
	names []string
	lives []life
	ids   map[string]int32
}

// stamp names a version.
type stamp struct {
	key int32
	ts  history.Timestamp
}

// tabulate gathers the versions. It finds out when transactions of unknown outcome took effect, from what others read.
func (j *judgement) tabulate() {
	t := &j.table
	t.ids = map[string]int32{}
	add := func(name string) {
		if _, ok := t.ids[name]; !ok {
			t.ids[name] = 0
			t.names = append(t.names, name)
		}
	}
	j.rows(func(_ int, r *Row) { add(r.Key) })
	for i := range j.txns {
		for _, w := range j.txns[i].Writes {
			add(w.Key)
		}
	}
	slices.Sort(t.names)
	for i, name := range t.names {
		t.ids[name] = int32(i)
	}
	t.lives = make([]life, len(t.names))

	known := map[stamp]bool{}
	doubtful := map[int32][]int32{} // by key, the transactions of unknown outcome that wrote it
	for i := range j.txns {
		x := &j.txns[i]
		for _, w := range final(x) {
			k := t.ids[w.Key]
			if x.TS == (history.Timestamp{}) {
				doubtful[k] = append(doubtful[k], int32(i))
				continue
			}
			t.lives[k].versions = append(t.lives[k].versions, version{ts: x.TS, txn: int32(i), deleted: w.Delete})
			known[stamp{k, x.TS}] = true
		}
	}
	j.resolve(known, doubtful)
	for k := range t.lives {
		slices.SortStableFunc(t.lives[k].versions, func(a, b version) int { return a.ts.Compare(b.ts) })
	}
}

// resolve finds the writers of versions that were read and that no committed transaction wrote.
func (j *judgement) resolve(known map[stamp]bool, doubtful map[int32][]int32) {
	t := &j.table
	var orphans []*Row
	listed := map[stamp]bool{}
	j.rows(func(_ int, r *Row) {
		if s := (stamp{t.ids[r.Key], r.TS}); !r.TS.IsZero() && !known[s] && !listed[s] {
			listed[s] = true
			orphans = append(orphans, r)
		}
	})
	// Attributing one version explains the writer's other versions and removes it as a candidate
	// for the rest, so versions with several candidates are tried again.
	for before := -1; len(orphans) != before; {
		before = len(orphans)
		orphans = slices.DeleteFunc(orphans, func(r *Row) bool { return j.attribute(r, known, doubtful) })
	}
	for _, r := range orphans {
		l := &t.lives[t.ids[r.Key]]
		l.versions = append(l.versions, version{ts: r.TS, txn: -1, deleted: r.Absent})
	}
	for i := range j.txns {
		if j.txns[i].TS.IsZero() {
			for _, w := range final(&j.txns[i]) { // what it wrote shows when it is there, and what it deleted does not
				k := t.ids[w.Key]
				t.lives[k].unsure = t.lives[k].unsure || w.Delete
			}
		}
	}
}

// attribute records the writer of a version, which then counts as committed without a response. It
// reports false if several transactions of unknown outcome may have written it.
func (j *judgement) attribute(r *Row, known map[stamp]bool, doubtful map[int32][]int32) bool {
	t := &j.table
	k := t.ids[r.Key]
	if known[stamp{k, r.TS}] {
		return true
	}
	var candidates []int32
	for _, i := range doubtful[k] {
		if j.txns[i].TS.IsZero() && !j.txns[i].found(r) {
			candidates = append(candidates, i)
		}
	}
	switch len(candidates) {
	case 0:
		t.lives[k].versions = append(t.lives[k].versions, version{ts: r.TS, txn: -1, deleted: r.Absent})
		t.lives[k].unsure = true
		j.unobserved++
	case 1:
		x := &j.txns[candidates[0]]
		x.TS = r.TS
		x.End = history.Never // an ambiguous error does not acknowledge the commit
		j.learnt++
		for _, w := range final(x) {
			k := t.ids[w.Key]
			t.lives[k].versions = append(t.lives[k].versions, version{ts: x.TS, txn: candidates[0], deleted: w.Delete})
			known[stamp{k, x.TS}] = true
		}
	}
	return len(candidates) < 2
}

// found reports whether the transaction has read a version: then another has written it.
func (x *Txn) found(r *Row) bool {
	return slices.ContainsFunc(x.Reads, func(read Read) bool {
		return slices.ContainsFunc(read.Rows, func(row Row) bool { return row.Key == r.Key && row.TS == r.TS })
	})
}

// rows calls fn for each version that was found, with the number of its transaction.
func (j *judgement) rows(fn func(txn int, r *Row)) {
	for i := range j.txns {
		for a := range j.txns[i].Reads {
			rows := j.txns[i].Reads[a].Rows
			for b := range rows {
				fn(i, &rows[b])
			}
		}
	}
}

// final is the last write of each key that was not undone, by key.
func final(x *Txn) []Write {
	if len(x.Writes) < 2 {
		if len(x.Writes) == 1 && x.Writes[0].Undone {
			return nil
		}
		return x.Writes
	}
	all := slices.DeleteFunc(slices.Clone(x.Writes), func(w Write) bool { return w.Undone })
	slices.SortStableFunc(all, func(a, b Write) int { return cmp.Compare(a.Key, b.Key) })
	out := all[:0]
	for i, w := range all {
		if i+1 < len(all) && all[i+1].Key == w.Key {
			continue
		}
		out = append(out, w)
	}
	return out
}

// span is the keys that a read covers, as a range of numbers.
func (t *table) span(r *Read) (from, to int) {
	from, _ = slices.BinarySearch(t.names, r.Key)
	if r.End == "" {
		to = from
		if from < len(t.names) && t.names[from] == r.Key {
			to++
		}
		return from, to
	}
	to, _ = slices.BinarySearch(t.names, r.End)
	return from, max(from, to)
}

// at is the newest version at a timestamp, but for those of one transaction; nil if there is none.
func (l *life) at(ts history.Timestamp, but int32) *version {
	i, _ := slices.BinarySearchFunc(l.versions, ts, func(v version, ts history.Timestamp) int {
		if v.ts.Compare(ts) <= 0 {
			return -1
		}
		return 1
	})
	for i--; i >= 0; i-- {
		if l.versions[i].txn != but || but < 0 {
			return &l.versions[i]
		}
	}
	return nil
}
