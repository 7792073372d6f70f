package norm

import (
	"slices"

	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

// filterIndexed replaces an indexed expression in a filter by the column that the index stores.
//
// Precondition: the input is a table scan, the expression has the same canonical text as the
// indexed one, and the condition has no subquery and is not volatile.
func filterIndexed(f *Factory, e *memo.Select) memo.Rel {
	scan, ok := e.Input.(*memo.Scan)
	if !ok || len(scan.Computed) == 0 {
		return nil
	}
	var used memo.ColSet
	var on memo.Conds
	for i := range e.On {
		if e.On[i].Vol || e.On[i].Sub {
			on = append(on, e.On[i])
			continue
		}
		on = append(on, memo.CondsOf(f.readIndexed(e.On[i].X, scan, true, &used))...)
	}
	if used.Empty() {
		return nil
	}
	return f.Project(f.Select(f.withComputed(scan, used), on), scan.Props().Out, nil)
}

// projectIndexed replaces an indexed expression in a projection, so that the index can supply its
// order.
//
// Precondition: the input is a table scan with at most a filter, and the expression matches as for
// filterIndexed.
func projectIndexed(f *Factory, e *memo.Project) memo.Rel {
	sel, _ := e.Input.(*memo.Select)
	in := e.Input
	if sel != nil {
		in = sel.Input
	}
	scan, ok := in.(*memo.Scan)
	if !ok || len(scan.Computed) == 0 {
		return nil
	}
	var used memo.ColSet
	items := slices.Clone(e.Items)
	for i, it := range items {
		if c := memo.NewCond(it.X); !c.Vol && !c.Sub {
			items[i].X = f.readIndexed(it.X, scan, false, &used)
		}
	}
	if used.Empty() {
		return nil
	}
	in = f.withComputed(scan, used)
	if sel != nil {
		in = f.Select(in, sel.On)
	}
	return f.Project(in, e.Pass, items)
}

// readIndexed replaces indexed expressions in e by their columns, which it adds to used.
func (f *Factory) readIndexed(e scalar.Expr, scan *memo.Scan, cond bool, used *memo.ColSet) scalar.Expr {
	if cheap(e) {
		return e
	}
	for i := range scan.Computed {
		c := &scan.Computed[i]
		if cond && constrains(e) || memo.Text(e) != c.Text {
			continue
		}
		used.Add(c.Col)
		return f.M.Var(c.Col)
	}
	n := memo.Map(e, func(x scalar.Expr) scalar.Expr { return f.readIndexed(x, scan, false, used) })
	if n == e {
		return e
	}
	return f.top(n)
}

// constrains tells whether a condition is a range of a column already, for whose own index it is worth more.
func constrains(e scalar.Expr) bool {
	cols := memo.ColsOf(e)
	if cols.Len() != 1 || e.Type().Family != types.BoolFamily {
		return false
	}
	_, _, ok := memo.RangesOf(e, cols.List()[0])
	return ok
}

// withComputed reads columns of indexed expressions as well.
func (f *Factory) withComputed(scan *memo.Scan, cols memo.ColSet) memo.Rel {
	n := *scan
	n.Node, n.Fetch = memo.Node{}, slices.Clone(scan.Fetch)
	for _, c := range scan.Computed {
		if cols.Has(c.Col) && !scan.Props().Out.Has(c.Col) {
			n.Fetch = append(n.Fetch, plan.Fetch{Col: c.Col, Column: c.Column})
		}
	}
	return f.Add(&n)
}
