package report

import (
	"cmp"
	"slices"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// maxMarks limits the violations that are marked on the charts, and the operations of each.
const maxMarks = 8

// mark is a violation on the charts.
type mark struct {
	At    num    `json:"at"`
	Label string `json:"label"`
	// Points are the call time and latency of the operations that prove the violation.
	Points [][2]num `json:"points"`
}

// marks returns one mark for each distinct moment at which a violation became visible.
func (r *Report) marks() []mark {
	var list []mark
	for i := range r.Verdicts {
		v := &r.Verdicts[i]
		at, known := r.violationTime(v)
		if !known {
			continue
		}
		m := mark{At: seconds(at), Label: v.Check}
		if named(v) {
			m.Label = v.Figures[0].Name
		}
		for _, op := range r.witnesses(v) {
			if op.Return != history.Never && len(m.Points) < maxMarks {
				m.Points = append(m.Points, [2]num{seconds(op.Call), num(max(float64(op.Latency())/1e6, 0.001))})
			}
		}
		if len(list) < maxMarks && !slices.ContainsFunc(list, func(other mark) bool { return other.At == m.At }) {
			list = append(list, m)
		}
	}
	return list
}

// violationTime returns when a violation occurred: the time of its event if that was recorded, or
// else the last response of its first example, or the time that the verdict states.
func (r *Report) violationTime(v *checker.Verdict) (at int64, known bool) {
	if v.Valid != checker.Violation {
		return 0, false
	}
	if r.Diagram != nil {
		if i := slices.IndexFunc(r.Diagram.Steps, func(s Step) bool { return s.Number == v.Event }); i >= 0 {
			return r.Diagram.Steps[i].At, true
		}
	}
	ops := r.witnesses(v)
	if len(ops) == 0 {
		return v.Since, v.Since > 0
	}
	for _, op := range ops {
		if at = max(at, op.Call); op.Return != history.Never {
			at = max(at, op.Return)
		}
	}
	return at, true
}

// witnesses returns the operations of a verdict's first example, or its first operation.
func (r *Report) witnesses(v *checker.Verdict) []*history.Op {
	ids := v.Ops[:min(len(v.Ops), 1)]
	if len(v.Figures) > 0 {
		ids = v.Figures[0].Ops
	}
	var ops []*history.Op
	for _, id := range ids {
		if op := r.op(id); op != nil {
			ops = append(ops, op)
		}
	}
	return ops
}

// op returns the operation with the given id, or nil.
func (r *Report) op(id int) *history.Op {
	if r.History == nil {
		return nil
	}
	i, found := slices.BinarySearchFunc(r.History.Ops, id, func(op history.Op, id int) int { return cmp.Compare(op.ID, id) })
	if !found {
		return nil
	}
	return &r.History.Ops[i]
}
