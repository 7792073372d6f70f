package exec

import (
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

// rows keeps rows in memory, by column, and accounts for them.
type rows struct {
	c     *Context
	cols  []*types.Vec
	n     int
	bytes int64
}

func newRows(c *Context, cols []plan.Col) *rows {
	return &rows{c: c, cols: newBatch(cols, 0).Cols}
}

// add appends a batch and reports whether the budget allows what is held now.
func (r *rows) add(b *types.Batch) bool { return r.addRange(b, 0, b.N) }

// addHashed appends a batch of rows that will be entered into a keyTable, and reports whether they
// may stay in memory. The table can be several times larger than narrow rows, so it must fit too.
// Partitions (level > 0) are exempt: rows with equal keys cannot be split any further, and
// need a single entry.
func (r *rows) addHashed(b *types.Batch, level int) bool {
	if !r.add(b) || r.c.spillsEarly(r.bytes, level) {
		return false
	}
	return level > 0 || r.c.Env == nil || r.c.Budget.used+int64(r.n)*entryBytes <= r.c.Budget.Limit
}

func (r *rows) addRange(b *types.Batch, from, to int) bool {
	var bytes int64
	for i, v := range r.cols {
		appendRange(v, b.Cols[i], from, to)
		bytes += bytesOf(b.Cols[i], from, to)
	}
	r.n += to - from
	r.bytes += bytes
	return r.c.grow(bytes)
}

// addRows appends the rows that idx names.
func (r *rows) addRows(b *types.Batch, idx []int32) bool {
	var bytes int64
	for i, v := range r.cols {
		was := v.Len()
		gather(v, b.Cols[i], idx)
		bytes += bytesOf(v, was, v.Len())
	}
	r.n += len(idx)
	r.bytes += bytes
	return r.c.grow(bytes)
}

// batch is rows [from, to), without a copy.
func (r *rows) batch(from, to int) *types.Batch {
	b := &types.Batch{N: to - from, Cols: make([]*types.Vec, len(r.cols))}
	for i, v := range r.cols {
		b.Cols[i] = view(v, from, to)
	}
	return b
}

func (r *rows) all() *types.Batch { return &types.Batch{N: r.n, Cols: r.cols} }

// clear drops the rows and releases their memory. The results of batch stay valid.
func (r *rows) clear() {
	r.c.shrink(r.bytes)
	r.n, r.bytes = 0, 0
	for i, v := range r.cols {
		if v.Len() > 0 {
			r.cols[i] = types.NewVec(v.Type, 0)
		}
	}
}

// maxRecycledBytes limits the memory that rows keep without charging it to the budget.
const maxRecycledBytes = 16 << 10

// recycle is like clear, but invalidates the results of batch. Operators that hold one small
// group after another use it to keep their vectors.
func (r *rows) recycle() {
	if r.bytes <= maxRecycledBytes {
		resetBatch(r.all())
	}
	r.clear()
}

// rowSource hands out kept rows in batches.
type rowSource struct {
	r   *rows
	at  int
	out *types.Batch
}

func (s *rowSource) Next() (*types.Batch, error) {
	if s.at >= s.r.n {
		return nil, nil
	}
	from := s.at
	s.at = min(s.at+s.r.c.batchRows(), s.r.n)
	if s.out == nil {
		s.out = s.r.batch(from, s.at)
		return s.out, nil
	}
	s.out.N = s.at - from
	for i, v := range s.r.cols {
		setView(s.out.Cols[i], v, from, s.at)
	}
	return s.out, nil
}

func (s *rowSource) Close() {}
