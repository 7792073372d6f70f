package exec

import (
	"simulacrum/db/keys"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/fetch"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

// scan reads spans of an index.
type scan struct {
	c  *Context
	n  *plan.Scan
	in *fetch.Scanner
}

func columnIDs(f []plan.Fetch) []catalog.ColumnID {
	ids := make([]catalog.ColumnID, len(f))
	for i, x := range f {
		ids[i] = x.Column
	}
	return ids
}

func newScan(c *Context, n *plan.Scan) (Operator, error) {
	return c.filtered(&scan{c: c, n: n}, n.B.Cols, n.Filter), nil
}

func (s *scan) Next() (*types.Batch, error) {
	if s.in == nil {
		if err := s.start(); err != nil {
			return nil, err
		}
		if s.in == nil {
			return nil, nil
		}
	}
	return s.in.Next(s.c.Task)
}

func (s *scan) start() error {
	spans, err := s.c.Spans(s.n)
	if err != nil || len(spans) == 0 {
		return err
	}
	s.in, err = fetch.NewScanner(s.c.Txn, fetch.Spec{
		Table: s.n.Table, Index: s.n.Index, Columns: columnIDs(s.n.Fetch), Locking: s.n.Locking, Probe: s.c.ProbeReads, LockTimeout: s.c.LockTimeout,
		Reverse: s.n.Reverse, Limit: s.n.Limit, Hint: s.n.Hint, Sizes: s.c.pageSizes(s.n),
	}, spans)
	return err
}

// Spans are the keys that a scan reads: of one that is divided, this node's share.
func (c *Context) Spans(n *plan.Scan) ([]keys.Span, error) {
	if n == c.Scan {
		return c.Share, nil
	}
	var parts []fetch.Span
	for i := range n.Spans {
		p, some, err := c.span(&n.Spans[i])
		if err != nil {
			return nil, err
		}
		if some {
			parts = append(parts, p)
		}
	}
	if n.Spans != nil && parts == nil {
		return nil, nil
	}
	spans, err := fetch.Spans(n.Table, n.Index, parts)
	if err != nil {
		return nil, err
	}
	return c.Within.cut(n, spans)
}

// span evaluates the bounds. A span is empty if one of them is NULL without being the constant NULL: no comparison holds for it.
func (c *Context) span(s *plan.Span) (out fetch.Span, some bool, err error) {
	eval := func(list []scalar.Expr) ([]types.Datum, bool, error) {
		var vals []types.Datum
		for _, e := range list {
			if k, ok := e.(*scalar.Const); ok {
				vals = append(vals, k.Value)
				continue
			}
			d, err := scalar.Eval(c.Eval, e, nil)
			if err != nil || d == nil {
				return nil, false, err
			}
			vals = append(vals, d)
		}
		return vals, true, nil
	}
	out.StartOut, out.EndOut = s.StartOut, s.EndOut
	if out.Start, some, err = eval(s.Start); err != nil || !some {
		return out, false, err
	}
	out.End, some, err = eval(s.End)
	return out, some, err
}

func (s *scan) Close() {}

// virtualScan reads a table that is computed.
type virtualScan struct {
	c    *Context
	n    *plan.VirtualScan
	at   []int
	rows [][]types.Datum
	read bool
	keys *virtualKeys // nil: the consumer may need any row
}

func newVirtualScan(c *Context, n *plan.VirtualScan) Operator {
	v := &virtualScan{c: c, n: n}
	for _, f := range n.Fetch {
		for i := range n.Table.Columns {
			if n.Table.Columns[i].ID == f.Column {
				v.at = append(v.at, i)
			}
		}
	}
	if c.virtualScans == nil {
		c.virtualScans = map[*plan.VirtualScan]*virtualScan{}
	}
	c.virtualScans[n] = v
	return c.filtered(v, n.B.Cols, n.Filter)
}

func (v *virtualScan) Next() (*types.Batch, error) {
	if !v.read {
		v.read = true
		var err error
		if v.rows, err = v.load(); err != nil {
			return nil, err
		}
	}
	n := min(len(v.rows), v.c.batchRows())
	if n == 0 {
		return nil, nil
	}
	b := newBatch(v.n.B.Cols, n)
	b.N = n
	for i, at := range v.at {
		for _, r := range v.rows[:n] {
			b.Cols[i].Append(r[at])
		}
	}
	v.rows = v.rows[n:]
	return b, nil
}

func (v *virtualScan) Close() {}
