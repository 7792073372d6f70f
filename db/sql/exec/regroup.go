package exec

import (
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

// regroup joins the batches of its input into ones that double in size. A lookup takes a round trip for
// each batch, so with a small sql.batch.rows it would otherwise take one for each row.
type regroup struct {
	c    *Context
	in   Operator
	cols []plan.Col
	size int // of the next batch
	out  *types.Batch

	rest *types.Batch // the input's last batch
	used int          // of its rows
	done bool
}

// buildLookupInput returns the operator that provides the keys of a lookup.
func (c *Context) buildLookupInput(n plan.Node) (Operator, error) {
	in, err := c.Build(n)
	// Effects may depend on what has happened to the earlier rows.
	if err != nil || c.batchRows() == types.MaxBatch || planHasEffects(n) {
		return in, err
	}
	return &regroup{c: c, in: in, cols: n.Base().Cols, size: c.batchRows()}, nil
}

func (g *regroup) Next() (_ *types.Batch, err error) {
	g.out = reuseBatch(g.out, g.cols, g.size)
	for !g.done && g.out.N < g.size {
		if g.rest == nil || g.used == g.rest.N {
			if g.out.N > 0 && g.c.Demand > 0 { // it must not lock rows that the consumer may not read
				break
			}
			if g.rest, err = g.in.Next(); err != nil {
				return nil, err
			}
			g.used, g.done = 0, g.rest == nil
			continue
		}
		n := min(g.rest.N-g.used, g.size-g.out.N)
		for i, v := range g.out.Cols {
			appendRange(v, g.rest.Cols[i], g.used, g.used+n)
		}
		g.used, g.out.N = g.used+n, g.out.N+n
	}
	if g.size = min(2*g.size, types.MaxBatch); g.out.N == 0 {
		return nil, nil
	}
	return g.out, nil
}

func (g *regroup) Close() { g.in.Close() }
