package exec

import (
	"slices"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

// distinct gives the first row of each key as soon as it comes. Past the budget it remembers no further keys: rows with
// unknown ones go to files by the hash of their key, and are looked at afterwards, part by part.
type distinct struct {
	c     *Context
	n     *plan.Distinct
	in    Operator
	cols  []plan.Col
	at    []int
	level int
	table *keyTable
	held  int64
	spill *divided
	later []part
	found []int32
	idx   []int32
	out   *types.Batch
	// delegated is set by spillInOrder: in returns distinct rows, with their number as a last column.
	delegated bool
}

func newDistinct(c *Context, n *plan.Distinct) (Operator, error) {
	in, err := c.Build(n.Input)
	if err != nil {
		return nil, err
	}
	at, err := positions(n.Input.Base().Cols, n.Keys)
	if err != nil {
		return nil, err
	}
	return distinctOver(c, n, in, n.Input.Base().Cols, at), nil
}

// distinctOver returns an operator that removes the rows of in that repeat the columns at.
func distinctOver(c *Context, n *plan.Distinct, in Operator, cols []plan.Col, at []int) *distinct {
	d := &distinct{c: c, n: n, in: in, cols: cols, at: at, out: newBatch(cols, 0)}
	d.table = newKeyTable(d.out.Cols, at)
	return d
}

// spillInOrder hands the remaining input to a second operator that spills. Partitions lose the
// order of the input, which the plan relies on, so the rows are numbered first and sorted afterwards.
func (d *distinct) spillInOrder() error {
	const rowNumber scalar.Col = -1
	cols := append(slices.Clip(d.cols), plan.Col{ID: rowNumber, Type: types.IntType})
	by := []plan.Order{{Col: rowNumber}}
	order, err := newOrder(cols, by)
	if err != nil {
		return err
	}
	numbered := &ordinality{in: d.in, num: types.NewVec(types.IntType, 0)}
	rest := distinctOver(d.c, &plan.Distinct{Err: d.n.Err}, numbered, cols, d.at)
	rest.table, rest.held, rest.spill = d.table, d.held, newDivided(d.c, cols, d.at, 0)
	d.in = &sorter{c: d.c, n: &plan.Sort{By: by}, in: rest, cols: cols, order: order, mem: newRows(d.c, cols)}
	d.held, d.delegated = 0, true
	return nil
}

func (d *distinct) Next() (*types.Batch, error) {
	for {
		b, err := d.in.Next()
		if err != nil {
			return nil, err
		}
		if b == nil {
			if more, err := d.next(); err != nil || !more {
				return nil, err
			}
			continue
		}
		if d.delegated {
			return &types.Batch{N: b.N, Cols: b.Cols[:len(d.cols)]}, nil
		}
		if err := d.firsts(b); err != nil {
			return nil, err
		}
		switch len(d.idx) {
		case 0:
		case b.N:
			return b, nil
		default:
			resetBatch(d.out)
			for i, v := range d.out.Cols {
				gather(v, b.Cols[i], d.idx)
			}
			d.out.N = len(d.idx)
			return d.out, nil
		}
	}
}

// firsts finds the rows of b whose keys are new.
func (d *distinct) firsts(b *types.Batch) error {
	d.idx = d.idx[:0]
	if len(d.at) == 0 { // every row is equal to every other
		if d.table.n == 0 {
			d.table.n = 1
			d.idx = append(d.idx, 0)
		}
		return nil
	}
	if d.n.Streaming && d.table.n >= int32(d.c.batchRows()) {
		// The input is ordered by the keys: only the last one can come again.
		last := d.table.n - 1
		d.found = d.table.find(b, d.at, false, nil, d.found)
		d.table = newKeyTable(d.out.Cols, d.at)
		if d.found[0] == last {
			d.found = d.table.find(cut(b, 0, 1), d.at, true, nil, d.found)
		}
	}
	was := d.table.n
	d.found = d.table.find(b, d.at, d.spill == nil, nil, d.found)
	for i, k := range d.found {
		if k == was+int32(len(d.idx)) {
			d.idx = append(d.idx, int32(i))
		} else if k >= 0 && d.n.Err != nil {
			return d.n.Err()
		}
	}
	if d.spill != nil {
		if err := d.spill.add(b, func(row int) bool { return d.found[row] < 0 }); err != nil {
			return err
		}
	}
	fits := d.c.grow(d.table.bytes - d.held)
	d.held = d.table.bytes
	if fits && !d.c.spillsEarly(d.held, d.level) || d.spill != nil || d.n.Streaming {
		return nil
	}
	if d.level >= mostDivided {
		return errMemory("DISTINCT", d.c.Budget.Limit)
	}
	d.c.probe(probeSpillDistinct)
	if len(d.n.B.Ordering) > 0 {
		return d.spillInOrder()
	}
	d.spill = newDivided(d.c, d.cols, d.at, d.level)
	return nil
}

// next begins the next part of the rows that went to files.
func (d *distinct) next() (bool, error) {
	if d.spill != nil {
		for p := partitions - 1; p >= 0; p-- {
			if d.spill.files[p] != nil {
				d.later = append(d.later, part{d.spill, p, d.level + 1})
			}
		}
		d.spill = nil
	}
	if len(d.later) == 0 {
		return false, nil
	}
	last := len(d.later) - 1
	p := d.later[last]
	d.later = d.later[:last]
	d.in.Close()
	var err error
	if d.in, err = p.d.source(p.p); err != nil {
		return false, err
	}
	d.level = p.level
	d.table = newKeyTable(d.out.Cols, d.at)
	d.c.shrink(d.held)
	d.held = 0
	return true, nil
}

func (d *distinct) Close() {
	d.in.Close()
	d.c.shrink(d.held)
	d.held = 0
	if d.spill != nil {
		d.spill.close()
	}
	for _, p := range d.later {
		p.d.files[p.p].remove()
	}
}
