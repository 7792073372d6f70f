package search

import (
	"math"
	"slices"

	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/norm"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
)

// optimizer finds the cheapest plan of each group for each need.
type optimizer struct {
	m     *memo.Memo
	f     *norm.Factory
	cfg   *Config
	best  map[key]*cand
	tried uint64 // candidates, which also numbers them for the noise of their costs
	seen  map[*memo.Group]bool
	rules []exploration
	used  []string // exploration and implementation rules; see note
	subs  map[subquery]*plan.Subplan
	given map[*memo.Group][][]plan.Order // by orders
	// hidden are columns that plans read for themselves.
	hidden map[hidden]scalar.Col
	// checks says that the statement has constraints checked afterwards: until then rows of several regions may share a unique key.
	checks bool
	// recorder keeps every candidate, for Alternatives. It is nil in an ordinary search.
	recorder *recorder
}

// subquery identifies a plan of a subquery.
type subquery struct {
	rel  memo.Rel
	plan *cand
}

// need is what is asked of a group's plan: an order, and how many rows will probably be read of it.
type need struct {
	order []plan.Order
	rows  float64 // +Inf: all
}

func all(order []plan.Order) need { return need{order, math.Inf(1)} }

type key struct {
	g     *memo.Group
	order string
	rows  int // a power of two
}

// cand is a plan with its cost until the first row and until the last.
type cand struct {
	node         plan.Node
	start, total float64
}

// cost is what reading rows of it costs.
func (c *cand) cost(rows float64) float64 {
	n := c.node.Base().Rows
	if rows >= n || n <= 0 {
		return c.total
	}
	return c.start + (c.total-c.start)*rows/n
}

func orderKey(o []plan.Order) string {
	if len(o) == 0 {
		return ""
	}
	b := make([]byte, 0, len(o)*3)
	for _, x := range o {
		flags := byte(0)
		if x.Desc {
			flags |= 1
		}
		if x.NullsLast {
			flags |= 2
		}
		if x.Postgres {
			flags |= 4
		}
		b = append(b, byte(x.Col), byte(x.Col>>8), byte(x.Col>>16), flags)
	}
	return string(b)
}

// on tells whether an exploration or implementation rule is on.
func (o *optimizer) on(rule string) bool { return !o.cfg.Off[rule] }

// optimize returns the cheapest plan of e's group for a need. The result is cached.
func (o *optimizer) optimize(e memo.Rel, n need) *cand {
	g := memo.GroupOf(e)
	n.order = canonical(norm.SimplifyOrder(n.order, &g.Props), &g.Props)
	k := key{g: g, order: orderKey(n.order), rows: 1 << 30}
	if n.rows < g.Props.Rows {
		k.rows = int(log2(max(n.rows, 1)))
	} else {
		n.rows = math.Inf(1)
	}
	o.recorder.noteInput(k)
	if c := o.best[k]; c != nil {
		return c
	}
	o.explore(g)
	s := &slot{o: o, e: e, n: n}
	for i := 0; i < len(g.Members); i++ {
		if o.recorder != nil {
			o.recorder.record(k, g.Members[i], s)
		} else {
			o.implement(g.Members[i], s)
		}
	}
	o.best[k] = s.best
	return s.best
}

// canonical names the first of columns that are equal, so that one plan serves for all their orders.
func canonical(order []plan.Order, p *memo.Props) []plan.Order {
	if len(p.Equal) == 0 || len(order) == 0 {
		return order
	}
	out := slices.Clone(order)
	for i, x := range order {
		if same := p.EqualTo(x.Col).Intersect(p.Out); !same.Empty() {
			out[i].Col = same.List()[0]
		}
	}
	return out
}

// slot collects the plans of a group for one need and keeps the cheapest.
type slot struct {
	o    *optimizer
	e    memo.Rel
	n    need
	best *cand
}

// prunes reports whether the search may skip plans that are estimated to be too expensive.
func (o *optimizer) prunes() bool { return o.cfg.Seed == 0 && o.recorder == nil }

// beaten reports whether a plan with at least these costs can be skipped.
func (s *slot) beaten(start, total float64) bool {
	if s.best == nil || !s.o.prunes() {
		return false
	}
	if math.IsInf(s.n.rows, 1) {
		return total >= s.best.total
	}
	return start >= s.best.cost(s.n.rows)
}

// offer adds a sort to c if it lacks the needed order, and keeps it if it is the cheapest so far.
func (s *slot) offer(c *cand) {
	if c == nil {
		return
	}
	s.o.tried++
	b := c.node.Base()
	p := s.e.Props()
	if b.Rows == 0 {
		b.Rows = p.Rows
	}
	if s.o.cfg.Seed != 0 {
		c.total = c.start + float64((c.total-c.start)*noise(s.o.cfg.Seed, s.o.tried))
	}
	if len(s.n.order) > 0 {
		if k := prefix(b.Ordering, s.n.order, p); k < len(s.n.order) {
			c = s.o.sorted(c, s.n.order, k, 0)
		}
	}
	s.o.recorder.noteOffer(c)
	if s.best == nil || c.cost(s.n.rows) < s.best.cost(s.n.rows) {
		c.node.Base().Cost = c.total
		s.best = c
	}
}

// sorted sorts a plan whose first k parts of the order hold already.
func (o *optimizer) sorted(c *cand, by []plan.Order, k int, limit int64) *cand {
	in := c.node.Base()
	if !o.on("PartialSort") {
		k = 0
	}
	n := &plan.Sort{B: plan.Base{Cols: in.Cols, Ordering: by, Rows: in.Rows}, Input: c.node, By: by, Prefix: k, Limit: limit}
	if limit > 0 {
		n.B.Rows = min(in.Rows, float64(limit))
	}
	r := &cand{node: n}
	if k == 0 {
		r.start = c.total + sortCost(in.Rows, float64(limit))
		r.total = r.start + float64(n.B.Rows*rowPass)
	} else {
		groups := max(math.Sqrt(in.Rows), 1)
		r.start = c.start + (c.total-c.start)/groups
		r.total = c.total + float64(groups*sortCost(in.Rows/groups, 0))
		if limit > 0 {
			r.total = r.start + float64((r.total-r.start)*min(1, (float64(limit)+in.Rows/groups)/max(in.Rows, 1)))
		}
	}
	n.B.Cost = r.total
	return r
}

// prefix counts how many parts of want an order has already. Columns that those before them determine need no place.
func prefix(have, want []plan.Order, p *memo.Props) int {
	var seen memo.ColSet
	at := 0
	fits := func(w plan.Order) bool {
		return at < len(have) && have[at].Desc == w.Desc && have[at].Postgres == w.Postgres && (have[at].NullsLast == w.NullsLast || p.NotNull.Has(w.Col))
	}
	for i, w := range want {
		if at >= len(have) || have[at].Col != w.Col {
			known := p.Closure(seen)
			if known.Has(w.Col) {
				continue
			}
			for at < len(have) && known.Has(have[at].Col) {
				at++
			}
			if at >= len(have) || !p.Same(have[at].Col, w.Col) {
				return i
			}
		}
		if !fits(w) {
			return i
		}
		seen = seen.With(have[at].Col).With(w.Col)
		at++
	}
	return len(want)
}

// cols describes columns for a plan.
func (o *optimizer) cols(list []scalar.Col) []plan.Col {
	out := make([]plan.Col, len(list))
	for i, c := range list {
		m := o.m.Col(c)
		out[i] = plan.Col{ID: c, Type: m.Type, Name: m.Name}
	}
	return out
}

// arrange gives exactly the columns of list, in order.
func (o *optimizer) arrange(c *cand, list []scalar.Col) *cand {
	in := c.node.Base()
	same := len(list) == len(in.Cols)
	for i := range list {
		same = same && list[i] == in.Cols[i].ID
	}
	if same {
		return c
	}
	n := &plan.Project{B: plan.Base{Cols: o.cols(list), Ordering: in.Ordering, Rows: in.Rows}, Input: c.node}
	for _, col := range list {
		n.Exprs = append(n.Exprs, o.m.Var(col))
	}
	r := &cand{node: n, start: c.start, total: c.total + float64(in.Rows*rowPass)}
	n.B.Cost = r.total
	return r
}

// arrangeOrdered returns the best plan for e in the given order, with exactly the columns of list.
func (o *optimizer) arrangeOrdered(e memo.Rel, order []plan.Order, list []scalar.Col) *cand {
	in := o.optimize(e, all(order))
	out := o.arrange(in, list)
	if b := out.node.Base(); out != in && len(order) > 0 {
		out.node.(*plan.Project).DropsOrder = prefix(b.Kept(), order, e.Props()) < len(order)
	}
	return out
}

// scalar makes an expression ready for execution: subqueries get their plans.
func (o *optimizer) scalar(e scalar.Expr) scalar.Expr {
	if e == nil {
		return nil
	}
	switch e.(type) {
	case *scalar.Const, *scalar.Var, *scalar.Placeholder:
		return e
	}
	e = memo.Map(e, o.scalar)
	q, ok := e.(*scalar.Subquery)
	if !ok {
		return e
	}
	r, ok := q.Input.(memo.Rel)
	if !ok {
		return e
	}
	c := *q
	c.Input = o.subplan(r, q.Kind)
	return &c
}

// subplan returns the plan of a subquery. All its uses share one Subplan, and so its cached result.
func (o *optimizer) subplan(r memo.Rel, kind scalar.SubqueryKind) *plan.Subplan {
	n := all(nil)
	if kind == scalar.ExistsQuery {
		n.rows = 1
	}
	k := subquery{r, o.optimize(r, n)}
	if s := o.subs[k]; s != nil {
		return s
	}
	s := &plan.Subplan{Root: o.arrange(k.plan, r.Props().Out.List()).node, Once: r.Props().Outer.Empty()}
	o.subs[k] = s
	o.noteImplementations(s.Root)
	return s
}

func (o *optimizer) scalars(list []scalar.Expr) []scalar.Expr {
	if len(list) == 0 {
		return nil
	}
	out := make([]scalar.Expr, len(list))
	for i, e := range list {
		out[i] = o.scalar(e)
	}
	return out
}

// exprCost is the cost of an expression for one row, and once for the whole statement.
func (o *optimizer) exprCost(e scalar.Expr) (row, once float64) {
	scalar.Walk(e, func(x scalar.Expr) bool {
		switch x := x.(type) {
		case *scalar.Var, *scalar.Const, *scalar.Placeholder:
		case *scalar.Subquery:
			p, ok := x.Input.(*plan.Subplan)
			if !ok {
				break
			}
			if p.Once {
				once += p.Root.Base().Cost
			} else {
				row += p.Root.Base().Cost
			}
		default:
			row += rowCompute
		}
		return true
	})
	return row, once
}

func (o *optimizer) condCost(on memo.Conds) (x scalar.Expr, row, once float64) {
	x = o.scalar(on.Expr())
	if x == nil {
		return nil, 0, 0
	}
	row, once = o.exprCost(x)
	return x, row + rowFilter, once
}
