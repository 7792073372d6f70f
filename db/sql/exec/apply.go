package exec

import (
	"encoding/binary"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// program finds compiled expressions again when a part of the plan is built for each row of another.
type program struct {
	e     scalar.Expr
	first *plan.Col
	n     int
	ids   string // instead of first, where each operator builds its own list of columns
}

func (c *Context) compile(e scalar.Expr, cols []plan.Col) *scalar.Program {
	if c.repeated == 0 {
		return scalar.Compile(e, colIDs(cols))
	}
	key := program{e: e, n: len(cols)}
	if len(cols) > 0 {
		key.first = &cols[0]
	}
	return c.cachedProgram(key, cols)
}

// compileJoin compiles a join condition. cols is a new slice each time the join is built, so its
// address would add an entry to the cache for every round of a recursion or row of an apply join.
func (c *Context) compileJoin(e scalar.Expr, cols []plan.Col) *scalar.Program {
	if c.repeated == 0 {
		return scalar.Compile(e, colIDs(cols))
	}
	var ids []byte
	for _, col := range cols {
		ids = binary.AppendVarint(ids, int64(col.ID))
	}
	return c.cachedProgram(program{e: e, ids: string(ids)}, cols)
}

func (c *Context) cachedProgram(key program, cols []plan.Col) *scalar.Program {
	p := c.programs[key]
	if p == nil {
		p = scalar.Compile(key.e, colIDs(cols))
		if c.programs == nil {
			c.programs = make(map[program]*scalar.Program)
		}
		c.programs[key] = p
	}
	return p
}

// bind makes a row's columns visible as outer columns, and returns what takes that back.
func (c *Context) bind(cols []plan.Col, b *types.Batch, row int) func() {
	was := c.Eval.Outer
	outer := make(map[scalar.Col]types.Datum, len(was)+len(cols))
	for id, d := range was {
		outer[id] = d
	}
	for i, col := range cols {
		outer[col.ID] = b.Cols[i].Get(row)
	}
	c.Eval.Outer = outer
	return func() { c.Eval.Outer = was }
}

// apply runs its right side again for each row of the left one.
type apply struct {
	c     *Context
	n     *plan.Apply
	m     *matcher
	left  Operator
	lcols []plan.Col
	b     *types.Batch
	row   int
	right Operator
	had   bool
	all   []int32
	li    []int32
	// firstMatch is set if the right side has effects that must end with its first match.
	firstMatch bool
}

func newApply(c *Context, n *plan.Apply) (Operator, error) {
	if n.Kind == plan.Right || n.Kind == plan.Full {
		return nil, sqlstate.New(sqlstate.Internal, "a right side that depends on the left one cannot be outer")
	}
	left, err := c.Build(n.Left)
	if err != nil {
		return nil, err
	}
	a := &apply{c: c, n: n, left: left, lcols: n.Left.Base().Cols}
	a.firstMatch = (n.Kind == plan.Semi || n.Kind == plan.Anti) && c.honorsLevels() && planHasEffects(n.Right)
	a.m = newMatcher(c, n.Kind, a.lcols, n.Right.Base().Cols, n.On)
	return a, nil
}

func (a *apply) Next() (*types.Batch, error) {
	for {
		if a.b == nil || a.row >= a.b.N {
			b, err := a.left.Next()
			if err != nil || b == nil {
				return nil, err
			}
			a.b, a.row = b, 0
		}
		out, err := a.step()
		if err != nil || out != nil {
			return out, err
		}
		if err := a.c.worked(1); err != nil {
			return nil, err
		}
	}
}

// step joins the present left row with the next batch of the right side.
func (a *apply) step() (*types.Batch, error) {
	unbind := a.c.bind(a.lcols, a.b, a.row)
	a.c.repeated++
	r, err := a.nextRight()
	a.c.repeated--
	unbind()
	if err != nil {
		return nil, err
	}
	row := int32(a.row)
	if r == nil {
		a.right.Close()
		a.right = nil
		li, ri, _ := a.m.settle(nil, nil, row, row+1, a.had, false)
		a.row++
		if len(li) == 0 {
			return nil, nil
		}
		return a.m.joined(a.b, newBatch(a.n.Right.Base().Cols, 0), li, ri), nil
	}
	a.li, a.all = a.li[:0], a.all[:0]
	for i := range r.N {
		a.li, a.all = append(a.li, row), append(a.all, int32(i))
	}
	li, ri, err := a.m.keep(a.b, r, a.li, a.all)
	if err != nil {
		return nil, err
	}
	li, ri, matched := a.m.settle(li, ri, row, row+1, a.had, true)
	a.had = a.had || matched
	if len(li) == 0 {
		return nil, nil
	}
	return a.m.joined(a.b, r, li, ri), nil
}

func (a *apply) nextRight() (*types.Batch, error) {
	if a.right == nil {
		var err error
		if a.right, err = a.c.Build(a.n.Right); err != nil {
			return nil, err
		}
		a.had = false
	}
	if !a.firstMatch {
		return a.right.Next()
	}
	if a.had {
		return nil, nil
	}
	return a.c.pull(a.right, 1)
}

func (a *apply) Close() {
	a.left.Close()
	if a.right != nil {
		a.right.Close()
	}
}
