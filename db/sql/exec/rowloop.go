package exec

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

// rowLoop implements plan.RowLoop.
type rowLoop struct {
	c        *Context
	n        *plan.RowLoop
	in       Operator
	old, new []int // positions in the input
	canary   int   // -1: none
	buffered []plan.Col

	batch       *types.Batch // of the input
	next        int          // row of batch
	begun, done bool
}

func newRowLoop(c *Context, n *plan.RowLoop) (Operator, error) {
	cols := n.Input.Base().Cols
	at := func(id scalar.Col) int { return slices.IndexFunc(cols, func(c plan.Col) bool { return c.ID == id }) }
	l := &rowLoop{c: c, n: n, canary: at(n.Canary), buffered: slices.Clone(cols)}
	for _, id := range n.Old {
		l.old = append(l.old, at(id))
	}
	for _, id := range n.New {
		l.new = append(l.new, at(id))
	}
	if n.New != nil {
		for _, col := range n.Mutation.Table.RowColumns() {
			l.buffered = append(l.buffered, plan.Col{Type: col.Type, Name: col.Name})
		}
	}
	if !n.Nested && n.Mutation.Keep != 0 { // the checks read it even if Body never runs
		c.newKeepBuffer(n.Mutation)
	}
	var err error
	l.in, err = c.Build(n.Input)
	return l, err
}

func (l *rowLoop) Next() (*types.Batch, error) {
	statementTriggers := !l.n.Nested && l.n.Mutation.Triggers != nil && !l.n.Mutation.Triggers.RowsOnly
	if !l.begun && statementTriggers {
		l.begun = true
		if err := l.c.beginStatement(l.n.Mutation); err != nil {
			return nil, err
		}
	}
	for !l.done {
		if l.batch != nil && l.next < l.batch.N {
			l.next++
			if out, err := l.runRow(l.next - 1); err != nil || out != nil {
				return out, err
			}
			continue
		}
		var err error
		if l.batch, err = l.in.Next(); err != nil {
			return nil, err
		}
		l.next, l.done = 0, l.batch == nil
		if l.done && statementTriggers {
			return nil, l.c.endStatement(l.n.Mutation)
		}
		if !l.done && l.n.Mutation.Triggers == nil && l.batch.N > 1 {
			if out, err := l.runBatch(); err != nil || out != nil {
				return out, err
			}
		}
	}
	return nil, nil
}

// runRow fires the triggers of one input row and runs the body. It returns nil if the row was skipped.
func (l *rowLoop) runRow(row int) (*types.Batch, error) {
	c, m := l.c, l.n.Mutation
	var old, now []types.Datum
	if l.old != nil {
		old = load(l.batch, row, l.old, make([]types.Datum, len(l.old)))
	}
	if l.new != nil {
		now = m.TriggerRow(load(l.batch, row, l.new, make([]types.Datum, len(l.new))))
	}
	if m.Triggers != nil && (l.canary < 0 || !isNull(l.batch.Cols[l.canary], row)) {
		if m.Table.Kind == catalog.TableKind {
			if skip, err := c.changedInWith(m, old); skip || err != nil {
				return nil, err
			}
			if err := c.checkUnmodified(m, old); err != nil {
				return nil, err
			}
		}
		var proceed bool
		var err error
		if now, proceed, err = c.fireBefore(m, l.n.Event, m.TriggerRow(old), now); err != nil || !proceed {
			return nil, err
		}
	}
	b := newBatch(l.buffered, 1)
	b.N = 1
	for i, v := range l.batch.Cols {
		b.Cols[i].AppendFrom(v, row)
	}
	for i, d := range now {
		b.Cols[len(l.batch.Cols)+i].Append(d)
	}
	if l.n.Conflicts && c.isolation().Weak() {
		return l.withRows(b, l.resolveConflicts)
	}
	return l.withRows(b, l.runBody)
}

// withRows calls run with rows in the loop's buffer. It uses a step of its own, so that the body
// finds conflicts with the earlier rows.
func (l *rowLoop) withRows(rows *types.Batch, run func() (*types.Batch, error)) (*types.Batch, error) {
	c := l.c
	buffer := newSpool(c, l.buffered)
	defer buffer.close()
	if err := buffer.add(rows); err != nil {
		return nil, err
	}
	c.setBuffer(l.n.Buffer, buffer)
	restore, err := c.Txn.SaveStep()
	if err != nil {
		return nil, err
	}
	defer restore()
	if err := c.Txn.Step(); err != nil {
		return nil, err
	}
	c.repeated++
	defer func() { c.repeated-- }()
	return run()
}

// runBody runs the body once. It returns nil if that gives no rows.
func (l *rowLoop) runBody() (out *types.Batch, err error) {
	_, err = l.c.drain(l.n.Body, func(b *types.Batch) error {
		if out == nil {
			out = newBatch(l.n.B.Cols, b.N)
		}
		for row := range b.N {
			for i, v := range b.Cols {
				out.Cols[i].AppendFrom(v, row)
			}
		}
		out.N += b.N
		return nil
	})
	return out, err
}

func (l *rowLoop) Close() { l.in.Close() }
