package distribute

import (
	"math"
	"slices"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

// col is a new column.
func (d *divider) col(t *types.Type, name string) plan.Col {
	d.next++
	return plan.Col{ID: d.next, Type: t, Name: name}
}

func variable(c plan.Col) scalar.Expr { return &scalar.Var{Col: c.ID, Typ: c.Type} }

// groupBy groups next to the rows, and groups the groups. An aggregate with DISTINCT needs each value once: its arguments are keys of the first
// grouping. It returns nil if an aggregate needs all rows, or the groups could not come in their order.
func (d *divider) groupBy(n *plan.GroupBy) plan.Node {
	scan := d.drive(n.Input)
	if scan == nil {
		return nil
	}
	keys := n.B.Cols[:len(n.Keys):len(n.Keys)]
	part := &plan.GroupBy{Input: n.Input, Keys: n.Keys, Streaming: n.Streaming, Scalar: n.Scalar}
	final := &plan.GroupBy{B: n.B, Keys: n.Keys, Streaming: n.Streaming, Scalar: n.Scalar}
	var computed []plan.Col // arguments of DISTINCT
	var exprs []scalar.Expr
	var partial []plan.Col
	for i := range n.Aggs {
		a := &n.Aggs[i]
		if len(a.OrderBy) > 0 {
			return nil
		}
		merged := plan.Agg{}
		if a.Distinct {
			if a.Filter != nil {
				return nil
			}
			merged = *a
			merged.Args = nil
			for _, x := range a.Args {
				c := d.col(x.Type(), "")
				computed, exprs = append(computed, c), append(exprs, x)
				merged.Args = append(merged.Args, variable(c))
			}
		} else {
			args := make([]*types.Type, len(a.Args))
			for j, x := range a.Args {
				args[j] = x.Type()
			}
			div, ok := builtins.Divide(a.Func, args)
			if !ok {
				return nil
			}
			merged.Func = div.Final
			for j, f := range div.Parts {
				p := plan.Agg{Func: f, Args: a.Args, Filter: a.Filter}
				at := slices.IndexFunc(part.Aggs, func(q plan.Agg) bool { return sameAgg(&p, &q) })
				if at < 0 {
					at = len(partial)
					partial, part.Aggs = append(partial, d.col(div.Types[j], "")), append(part.Aggs, p)
				}
				merged.Args = append(merged.Args, variable(partial[at]))
			}
		}
		final.Aggs = append(final.Aggs, merged)
	}
	if len(computed) > 0 {
		in := n.Input.Base()
		project := &plan.Project{B: plan.Base{Cols: slices.Concat(in.Cols, computed), Ordering: in.Ordering, Rows: in.Rows}, Input: n.Input}
		for _, c := range in.Cols {
			project.Exprs = append(project.Exprs, variable(c))
		}
		project.Exprs = append(project.Exprs, exprs...)
		part.Input, part.Scalar, part.Streaming = project, false, false
		for _, c := range computed {
			part.Keys = append(part.Keys[:len(part.Keys):len(part.Keys)], c.ID)
		}
	}
	part.B = plan.Base{Cols: slices.Concat(keys, computed, partial), Rows: n.B.Rows}
	if n.Streaming {
		if len(computed) > 0 || !covers(n.B.Ordering, n.Keys) {
			return nil
		}
		part.B.Ordering = n.B.Ordering
	}
	return d.over(part, scan, final)
}

// sameAgg tells whether two aggregates of one grouping have the same results.
func sameAgg(a, b *plan.Agg) bool {
	same := func(x, y scalar.Expr) bool { return x == nil && y == nil || x != nil && y != nil && scalar.Equal(x, y) }
	return a.Func == b.Func && slices.EqualFunc(a.Args, b.Args, same) && same(a.Filter, b.Filter)
}

// over puts the final stage above the gathered part.
func (d *divider) over(part plan.Node, scan *plan.Scan, final plan.Node) plan.Node {
	if g := d.gather(part, scan); g != nil {
		return plan.WithInputs(final, []plan.Node{g})
	}
	return nil
}

// covers tells whether rows in an order come with equal keys together, whatever else is known of them.
func covers(order []plan.Order, keys []scalar.Col) bool {
	if len(order) < len(keys) {
		return false
	}
	for _, o := range order[:len(keys)] {
		if !slices.Contains(keys, o.Col) {
			return false
		}
	}
	return true
}

func (d *divider) distinct(n *plan.Distinct) plan.Node {
	scan := d.drive(n.Input)
	if scan == nil || n.Err != nil {
		return nil
	}
	final := *n
	final.Streaming = n.Streaming && covers(n.B.Kept(), n.Keys)
	return d.over(n, scan, &final)
}

// sort sorts next to the rows. The first rows of all are among the first of each node.
func (d *divider) sort(n *plan.Sort) plan.Node {
	scan := d.drive(n.Input)
	if scan == nil {
		return nil
	}
	if n.Limit == 0 {
		return d.gather(n, scan)
	}
	g := d.gather(n, scan)
	if g == nil {
		return nil
	}
	all := *g.(*plan.Gather) // a sort of few rows is simpler than a merge, and all nodes come to their end
	all.Merge, all.B.Ordering = nil, nil
	final := *n
	final.Prefix = 0
	return plan.WithInputs(&final, []plan.Node{&all})
}

// limit limits next to the rows, to what is skipped and what is given together.
func (d *divider) limit(n *plan.Limit) plan.Node {
	scan := d.drive(n.Input)
	count, ok := d.number(n.Count)
	offset, known := d.number(n.Offset)
	if scan == nil || n.Count == nil || !ok || !known || len(n.Ties) > 0 || count < 0 || offset < 0 || count > math.MaxInt64-offset {
		return nil
	}
	part := *n
	part.Offset, part.Count = nil, &scalar.Const{Value: types.Int(count + offset), Typ: types.IntType}
	return d.over(&part, scan, n)
}

// number is a constant of a LIMIT, 0 if there is none.
func (d *divider) number(x scalar.Expr) (int64, bool) {
	switch x := x.(type) {
	case nil:
		return 0, true
	case *scalar.Const:
		n, ok := x.Value.(types.Int)
		return int64(n), ok
	case *scalar.Placeholder:
		if x.N <= len(d.Args) {
			n, ok := d.Args[x.N-1].(types.Int)
			return int64(n), ok
		}
	}
	return 0, false
}

// closed tells whether a part refers to no column from outside of it.
func closed(part plan.Node) bool {
	has := map[scalar.Col]bool{}
	var used []scalar.Col
	var walk func(n plan.Node)
	walk = func(n plan.Node) {
		for _, c := range n.Base().Cols {
			has[c.ID] = true
		}
		fetch, exprs := parts(n)
		for _, f := range fetch {
			has[f.Col] = true
		}
		for _, x := range exprs {
			used = append(used, scalar.Cols(x)...)
		}
		for _, in := range n.Inputs() {
			walk(in)
		}
	}
	walk(part)
	return !slices.ContainsFunc(used, func(c scalar.Col) bool { return !has[c] })
}

// parts are the columns that a node reads, and its expressions.
func parts(n plan.Node) (fetch []plan.Fetch, exprs []scalar.Expr) {
	switch n := n.(type) {
	case *plan.Scan:
		exprs = []scalar.Expr{n.Filter}
		for _, s := range n.Spans {
			exprs = slices.Concat(exprs, s.Start, s.End)
		}
		return n.Fetch, exprs
	case *plan.IndexJoin:
		return n.Fetch, []scalar.Expr{n.Filter}
	case *plan.LookupJoin:
		return n.Fetch, append(slices.Clone(n.Key), n.On)
	case *plan.Values:
		return nil, slices.Concat(n.Rows...)
	case *plan.Filter:
		return nil, []scalar.Expr{n.Cond}
	case *plan.Project:
		return nil, n.Exprs
	case *plan.HashJoin:
		return nil, []scalar.Expr{n.On}
	case *plan.MergeJoin:
		return nil, []scalar.Expr{n.On}
	case *plan.LoopJoin:
		return nil, []scalar.Expr{n.On}
	case *plan.GroupBy:
		for _, a := range n.Aggs {
			exprs = append(append(exprs, a.Args...), a.Filter)
		}
	}
	return nil, exprs
}
