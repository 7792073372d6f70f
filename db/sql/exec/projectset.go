package exec

import (
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

// projectSet adds, for each row of its input, the rows that functions return, side by side: a function that ends before
// the longest gives NULL.
type projectSet struct {
	c    *Context
	n    *plan.ProjectSet
	in   Operator
	cols []plan.Col
	args [][]*scalar.Program

	b     *types.Batch
	vals  [][]*types.Vec
	row   int
	next  []func() ([]types.Datum, error) // of the present row; nil: ended
	begun bool
	out   *types.Batch
}

// newProjectSet returns the operator of n. As in a projection, a volatile routine is called for a row
// only after the statement has written the rows before it.
func newProjectSet(c *Context, n *plan.ProjectSet) (Operator, error) {
	in, err := c.Build(n.Input)
	if err != nil {
		return nil, err
	}
	p := &projectSet{c: c, n: n, in: in, cols: n.Input.Base().Cols, out: newBatch(n.B.Cols, 0)}
	for _, f := range n.Funcs {
		if c.writing && f.Func != nil && f.Func.Volatile || needsRowOrder(f.Args, c.writing) {
			p.in = &singleRows{in: in}
		}
		var progs []*scalar.Program
		for _, a := range f.Args {
			progs = append(progs, c.compile(a, p.cols))
		}
		p.args = append(p.args, progs)
	}
	p.next = make([]func() ([]types.Datum, error), len(n.Funcs))
	return p, nil
}

func (p *projectSet) Next() (*types.Batch, error) {
	resetBatch(p.out)
	for p.out.N < p.c.batchRows() {
		if p.b == nil {
			if p.out.N > 0 { // the rows so far refer to the last input
				return p.out, nil
			}
			if err := p.load(); err != nil {
				return nil, err
			}
			if p.b == nil {
				return nil, nil
			}
		}
		more, err := p.addRow()
		if err != nil {
			return nil, err
		}
		if !more {
			p.begun = false
			if p.row++; p.row >= p.b.N {
				p.b = nil
			}
		}
	}
	return p.out, nil
}

func (p *projectSet) load() error {
	b, err := p.in.Next()
	if err != nil || b == nil {
		return err
	}
	p.b, p.row, p.begun = b, 0, false
	p.vals = p.vals[:0]
	for _, progs := range p.args {
		var vecs []*types.Vec
		for _, a := range progs {
			v, err := a.Run(p.c.Eval, b)
			if err != nil {
				return err
			}
			vecs = append(vecs, v)
		}
		p.vals = append(p.vals, vecs)
	}
	return nil
}

// start calls the functions for the present row.
func (p *projectSet) start() error {
	p.begun = true
	for i, f := range p.n.Funcs {
		p.next[i] = nil
		args := make([]types.Datum, len(p.vals[i]))
		null := false
		for k, v := range p.vals[i] {
			args[k] = v.Get(p.row)
			null = null || args[k] == nil
		}
		if f.Func == nil {
			p.next[i] = once(args)
			continue
		}
		if null && !f.Func.NullArgs {
			continue
		}
		next, err := f.Func.Start(p.c.Eval, args)
		if err != nil {
			return err
		}
		p.next[i] = next
	}
	return nil
}

// once is a scalar among functions that return rows.
func once(row []types.Datum) func() ([]types.Datum, error) {
	return func() ([]types.Datum, error) {
		r := row
		row = nil
		return r, nil
	}
}

// addRow adds the next row and reports whether there was one.
func (p *projectSet) addRow() (bool, error) {
	if !p.begun {
		if err := p.start(); err != nil {
			return false, err
		}
	}
	some := false
	got := make([][]types.Datum, len(p.next))
	for i, next := range p.next {
		if next == nil {
			continue
		}
		r, err := next()
		if err != nil {
			return false, err
		}
		if r == nil {
			p.next[i] = nil
			continue
		}
		got[i], some = r, true
	}
	if !some {
		return false, nil
	}
	for i := range p.cols {
		p.out.Cols[i].AppendFrom(p.b.Cols[i], p.row)
	}
	at := len(p.cols)
	for i, f := range p.n.Funcs {
		for k := range f.Cols {
			var d types.Datum
			if got[i] != nil {
				d = got[i][k]
			}
			p.out.Cols[at].Append(d)
			at++
		}
	}
	p.out.N++
	return true, nil
}

func (p *projectSet) Close() { p.in.Close() }
