package scalar

import (
	"simulacrum/db/sql/types"
	"slices"
)

// Program is an expression made ready for batches. Comparison, logic, arithmetic and casts between numbers
// work on whole vectors; everything else goes row by row. A program has memory of its own, so it serves one operator.
//
// A node computes only the rows that it is asked for, because an expression may fail on others:
// CASE WHEN x <> 0 THEN 1/x END.
type Program struct {
	expr  Expr
	root  node
	typ   *types.Type
	input []Col
	all   []int32 // 0, 1, 2, ...
	batch *types.Batch
	c     *Context

	liveBytes int64 // of the values computed for the current batch
}

// node is a compiled expression.
type node interface {
	// run computes the rows that sel names, in ascending order, into a vector as long as the batch; other rows of it mean nothing.
	run(p *Program, sel []int32) (*types.Vec, error)
}

// Compile prepares e for batches whose columns are cols, in order. Other columns are those of an outer query: Context.Outer has them.
func Compile(e Expr, cols []Col) *Program {
	p := &Program{expr: e, typ: e.Type(), input: cols}
	p.root = p.compile(e)
	return p
}

// Type is the type of the results.
func (p *Program) Type() *types.Type { return p.typ }

// Run computes the expression for all rows of b. The result is valid until the next call, and may be a column of b.
func (p *Program) Run(c *Context, b *types.Batch) (*types.Vec, error) {
	return p.RunRows(c, b, p.rows(b.N))
}

// RunRows is Run for the rows that sel names, in ascending order; other rows of the result mean nothing.
func (p *Program) RunRows(c *Context, b *types.Batch, sel []int32) (*types.Vec, error) {
	p.c, p.batch, p.liveBytes = c, b, 0
	v, err := p.root.run(p, sel)
	if err != nil && p.switchToRows() {
		return p.root.run(p, sel)
	}
	return v, err
}

// rows returns 0 to n-1.
func (p *Program) rows(n int) []int32 {
	p.all = slices.Grow(p.all, max(0, n-len(p.all)))
	for len(p.all) < n {
		p.all = append(p.all, int32(len(p.all)))
	}
	return p.all[:n]
}

// Select appends to sel the rows of b for which the condition is true.
func (p *Program) Select(c *Context, b *types.Batch, sel []int32) ([]int32, error) {
	p.c, p.batch, p.liveBytes = c, b, 0
	out, err := p.selectRows(p.root, p.rows(b.N), sel)
	if err != nil && p.switchToRows() {
		return p.selectRows(p.root, p.rows(b.N), sel)
	}
	return out, err
}

// selectRows appends the rows among in for which n is true. The parts of an AND narrow the rows down one after the other.
func (p *Program) selectRows(n node, in, out []int32) ([]int32, error) {
	if a, ok := n.(*andNode); ok {
		rows := in
		for i, arg := range a.args {
			next, err := p.selectRows(arg, rows, a.bufs[i%2][:0])
			if err != nil {
				return out, err
			}
			a.bufs[i%2] = next
			rows = next
		}
		return append(out, rows...), nil
	}
	v, err := n.run(p, in)
	if err != nil {
		return out, err
	}
	if v.Form != types.Words {
		for _, i := range in {
			if v.Get(int(i)) == types.Bool(true) {
				out = append(out, i)
			}
		}
		return out, nil
	}
	at := len(out)
	for _, i := range in {
		out = append(out, i)
		if v.Words[i] != 0 && (v.Nulls == nil || !v.Nulls[i]) {
			at++
		}
		out = out[:at]
	}
	return out, nil
}

func (p *Program) position(col Col) int {
	for i, c := range p.input {
		if c == col {
			return i
		}
	}
	return -1
}

func (p *Program) compile(e Expr) node {
	switch e := e.(type) {
	case *Const:
		return newConst(e.Value, e.Typ)
	case *Var:
		if i := p.position(e.Col); i >= 0 {
			return colNode(i)
		}
		return &fixedNode{e: e}
	case *Placeholder:
		return &fixedNode{e: e}
	case *And:
		return &andNode{logicNode: logicNode{args: p.compileAll(e.Args), out: types.NewVec(types.BoolType, 0)}}
	case *Or:
		return &orNode{logicNode{args: p.compileAll(e.Args), out: types.NewVec(types.BoolType, 0), end: 1}}
	case *Not:
		return &notNode{x: p.compile(e.X), out: types.NewVec(types.BoolType, 0)}
	case *IsNull:
		if e.X.Type().Family != types.TupleFamily {
			return &isNullNode{x: p.compile(e.X), not: e.Not, out: types.NewVec(types.BoolType, 0)}
		}
	case *Compare:
		return p.compileCompare(e)
	case *In:
		if n := p.compileIn(e); n != nil {
			return n
		}
	case *Call:
		return p.compileCall(e)
	case *Cast:
		if n := p.compileCast(e); n != nil {
			return n
		}
	case *Case:
		return p.compileCase(e)
	case *Coalesce:
		return &coalesceNode{args: p.compileAll(e.Args), out: types.NewVec(e.Typ, 0)}
	}
	return &rowNode{e: e, out: types.NewVec(e.Type(), 0)}
}

func (p *Program) compileAll(list []Expr) []node {
	out := make([]node, len(list))
	for i, e := range list {
		out[i] = p.compile(e)
	}
	return out
}

// colNode is a column of the batch.
type colNode int

func (n colNode) run(p *Program, _ []int32) (*types.Vec, error) { return p.batch.Cols[n], nil }

// constNode is a value that is the same for all rows.
type constNode struct {
	value types.Datum
	vec   *types.Vec
}

func newConst(d types.Datum, t *types.Type) *constNode {
	n := &constNode{value: d, vec: types.NewVec(t, 1)}
	n.fill(1) // run fills more on demand; most statements see one row
	return n
}

func (n *constNode) fill(rows int) {
	n.vec.Resize(rows)
	for i := range rows {
		n.vec.Set(i, n.value)
	}
}

func (n *constNode) run(p *Program, _ []int32) (*types.Vec, error) {
	if n.vec.Len() < p.batch.N {
		n.fill(p.batch.N)
	}
	return n.vec, nil
}

// fixedNode is a placeholder or an outer column: one value for a batch, and mostly for many.
type fixedNode struct {
	e Expr
	constNode
	filled bool
}

func (n *fixedNode) run(p *Program, sel []int32) (*types.Vec, error) {
	d, err := Eval(p.c, n.e, nil)
	if err != nil {
		return nil, err
	}
	if !n.filled || !same(n.value, d) {
		n.filled = true
		n.constNode = *newConst(d, n.e.Type())
	}
	return n.constNode.run(p, sel)
}

// same tells whether two values are surely the same, text and all.
func same(a, b types.Datum) bool {
	switch a.(type) {
	case nil:
		return b == nil
	case types.Int, types.Bool, types.String, types.Bytes, types.Date, types.Timestamp, types.TimestampTZ, types.UUID:
		return a == b
	}
	return false
}

// rowNode evaluates an expression row by row.
type rowNode struct {
	e   Expr
	out *types.Vec
	at  int
	ev  *evaluator
}

func (n *rowNode) run(p *Program, sel []int32) (*types.Vec, error) {
	if n.ev == nil {
		n.ev = &evaluator{row: func(col Col) types.Datum {
			if i := p.position(col); i >= 0 {
				return p.batch.Cols[i].Get(n.at)
			}
			return Missing
		}}
	}
	n.ev.c = p.c
	n.out.Resize(p.batch.N)
	for _, i := range sel {
		n.at = int(i)
		d, err := n.ev.eval(n.e)
		if err == nil {
			err = p.store(n.out, i, d)
		}
		if err != nil {
			return nil, err
		}
	}
	return n.out, nil
}
