package exec

import (
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

// mergeJoin joins two sides that are ordered by their keys. It keeps the right rows with the key under way.
type mergeJoin struct {
	c           *Context
	m           *matcher
	left, right Operator
	lat, rat    []int
	desc        []bool
	compare     []func(a *types.Vec, i int, b *types.Vec, j int) int
	mem         *rows
	from, to    int // the rows of mem with the present key
	r           *types.Batch
	rrow        int
	p           pairing
}

func newMergeJoin(c *Context, n *plan.MergeJoin) (Operator, error) {
	if n.Kind == plan.Right || n.Kind == plan.Full {
		// Rows of the right side without a match come at the end, as from a hash join, which gives them.
		return newHashJoin(c, &plan.HashJoin{B: n.B, Kind: n.Kind, Left: n.Left, Right: n.Right, LeftKeys: n.LeftKeys, RightKeys: n.RightKeys, On: n.On})
	}
	left, err := c.Build(n.Left)
	if err != nil {
		return nil, err
	}
	right, err := c.Build(n.Right)
	if err != nil {
		left.Close()
		return nil, err
	}
	lcols, rcols := n.Left.Base().Cols, n.Right.Base().Cols
	j := &mergeJoin{c: c, left: left, right: right, desc: n.Desc, mem: newRows(c, rcols)}
	if j.lat, err = positions(lcols, n.LeftKeys); err != nil {
		return nil, err
	}
	if j.rat, err = positions(rcols, n.RightKeys); err != nil {
		return nil, err
	}
	for _, at := range j.lat {
		j.compare = append(j.compare, comparer(lcols[at].Type, plan.Order{}))
	}
	j.m = newMatcher(c, n.Kind, lcols, rcols, n.On)
	return j, nil
}

func (j *mergeJoin) Next() (*types.Batch, error) {
	for {
		if j.p.b == nil {
			b, err := j.left.Next()
			if err != nil || b == nil {
				return nil, err
			}
			j.p.start(b)
		}
		if !j.p.begun && j.from > j.c.batchRows() {
			j.forget()
		}
		out, err := j.p.match(j.m, j, nil)
		if err != nil || out != nil {
			return out, err
		}
	}
}

// forget drops the rows before the present key.
func (j *mergeJoin) forget() {
	kept := newRows(j.c, j.m.all[j.m.nl:])
	kept.addRange(j.mem.all(), j.from, j.to)
	j.mem.recycle()
	j.mem, j.from, j.to = kept, 0, kept.n
}

// order compares a left row with a right one, neither of which has a NULL in its key.
func (j *mergeJoin) order(row int, r *types.Batch, at int) int {
	for k, compare := range j.compare {
		if c := compare(j.p.b.Cols[j.lat[k]], row, r.Cols[j.rat[k]], at); c != 0 {
			if len(j.desc) > k && j.desc[k] {
				return -c
			}
			return c
		}
	}
	return 0
}

func hasNull(b *types.Batch, at []int, row int) bool {
	for _, c := range at {
		if isNull(b.Cols[c], row) {
			return true
		}
	}
	return false
}

// begin implements candidates: it reads on to the row's key.
func (j *mergeJoin) begin(row int32) (int32, error) {
	if hasNull(j.p.b, j.lat, int(row)) {
		return -1, nil
	}
	if j.to > j.from {
		switch c := j.order(int(row), j.mem.all(), j.from); {
		case c == 0:
			return int32(j.from), nil
		case c < 0:
			return -1, nil
		}
	}
	j.from = j.to
	for {
		if j.r == nil || j.rrow >= j.r.N {
			var err error
			if j.r, err = j.right.Next(); err != nil {
				return -1, err
			}
			j.rrow = 0
			if j.r == nil {
				break
			}
		}
		if !hasNull(j.r, j.rat, j.rrow) {
			c := j.order(int(row), j.r, j.rrow)
			if c < 0 {
				break
			}
			if c == 0 {
				if !j.mem.addRange(j.r, j.rrow, j.rrow+1) && j.c.exceedsAlone(j.mem.bytes) {
					return -1, errMemory("a merge join of many rows with the same key", j.c.Budget.Limit)
				}
				j.to = j.mem.n
			}
		}
		j.rrow++
	}
	if j.to == j.from {
		return -1, nil
	}
	return int32(j.from), nil
}

// following implements candidates.
func (j *mergeJoin) following(at int32) int32 {
	if int(at)+1 < j.to {
		return at + 1
	}
	return -1
}

// rightRows implements candidates.
func (j *mergeJoin) rightRows() *types.Batch { return j.mem.all() }

func (j *mergeJoin) Close() {
	j.left.Close()
	j.right.Close()
	j.mem.recycle()
}
