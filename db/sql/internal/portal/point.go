package portal

import (
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/types"
)

// PointRead is a query that finds one row by its key and returns some of its columns. A session
// can answer it with a single get, without a transaction or an operator tree.
type PointRead struct {
	index *row.Index
	dec   *row.Decoder
	key   []scalar.Expr // for each index column, a constant or a placeholder
	vals  []types.Datum // values of key in the current execution
	read  []*types.Vec  // decoded columns
	out   types.Batch   // result; shares vectors with read
}

// ReadsOneKey reports whether a plan only reads one key of a unique index.
func ReadsOneKey(p *plan.Plan) bool {
	n := p.Root
	for {
		project, ok := n.(*plan.Project)
		if !ok {
			break
		}
		for _, x := range project.Exprs {
			if _, ok := x.(*scalar.Var); !ok {
				return false
			}
		}
		n = project.Input
	}
	s, ok := n.(*plan.Scan)
	if !ok || s.Locking.Strength != 0 || s.Filter != nil || len(s.Spans) != 1 || !s.Index.Unique || len(p.Checks)+len(p.Cascades) > 0 {
		return false
	}
	span := &s.Spans[0]
	if span.StartOut || span.EndOut || len(span.Start) != len(s.Index.Columns) || len(span.End) != len(span.Start) {
		return false
	}
	for i := range span.Start {
		if k, ok := span.Start[i].(*scalar.Const); ok && k.Value == nil {
			return false // a unique index can have many NULLs
		}
		if !scalar.Equal(span.Start[i], span.End[i]) || scalar.VolatilityOf(span.Start[i]) == scalar.Volatile {
			return false
		}
	}
	return true
}

// NewPointRead returns the point read that is equivalent to a plan, or nil.
func NewPointRead(p *plan.Plan) *PointRead {
	if !ReadsOneKey(p) {
		return nil
	}
	var projects []*plan.Project
	n := p.Root
	for {
		project, ok := n.(*plan.Project)
		if !ok {
			break
		}
		projects, n = append(projects, project), project.Input
	}
	s := n.(*plan.Scan)
	if l := s.Table.Locality; l != nil && l.Kind == catalog.Global {
		return nil // the nearest replica serves a transaction, but not a read that refuses to wait for locks
	}
	x, err := row.IndexOf(s.Table, s.Index)
	if err != nil || !x.Unique(len(s.Spans[0].Start)) {
		return nil
	}
	q := &PointRead{index: x, key: s.Spans[0].Start, vals: make([]types.Datum, len(s.Spans[0].Start))}
	for _, k := range q.key {
		switch k.(type) {
		case *scalar.Const, *scalar.Placeholder:
		default:
			return nil
		}
	}
	columns := make([]catalog.ColumnID, len(s.Fetch))
	for i, f := range s.Fetch {
		columns[i] = f.Column
	}
	if q.dec, err = x.DecoderOf(columns); err != nil {
		return nil
	}
	by := map[scalar.Col]*types.Vec{}
	for i, f := range s.Fetch {
		v := types.NewVec(s.Table.Column(columns[i]).Type, 1)
		q.read, by[f.Col] = append(q.read, v), v
	}
	cols := s.B.Cols
	for i := len(projects) - 1; i >= 0; i-- {
		above := make(map[scalar.Col]*types.Vec, len(projects[i].Exprs))
		for k, e := range projects[i].Exprs {
			above[projects[i].B.Cols[k].ID] = by[e.(*scalar.Var).Col]
		}
		by, cols = above, projects[i].B.Cols
	}
	for _, c := range cols {
		if by[c.ID] == nil {
			return nil
		}
		q.out.Cols = append(q.out.Cols, by[c.ID])
	}
	return q
}

// Key returns the key to read for the given arguments. ok is false if there is no single such key.
func (q *PointRead) Key(args []types.Datum) (key []byte, ok bool) {
	for i, k := range q.key {
		switch k := k.(type) {
		case *scalar.Const:
			q.vals[i] = k.Value
		case *scalar.Placeholder:
			q.vals[i] = args[k.N-1]
		}
		if q.vals[i] == nil {
			return nil, false
		}
	}
	key, err := q.index.AppendPrefix(make([]byte, 0, 48), q.vals)
	return key, err == nil
}

// Decode returns the result row for a stored key and value. The batch is valid until the next call.
func (q *PointRead) Decode(key, value []byte) (*types.Batch, error) {
	for _, v := range q.read {
		v.Reset()
	}
	q.out.N = 1
	return &q.out, q.dec.Row(key, value, q.read)
}

// usesEachOnce reports whether each of n placeholders occurs exactly once in the key.
func (q *PointRead) usesEachOnce(n int) bool {
	seen := make([]bool, n)
	for _, k := range q.key {
		if p, ok := k.(*scalar.Placeholder); ok {
			if seen[p.N-1] {
				return false
			}
			seen[p.N-1] = true
			n--
		}
	}
	return n == 0
}
