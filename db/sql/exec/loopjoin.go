package exec

import (
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

// loopJoin compares every row with every row. The right side is kept and read again for each batch of the left one.
type loopJoin struct {
	c      *Context
	m      *matcher
	kind   plan.JoinKind
	left   Operator
	rcols  []plan.Col
	lcols  []plan.Col
	right  Operator
	kept   *spool
	ready  bool
	single *types.Batch // the whole right side, if it is one batch at most
	hit    []bool

	b    *types.Batch
	row  int32
	src  Operator
	base int  // number of r's first row among all on the right
	had  bool // row matched in an earlier batch
	li   []int32
	ri   []int32
	rest Operator
}

func newLoopJoin(c *Context, n *plan.LoopJoin) (Operator, error) {
	left, err := c.Build(n.Left)
	if err != nil {
		return nil, err
	}
	right, err := c.Build(n.Right)
	if err != nil {
		left.Close()
		return nil, err
	}
	j := &loopJoin{c: c, kind: n.Kind, left: left, right: right, lcols: n.Left.Base().Cols, rcols: n.Right.Base().Cols}
	j.m = newMatcher(c, n.Kind, j.lcols, j.rcols, n.On)
	j.kept = newSpool(c, j.rcols)
	return j, nil
}

func (j *loopJoin) Next() (*types.Batch, error) {
	if !j.ready {
		if err := j.kept.fill(j.right); err != nil {
			return nil, err
		}
		if j.kind == plan.Right || j.kind == plan.Full {
			j.hit = make([]bool, j.kept.n)
		}
		if j.kept.n <= j.c.batchRows() && j.kept.disk == nil {
			j.single = j.kept.mem.all()
		}
		j.ready = true
	}
	for {
		if j.b == nil {
			b, err := j.left.Next()
			if err != nil {
				return nil, err
			}
			if b == nil {
				return j.unmatched()
			}
			j.b, j.row = b, 0
		}
		var out *types.Batch
		var err error
		if j.single != nil {
			out, err = j.matchSingle()
		} else {
			out, err = j.matchRow()
		}
		if err != nil || out != nil {
			return out, err
		}
	}
}

// matchSingle joins as many left rows as make a batch of pairs with a right side that fits into one batch.
func (j *loopJoin) matchSingle() (*types.Batch, error) {
	from := j.row
	j.li, j.ri = j.li[:0], j.ri[:0]
	for int(j.row) < j.b.N && (j.row == from || len(j.li)+j.single.N <= j.c.batchRows()) && int(j.row-from) < j.c.batchRows() {
		for r := range j.single.N {
			j.li, j.ri = append(j.li, j.row), append(j.ri, int32(r))
		}
		j.row++
	}
	li, ri, err := j.m.keep(j.b, j.single, j.li, j.ri)
	if err != nil {
		return nil, err
	}
	if j.hit != nil {
		for _, r := range ri {
			j.hit[r] = true
		}
	}
	li, ri, _ = j.m.settle(li, ri, from, j.row, false, false)
	return j.done(li, ri, j.single), j.c.worked(len(j.li) / 8)
}

// done makes the batch and drops the left one when it is used up.
func (j *loopJoin) done(li, ri []int32, right *types.Batch) *types.Batch {
	left := j.b
	if int(j.row) >= j.b.N {
		j.b = nil
	}
	if len(li) == 0 {
		return nil
	}
	return j.m.joined(left, right, li, ri)
}

// matchRow joins one left row with the next batch of a long right side.
func (j *loopJoin) matchRow() (*types.Batch, error) {
	if j.src == nil {
		src, err := j.kept.read()
		if err != nil {
			return nil, err
		}
		j.src, j.base, j.had = src, 0, false
	}
	r, err := j.src.Next()
	if err != nil {
		return nil, err
	}
	j.li, j.ri = j.li[:0], j.ri[:0]
	if r == nil {
		j.src.Close()
		j.src = nil
		li, ri, _ := j.m.settle(nil, nil, j.row, j.row+1, j.had, false)
		j.row++
		return j.done(li, ri, newBatch(j.rcols, 0)), nil
	}
	for i := range r.N {
		j.li, j.ri = append(j.li, j.row), append(j.ri, int32(i))
	}
	li, ri, err := j.m.keep(j.b, r, j.li, j.ri)
	if err != nil {
		return nil, err
	}
	if j.hit != nil {
		for _, at := range ri {
			j.hit[j.base+int(at)] = true
		}
	}
	j.base += r.N
	li, ri, matched := j.m.settle(li, ri, j.row, j.row+1, j.had, true)
	j.had = j.had || matched
	if err := j.c.worked(r.N / 8); err != nil || len(li) == 0 {
		return nil, err
	}
	return j.m.joined(j.b, r, li, ri), nil
}

// unmatched gives the right rows that no left row joined.
func (j *loopJoin) unmatched() (*types.Batch, error) {
	if j.hit == nil {
		return nil, nil
	}
	if j.rest == nil {
		src, err := j.kept.read()
		if err != nil {
			return nil, err
		}
		j.rest, j.base = src, 0
	}
	for {
		r, err := j.rest.Next()
		if err != nil || r == nil {
			return nil, err
		}
		j.li, j.ri = j.li[:0], j.ri[:0]
		for i := range r.N {
			if !j.hit[j.base+i] {
				j.li, j.ri = append(j.li, -1), append(j.ri, int32(i))
			}
		}
		j.base += r.N
		if len(j.li) > 0 {
			return j.m.joined(newBatch(j.lcols, 0), r, j.li, j.ri), nil
		}
	}
}

func (j *loopJoin) Close() {
	j.left.Close()
	j.right.Close()
	j.kept.close()
}
