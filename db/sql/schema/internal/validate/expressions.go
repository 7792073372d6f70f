package validate

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/schema/internal/ddl"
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
	return cols[0].WithoutDomain(), uses, nil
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
	if err := checkNoWholeRow(e, t); err != nil {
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

// OnUpdate returns an error if an ON UPDATE expression of t does not compile. If there is one, it
// previews t.
func OnUpdate(e *ddl.Statement, t *catalog.Table) error {
	if !slices.ContainsFunc(t.Columns, func(c catalog.Column) bool { return c.OnUpdate != "" }) {
		return nil
	}
	// Such an expression follows the rules of a default, so it is checked in the place of one.
	asDefaults := *t
	asDefaults.Columns = slices.Clone(t.Columns)
	for i, c := range t.Columns {
		asDefaults.Columns[i].Default = cmp.Or(c.OnUpdate, c.Default)
	}
	if err := Expressions(e, &asDefaults); err != nil {
		return err
	}
	return e.Preview(t)
}

// Predicate returns an error if the condition of a partial index or unique constraint of t does not
// compile. It previews t, unless there is no condition. A job cannot be left to find the error: it
// runs no query on an empty table, and every later write would fail.
func Predicate(e *ddl.Statement, t *catalog.Table, condition string) error {
	if condition == "" {
		return nil
	}
	if err := e.Preview(t); err != nil {
		return err
	}
	err := e.Runner.Prepare(fmt.Sprintf("SELECT 1 FROM [%d AS %s] WHERE %s", t.ID, tree.Quote(t.Name), condition))
	if sqlErr, ok := errors.AsType[*sqlstate.Error](err); ok {
		sqlErr.Position = 0 // it refers to the generated query
	}
	return err
}

// checkNoWholeRow refuses a generated column that reads the whole row, since that includes the
// column itself. The hidden column of an index expression may, because it is no part of the row.
func checkNoWholeRow(e *ddl.Statement, t *catalog.Table) error {
	for _, c := range t.Columns {
		if !c.Hidden && c.Computed != "" && readsWholeRow(t, c.Computed, e.Session.Postgres) {
			return tabledesc.InvalidObject("cannot use whole-row variable in the generation expression of column %q", c.Name)
		}
	}
	return nil
}

// readsWholeRow reports whether a stored expression of t names the table's row, as t or t.*. Selecting
// one field of it counts only if withFields is set.
func readsWholeRow(t *catalog.Table, text string, withFields bool) (found bool) {
	x, err := parser.ParseExpr(text)
	if err != nil {
		return false // compiling the expression reports it
	}
	var selectedFrom tree.Node
	tree.Walk(x, func(n tree.Node) {
		switch n := n.(type) {
		case *tree.Field:
			if !withFields {
				selectedFrom = n.X
			}
		case *tree.ColumnRef:
			found = found || n != selectedFrom && n.Parts[len(n.Parts)-1] == t.Name && t.ColumnNamed(t.Name) == nil
		case *tree.Star:
			found = found || n != selectedFrom && n.X == nil
		}
	})
	return found
}
