package search

import (
	"math"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

// implement offers the plans of one expression.
//
//house:flat dispatch over all relational expressions
func (o *optimizer) implement(e memo.Rel, s *slot) {
	switch e := e.(type) {
	case *memo.Scan:
		o.scans(e, nil, s)
	case *memo.Values:
		o.values(e, s)
	case *memo.Select:
		if in, ok := e.Input.(*memo.Scan); ok {
			o.scans(in, e.On, s)
			return
		}
		o.filter(e, s)
	case *memo.Project:
		o.project(e, s)
	case *memo.Join:
		o.join(e, s)
	case *memo.GroupBy:
		o.groupBy(e, s)
	case *memo.DistinctOn:
		in := o.optimize(e.Input, all(e.Order))
		b := in.node.Base()
		n := &plan.Distinct{B: plan.Base{Cols: b.Cols, Ordering: b.Ordering, Rows: e.Props().Rows}, Input: in.node, Keys: e.Keys.List(), Err: e.Err}
		s.offer(&cand{n, in.start, in.total + float64(b.Rows*rowGroup)})
	case *memo.SetOp:
		o.setOp(e, s)
	case *memo.Limit:
		o.limit(e, s)
	case *memo.Window:
		o.window(e, s)
	case *memo.ProjectSet:
		in := o.optimize(e.Input, need{rows: s.n.rows})
		b := in.node.Base()
		n := &plan.ProjectSet{B: plan.Base{Cols: b.Cols[:len(b.Cols):len(b.Cols)], Ordering: b.Ordering}, Input: in.node}
		for _, f := range e.Funcs {
			n.Funcs = append(n.Funcs, plan.SetFunc{Func: f.Func, Args: o.scalars(f.Args), Cols: f.Cols})
			n.B.Cols = append(n.B.Cols, o.cols(f.Cols)...)
		}
		s.offer(&cand{n, in.start, in.total + float64(e.Props().Rows*rowCompute)})
	case *memo.Ordinality:
		in := o.optimize(e.Input, need{e.Order, s.n.rows})
		b := in.node.Base()
		ord := plan.Order{Col: e.Col}
		n := &plan.Ordinality{B: plan.Base{Cols: append(b.Cols[:len(b.Cols):len(b.Cols)], o.cols([]scalar.Col{e.Col})...), Ordering: []plan.Order{ord}}, Input: in.node}
		s.offer(&cand{n, in.start, in.total + float64(b.Rows*rowPass)})
	case *memo.Barrier:
		s.offer(new(*o.optimize(e.Input, s.n)))
	case *memo.OneRow:
		in := o.optimize(e.Input, need{rows: 2})
		s.offer(&cand{&plan.OneRow{B: plan.Base{Cols: in.node.Base().Cols}, Input: in.node}, in.start, in.total})
	case *memo.With:
		v := o.arrangeOrdered(e.Value, e.ValueOrder, e.ValueCols)
		in := o.optimize(e.Input, s.n)
		b := in.node.Base()
		n := &plan.With{B: plan.Base{Cols: b.Cols, Ordering: b.Ordering, Rows: b.Rows}, Buffer: e.ID, Name: e.Name, Value: v.node, Input: in.node}
		once := v.total + float64(v.node.Base().Rows*rowBuffer)
		s.offer(&cand{n, once + in.start, once + in.total})
	case *memo.WithScan:
		s.offer(&cand{&plan.Buffer{B: plan.Base{Cols: o.cols(e.Cols)}, ID: e.ID, Name: e.Name, Cols: e.At}, 0, e.Rows * rowBuffer})
	case *memo.Recursive:
		first := o.arrange(o.optimize(e.Initial, all(nil)), e.InitialCols)
		step := o.arrange(o.optimize(e.Step, all(nil)), e.StepCols)
		n := &plan.Recursive{B: plan.Base{Cols: o.cols(e.Cols)}, Buffer: e.ID, Name: e.Name, Initial: first.node, Step: step.node, Dedup: e.Dedup}
		s.offer(&cand{n, first.start, first.total + float64(10*step.total)})
	case *memo.Mutate:
		o.mutate(e, s)
	case *memo.LockRows:
		o.lockRows(e, s)
	case *memo.RowLoop:
		o.rowLoop(e, s)
	}
}

func (o *optimizer) values(e *memo.Values, s *slot) {
	n := &plan.Values{B: plan.Base{Cols: o.cols(e.Cols)}}
	row := 0.0
	for _, r := range e.Rows {
		n.Rows = append(n.Rows, o.scalars(r))
		for _, x := range n.Rows[len(n.Rows)-1] {
			a, b := o.exprCost(x)
			row += a + b
		}
	}
	s.offer(&cand{n, 0, row + float64(float64(len(e.Rows))*rowPass)})
}

// childRows tells how many rows of an input are read when rows of a result are.
func childRows(rows, in, out float64) float64 {
	if math.IsInf(rows, 1) || out <= 0 {
		return math.Inf(1)
	}
	return rows * max(in/out, 1)
}

func (o *optimizer) filter(e *memo.Select, s *slot) {
	rows := childRows(s.n.rows, e.Input.Props().Rows, e.Props().Rows)
	for _, order := range [][]plan.Order{s.n.order, nil} {
		in := o.optimize(e.Input, need{order, rows})
		b := in.node.Base()
		cond, row, once := o.condCost(e.On)
		n := &plan.Filter{B: plan.Base{Cols: b.Cols, Ordering: b.Ordering, Rows: e.Props().Rows}, Input: in.node, Cond: cond}
		s.offer(&cand{n, in.start + once, in.total + once + float64(b.Rows*row)})
		if len(s.n.order) == 0 {
			break
		}
	}
}

func (o *optimizer) project(e *memo.Project, s *slot) {
	below := e.Input.Props().Out
	renamed := map[scalar.Col]scalar.Col{}
	for _, it := range e.Items {
		if c := memo.AsVar(it.X); c != 0 && below.Has(c) {
			renamed[it.Col] = c
		}
	}
	var order []plan.Order
	for _, x := range s.n.order {
		if c, ok := renamed[x.Col]; ok {
			x.Col = c
		}
		if !below.Has(x.Col) {
			break
		}
		order = append(order, x)
	}
	in := o.optimize(e.Input, need{order, s.n.rows})
	b := in.node.Base()
	pass := e.Pass.List()
	n := &plan.Project{Input: in.node, Exprs: make([]scalar.Expr, 0, len(pass)+len(e.Items))}
	row, once := 0.0, 0.0
	for _, c := range pass {
		n.Exprs = append(n.Exprs, o.m.Var(c))
	}
	for _, it := range e.Items {
		x := o.scalar(it.X)
		a, c := o.exprCost(x)
		row, once = row+a, once+c
		n.Exprs, pass = append(n.Exprs, x), append(pass, it.Col)
	}
	inline(n)
	n.B = plan.Base{Cols: o.cols(pass), Ordering: kept(b.Ordering, e, renamed), Rows: e.Props().Rows}
	s.offer(&cand{n, in.start + once, in.total + once + float64(b.Rows*(row+rowPass))})
}

// kept is what a projection leaves of an order: as far as the columns are still there, under whatever name, or decide nothing.
func kept(order []plan.Order, e *memo.Project, renamed map[scalar.Col]scalar.Col) []plan.Order {
	var out []plan.Order
	var before memo.ColSet
	for _, x := range order {
		from := x.Col
		if !e.Pass.Has(from) {
			x.Col = 0
			for _, it := range e.Items {
				if renamed[it.Col] == from {
					x.Col = it.Col
				}
			}
		}
		if x.Col != 0 {
			out = append(out, x)
		} else if !e.Input.Props().Closure(before).Has(from) {
			break
		}
		before.Add(from)
	}
	return out
}

func (o *optimizer) setOp(e *memo.SetOp, s *slot) {
	l, r := o.arrange(o.optimize(e.Left, need{rows: s.n.rows}), e.LeftCols), o.arrange(o.optimize(e.Right, need{rows: s.n.rows}), e.RightCols)
	n := &plan.SetOp{B: plan.Base{Cols: o.cols(e.Cols)}, Kind: e.Kind, All: e.All, Left: l.node, Right: r.node}
	c := &cand{n, l.start, l.total + r.total + float64((l.node.Base().Rows+r.node.Base().Rows)*rowPass)}
	if e.Kind != plan.Union {
		c.start = r.total
		c.total += float64((l.node.Base().Rows + r.node.Base().Rows) * rowBuild)
	}
	s.offer(c)
}

// constant returns the value of a constant integer; ok is false for others.
func constant(e scalar.Expr) (int64, bool) {
	c, ok := e.(*scalar.Const)
	if !ok || c.Value == nil {
		return 0, false
	}
	n, ok := c.Value.(types.Int)
	return int64(n), ok && n >= 0
}

// limit offers a plan for an input that has the order already, and one that sorts.
func (o *optimizer) limit(e *memo.Limit, s *slot) {
	count, known := constant(e.Count)
	skip, skipKnown := int64(0), true
	if e.Offset != nil {
		skip, skipKnown = constant(e.Offset)
	}
	rows := math.Inf(1)
	if known && skipKnown && count < math.MaxInt64-skip {
		rows = float64(count + skip)
	} else if e.Count != nil {
		rows, known = 100, false
	}
	for _, order := range [][]plan.Order{e.Order, nil} {
		in := o.optimize(e.Input, need{order, rows})
		if order == nil && len(e.Order) > 0 {
			in = o.topK(in, e, count+skip, known && skipKnown && !e.Ties)
		}
		if in == nil {
			continue
		}
		divisible := !scanHasLimit(in.node)
		in = o.limitScan(in, count+skip, known && skipKnown && !e.Ties)
		if len(e.Order) == 0 && known && skipKnown && divisible {
			in = o.limitHome(in, count+skip)
		}
		b := in.node.Base()
		n := &plan.Limit{B: plan.Base{Cols: b.Cols, Ordering: b.Ordering, Rows: e.Props().Rows}, Input: in.node, Count: o.scalar(e.Count), Offset: o.scalar(e.Offset)}
		if e.Ties {
			n.Ties = e.Order
		}
		c := &cand{n, in.start, in.cost(rows)}
		if l, ok := limited(in.node); ok && e.Offset == nil && known && l <= count && l > 0 {
			c.node = in.node // the limit is in force already
		}
		s.offer(c)
		if len(e.Order) == 0 {
			break
		}
	}
}

// scanHasLimit reports whether n ends in a scan that implements the LIMIT of a subquery. Such a scan
// cannot be divided by region: each part would apply the limit to its own rows.
func scanHasLimit(n plan.Node) bool {
	switch n := n.(type) {
	case *plan.Scan:
		return n.Limit > 0
	case *plan.IndexJoin, *plan.Project:
		return scanHasLimit(n.Inputs()[0])
	}
	return false
}

func limited(n plan.Node) (int64, bool) {
	switch n := n.(type) {
	case *plan.Sort: // a partial sort keeps as many rows of each part
		return n.Limit, n.Prefix == 0
	case *plan.Scan:
		return n.Limit, n.Filter == nil
	}
	return 0, false
}

// topK sorts and keeps the first rows alone.
func (o *optimizer) topK(in *cand, e *memo.Limit, k int64, known bool) *cand {
	if !known || k == 0 || !o.on("TopK") {
		return nil
	}
	done := prefix(in.node.Base().Ordering, e.Order, e.Input.Props())
	if done == len(e.Order) {
		return nil
	}
	return o.sorted(in, e.Order, done, k)
}

// limitScan tells a scan how many rows to read at most, or how many will probably do.
func (o *optimizer) limitScan(c *cand, k int64, known bool) *cand {
	if !known || k == 0 || !o.on("LimitScan") {
		return c
	}
	if n := limitBelow(c.node, k); n != nil {
		return &cand{n, c.start, c.total}
	}
	return c
}

// limitBelow returns n with limits in its scan, or nil if there is none to be limited.
func limitBelow(n plan.Node, k int64) plan.Node {
	switch n := n.(type) {
	case *plan.Scan:
		c := *n
		if n.Filter != nil || n.Limit > 0 {
			return nil
		}
		c.Limit = k
		c.B.Rows = min(c.B.Rows, float64(k))
		return &c
	case *plan.IndexJoin:
		if n.Filter != nil {
			return nil
		}
		if in, ok := n.Input.(*plan.Scan); ok && n.Locking.SkipLocked { // the lookup leaves out rows: that many may not be enough
			c, first := *n, *in
			first.Hint, c.Input = k, &first
			return &c
		}
		if in := limitBelow(n.Input, k); in != nil {
			c := *n
			c.Input, c.B.Rows = in, min(c.B.Rows, float64(k))
			return &c
		}
	case *plan.Project:
		if in := limitBelow(n.Input, k); in != nil {
			c := *n
			c.Input, c.B.Rows = in, min(c.B.Rows, float64(k))
			return &c
		}
	}
	return nil
}

func (o *optimizer) window(e *memo.Window, s *slot) {
	var order []plan.Order
	for _, c := range e.Partition {
		order = append(order, plan.Order{Col: c})
	}
	in := o.optimize(e.Input, all(append(order, e.Order...)))
	b := in.node.Base()
	n := &plan.Window{B: plan.Base{Cols: b.Cols[:len(b.Cols):len(b.Cols)], Ordering: b.Ordering}, Input: in.node, PartitionBy: e.Partition, By: e.Order}
	for _, w := range e.Funcs {
		f := w.WindowFunc
		f.Args, f.Filter = o.scalars(f.Args), o.scalar(f.Filter)
		f.Frame.Start.Offset, f.Frame.End.Offset = o.scalar(f.Frame.Start.Offset), o.scalar(f.Frame.End.Offset)
		n.Funcs = append(n.Funcs, f)
		n.B.Cols = append(n.B.Cols, o.cols([]scalar.Col{w.Col})...)
	}
	s.offer(&cand{n, in.start, in.total + float64(b.Rows*rowGroup*float64(len(e.Funcs)))})
}

func (o *optimizer) mutate(e *memo.Mutate, s *slot) {
	in := o.optimize(e.Input, all(nil))
	n := *e.Spec
	n.Input = in.node
	var out []scalar.Col
	for _, f := range n.Returning {
		out = append(out, f.Col)
	}
	n.B = plan.Base{Cols: o.cols(append(out, n.Passed...)), Rows: e.Props().Rows}
	writes := float64(1)
	for i := range n.Table.Indexes {
		if n.Table.Indexes[i].State != catalog.Absent {
			writes++
		}
	}
	s.offer(&cand{&n, in.total, in.total + o.trip(n.Table) + float64(in.node.Base().Rows*writes*rowLocked)})
}

func (o *optimizer) lockRows(e *memo.LockRows, s *slot) {
	in := o.optimize(e.Input, need{e.Order, s.n.rows})
	n := e.Spec.MapExprs(o.scalar)
	n.Input, n.B = in.node, plan.Base{Cols: in.node.Base().Cols, Ordering: e.Order, Rows: e.Props().Rows}
	trip := o.trip(n.Targets[0].Table)
	s.offer(&cand{n, in.start + trip, in.total + trip + float64(n.B.Rows*rowLocked)})
}

func (o *optimizer) rowLoop(e *memo.RowLoop, s *slot) {
	in, body := o.arrange(o.optimize(e.Input, all(nil)), e.InputCols), o.optimize(e.Body, all(nil))
	n := *e.Spec
	n.Input, n.Body = in.node, body.node
	n.B = plan.Base{Cols: body.node.Base().Cols, Rows: e.Props().Rows}
	s.offer(&cand{&n, in.total, in.total + float64(n.B.Rows*body.total)})
}

// trip is the time of a round trip to the nearest replica that may answer for a table.
func (o *optimizer) trip(t *catalog.Table) float64 {
	if o.cfg.Trip != nil {
		return o.cfg.Trip(t)
	}
	return defaultTrip
}
