package exec

import (
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

func newSetOp(c *Context, n *plan.SetOp) (Operator, error) {
	left, err := c.Build(n.Left)
	if err != nil {
		return nil, err
	}
	right, err := c.Build(n.Right)
	if err != nil {
		left.Close()
		return nil, err
	}
	if n.Kind == plan.Union {
		return &union{left: left, right: right}, nil
	}
	at := make([]int, len(n.B.Cols))
	for i := range at {
		at[i] = i
	}
	var op Operator = &intersect{c: c, n: n, left: left, right: right, at: at, out: newBatch(n.B.Cols, 0)}
	if n.Kind == plan.Except && !n.All { // distinct accounts for the rows that it remembers, and spills
		op = distinctOver(c, &plan.Distinct{}, op, n.B.Cols, at)
	}
	return op, nil
}

// union gives the left side's rows and then the right side's. Without ALL the optimizer puts a Distinct above it.
type union struct {
	left, right Operator
	second      bool
}

func (u *union) Next() (*types.Batch, error) {
	if !u.second {
		b, err := u.left.Next()
		if err != nil || b != nil {
			return b, err
		}
		u.second = true
	}
	return u.right.Next()
}

func (u *union) Close() {
	u.left.Close()
	u.right.Close()
}

// intersect is INTERSECT and EXCEPT: it counts the right side's rows and then goes through the left side's. Past the budget both
// sides go to files by the hash of their rows, and are compared part by part.
type intersect struct {
	c           *Context
	n           *plan.SetOp
	left, right Operator
	at          []int
	level       int
	table       *keyTable
	count       []int64 // of each row on the right, less those that the left side has used
	held        int64
	ready       bool
	later       []pair
	found, idx  []int32
	out         *types.Batch
}

// pair is a part of two inputs that went to files by the same hash.
type pair struct {
	left, right *divided
	p           int
	level       int
}

func (s *intersect) Next() (*types.Batch, error) {
	for {
		if !s.ready {
			if err := s.load(); err != nil {
				return nil, err
			}
			s.ready = true
		}
		b, err := s.left.Next()
		if err != nil {
			return nil, err
		}
		if b == nil {
			if more, err := s.next(); err != nil || !more {
				return nil, err
			}
			continue
		}
		s.choose(b)
		if len(s.idx) == 0 {
			continue
		}
		resetBatch(s.out)
		for i, v := range s.out.Cols {
			gather(v, b.Cols[i], s.idx)
		}
		s.out.N = len(s.idx)
		return s.out, nil
	}
}

// load counts the rows of the right side.
func (s *intersect) load() error {
	mem := newRows(s.c, s.n.B.Cols)
	defer mem.clear()
	for {
		b, err := s.right.Next()
		if err != nil {
			return err
		}
		if b == nil {
			break
		}
		if !mem.addHashed(b, s.level) {
			return s.divide(mem)
		}
	}
	s.table = newKeyTable(s.out.Cols, s.at)
	s.found = s.table.find(mem.all(), s.at, true, nil, s.found)
	s.count = make([]int64, s.table.n)
	for _, k := range s.found {
		s.count[k]++
	}
	held := s.table.bytes + int64(len(s.count))*8
	s.c.grow(held - s.held)
	s.held = held
	return nil
}

// divide spills both inputs into partitions. mem has the rows that were read from the right one.
func (s *intersect) divide(mem *rows) error {
	if s.level >= mostDivided {
		return errMemory("a set operation", s.c.Budget.Limit)
	}
	s.c.probe(probeSpillSetOperation)
	left, right := newDivided(s.c, s.n.B.Cols, s.at, s.level), newDivided(s.c, s.n.B.Cols, s.at, s.level)
	if err := fillBoth(left, right, s.left, s.right, mem); err != nil {
		return err
	}
	s.later = pairs(s.later, left, right, s.level+1, false)
	s.left, s.right = empty{}, empty{}
	return nil
}

// pairs adds the parts of two divided inputs to the work that is left. Parts without rows on the left are dropped
// unless the right side counts by itself.
func pairs(later []pair, left, right *divided, level int, rightAlone bool) []pair {
	for p := partitions - 1; p >= 0; p-- {
		if left.files[p] == nil && (!rightAlone || right.files[p] == nil) {
			right.files[p].remove()
			continue
		}
		later = append(later, pair{left, right, p, level})
	}
	return later
}

// open returns operators for both sides of a partition. The caller must close them, also after an error.
func (p pair) open() (left, right Operator, err error) {
	if left, err = p.left.source(p.p); err != nil {
		p.remove()
		return left, empty{}, err
	}
	right, err = p.right.source(p.p)
	return left, right, err
}

func (p pair) remove() {
	p.left.files[p.p].remove()
	p.right.files[p.p].remove()
}

// choose finds the rows of b that are in the result.
func (s *intersect) choose(b *types.Batch) {
	s.idx = s.idx[:0]
	except := s.n.Kind == plan.Except
	s.found = s.table.find(b, s.at, false, nil, s.found)
	for i, k := range s.found {
		on := k >= 0 && s.count[k] > 0
		if s.n.All {
			if on {
				s.count[k]--
			}
			if on != except {
				s.idx = append(s.idx, int32(i))
			}
			continue
		}
		if on != except {
			s.idx = append(s.idx, int32(i))
		}
		if on && !except { // INTERSECT returns the row once
			s.count[k] = 0
		}
	}
}

func (s *intersect) next() (more bool, err error) {
	if len(s.later) == 0 {
		return false, nil
	}
	last := len(s.later) - 1
	p := s.later[last]
	s.later = s.later[:last]
	s.left.Close()
	s.right.Close()
	if s.left, s.right, err = p.open(); err != nil {
		return false, err
	}
	s.level, s.ready = p.level, false
	return true, nil
}

func (s *intersect) Close() {
	s.left.Close()
	s.right.Close()
	s.c.shrink(s.held)
	s.held = 0
	for _, p := range s.later {
		p.remove()
	}
}
