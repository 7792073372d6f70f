package exec

import (
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

// groupBy aggregates. All groups are held at once, unless the input comes group after group (Streaming). Past the budget
// no new groups are begun: rows of others go to files by the hash of their key, to be grouped afterwards, part by part.
type groupBy struct {
	c    *Context
	n    *plan.GroupBy
	cols []plan.Col // of the input
	at   []int      // positions of the keys
	aggs []aggregate

	in    Operator // of the present part
	level int
	later []part
	table *keyTable
	keys  *rows
	held  int64 // bytes of table and aggregates
	spill *divided

	given  int // groups
	loaded bool
	full   bool         // the budget is spent: a stream returns its complete groups now
	rest   *types.Batch // Streaming: rows of later groups
	ended  bool         // the input
	groups []int32
}

// aggregate is one aggregate with what computes its arguments.
type aggregate struct {
	acc    accumulator
	args   []*scalar.Program
	by     []int // positions of the ORDER BY columns
	cond   *scalar.Program
	vecs   []*types.Vec
	sel    []int32
	masked []int32
}

// part is rows in a file that are still to be worked on.
type part struct {
	d     *divided
	p     int
	level int
}

func newGroupBy(c *Context, n *plan.GroupBy) (Operator, error) {
	in, err := c.Build(n.Input)
	if err != nil {
		return nil, err
	}
	g := &groupBy{c: c, n: n, in: in, cols: n.Input.Base().Cols, aggs: make([]aggregate, len(n.Aggs))}
	if g.at, err = positions(g.cols, n.Keys); err != nil {
		return nil, err
	}
	for i, a := range n.Aggs {
		for _, x := range a.Args {
			g.aggs[i].args = append(g.aggs[i].args, c.compile(x, g.cols))
		}
		for _, o := range a.OrderBy {
			at, err := position(g.cols, o.Col)
			if err != nil {
				return nil, err
			}
			g.aggs[i].by = append(g.aggs[i].by, at)
		}
		if a.Filter != nil {
			g.aggs[i].cond = c.compile(a.Filter, g.cols)
		}
	}
	return g, g.begin()
}

// begin makes empty groups.
func (g *groupBy) begin() error {
	g.release()
	for i := range g.aggs {
		var err error
		if g.aggs[i].acc, err = g.c.newAccumulator(&g.n.Aggs[i], g.cols); err != nil {
			return err
		}
	}
	keyCols := make([]plan.Col, len(g.at))
	for i, at := range g.at {
		keyCols[i] = g.cols[at]
	}
	g.keys = newRows(g.c, keyCols)
	g.table = newKeyTable(newBatch(g.cols, 0).Cols, g.at)
	g.given, g.loaded, g.full = 0, false, false
	return nil
}

func (g *groupBy) release() {
	if g.keys != nil {
		g.keys.clear()
	}
	for i := range g.aggs {
		if k, ok := g.aggs[i].acc.(*collected); ok {
			k.kept.clear()
		}
	}
	g.c.shrink(g.held)
	g.held = 0
}

func (g *groupBy) Next() (*types.Batch, error) {
	for {
		if !g.loaded {
			if err := g.load(); err != nil {
				return nil, err
			}
			g.loaded = true
		}
		if g.given < int(g.table.n) {
			return g.give()
		}
		if more, err := g.next(); err != nil || !more {
			return nil, err
		}
	}
}

// next begins the following groups of a stream, or the next part of the rows that went to files.
func (g *groupBy) next() (bool, error) {
	if g.n.Streaming && !g.ended {
		return true, g.begin()
	}
	if g.spill != nil {
		for p := partitions - 1; p >= 0; p-- {
			if g.spill.files[p] != nil {
				g.later = append(g.later, part{g.spill, p, g.level + 1})
			}
		}
		g.spill = nil
	}
	if len(g.later) == 0 {
		return false, nil
	}
	last := len(g.later) - 1
	p := g.later[last]
	g.later = g.later[:last]
	g.in.Close()
	var err error
	if g.in, err = p.d.source(p.p); err != nil {
		return false, err
	}
	g.level, g.ended = p.level, false
	return true, g.begin()
}

// load reads the input into groups: all of it, or of a stream as much as makes a batch of complete groups.
func (g *groupBy) load() error {
	if len(g.at) == 0 && g.n.Scalar {
		g.table.n = 1
		g.grow()
	}
	for {
		b := g.rest
		g.rest = nil
		if b == nil {
			var err error
			if b, err = g.in.Next(); err != nil {
				return err
			}
		}
		if b == nil {
			g.ended = true
			return nil
		}
		if g.n.Streaming && (g.full || g.table.n >= int32(g.c.batchRows())) {
			if n := g.known(b); n < b.N {
				g.rest = cut(b, n, b.N)
				if n == 0 {
					return nil
				}
				return g.add(cut(b, 0, n))
			}
		}
		if err := g.add(b); err != nil {
			return err
		}
	}
}

// known is how many rows at the front of b belong to groups that have begun.
func (g *groupBy) known(b *types.Batch) int {
	g.groups = g.table.find(b, g.at, false, nil, g.groups)
	for i, at := range g.groups {
		if at < 0 {
			return i
		}
	}
	return b.N
}

func (g *groupBy) grow() {
	for i := range g.aggs {
		g.aggs[i].acc.grow(int(g.table.n))
	}
}

func (g *groupBy) add(b *types.Batch) error {
	if len(g.at) == 0 {
		g.table.n = 1
		g.groups = append(g.groups[:0], make([]int32, b.N)...)
	} else {
		was := g.table.n
		g.groups = g.table.find(b, g.at, g.spill == nil, nil, g.groups)
		g.keep(b, was)
	}
	g.grow()
	for i := range g.aggs {
		if err := g.aggs[i].add(g.c, b, g.groups); err != nil {
			return err
		}
	}
	if g.spill != nil {
		if err := g.spill.add(b, func(row int) bool { return g.groups[row] < 0 }); err != nil {
			return err
		}
	}
	return g.account()
}

// keep remembers the keys of the groups from was on.
func (g *groupBy) keep(b *types.Batch, was int32) {
	if g.table.n == was {
		return
	}
	idx := make([]int32, 0, g.table.n-was)
	for i, at := range g.groups {
		if at == was+int32(len(idx)) {
			idx = append(idx, int32(i))
		}
	}
	keys := &types.Batch{N: b.N, Cols: make([]*types.Vec, len(g.at))}
	for i, at := range g.at {
		keys.Cols[i] = b.Cols[at]
	}
	g.keys.addRows(keys, idx)
}

// account charges the groups to the budget, and starts to spill when they exceed it. Groups that
// exist already cannot spill, so the statement fails if they keep growing.
func (g *groupBy) account() error {
	held, rows := g.table.bytes, g.keys.bytes
	for i := range g.aggs {
		held += g.aggs[i].acc.bytes()
		if k, ok := g.aggs[i].acc.(*collected); ok {
			rows += k.kept.bytes
		}
	}
	fits := g.c.grow(held - g.held)
	g.held, g.full = held, !fits
	switch {
	case g.spill != nil || g.n.Streaming:
		if g.c.overdrawn(held + rows) {
			return errMemory("an aggregate", g.c.Budget.Limit)
		}
	case len(g.at) == 0 || !fits && g.level >= mostDivided:
		if g.c.exceedsAlone(held + rows) {
			return errMemory("an aggregate", g.c.Budget.Limit)
		}
	case !fits || g.c.spillsEarly(held+rows, g.level):
		g.c.probe(probeSpillGroup)
		g.spill = newDivided(g.c, g.cols, g.at, g.level)
	}
	return nil
}

// add feeds the rows of a batch to the groups that they belong to; -1 is none.
func (a *aggregate) add(c *Context, b *types.Batch, groups []int32) error {
	a.vecs = a.vecs[:0]
	if a.cond != nil {
		var err error
		if a.sel, err = a.cond.Select(c.Eval, b, a.sel[:0]); err != nil {
			return err
		}
		a.masked = append(a.masked[:0], groups...)
		next := 0
		for i := range a.masked {
			if next < len(a.sel) && int(a.sel[next]) == i {
				next++
				continue
			}
			a.masked[i] = -1
		}
		groups = a.masked
		if len(a.sel) == 0 {
			return nil
		}
	}
	for _, p := range a.args {
		v, err := runFiltered(c, p, b, a.cond != nil, a.sel)
		if err != nil {
			return err
		}
		a.vecs = append(a.vecs, v)
	}
	for _, at := range a.by {
		a.vecs = append(a.vecs, b.Cols[at])
	}
	return a.acc.add(groups, a.vecs, b.N)
}

// give returns the next groups.
func (g *groupBy) give() (*types.Batch, error) {
	to := min(g.given+g.c.batchRows(), int(g.table.n))
	out := newBatch(g.n.B.Cols, to-g.given)
	out.N = to - g.given
	for i := range g.at {
		appendRange(out.Cols[i], g.keys.cols[i], g.given, to)
	}
	for i := range g.aggs {
		for at := g.given; at < to; at++ {
			if err := g.aggs[i].acc.result(at, out.Cols[len(g.at)+i]); err != nil {
				return nil, err
			}
		}
	}
	g.given = to
	return out, nil
}

func (g *groupBy) Close() {
	g.in.Close()
	g.release()
	if g.spill != nil {
		g.spill.close()
	}
	for _, p := range g.later {
		p.d.files[p.p].remove()
	}
}

// runFiltered evaluates an aggregate's argument. With a FILTER it evaluates only the selected rows:
// the argument may fail or have side effects on the others.
func runFiltered(c *Context, p *scalar.Program, b *types.Batch, filtered bool, sel []int32) (*types.Vec, error) {
	switch {
	case !filtered:
		return p.Run(c.Eval, b)
	case len(sel) == 0:
		return types.NewVec(p.Type(), 0), nil
	}
	return p.RunRows(c.Eval, b, sel)
}
