package schema

import (
	"reflect"
	"slices"
	"strings"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// walk calls f with every node of a tree that is a pointer to a struct.
func walk(v reflect.Value, f func(node any)) {
	switch v.Kind() {
	case reflect.Interface, reflect.Pointer:
		if v.IsNil() {
			return
		}
		if v.Kind() == reflect.Pointer && v.Elem().Kind() == reflect.Struct {
			f(v.Interface())
		}
		walk(v.Elem(), f)
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Type().Field(i).IsExported() {
				walk(v.Field(i), f)
			}
		}
	case reflect.Slice:
		for i := range v.Len() {
			walk(v.Index(i), f)
		}
	}
}

// columnNames are the columns that an expression names, each once.
func columnNames(e tree.Expr) []string {
	var out []string
	walk(reflect.ValueOf(e), func(n any) {
		if c, ok := n.(*tree.ColumnRef); ok && !slices.Contains(out, c.Parts[len(c.Parts)-1]) {
			out = append(out, c.Parts[len(c.Parts)-1])
		}
	})
	return out
}

// columnsOf is columnNames of an expression that a descriptor keeps.
func columnsOf(text string) []string {
	if text == "" {
		return nil
	}
	x, err := parser.ParseExpr(text)
	if err != nil {
		return nil
	}
	return columnNames(x)
}

// renamed is a stored expression after a column's name has changed.
func renamed(text, from, to string) string {
	if text == "" {
		return ""
	}
	x, err := parser.ParseExpr(text)
	if err != nil {
		return text
	}
	walk(reflect.ValueOf(&x), func(n any) {
		if c, ok := n.(*tree.ColumnRef); ok && c.Parts[len(c.Parts)-1] == from {
			c.Parts[len(c.Parts)-1] = to
		}
	})
	return tree.String(x)
}

// calls reports whether an expression calls one of the functions.
func calls(text string, functions ...string) bool {
	x, err := parser.ParseExpr(text)
	found := false
	if err == nil {
		walk(reflect.ValueOf(x), func(n any) {
			if f, ok := n.(*tree.Func); ok && slices.Contains(functions, f.Name[len(f.Name)-1]) {
				found = true
			}
		})
	}
	return found
}

// sequenceLiterals returns the names that an expression passes to nextval and its relatives.
func sequenceLiterals(x tree.Expr) []*tree.StrLit {
	var out []*tree.StrLit
	walk(reflect.ValueOf(x), func(n any) {
		f, ok := n.(*tree.Func)
		if !ok || len(f.Args) == 0 || !strings.HasSuffix(f.Name[len(f.Name)-1], "val") {
			return
		}
		arg := f.Args[0]
		if c, ok := arg.(*tree.Cast); ok {
			arg = c.X
		}
		if s, ok := arg.(*tree.StrLit); ok {
			out = append(out, s)
		}
	})
	return out
}

func parseSelect(sql string) (*tree.Select, error) {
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

// uses reports whether a column is named by anything that the table's descriptor keeps beside the column itself.
func uses(t *catalog.Table, name string) string {
	for _, c := range t.Columns {
		if c.Name != name && !(c.Hidden && c.Virtual) && !c.IsShard() && slices.Contains(columnsOf(c.Computed), name) {
			return "column " + c.Name
		}
	}
	return ""
}

// namesIn returns the names in a query that may be those of columns, and "*" if it uses columns without naming them.
func namesIn(q *tree.Select) []string {
	var out []string
	walk(reflect.ValueOf(q), func(n any) {
		switch n := n.(type) {
		case *tree.ColumnRef:
			out = append(out, n.Parts...)
		case *tree.Field:
			out = append(out, n.Name)
		case *tree.Star:
			out = append(out, "*")
		case *tree.JoinExpr:
			if out = append(out, n.Using...); n.Natural {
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

// qualify gives the tables of a query their full names, since a view means the same to every session.
func (c *Catalog) qualify(q *tree.Select) {
	ctes := map[string]bool{}
	walk(reflect.ValueOf(q), func(n any) {
		if w, ok := n.(*tree.CTE); ok {
			ctes[w.Name] = true
		}
	})
	walk(reflect.ValueOf(q), func(n any) {
		r, ok := n.(*tree.TableRef)
		if !ok || r.Name.ID != 0 || r.Name.Schema == "" && ctes[r.Name.Table] {
			return
		}
		if t, err := c.Table(r.Name); err == nil {
			if r.Alias.Name == "" {
				r.Alias.Name = t.Name
			}
			full := c.FullName(t)
			r.Name.Catalog, r.Name.Schema = full.Catalog, full.Schema
		}
	})
}

// WithoutDatabase returns the query of a view with the database removed from the names of its
// tables, so that a dump can be restored into another database.
func WithoutDatabase(query, database string) string {
	q, err := parseSelect(query)
	if err != nil {
		return query
	}
	walk(reflect.ValueOf(q), func(n any) {
		if r, ok := n.(*tree.TableRef); ok && r.Name.Catalog == database {
			r.Name.Catalog = ""
		}
	})
	return tree.String(q)
}

// dequalify removes the table's name from the columns of an expression for its descriptor. It fails for
// another table, and for a column that a job is adding or dropping: writes can see that column, so
// compiling the expression would not notice.
func (e *Editor) dequalify(t *catalog.Table, x tree.Expr) error {
	var err error
	walk(reflect.ValueOf(x), func(n any) {
		c, ok := n.(*tree.ColumnRef)
		if !ok || len(c.Parts) == 1 || err != nil {
			return
		}
		full := e.FullName(t)
		own := []string{full.Catalog, full.Schema, t.Name}
		given := c.Parts[:len(c.Parts)-1]
		if len(given) == 2 && given[0] == full.Catalog { // CockroachDB's older database.table
			given = []string{full.Catalog, full.Schema, given[1]}
		}
		if len(given) > len(own) || !slices.Equal(own[len(own)-len(given):], given) {
			err = sqlstate.New(sqlstate.UndefinedTable, "missing FROM-clause entry for table %q", given[len(given)-1]).At(c.Position())
			return
		}
		c.Parts = c.Parts[len(c.Parts)-1:]
	})
	for _, name := range columnNames(x) {
		inFlux := func(c catalog.Column) bool { return c.Name == name && c.State != catalog.Public }
		if err == nil && t.ColumnNamed(name) == nil && slices.ContainsFunc(t.Columns, inFlux) {
			err = sqlstate.New(sqlstate.UndefinedColumn, "column %q does not exist", name)
		}
	}
	return err
}

// Storable fails if an expression has a part that needs a query around it: a column, a subquery, an aggregate or a window function.
func Storable(x tree.Expr, where string) error { return storable(x, where, false) }

// storable fails if an expression that a descriptor is to keep has a part that makes no sense there. columns says whether it may name columns.
func storable(x tree.Expr, where string, columns bool) error {
	var err *sqlstate.Error
	fail := func(code sqlstate.Code, format string, at int) {
		if err == nil {
			err = sqlstate.New(code, format, where).At(at)
		}
	}
	walk(reflect.ValueOf(x), func(n any) {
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
			case (where == "computed column" || strings.HasPrefix(where, "index")) && impure(n):
				fail(sqlstate.InvalidTableDefinition, "impure functions are not allowed in %s", n.Position())
			}
		}
	})
	if err == nil {
		return nil
	}
	return err
}

// impure reports that a call gives another value for the same row at another time: what was stored of it would be wrong then.
func impure(f *tree.Func) bool {
	all := builtins.Functions(f.Name[len(f.Name)-1])
	return len(all) > 0 && !slices.ContainsFunc(all, func(o *scalar.Overload) bool {
		return o.Volatility == scalar.Immutable || o.Volatility == scalar.Stable && len(f.Args) > 0
	})
}
