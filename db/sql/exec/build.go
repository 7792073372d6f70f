package exec

import (
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// Operator gives rows. Next returns a batch of at least one row, or nil at the end; the batch is valid until
// the next call, and its reader does not change it. After the end Next returns nil again; after an error only Close may be called.
type Operator interface {
	Next() (*types.Batch, error)
	Close()
}

// Build returns the operators of a plan. Nothing is read before the first Next.
func (c *Context) Build(n plan.Node) (Operator, error) {
	op, err := c.operator(n)
	if err != nil {
		return nil, err
	}
	c.probe(operatorProbe(n))
	if verifier := c.verifiers[n]; verifier != nil {
		op = &verified{op, verifier(n.Base())}
	}
	w := &worker{c: c, op: op}
	if c.Measure != nil {
		m := c.Measure[n]
		if m == nil {
			m = &Measured{}
			c.Measure[n] = m
		}
		w.m = m
	}
	return w, nil
}

// verified passes the rows of an operator to a plan.Verifier.
type verified struct {
	Operator
	verify plan.Verifier
}

func (v *verified) Next() (*types.Batch, error) {
	b, err := v.Operator.Next()
	if err != nil {
		return nil, err
	}
	return b, v.verify(b)
}

// worker stands above each operator: it charges rows, lets other tasks in, notices a cancellation, and measures.
type worker struct {
	c  *Context
	op Operator
	m  *Measured
}

func (w *worker) Next() (*types.Batch, error) {
	if w.m != nil {
		return w.measured()
	}
	b, err := w.op.Next()
	if err != nil || b == nil {
		return nil, err
	}
	return b, w.c.worked(b.N)
}

func (w *worker) measured() (*types.Batch, error) {
	began := w.c.Env.Mono()
	b, err := w.op.Next()
	if err == nil && b != nil {
		w.m.Rows += int64(b.N)
		w.m.Batches++
		err = w.c.worked(b.N)
	}
	w.m.Nanos += int64(w.c.Env.Mono() - began)
	if err != nil {
		return nil, err
	}
	return b, nil
}

func (w *worker) Close() { w.op.Close() }

// operator dispatches by the kind of node.
//
//house:flat one case a node
func (c *Context) operator(n plan.Node) (Operator, error) {
	switch n := n.(type) {
	case *plan.Scan:
		return newScan(c, n)
	case *plan.HomeFirst:
		return newHomeFirst(c, n)
	case *plan.IndexJoin:
		return newIndexJoin(c, n)
	case *plan.LookupJoin:
		return newLookupJoin(c, n)
	case *plan.Gather:
		return newGather(c, n)
	case *plan.VirtualScan:
		return newVirtualScan(c, n), nil
	case *plan.Values:
		return &values{c: c, n: n}, nil
	case *plan.Filter:
		return newFilter(c, n)
	case *plan.Project:
		return newProject(c, n)
	case *plan.HashJoin:
		return newHashJoin(c, n)
	case *plan.MergeJoin:
		return newMergeJoin(c, n)
	case *plan.LoopJoin:
		return newLoopJoin(c, n)
	case *plan.Apply:
		return newApply(c, n)
	case *plan.GroupBy:
		return newGroupBy(c, n)
	case *plan.Distinct:
		return newDistinct(c, n)
	case *plan.Sort:
		return newSort(c, n)
	case *plan.Limit:
		return newLimit(c, n)
	case *plan.SetOp:
		return newSetOp(c, n)
	case *plan.Window:
		return newWindow(c, n)
	case *plan.ProjectSet:
		return newProjectSet(c, n)
	case *plan.Ordinality:
		return newOrdinality(c, n)
	case *plan.OneRow:
		return newOneRow(c, n)
	case *plan.With:
		return newWith(c, n)
	case *plan.Buffer:
		return newBuffer(c, n)
	case *plan.Recursive:
		return newRecursive(c, n)
	case *plan.LockRows:
		return newLockRows(c, n)
	case *plan.RowLoop:
		return newRowLoop(c, n)
	case *plan.Mutate:
		return newMutate(c, n)
	}
	return nil, sqlstate.New(sqlstate.Internal, "no operator for a plan node of type %T", n)
}
