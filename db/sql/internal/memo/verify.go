package memo

import (
	"fmt"
	"slices"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// maxPairedRows is the number of rows that a verifier compares with each other.
const maxPairedRows = 24

// verifier checks the rows of one execution of a plan node.
type verifier struct {
	props *Props
	cols  []plan.Col
	order []plan.Order
	all   ColSet
	count int
	rows  [][]types.Datum // the first maxPairedRows
	// allowed has the sets of columns on which two rows were found to agree without a violation.
	allowed []ColSet
}

// Verifier returns a check that a node's rows have the properties p and the node's ordering. A wrong property
// changes a result only if a rule happens to use it, so comparisons of results seldom find it.
func (p *Props) Verifier(node *plan.Base) plan.Verifier {
	v := &verifier{props: p, cols: node.Cols, order: node.Kept()}
	for _, c := range node.Cols {
		v.all.Add(c.ID)
	}
	return func(b *types.Batch) error {
		if violation := v.add(b); violation != "" {
			return sqlstate.New(sqlstate.Internal, "the optimizer derived a wrong property: %s", violation)
		}
		return nil
	}
}

// add returns the first violation in a batch, or "". b is nil after the last row.
func (v *verifier) add(b *types.Batch) (violation string) {
	if b != nil {
		v.count += b.N
	}
	if count := float64(v.count); count > v.props.Max || b == nil && count < v.props.Min {
		return fmt.Sprintf("%d rows instead of at least %g and at most %g", v.count, v.props.Min, v.props.Max)
	}
	for i := 0; violation == "" && b != nil && i < b.N && len(v.rows) < maxPairedRows; i++ {
		row := make([]types.Datum, len(v.cols))
		for j := range row {
			row[j] = b.Cols[j].Get(i)
		}
		violation = v.checkRow(row)
		v.rows = append(v.rows, row)
	}
	return violation
}

// checkRow checks a row by itself and against the earlier ones.
func (v *verifier) checkRow(row []types.Datum) (violation string) {
	for i, c := range v.cols {
		if row[i] == nil && v.props.NotNull.Has(c.ID) {
			return fmt.Sprintf("column %q is NULL", c.Name)
		}
	}
	if n := len(v.rows); n > 0 && !v.inOrder(v.rows[n-1], row) {
		return fmt.Sprintf("rows %d and %d are out of order", n, n+1)
	}
	for _, pair := range v.props.Equal {
		if a, b := v.position(pair[0]), v.position(pair[1]); a >= 0 && b >= 0 && types.Compare(row[a], row[b]) != 0 {
			return fmt.Sprintf("columns %q and %q differ", v.cols[a].Name, v.cols[b].Name)
		}
	}
	for i := 0; violation == "" && i < len(v.rows); i++ {
		violation = v.checkPair(v.rows[i], row)
	}
	return violation
}

// position returns the index of a column in a row, or -1.
func (v *verifier) position(id scalar.Col) int {
	return slices.IndexFunc(v.cols, func(c plan.Col) bool { return c.ID == id })
}

// inOrder reports whether row a may precede row b.
func (v *verifier) inOrder(a, b []types.Datum) bool {
	for _, o := range v.order {
		i := v.position(o.Col)
		if (a[i] == nil) != (b[i] == nil) {
			return (b[i] == nil) == o.NullsLast
		}
		if c := o.Compare(a[i], b[i]); c != 0 {
			return (c > 0) == o.Desc
		}
	}
	return true
}

// checkPair checks keys, constants and functional dependencies.
func (v *verifier) checkPair(a, b []types.Datum) string {
	var agree ColSet
	for i, c := range v.cols {
		if types.Compare(a[i], b[i]) == 0 {
			agree.Add(c.ID)
		}
	}
	if slices.ContainsFunc(v.allowed, agree.Equal) {
		return ""
	}
	if v.props.IsKey(agree) {
		return fmt.Sprintf("two rows have the same key %s", agree)
	}
	if differ := v.props.Closure(agree).Intersect(v.all).Minus(agree); !differ.Empty() {
		return fmt.Sprintf("two rows agree on %s but differ in %s", agree, differ)
	}
	v.allowed = append(v.allowed, agree)
	return ""
}
