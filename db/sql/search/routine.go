package search

import (
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
)

// Call returns the procedure of a CALL statement, or nil. The plan of such a statement computes the
// input arguments, while Names and Types describe the output parameters.
func (p *Prepared) Call() *build.ProcedureCall { return p.root.Call }

// Scalar returns the only expression of a query that has no tables and no subqueries, or nil. Such a
// query can be evaluated without a plan.
func (p *Prepared) Scalar() scalar.Expr {
	var x scalar.Expr
	switch rel := p.root.Rel.(type) {
	case *memo.Values:
		if len(rel.Rows) == 1 && len(rel.Cols) == 1 {
			x = rel.Rows[0][0]
		}
	case *memo.Project:
		if in, ok := rel.Input.(*memo.Values); ok && len(in.Rows) == 1 && len(in.Cols) == 0 && len(rel.Items) == 1 {
			x = rel.Items[0].X
		}
	}
	if x == nil || len(p.root.Cols) != 1 || p.root.Mutation || memo.NewCond(x).Sub {
		return nil
	}
	return x
}
