package validate

import (
	"fmt"
	"slices"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/sqltext"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// DescribeExpr returns the type of an expression and the descriptors that it uses.
func DescribeExpr(e *ddl.Statement, x tree.Expr) (*types.Type, []catalog.ID, error) {
	_, cols, uses, err := e.Runner.Describe(&tree.Select{Body: &tree.SelectCore{Items: []tree.SelectItem{{X: x}}}})
	if err != nil {
		return nil, nil, err
	}
	return cols[0], uses, nil
}

// DefaultType fails if the default of a parameter or domain cannot be assigned to its type.
func DefaultType(e *ddl.Statement, x tree.Expr, want *types.Type) error {
	switch x.(type) {
	case *tree.StrLit, *tree.NullLit: // of unknown type
		if want.Family == types.AnyFamily {
			return nil
		}
		x = &tree.Func{Name: []string{"coalesce"}, Args: []tree.Expr{&tree.Value{Type: want}, x}}
	}
	t, _, err := DescribeExpr(e, x)
	if err == nil && !builtins.CastAllowed(t, want, types.Assignment) {
		err = sqlstate.New(sqlstate.DatatypeMismatch, "argument of DEFAULT must be type %s, not type %s", want, t).At(x.Position())
	}
	return err
}

// Expressions returns an error if a default, computed column, check or index predicate of t does
// not compile, or if a generated column reads the whole row. It previews t.
func Expressions(e *ddl.Statement, t *catalog.Table) error {
	if err := checkNoWholeRow(t); err != nil {
		return err
	}
	if err := e.Preview(t); err != nil {
		return err
	}
	for i := range t.Columns { // an INSERT does not compile the virtual columns that no index has
		if c := &t.Columns[i]; c.Virtual && c.State == catalog.Public {
			if err := e.Runner.Prepare(fmt.Sprintf("SELECT %s FROM [%d AS t]", tree.Quote(c.Name), t.ID)); err != nil {
				return err
			}
		}
	}
	// Planning an INSERT compiles all other stored expressions.
	return e.Runner.Prepare(fmt.Sprintf("INSERT INTO [%d AS t] DEFAULT VALUES", t.ID))
}

// checkNoWholeRow refuses a generated column that reads the whole row, since that includes the
// column itself. The hidden column of an index expression may, because it is no part of the row.
func checkNoWholeRow(t *catalog.Table) error {
	if t.ColumnNamed(t.Name) != nil {
		return nil
	}
	for _, c := range t.Columns {
		if !c.Hidden && slices.Contains(sqltext.ColumnsOf(c.Computed), t.Name) {
			return tabledesc.InvalidObject("cannot use whole-row variable in the generation expression of column %q", c.Name)
		}
	}
	return nil
}
