package testcat

import (
	"strconv"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/norm"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/tree"
)

// expression returns the hidden column that computes an indexed expression.
func (c *Catalog) expression(t *catalog.Table, x tree.Expr) (catalog.ColumnID, error) {
	text := tree.String(x)
	for _, col := range t.Columns {
		if col.Hidden && col.Virtual && col.Computed == text {
			return col.ID, nil
		}
	}
	m := memo.New(c.Statistics)
	q := &tree.Select{Body: &tree.SelectCore{Items: []tree.SelectItem{{X: x}}, From: []tree.TableExpr{&tree.TableRef{Name: tree.TableName{ID: uint64(t.ID)}}}}}
	root, err := build.New(norm.New(m, norm.Config{}), c, &build.Config{Settings: scalar.DefaultSettings()}).Statement(q)
	if err != nil {
		return 0, err
	}
	name := "crdb_internal_idx_expr"
	for n := 1; t.ColumnNamed(name) != nil; n++ {
		name = "crdb_internal_idx_expr_" + strconv.Itoa(n)
	}
	t.Columns = append(t.Columns, catalog.Column{ID: t.NextColumn, Name: name, Type: m.Col(root.Cols[0]).Type, State: catalog.Public, Hidden: true, Virtual: true, Computed: text})
	t.NextColumn++
	return t.NextColumn - 1, nil
}
