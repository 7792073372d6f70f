package storage

import (
	"bytes"
	"slices"
)

// skipUntouched takes tables of the output level out of a leveled job if the upper inputs have no key
// or deletion within their bounds. A store writes Raft logs at the start of its key space and new
// rows at the end, so during a load every compaction would otherwise rewrite all that lies between.
func (e *Engine) skipUntouched(job *mergeJob) {
	first := slices.IndexFunc(job.inputs, func(in placedInput) bool { return in.level == job.output })
	if first <= 0 || e.wantAll || e.limits.tiered {
		return
	}
	upper := job.inputs[:first]
	kept := slices.Clone(upper)
	for _, in := range job.inputs[first:] {
		// Small tables are merged anyway, or the cuts would leave ever more of them.
		if in.size < e.limits.table/2 || slices.ContainsFunc(upper, func(u placedInput) bool { return u.touches(in.lo, in.hi) }) {
			kept = append(kept, in)
		} else {
			job.gaps = append(job.gaps, in.lo)
		}
	}
	job.inputs = kept
}

// touches reports whether t has an entry or a range deletion in [lo, hi), or cannot be read.
func (t *table) touches(lo, hi []byte) bool {
	if bytes.Compare(t.lo, hi) >= 0 || bytes.Compare(lo, t.hi) >= 0 {
		return false
	}
	if t.dels.touch(lo, hi) {
		return true
	}
	it := tableIter{t: t, once: true}
	it.seekGE(lo, maxSeq)
	return it.e != nil || it.ok && bytes.Compare(it.key, hi) < 0
}

// cutAtGaps ends the current table at each gap up to key, or at all of them if key is nil, so that
// no output overlaps a skipped table.
func (m *merger) cutAtGaps(key []byte) error {
	for len(m.job.gaps) > 0 && (key == nil || bytes.Compare(m.job.gaps[0], key) <= 0) {
		if err := m.endTable(m.job.gaps[0]); err != nil {
			return err
		}
		m.job.gaps = m.job.gaps[1:]
	}
	return nil
}
