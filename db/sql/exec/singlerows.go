package exec

import (
	"slices"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

// needsRowOrder reports whether several expressions can observe each other's effects. Computing one
// for a whole batch and then the next would make currval return the last row's nextval. In a statement
// that writes, one call of a volatile routine is enough: it must see the rows before its own.
func needsRowOrder(exprs []scalar.Expr, writing bool) bool {
	calls, seesWrites := 0, false
	for _, e := range exprs {
		scalar.Walk(e, func(e scalar.Expr) bool {
			if call, ok := e.(*scalar.Call); ok && call.Overload.SharesState {
				calls, seesWrites = calls+1, seesWrites || call.Overload.SeesWrites
			}
			return true
		})
	}
	return calls > 1 || writing && seesWrites
}

// hasEffects reports whether evaluating e can take locks, raise notices or change any state.
func hasEffects(e scalar.Expr) (found bool) {
	scalar.Walk(e, func(e scalar.Expr) bool {
		switch e := e.(type) {
		case *scalar.Call:
			found = found || e.Overload.SharesState || e.Overload.Locks
		case *scalar.Subquery:
			sub, ok := e.Input.(*plan.Subplan)
			found = found || ok && !sub.Once && planHasEffects(sub.Root)
		}
		return !found
	})
	return found
}

// planHasEffects reports whether a plan locks rows, or has a filter or projection with effects.
func planHasEffects(n plan.Node) bool {
	var exprs []scalar.Expr
	switch n := n.(type) {
	case *plan.LockRows:
		return true
	case *plan.Scan:
		exprs = append(exprs, n.Filter)
	case *plan.IndexJoin:
		exprs = append(exprs, n.Filter)
	case *plan.Filter:
		exprs = append(exprs, n.Cond)
	case *plan.Project:
		exprs = n.Exprs
	}
	return slices.ContainsFunc(exprs, hasEffects) || slices.ContainsFunc(n.Inputs(), planHasEffects)
}

// singleRows returns its input in batches of one row.
type singleRows struct {
	in    Operator
	batch *types.Batch
	next  int
}

func (s *singleRows) Next() (*types.Batch, error) {
	for s.batch == nil || s.next == s.batch.N {
		var err error
		if s.batch, err = s.in.Next(); err != nil || s.batch == nil {
			return nil, err
		}
		s.next = 0
	}
	s.next++
	return rowsOf(s.batch, s.next-1, s.next), nil
}

func (s *singleRows) Close() { s.in.Close() }
