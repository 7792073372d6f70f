package observed

import (
	"fmt"

	"simulacrum/checker/history"
)

// noteExposed records that the transaction i has read v, which may be nil. Once i has returned, every later
// transaction must see v, even if the writer is still waiting for a response or never gets one.
func (j *judgement) noteExposed(v *version, i int32) {
	if v != nil && !j.txns[i].Stale && (!v.exposed || j.txns[i].End < j.txns[v.exposedBy].End) {
		v.exposed = true
		v.exposedBy = i
	}
}

// acknowledged returns the earliest time at which the writer or a reader of v had returned. The writer must be known.
func (j *judgement) acknowledged(v *version) int64 {
	end := j.txns[v.txn].End
	if v.exposed {
		end = min(end, j.txns[v.exposedBy].End)
	}
	return end
}

// downwards finds transactions that access a key below a version that was acknowledged before they
// began. It needs the readers that upwards has recorded.
func (j *judgement) downwards() {
	t := &j.table
	ends := newEarliest(len(t.names))
	next := len(j.snapshots) - 1
	checkSnapshotsFrom := func(ts history.Timestamp) {
		for ; next >= 0 && j.snapshots[next].TS.Compare(ts) >= 0; next-- {
			j.staleRead(j.snapshots[next].txn, j.snapshots[next].Read, ends)
		}
	}
	for to := len(j.order); to > 0; {
		from := to - 1
		for from > 0 && j.txns[j.order[from-1]].TS == j.txns[j.order[to-1]].TS {
			from--
		}
		group := j.order[from:to]
		to = from
		checkSnapshotsFrom(j.txns[group[0]].TS)
		for _, i := range group {
			j.stale(i, ends)
		}
		for _, i := range group {
			for _, w := range final(&j.txns[i]) {
				k, end := t.ids[w.Key], j.txns[i].End
				if v := t.lives[k].at(j.txns[i].TS, -1); v != nil && v.txn == i {
					end = j.acknowledged(v)
				}
				ends.lower(int(k), end)
			}
		}
	}
	checkSnapshotsFrom(history.Timestamp{})
}

// stale checks the writes of a transaction, and its reads at the commit timestamp. ends has, for each
// key, the earliest acknowledgement of a version above that timestamp.
func (j *judgement) stale(i int32, ends *earliest) {
	x := &j.txns[i]
	for _, w := range final(x) {
		k := int(j.table.ids[w.Key])
		j.staleSpan(i, x.TS, x.Begin, k, k+1, ends)
	}
	for a := range x.Reads {
		if r := &x.Reads[a]; x.readTS(r) == x.TS {
			j.staleRead(i, r, ends)
		}
	}
}

func (j *judgement) staleRead(i int32, r *Read, ends *earliest) {
	if j.o.SkewExceeded {
		return
	}
	t, x := &j.table, &j.txns[i]
	ts, begin := x.readTS(r), x.Begin
	if x.Level == ReadCommitted {
		begin = max(begin, r.Begin)
	}
	if r.End != "" && !r.Some {
		from, to := t.span(r)
		j.staleSpan(i, ts, begin, from, to, ends)
		return
	}
	for b := range r.Rows {
		k := int(t.ids[r.Rows[b].Key])
		j.staleSpan(i, ts, begin, k, k+1, ends)
	}
}

// staleSpan reports a version above ts, among the keys [from, to), whose writer or reader returned before begin.
func (j *judgement) staleSpan(i int32, ts history.Timestamp, begin int64, from, to int, ends *earliest) {
	if j.txns[i].Stale || len(j.wrong) >= mostWrong || ends.least(from, to) >= begin {
		return
	}
	for k := from; k < to; k++ {
		for _, v := range j.table.lives[k].versions {
			if v.txn < 0 || v.ts.Compare(ts) <= 0 || j.acknowledged(&v) >= begin {
				continue
			}
			event := "the second had returned"
			if j.txns[v.txn].End >= begin {
				event = fmt.Sprintf("T%d had read the second's write and returned", v.exposedBy)
			}
			j.contradict(i, v.txn, int32(k), "the first accessed %s after "+event+", but has an earlier timestamp (stale)")
			return
		}
	}
}
