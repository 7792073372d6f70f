package exec

import (
	"simulacrum/db/keys"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// Divided is what a Context knows of other nodes: at the gateway how to reach them, and there which part is theirs.
type Divided struct {
	// Gather runs a part of the plan on other nodes, one source for each of its shares; nil: there are no others.
	Gather func(c *Context, n *plan.Gather) (Sources, error)
	// Scan reads Share alone, and not the spans that the plan states; nil: the whole plan is run here.
	Scan  *plan.Scan
	Share []keys.Span
	// Bucket is which part of the rows falls to this node, where nodes exchange rows by hash: one of Buckets.
	Bucket, Buckets int
	// Wanted fails when the rows are of no use to the gateway any more; nil: they always are.
	Wanted func() error
}

// Sources are the parts of a Gather under way.
type Sources interface {
	// Next is the next batch of share i, nil at its end. The batch is the caller's.
	Next(c *Context, i int) (*types.Batch, error)
	// Close ends the parts, and tells what those did that came to their end.
	Close() []MeasuredPart
}

// MeasuredPart is what a node did for a Gather.
type MeasuredPart struct {
	Node  int32
	Rows  int64 // that it sent
	Bytes int64 // that they took on the wire
	Read  int64 // bytes of keys and values that it read for them
	Nanos int64 // by its monotonic clock
}

// gathering gives the rows of all parts: one part after the other, or merged.
type gathering struct {
	c     *Context
	n     *plan.Gather
	from  Sources
	at    int // the part that gives rows, if they are not merged
	by    *order
	heads []head
	out   *types.Batch
}

// head is the next row of a part that is merged; its batch is nil at the end.
type head struct {
	b   *types.Batch
	row int
}

func newGather(c *Context, n *plan.Gather) (Operator, error) {
	if c.Gather == nil {
		return nil, sqlstate.New(sqlstate.Internal, "a plan for several nodes has come to one that knows no others")
	}
	g := &gathering{c: c, n: n}
	if len(n.Merge) > 0 {
		cols := n.Part.Base().Cols
		var err error
		if g.by, err = newOrder(cols, n.Merge); err != nil {
			return nil, err
		}
		g.out = newBatch(cols, c.batchRows())
	}
	return g, nil
}

func (g *gathering) Next() (*types.Batch, error) {
	if g.from == nil {
		var err error
		if g.from, err = g.c.Gather(g.c, g.n); err != nil {
			return nil, err
		}
	}
	if g.by != nil {
		return g.merged()
	}
	for g.at < len(g.n.Shares) {
		b, err := g.from.Next(g.c, g.at)
		if err != nil || b != nil {
			return b, err
		}
		g.at++
	}
	return nil, nil
}

// merged gives the least rows of all parts. Of equal rows those of the first part come first.
func (g *gathering) merged() (*types.Batch, error) {
	if g.heads == nil {
		g.heads = make([]head, len(g.n.Shares))
		for i := range g.heads {
			if err := g.turn(i); err != nil {
				return nil, err
			}
		}
	}
	resetBatch(g.out)
	for g.out.N < g.c.batchRows() {
		least := -1
		for i, h := range g.heads {
			if h.b != nil && (least < 0 || g.by.compare(h.b, h.row, g.heads[least].b, g.heads[least].row) < 0) {
				least = i
			}
		}
		if least < 0 {
			break
		}
		h := &g.heads[least]
		for i, v := range g.out.Cols {
			appendRange(v, h.b.Cols[i], h.row, h.row+1)
		}
		g.out.N++
		if h.row++; h.row == h.b.N {
			if err := g.turn(least); err != nil {
				return nil, err
			}
		}
	}
	if g.out.N == 0 {
		return nil, nil
	}
	return g.out, nil
}

func (g *gathering) turn(i int) (err error) {
	g.heads[i] = head{}
	g.heads[i].b, err = g.from.Next(g.c, i)
	return err
}

func (g *gathering) Close() {
	if g.from == nil {
		return
	}
	parts := g.from.Close()
	if m := g.c.Measure[g.n]; m != nil {
		m.Parts = append(m.Parts, parts...)
	}
	g.from = nil
}
