package exec

import (
	"cmp"
	"math"
	"slices"

	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

// order compares rows by some columns of batches.
type order struct {
	at   []int
	by   []plan.Order
	kind []func(a *types.Vec, i int, b *types.Vec, j int) int
}

func newOrder(cols []plan.Col, by []plan.Order) (*order, error) {
	o := &order{by: by}
	for _, p := range by {
		at, err := position(cols, p.Col)
		if err != nil {
			return nil, err
		}
		o.at = append(o.at, at)
		o.kind = append(o.kind, comparer(cols[at].Type, p))
	}
	return o, nil
}

// comparer returns a function that compares two values of type t that are not NULL.
func comparer(t *types.Type, by plan.Order) func(a *types.Vec, i int, b *types.Vec, j int) int {
	switch {
	case by.Postgres:
		return func(a *types.Vec, i int, b *types.Vec, j int) int { return types.ComparePostgres(a.Get(i), b.Get(j)) }
	case t.Family == types.FloatFamily:
		return func(a *types.Vec, i int, b *types.Vec, j int) int {
			return types.CompareFloats(math.Float64frombits(uint64(a.Words[i])), math.Float64frombits(uint64(b.Words[j])))
		}
	case types.FormOf(t.Family) == types.Words:
		return func(a *types.Vec, i int, b *types.Vec, j int) int { return cmp.Compare(a.Words[i], b.Words[j]) }
	case types.FormOf(t.Family) == types.Text:
		return func(a *types.Vec, i int, b *types.Vec, j int) int { return cmp.Compare(a.Text[i], b.Text[j]) }
	}
	return func(a *types.Vec, i int, b *types.Vec, j int) int { return types.Compare(a.Datums[i], b.Datums[j]) }
}

// compare orders row i of a and row j of b.
func (o *order) compare(a *types.Batch, i int, b *types.Batch, j int) int {
	for k, at := range o.at {
		x, y := a.Cols[at], b.Cols[at]
		nx, ny := isNull(x, i), isNull(y, j)
		if nx || ny {
			if nx == ny {
				continue
			}
			if nx == o.by[k].NullsLast {
				return 1
			}
			return -1
		}
		if c := o.kind[k](x, i, y, j); c != 0 {
			if o.by[k].Desc {
				return -c
			}
			return c
		}
	}
	return 0
}

// sorter sorts all rows of its input; what outgrows the budget goes to files as sorted runs, which are merged.
type sorter struct {
	batch *types.Batch // the output of all groups and runs
	c     *Context
	n     *plan.Sort
	in    Operator
	cols  []plan.Col
	order *order
	pre   *order       // the part of the order that the input has already
	first *types.Batch // with pre: the first row of the current group, which outlives a spill
	mem   *rows
	runs  []*file
	out   Operator
	rest  *types.Batch // of the input: rows behind the present group of equal prefixes
	done  bool
}

func newSort(c *Context, n *plan.Sort) (Operator, error) {
	in, err := c.Build(n.Input)
	if err != nil {
		return nil, err
	}
	cols := n.Input.Base().Cols
	o, err := newOrder(cols, n.By)
	if err != nil {
		return nil, err
	}
	s := &sorter{c: c, n: n, in: in, cols: cols, order: o, mem: newRows(c, cols)}
	if n.Prefix > 0 {
		if s.pre, err = newOrder(cols, n.By[:n.Prefix]); err != nil {
			return nil, err
		}
	}
	return s, nil
}

func (s *sorter) Next() (*types.Batch, error) {
	for {
		if s.out != nil {
			b, err := s.out.Next()
			if err != nil || b != nil {
				return b, err
			}
			s.out.Close()
			s.out = nil
			s.mem.recycle()
		}
		if s.done {
			return nil, nil
		}
		if err := s.load(); err != nil {
			return nil, err
		}
	}
}

// load reads everything, or the next group of rows that are equal in the prefix, and sorts it.
func (s *sorter) load() error {
	for {
		b := s.rest
		s.rest = nil
		if b == nil {
			var err error
			if b, err = s.in.Next(); err != nil {
				return err
			}
			if b == nil {
				s.done = true
				return s.finish()
			}
		}
		if s.pre != nil {
			if n := s.sameGroup(b); n < b.N {
				if err := s.add(b, n); err != nil {
					return err
				}
				s.rest = cut(b, n, b.N)
				return s.finish()
			}
		}
		if err := s.add(b, b.N); err != nil {
			return err
		}
	}
}

// sameGroup returns how many leading rows of b belong to the current group.
func (s *sorter) sameGroup(b *types.Batch) int {
	if s.first == nil || s.first.N == 0 {
		s.first = reuseBatch(s.first, s.cols, 1)
		s.first.N = 1
		for i, v := range s.first.Cols {
			appendRange(v, b.Cols[i], 0, 1)
		}
	}
	i := 0
	for i < b.N && s.pre.compare(s.first, 0, b, i) == 0 {
		i++
	}
	return i
}

func (s *sorter) add(b *types.Batch, n int) error {
	fits := s.mem.addRange(b, 0, n)
	if s.n.Limit > 0 && int64(s.mem.n/4) >= s.n.Limit && (s.mem.n >= s.c.batchRows() || !fits) {
		s.keepFirst()
		fits = s.c.grow(0)
	}
	if s.mem.n == 0 || fits && !s.c.spillsEarly(s.mem.bytes, len(s.runs)) {
		return nil
	}
	// The budget may be held by other operators. Small groups would then get one file each.
	if s.pre != nil && !fits && s.mem.bytes < s.c.Budget.Limit/2 {
		return nil
	}
	return s.spill()
}

// sorted returns the order of the rows in memory; equal rows keep the order in which they came.
func (s *sorter) sorted() []int32 {
	idx := make([]int32, s.mem.n)
	for i := range idx {
		idx[i] = int32(i)
	}
	all := s.mem.all()
	slices.SortStableFunc(idx, func(i, j int32) int { return s.order.compare(all, int(i), all, int(j)) })
	return idx
}

// keepFirst drops rows that cannot be among the first ones any more.
func (s *sorter) keepFirst() {
	idx := s.sorted()[:s.n.Limit]
	kept := newRows(s.c, s.cols)
	kept.addRows(s.mem.all(), idx)
	s.mem.recycle()
	s.mem = kept
}

func (s *sorter) spill() error {
	f, err := s.c.newFile()
	if err != nil {
		return err
	}
	s.c.probe(probeSpillSort)
	s.runs = append(s.runs, f)
	out := s.permute(s.sorted())
	for {
		b, _ := out.Next()
		if b == nil {
			break
		}
		if err := f.write(b); err != nil {
			return err
		}
		if err := s.c.worked(b.N); err != nil {
			return err
		}
	}
	s.mem.recycle()
	return f.done()
}

func (s *sorter) finish() error {
	if s.first != nil {
		resetBatch(s.first)
	}
	if len(s.runs) == 0 {
		idx := s.sorted()
		if s.n.Limit > 0 && int64(len(idx)) > s.n.Limit {
			idx = idx[:s.n.Limit]
		}
		s.out = s.permute(idx)
		return nil
	}
	if s.mem.n > 0 {
		if err := s.spill(); err != nil {
			return err
		}
	}
	m := &merger{c: s.c, order: s.order, out: newBatch(s.cols, 0), left: cmp.Or(s.n.Limit, math.MaxInt64)}
	for _, f := range s.runs {
		m.runs = append(m.runs, &run{src: f.source(s.cols, true)})
	}
	s.runs = nil
	s.out = m
	return nil
}

func (s *sorter) Close() {
	s.in.Close()
	if s.out != nil {
		s.out.Close()
	}
	for _, f := range s.runs {
		f.remove()
	}
	s.mem.recycle()
}

// permute returns the rows in memory that idx names. It invalidates the result of the previous call.
func (s *sorter) permute(idx []int32) *permuted {
	if len(idx) > 0 {
		s.batch = reuseBatch(s.batch, s.cols, min(len(idx), s.c.batchRows()))
	}
	return &permuted{r: s.mem, idx: idx, out: s.batch}
}

// permuted returns kept rows in an order.
type permuted struct {
	r   *rows
	idx []int32
	out *types.Batch
}

func (p *permuted) Next() (*types.Batch, error) {
	n := min(len(p.idx), p.r.c.batchRows())
	if n == 0 {
		return nil, nil
	}
	resetBatch(p.out)
	p.out.N = n
	for i, v := range p.r.cols {
		gather(p.out.Cols[i], v, p.idx[:n])
	}
	p.idx = p.idx[n:]
	return p.out, nil
}

func (p *permuted) Close() {}

// run is a sorted file that is being merged.
type run struct {
	src Operator
	b   *types.Batch
	at  int
}

// merger merges sorted runs. There are few of them, so the least is sought by looking at each.
type merger struct {
	c     *Context
	order *order
	runs  []*run
	ready bool
	out   *types.Batch
	one   [1]int32
	left  int64 // rows that the sort's limit still allows
}

func (m *merger) Next() (*types.Batch, error) {
	if !m.ready {
		m.ready = true
		for _, r := range m.runs {
			if err := r.next(); err != nil {
				return nil, err
			}
		}
	}
	resetBatch(m.out)
	for m.out.N < m.c.batchRows() && m.left > 0 {
		var least *run
		for _, r := range m.runs {
			if r.b != nil && (least == nil || m.order.compare(r.b, r.at, least.b, least.at) < 0) {
				least = r
			}
		}
		if least == nil {
			break
		}
		m.one[0] = int32(least.at)
		for i, v := range m.out.Cols {
			gather(v, least.b.Cols[i], m.one[:])
		}
		m.out.N++
		m.left--
		if least.at++; least.at == least.b.N {
			if err := least.next(); err != nil {
				return nil, err
			}
		}
	}
	if m.out.N == 0 {
		return nil, nil
	}
	return m.out, nil
}

func (r *run) next() (err error) {
	r.at = 0
	r.b, err = r.src.Next()
	return err
}

func (m *merger) Close() {
	for _, r := range m.runs {
		r.src.Close()
	}
}
