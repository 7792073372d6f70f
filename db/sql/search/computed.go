package search

import (
	"maps"
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
)

// stored reads the same table without the columns that only indexes hold, and with the columns that they are computed of.
func (s *scanner) stored() *scanner {
	r := *s
	r.fetch, r.plainly = nil, true
	for _, f := range s.fetch {
		if !s.e.Table.Column(f.Column).Virtual {
			r.fetch = append(r.fetch, f)
		}
	}
	if len(r.fetch) == len(s.fetch) {
		return s
	}
	r.cols = maps.Clone(s.cols)
	for _, c := range s.e.Computed {
		if s.cols[c.Column] == 0 {
			continue
		}
		for _, col := range memo.ColsOf(c.X).List() {
			id := s.o.m.Col(col).Column
			if !slices.ContainsFunc(r.fetch, func(f plan.Fetch) bool { return f.Column == id }) {
				r.fetch, r.cols[id] = append(r.fetch, plan.Fetch{Col: col, Column: id}), col
			}
		}
	}
	r.out = memo.ColSet{}
	for _, f := range r.fetch {
		r.out.Add(f.Col)
	}
	return &r
}

// expressions are what the columns stand for that only indexes hold.
func (s *scanner) expressions() map[scalar.Col]scalar.Expr {
	by := make(map[scalar.Col]scalar.Expr, len(s.e.Computed))
	for _, c := range s.e.Computed {
		// A rule may add a table column to the scan under a new ID after pruning removed the ID that the expression uses.
		fetched := map[scalar.Col]scalar.Expr{}
		for _, col := range memo.ColsOf(c.X).List() {
			if to := s.cols[s.o.m.Col(col).Column]; to != 0 && to != col {
				fetched[col] = s.o.m.Var(to)
			}
		}
		by[c.Col] = c.X
		if len(fetched) > 0 {
			by[c.Col] = s.o.f.Replace(c.X, fetched)
		}
	}
	return by
}

// plain writes conditions with stored columns alone.
func (s *scanner) plain(on memo.Conds) memo.Conds {
	if len(s.e.Computed) == 0 {
		return on
	}
	return s.o.f.ReplaceConds(on, s.expressions())
}

// withStored writes conditions so that what is read answers them.
func (s *scanner) withStored(on memo.Conds) memo.Conds {
	if s.plainly {
		return s.plain(on)
	}
	return on
}

// computed gives the columns that are asked for, computed of those that r read.
func (s *scanner) computed(r *scanner, c *cand) *cand {
	if r == s {
		return c
	}
	in, by := c.node.Base(), s.expressions()
	n := &plan.Project{B: plan.Base{Cols: s.o.fetched(s.fetch), Ordering: in.Ordering, Rows: in.Rows}, Input: c.node}
	cost := float64(rowPass)
	for _, f := range s.fetch {
		x, ok := by[f.Col]
		if !ok {
			x = s.o.m.Var(f.Col)
		}
		row, _ := s.o.exprCost(x)
		cost += row
		n.Exprs = append(n.Exprs, x)
	}
	return &cand{n, c.start, c.total + float64(in.Rows*cost)}
}

// isColumn tells whether an expression is a column of the table that an index may hold.
func (s *scanner) isColumn(x scalar.Expr, id catalog.ColumnID) bool {
	if c := s.cols[id]; c != 0 && memo.AsVar(x) == c {
		return true
	}
	return slices.ContainsFunc(s.e.Computed, func(c memo.Computed) bool { return c.Column == id && memo.Text(x) == c.Text })
}

// columnOf is the column of the statement that stands for a column of the table.
func (s *scanner) columnOf(id catalog.ColumnID) scalar.Col {
	if c := s.cols[id]; c != 0 {
		return c
	}
	if i := slices.IndexFunc(s.e.Computed, func(c memo.Computed) bool { return c.Column == id }); i >= 0 {
		return s.e.Computed[i].Col
	}
	return s.o.keyCol(s.e, id) // the statement does not read it, such as the region with which an index begins
}

// inline computes in one projection what the one below it computes as well, if no work is done twice for that.
func inline(n *plan.Project) {
	in, ok := n.Input.(*plan.Project)
	if !ok {
		return
	}
	by, uses := map[scalar.Col]scalar.Expr{}, map[scalar.Col]int{}
	for i, c := range in.B.Cols {
		by[c.ID] = in.Exprs[i]
	}
	for _, x := range n.Exprs {
		c := memo.NewCond(x)
		if c.Sub || c.Vol {
			return
		}
		scalar.Walk(x, func(x scalar.Expr) bool {
			uses[memo.AsVar(x)]++
			return true
		})
	}
	for i, x := range in.Exprs {
		switch x.(type) {
		case *scalar.Var, *scalar.Const:
		default:
			if k := memo.NewCond(x); uses[in.B.Cols[i].ID] > 1 || k.Sub || k.Vol {
				return
			}
		}
	}
	var put func(scalar.Expr) scalar.Expr
	put = func(x scalar.Expr) scalar.Expr {
		if y, ok := by[memo.AsVar(x)]; ok {
			return y
		}
		return memo.Map(x, put)
	}
	for i := range n.Exprs {
		n.Exprs[i] = put(n.Exprs[i])
	}
	n.Input = in.Input
}

// renamed gives orders the names that a projection gives their columns.
func renamed(e *memo.Project, orders [][]plan.Order) [][]plan.Order {
	names := map[scalar.Col]scalar.Col{}
	for _, it := range e.Items {
		if c := memo.AsVar(it.X); c != 0 && !e.Pass.Has(c) {
			names[c] = it.Col
		}
	}
	if len(names) == 0 {
		return orders
	}
	out := make([][]plan.Order, len(orders))
	for i, o := range orders {
		out[i] = slices.Clone(o)
		for j, x := range o {
			if to, ok := names[x.Col]; ok {
				out[i][j].Col = to
			}
		}
	}
	return out
}

// copyScan returns a scan of the same table with columns of its own, and what they replace.
func (o *optimizer) copyScan(scan *memo.Scan) (*memo.Scan, map[scalar.Col]scalar.Expr) {
	n := *scan
	n.Node, n.Fetch, n.Computed = memo.Node{}, slices.Clone(scan.Fetch), slices.Clone(scan.Computed)
	by := map[scalar.Col]scalar.Expr{}
	fresh := func(c scalar.Col) scalar.Col {
		if x, ok := by[c]; ok {
			return memo.AsVar(x)
		}
		to := o.m.NewTableCol(scan.Table, scan.Table.Column(o.m.Col(c).Column))
		by[c] = o.m.Var(to)
		return to
	}
	for i := range n.Fetch {
		n.Fetch[i].Col = fresh(n.Fetch[i].Col)
	}
	for i := range n.Computed {
		c := &n.Computed[i]
		for _, col := range memo.ColsOf(c.X).List() {
			fresh(col)
		}
		c.Col, c.X = fresh(c.Col), o.f.Replace(c.X, by)
		c.Text = memo.Text(c.X)
	}
	return &n, by
}
