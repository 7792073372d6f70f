package memo

import (
	"math"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

func (m *Memo) deriveJoin(e *Join, p *Props) {
	l, r := e.Left.Props(), e.Right.Props()
	p.inherit(l)
	both := l.Out.Union(r.Out)
	p.Outer = p.Outer.Union(r.Outer.Minus(l.Out))
	p.Volatile, p.Mutates = l.Volatile || r.Volatile, l.Mutates || r.Mutates
	p.uses(both, e.On...)
	p.Rows = m.joinRows(e)
	if e.Kind == plan.Semi || e.Kind == plan.Anti {
		if e.Kind == plan.Semi {
			left, _ := e.On.Split(func(c *Cond) bool { return c.Cols.In(l.Out) })
			p.filter(left)
			p.NotNull = p.NotNull.Union(m.rejectsAll(e.On, l.Out))
		}
		return
	}
	p.Out, p.lax = both, nil
	p.Max = l.Max * r.Max
	if l.Max == 0 || r.Max == 0 {
		p.Max = 0
	}
	p.Keys, p.deps = nil, nil
	p.side(l, e.Kind == plan.Full)
	if r.Outer.Intersects(l.Out) {
		// The right side's constants and dependencies hold for each left row, not across them.
		perRow := *r
		perRow.Const = ColSet{}
		p.joinKind(e, l, &perRow)
	} else {
		p.side(r, e.Kind != plan.Inner)
		p.joinKind(e, l, r)
	}
	m.joinKeys(e, p, l, r)
	p.one()
}

// side takes over the dependencies of one side of a join. A key of one side determines that side's columns, not the whole.
// If the join may add rows that have NULL for all columns of the side, only those hold that no row of NULLs can contradict.
func (p *Props) side(q *Props, padded bool) {
	for _, d := range q.deps {
		if !padded || d.from.Intersects(q.NotNull) {
			p.deps = append(p.deps, d)
		}
	}
	for _, k := range q.Keys {
		if !padded || k.Intersects(q.NotNull) {
			p.deps = append(p.deps, dep{k, q.Out})
		}
	}
}

func (p *Props) joinKind(e *Join, l, r *Props) {
	switch e.Kind {
	case plan.Inner:
		p.NotNull = l.NotNull.Union(r.NotNull)
		p.Const = l.Const.Union(r.Const)
		p.Equal = append(p.Equal, r.Equal...)
		p.filter(e.On)
		if len(e.On) == 0 {
			p.Min = l.Min * r.Min
		}
	case plan.Left:
		// Rows that the join adds have NULL on the right: equalities inside of the right side hold among them too, constants do not.
		p.Equal = append(p.Equal, r.Equal...)
		p.Min = l.Min
		p.Max = max(l.Max, p.Max)
	case plan.Full:
		p.NotNull, p.Const = ColSet{}, ColSet{}
		p.Equal = append(p.Equal, r.Equal...)
		p.Min = max(l.Min, r.Min)
		p.Max = l.Max + r.Max + p.Max
	}
}

// joinKeys finds keys of the result: one of each side, or of one side if the other has one partner at most.
func (m *Memo) joinKeys(e *Join, p, l, r *Props) {
	var lEq, rEq ColSet
	for i := range e.On {
		a, b := e.On[i].EqualCols()
		if a == 0 {
			continue
		}
		if l.Out.Has(b) && r.Out.Has(a) {
			a, b = b, a
		}
		if l.Out.Has(a) && r.Out.Has(b) {
			lEq.Add(a)
			rEq.Add(b)
		}
	}
	oneRight, oneLeft := r.IsKey(rEq), l.IsKey(lEq)
	if oneRight && e.Kind != plan.Full {
		p.Max = min(p.Max, l.Max)
		for _, k := range l.Keys {
			p.addKey(k)
		}
	}
	if oneLeft && e.Kind == plan.Inner && !r.Outer.Intersects(l.Out) {
		p.Max = min(p.Max, r.Max)
		for _, k := range r.Keys {
			p.addKey(k)
		}
	}
	for _, a := range l.Keys {
		for _, b := range r.Keys {
			if e.Kind != plan.Full || a.Intersects(l.NotNull) || b.Intersects(r.NotNull) {
				p.addKey(a.Union(b))
			}
		}
	}
}

func (m *Memo) deriveGroupBy(e *GroupBy, p *Props) {
	in := e.Input.Props()
	p.inherit(in)
	p.project(e.Keys)
	out := e.Keys
	for _, a := range e.Aggs {
		out = out.With(a.Col)
		p.usesExpr(in.Out, append([]scalar.Expr{a.Filter}, a.Args...)...)
		if a.Func.Name == "count" || a.Func.Name == "count_rows" {
			p.NotNull = p.NotNull.With(a.Col)
		}
	}
	p.Out = out
	p.addKey(e.Keys)
	p.Min = min(in.Min, 1)
	p.Rows = m.distinctRows(e.Input, e.Keys)
	if e.Scalar {
		p.Min, p.Max, p.Rows = 1, 1, 1
	}
	p.one()
}

func (m *Memo) deriveSetOp(e *SetOp, p *Props) {
	l, r := e.Left.Props(), e.Right.Props()
	p.above(l)
	p.above(r)
	for i, c := range e.Cols {
		p.Out.Add(c)
		nl, nr := l.NotNull.Has(e.LeftCols[i]), r.NotNull.Has(e.RightCols[i])
		if nl && (nr || e.Kind == plan.Except) || nr && e.Kind == plan.Intersect {
			p.NotNull.Add(c)
		}
	}
	switch e.Kind {
	case plan.Union:
		p.Min, p.Max, p.Rows = l.Min+r.Min, l.Max+r.Max, l.Rows+r.Rows
	case plan.Intersect:
		p.Max, p.Rows = min(l.Max, r.Max), min(l.Rows, r.Rows)/2
	default:
		p.Max, p.Rows = l.Max, max(l.Rows-float64(r.Rows/2), l.Rows/2)
	}
	if !e.All && e.Kind != plan.Union {
		p.addKey(p.Out)
	}
	p.one()
}

func (m *Memo) deriveLimit(e *Limit, p *Props) {
	in := e.Input.Props()
	p.inherit(in)
	p.usesExpr(ColSet{}, e.Count, e.Offset)
	count, offset := float64(100), float64(0)
	if c, ok := e.Count.(*scalar.Const); ok && c.Value != nil {
		n, _ := c.Value.(types.Int)
		count = float64(n)
		if !e.Ties || count == 0 {
			p.Max = min(in.Max, max(count, 0))
		}
	}
	if e.Count == nil {
		count = math.Inf(1)
	}
	if c, ok := e.Offset.(*scalar.Const); ok && c.Value != nil {
		n, _ := c.Value.(types.Int)
		offset = float64(n)
	}
	p.Rows = min(max(in.Rows-offset, 0), count)
	if _, ok := e.Count.(*scalar.Const); (ok || e.Count == nil) && (e.Offset == nil || offset > 0) {
		p.Min = max(min(in.Min-offset, count), 0)
	}
	p.one()
}

func (m *Memo) deriveProjectSet(e *ProjectSet, p *Props) {
	in := e.Input.Props()
	p.inherit(in)
	p.Keys, p.lax = nil, nil
	rows := 1.0
	for _, f := range e.Funcs {
		for _, c := range f.Cols {
			p.Out = p.Out.With(c)
		}
		p.usesExpr(in.Out, f.Args...)
		if f.Func != nil {
			rows, p.Volatile = 10, p.Volatile || f.Func.Volatile
		}
	}
	for _, k := range in.Keys {
		p.deps = append(p.deps, dep{k, in.Out})
	}
	p.Max = math.Inf(1)
	p.Rows = in.Rows * rows
}

func (m *Memo) deriveMutate(e *Mutate, p *Props) {
	in := e.Input.Props()
	p.above(in)
	p.Volatile, p.Mutates = true, true
	for _, f := range e.Spec.Returning {
		p.Out.Add(f.Col)
	}
	for _, c := range e.Spec.Passed {
		p.Out.Add(c)
	}
	p.Max, p.Rows = in.Max, in.Rows
	if e.Spec.Op == plan.InsertOp {
		p.Min = in.Min
	}
}

func deriveRowLoop(e *RowLoop, p *Props) {
	in := e.Input.Props()
	p.above(in)
	p.above(e.Body.Props())
	p.Volatile, p.Mutates = true, true
	p.Out, p.Max, p.Rows = e.Body.Props().Out, in.Max, in.Rows
}
