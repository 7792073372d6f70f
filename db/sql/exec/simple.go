package exec

import (
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

func colIDs(cols []plan.Col) []scalar.Col {
	ids := make([]scalar.Col, len(cols))
	for i, c := range cols {
		ids[i] = c.ID
	}
	return ids
}

// position is where cols has a column. A plan that names a column its input lacks is a bug of the optimizer.
func position(cols []plan.Col, id scalar.Col) (int, error) {
	for i, c := range cols {
		if c.ID == id {
			return i, nil
		}
	}
	return 0, sqlstate.New(sqlstate.Internal, "the plan asks for column %d, which its input does not give", id)
}

func positions(cols []plan.Col, ids []scalar.Col) ([]int, error) {
	at := make([]int, len(ids))
	for i, id := range ids {
		p, err := position(cols, id)
		if err != nil {
			return nil, err
		}
		at[i] = p
	}
	return at, nil
}

// values gives rows of expressions, which refer to outer columns at most.
type values struct {
	c  *Context
	n  *plan.Values
	at int
}

func (v *values) Next() (*types.Batch, error) {
	if v.at >= len(v.n.Rows) {
		return nil, nil
	}
	b := newBatch(v.n.B.Cols, min(len(v.n.Rows)-v.at, v.c.batchRows()))
	for ; v.at < len(v.n.Rows) && b.N < v.c.batchRows(); v.at++ {
		for i, e := range v.n.Rows[v.at] {
			d, err := scalar.Eval(v.c.Eval, e, nil)
			if err != nil {
				return nil, err
			}
			b.Cols[i].Append(d)
		}
		b.N++
	}
	return b, nil
}

func (v *values) Close() {}

// filter drops the rows for which its condition is not true.
type filter struct {
	c    *Context
	in   Operator
	cond *scalar.Program
	cols []plan.Col
	sel  []int32
	out  *types.Batch // nil until a batch loses some of its rows
}

func newFilter(c *Context, n *plan.Filter) (Operator, error) {
	in, err := c.Build(n.Input)
	if err != nil {
		return nil, err
	}
	c.restrictByFilter(n)
	return c.filtered(in, n.Input.Base().Cols, n.Cond), nil
}

// filtered returns the rows of in that satisfy cond, which may be nil. Where levels are honoured, a
// condition with effects sees a row only after the consumer has finished the previous one, as in
// PostgreSQL. WHERE pg_try_advisory_lock(id) LIMIT 1 then takes one lock. In any cluster, the same
// holds for a condition that can observe the effects of earlier rows.
func (c *Context) filtered(in Operator, cols []plan.Col, cond scalar.Expr) Operator {
	if cond == nil {
		return in
	}
	if c.honorsLevels() && hasEffects(cond) || needsRowOrder([]scalar.Expr{cond}, c.writing) {
		in = &singleRows{in: in}
	}
	return &filter{c: c, in: in, cond: c.compile(cond, cols), cols: cols}
}

func (f *filter) Next() (*types.Batch, error) {
	for {
		b, err := f.in.Next()
		if err != nil || b == nil {
			return nil, err
		}
		f.sel, err = f.cond.Select(f.c.Eval, b, f.sel[:0])
		if err != nil {
			return nil, err
		}
		switch len(f.sel) {
		case 0:
			if err := f.c.worked(0); err != nil {
				return nil, err
			}
			continue
		case b.N:
			return b, nil
		}
		f.out = reuseBatch(f.out, f.cols, len(f.sel))
		for i, v := range f.out.Cols {
			gather(v, b.Cols[i], f.sel)
		}
		f.out.N = len(f.sel)
		return f.out, nil
	}
}

func (f *filter) Close() { f.in.Close() }

// project computes columns.
type project struct {
	c     *Context
	in    Operator
	pass  []int // position in the input of a column that is passed on, or -1
	progs []*scalar.Program
	out   types.Batch
}

func newProject(c *Context, n *plan.Project) (Operator, error) {
	in, err := c.Build(n.Input)
	if err != nil {
		return nil, err
	}
	cols := n.Input.Base().Cols
	p := &project{c: c, in: in, pass: make([]int, len(n.Exprs)), progs: make([]*scalar.Program, len(n.Exprs))}
	for i, e := range n.Exprs {
		p.pass[i] = -1
		if v, ok := e.(*scalar.Var); ok {
			if at, err := position(cols, v.Col); err == nil {
				p.pass[i] = at
				continue
			}
		}
		p.progs[i] = c.compile(e, cols)
	}
	p.out.Cols = make([]*types.Vec, len(n.Exprs))
	if needsRowOrder(n.Exprs, c.writing) {
		p.in = &singleRows{in: in}
	}
	return p, nil
}

func (p *project) Next() (*types.Batch, error) {
	b, err := p.in.Next()
	if err != nil || b == nil {
		return nil, err
	}
	p.out.N = b.N
	for i, at := range p.pass {
		if at >= 0 {
			p.out.Cols[i] = b.Cols[at]
			continue
		}
		if p.out.Cols[i], err = p.progs[i].Run(p.c.Eval, b); err != nil {
			return nil, err
		}
	}
	return &p.out, nil
}

func (p *project) Close() { p.in.Close() }

// ordinality counts rows from 1 on, in a column behind the others.
type ordinality struct {
	in  Operator
	n   int64
	out types.Batch
	num *types.Vec
}

func newOrdinality(c *Context, n *plan.Ordinality) (Operator, error) {
	in, err := c.Build(n.Input)
	if err != nil {
		return nil, err
	}
	return &ordinality{in: in, num: types.NewVec(types.IntType, 0)}, nil
}

func (o *ordinality) Next() (*types.Batch, error) {
	b, err := o.in.Next()
	if err != nil || b == nil {
		return nil, err
	}
	o.num.Reset()
	for range b.N {
		o.n++
		o.num.Words = append(o.num.Words, o.n)
	}
	o.out.N = b.N
	o.out.Cols = append(append(o.out.Cols[:0], b.Cols...), o.num)
	return &o.out, nil
}

func (o *ordinality) Close() { o.in.Close() }

// oneRow fails at a second row.
type oneRow struct {
	in   Operator
	seen int
}

func newOneRow(c *Context, n *plan.OneRow) (Operator, error) {
	in, err := c.Build(n.Input)
	if err != nil {
		return nil, err
	}
	return &oneRow{in: in}, nil
}

func errManyRows() error {
	return sqlstate.New(sqlstate.CardinalityViolation, "more than one row returned by a subquery used as an expression")
}

func (o *oneRow) Next() (*types.Batch, error) {
	b, err := o.in.Next()
	if err != nil || b == nil {
		return nil, err
	}
	if o.seen += b.N; o.seen > 1 {
		return nil, errManyRows()
	}
	return b, nil
}

func (o *oneRow) Close() { o.in.Close() }
