package sqltext

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// Walk calls f with every node of a tree that is a pointer to a struct.
func Walk(v reflect.Value, f func(node any)) {
	switch v.Kind() {
	case reflect.Interface, reflect.Pointer:
		if v.IsNil() {
			return
		}
		if v.Kind() == reflect.Pointer && v.Elem().Kind() == reflect.Struct {
			f(v.Interface())
		}
		Walk(v.Elem(), f)
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Type().Field(i).IsExported() {
				Walk(v.Field(i), f)
			}
		}
	case reflect.Slice:
		for i := range v.Len() {
			Walk(v.Index(i), f)
		}
	}
}

// ColumnNames returns the columns that an expression names, each once.
func ColumnNames(e tree.Expr) []string {
	var out []string
	Walk(reflect.ValueOf(e), func(n any) {
		if c, ok := n.(*tree.ColumnRef); ok && !slices.Contains(out, c.Parts[len(c.Parts)-1]) {
			out = append(out, c.Parts[len(c.Parts)-1])
		}
	})
	return out
}

// ColumnsOf is ColumnNames of an expression that a descriptor keeps.
func ColumnsOf(text string) []string {
	if text == "" {
		return nil
	}
	x, err := parser.ParseExpr(text)
	if err != nil {
		return nil
	}
	return ColumnNames(x)
}

// RenameColumn returns a stored expression after a column's name has changed.
func RenameColumn(text, from, to string) string {
	if text == "" {
		return ""
	}
	x, err := parser.ParseExpr(text)
	if err != nil {
		return text
	}
	Walk(reflect.ValueOf(&x), func(n any) {
		if c, ok := n.(*tree.ColumnRef); ok && c.Parts[len(c.Parts)-1] == from {
			c.Parts[len(c.Parts)-1] = to
		}
	})
	return tree.String(x)
}

// Calls reports whether an expression calls one of the functions.
func Calls(text string, functions ...string) bool {
	x, err := parser.ParseExpr(text)
	found := false
	if err == nil {
		Walk(reflect.ValueOf(x), func(n any) {
			if f, ok := n.(*tree.Func); ok && slices.Contains(functions, f.Name[len(f.Name)-1]) {
				found = true
			}
		})
	}
	return found
}

// ParseSelect parses a text that must be a single query.
func ParseSelect(sql string) (*tree.Select, error) {
	all, err := parser.Parse(sql)
	if err != nil {
		return nil, err
	}
	if len(all) == 1 {
		if s, ok := all[0].Tree.(*tree.Select); ok {
			return s, nil
		}
	}
	return nil, sqlstate.New(sqlstate.Internal, "%q is no query", sql)
}

// ComputedUser describes a declared column that is computed from the named one, or returns "".
func ComputedUser(t *catalog.Table, name string) string {
	for _, c := range t.Columns {
		if c.Name != name && !(c.Hidden && c.Virtual) && !c.IsShard() && slices.Contains(ColumnsOf(c.Computed), name) {
			return "column " + c.Name
		}
	}
	return ""
}

// NamesIn returns the names in a query that may be those of columns, and "*" if it uses columns without naming them.
func NamesIn(q *tree.Select) []string {
	var out []string
	Walk(reflect.ValueOf(q), func(n any) {
		switch n := n.(type) {
		case *tree.ColumnRef:
			out = append(out, n.Parts...)
		case *tree.Field:
			out = append(out, n.Name)
		case *tree.Star:
			out = append(out, "*")
		case *tree.JoinExpr:
			out = append(out, n.Using...)
			if n.Natural {
				out = append(out, "*")
			}
		case *tree.TableRef:
			if n.ColumnIDs != nil || n.Alias.Columns != nil { // by position
				out = append(out, "*")
			}
		}
	})
	return out
}

// Storable returns an error if an expression has a part that needs a query around it: a column, a
// subquery, an aggregate or a window function. It allows parameters.
func Storable(x tree.Expr, where string) error { return checkWithoutQuery(x, where, false) }

// CheckStorable returns an error if an expression cannot be stored in a descriptor, as with a
// subquery or a parameter. where names the clause, and columns says whether it may name columns.
func CheckStorable(x tree.Expr, where string, columns bool) error {
	err := checkWithoutQuery(x, where, columns)
	Walk(reflect.ValueOf(x), func(n any) {
		if p, ok := n.(*tree.Param); ok && err == nil {
			err = sqlstate.New(sqlstate.UndefinedParameter, "parameters are not allowed in %s", where).At(p.Position())
		}
	})
	return err
}

// checkWithoutQuery returns an error for a subquery, an aggregate or a window function, and for a column
// unless columns is set.
func checkWithoutQuery(x tree.Expr, where string, columns bool) error {
	var err *sqlstate.Error
	fail := func(code sqlstate.Code, format string, at int) {
		if err == nil {
			err = sqlstate.New(code, format, where).At(at)
		}
	}
	Walk(reflect.ValueOf(x), func(n any) {
		switch n := n.(type) {
		case *tree.Subquery, *tree.Select:
			fail(sqlstate.InvalidColumnReference, "variable sub-expressions are not allowed in %s", 0)
		case *tree.ColumnRef:
			if !columns {
				fail(sqlstate.InvalidColumnReference, "variable sub-expressions are not allowed in %s", n.Position())
			}
		case *tree.Func:
			switch name := n.Name[len(n.Name)-1]; {
			case n.Over != nil:
				fail(sqlstate.WindowingError, "window functions are not allowed in %s", n.Position())
			case len(builtins.Aggregates(name)) > 0 && len(builtins.Functions(name)) == 0:
				fail(sqlstate.GroupingError, "aggregate functions are not allowed in %s", n.Position())
			}
		}
	})
	if err == nil {
		return nil
	}
	return err
}

// QuoteNames returns the names as a comma-separated list of SQL identifiers.
func QuoteNames(names []string) string {
	var out []string
	for _, n := range names {
		out = append(out, tree.Quote(n))
	}
	return strings.Join(out, ", ")
}

// IsCall reports whether an expression is a call of a function and nothing else: those that are
// volatile never give NULL.
func IsCall(text string) bool {
	x, err := parser.ParseExpr(tree.Unmarked(text))
	_, call := x.(*tree.Func)
	return err == nil && call
}

// AssignmentCast returns an expression as a value of a column's type.
func AssignmentCast(x string, t *types.Type) string {
	return fmt.Sprintf("crdb_internal.assignment_cast(%s, NULL::%s)", x, typeText(t))
}

// typeText returns a name for a type that an internal statement can use whatever the search path.
func typeText(t *types.Type) string {
	if n := build.TypeReference(t); n != nil {
		return tree.String(n)
	}
	return t.SQL()
}

// ParseStored parses a stored expression, view query or standard body. It returns nil if it cannot.
func ParseStored(text string) tree.Node {
	if x, err := parser.ParseExpr(text); err == nil {
		return x
	}
	if q, err := ParseSelect(text); err == nil {
		return q
	}
	if body, err := parser.ParseStandardBody(text); err == nil {
		return body
	}
	return nil
}

// TableNamesIn returns the names of the tables that a statement reads or writes.
func TableNamesIn(root tree.Node) (names []*tree.TableName) {
	tree.Walk(root, func(n tree.Node) {
		switch n := n.(type) {
		case *tree.TableRef:
			names = append(names, &n.Name)
		case *tree.Insert:
			names = append(names, &n.Table)
		case *tree.Update:
			names = append(names, &n.Table.Name)
		case *tree.Delete:
			names = append(names, &n.Table.Name)
		}
	})
	return names
}

// Same reports whether two stored expressions are equal. One without a dialect equals one of any, since
// older builds have not recorded it.
func Same(a, b string) bool { return a == b || tree.Unmarked(a) == b || a == tree.Unmarked(b) }
