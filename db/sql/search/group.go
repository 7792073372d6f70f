package search

import (
	"slices"

	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
)

// groupBy offers to group by hash, and in a stream over each order that begins with all keys.
func (o *optimizer) groupBy(e *memo.GroupBy, s *slot) {
	if len(e.Aggs) == 0 && !e.Scalar {
		o.distinct(e, s)
		return
	}
	if e.Keys.Empty() || o.on("HashGroupBy") || !o.on("StreamGroupBy") {
		o.groupOver(e, o.optimize(e.Input, all(nil)), false, s)
	}
	if !e.Keys.Empty() && o.on("StreamGroupBy") {
		for _, order := range o.groupOrders(e.Input, e.Keys, s.n.order) {
			o.groupOver(e, o.optimize(e.Input, all(order)), true, s)
		}
	}
}

// groupOrders returns orders of an input in which rows with the same keys come one after another.
func (o *optimizer) groupOrders(in memo.Rel, keys memo.ColSet, want []plan.Order) [][]plan.Order {
	var out [][]plan.Order
	tried := map[string]bool{}
	p := in.Props()
	free := keys.Minus(p.Const)
	for _, order := range append([][]plan.Order{want}, o.orders(in, 0)...) {
		n := 0
		for n < len(order) && keys.Has(order[n].Col) {
			n++
		}
		order = order[:n:n]
		left := free.Minus(p.Closure(orderSet(order)))
		for _, c := range left.List() {
			order = append(order, plan.Order{Col: c})
		}
		if k := orderKey(order); !tried[k] {
			tried[k] = true
			out = append(out, order)
		}
	}
	return out
}

func orderSet(o []plan.Order) memo.ColSet {
	var s memo.ColSet
	for _, x := range o {
		s.Add(x.Col)
	}
	return s
}

func (o *optimizer) groupOver(e *memo.GroupBy, in *cand, stream bool, s *slot) {
	b := in.node.Base()
	n := &plan.GroupBy{Input: in.node, Keys: e.Keys.List(), Streaming: stream, Scalar: e.Scalar}
	cols := n.Keys
	row, once := 0.0, 0.0
	for _, a := range e.Aggs {
		g := a.Agg
		g.Args, g.Filter = o.scalars(a.Args), o.scalar(a.Filter)
		for _, x := range append([]scalar.Expr{g.Filter}, g.Args...) {
			if x != nil {
				r, c := o.exprCost(x)
				row, once = row+r, once+c
			}
		}
		row += rowCompute
		n.Aggs = append(n.Aggs, g)
		cols = append(cols[:len(cols):len(cols)], a.Col)
	}
	n.B = plan.Base{Cols: o.cols(cols), Rows: e.Props().Rows}
	if stream {
		n.B.Ordering = keptOrder(b.Ordering, e.Keys)
		s.offer(&cand{n, in.start + once, in.total + once + float64(b.Rows*(rowStream+row)) + float64(n.B.Rows*rowPass)})
		return
	}
	total := in.total + once + float64(b.Rows*(rowGroup+row))
	s.offer(&cand{n, total, total + float64(n.B.Rows*rowPass)})
}

// keptOrder is the beginning of an order that is over columns which are still there.
func keptOrder(order []plan.Order, cols memo.ColSet) []plan.Order {
	n := slices.IndexFunc(order, func(x plan.Order) bool { return !cols.Has(x.Col) })
	if n < 0 {
		return order
	}
	return order[:n]
}

// distinct offers plans of a GroupBy without aggregates: the first row of each value is enough.
func (o *optimizer) distinct(e *memo.GroupBy, s *slot) {
	keys := e.Keys.List()
	over := func(in *cand, stream bool) {
		in = o.arrange(in, keys)
		b := in.node.Base()
		n := &plan.Distinct{B: plan.Base{Cols: b.Cols, Ordering: b.Ordering, Rows: e.Props().Rows}, Input: in.node, Keys: keys, Streaming: stream}
		per := float64(rowGroup)
		if stream {
			per = rowStream
		}
		s.offer(&cand{n, in.start, in.total + float64(b.Rows*per)})
	}
	rows := childRows(s.n.rows, e.Input.Props().Rows, e.Props().Rows)
	over(o.optimize(e.Input, need{rows: rows}), false)
	if o.on("StreamGroupBy") && len(keys) > 0 {
		for _, order := range o.groupOrders(e.Input, e.Keys, s.n.order) {
			over(o.optimize(e.Input, need{order, rows}), true)
		}
	}
}
