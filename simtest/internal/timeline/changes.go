package timeline

import (
	"slices"

	"simulacrum/internal/verdict/report"
)

// noteChange records a visit of changed code. Of each line, it keeps the last visit of each operation of the
// proof, and the last of all others.
func (r *Recorder) noteChange(s report.TxnStep) {
	if !r.isBeforeAnomaly() {
		return
	}
	visit := step{s, r.sim.Now(), r.sim.Events(), r.anyOperationOf(r.client())}
	if !r.isOfProof(&visit) {
		visit.op = noOp
	}
	if i := slices.IndexFunc(r.changes, func(old step) bool { return old.op == visit.op && old.Source == s.Source }); i >= 0 {
		r.changes[i] = visit
	} else {
		r.changes = append(r.changes, visit)
	}
}

// changeEntries returns the visits of changed code. Those for the proof rank first, and then those on its ranges.
func (r *Recorder) changeEntries(ranges []int64) (entries []entry) {
	for i := range r.changes {
		s := &r.changes[i]
		e := newEntry(s.at, s.event, where(s.Node, s.Range), kindChange, s.subject()+s.Text)
		if e.Source = s.Source; s.op != noOp {
			e.weight, e.Step = 2, &s.TxnStep
		} else if slices.Contains(ranges, s.Range) {
			e.weight = 1
		}
		entries = append(entries, e)
	}
	return entries
}
