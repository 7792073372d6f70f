package build

import (
	"strconv"

	"simulacrum/db/sql/tree"
)

func itoa(n int) string { return strconv.Itoa(n) }

// figureName is what PostgreSQL calls a column whose expression has no name.
func figureName(e tree.Expr) string {
	if n, _ := naming(e); n != "" {
		return n
	}
	return "?column?"
}

// IndexColumnName returns the name by which an indexed expression appears in the name of its index.
func IndexColumnName(e tree.Expr) string {
	if n, _ := naming(e); n != "" {
		return n
	}
	return "expr"
}

// IsSystemColumn reports whether PostgreSQL has a column of this name in every table.
func IsSystemColumn(name string) bool {
	switch name {
	case "tableoid", "ctid", "xmin", "xmax", "cmin", "cmax":
		return true
	}
	return false
}

// naming returns a name and how strong it is: a cast gives its type's name only if nothing inside has a better one.
func naming(e tree.Expr) (string, int) {
	switch e := e.(type) {
	case *tree.ColumnRef:
		return e.Parts[len(e.Parts)-1], 2
	case *tree.Field:
		return e.Name, 2
	case *tree.Subscript:
		return naming(e.X)
	case *tree.Func:
		return e.Name[len(e.Name)-1], 2
	case *tree.Cast:
		if n, strength := naming(e.X); strength > 1 {
			return n, strength
		}
		name := e.Type.Name[len(e.Type.Name)-1]
		if name == `"char"` { // the tree keeps the quotes to distinguish it from CHAR(n)
			name = "char"
		}
		return name, 1
	case *tree.Annotate:
		return naming(&tree.Cast{X: e.X, Type: e.Type})
	case *tree.Collate:
		return naming(e.X)
	case *tree.InDialect:
		return naming(e.X)
	case *tree.Case:
		if e.Else != nil {
			if n, strength := naming(e.Else); strength > 1 {
				return n, strength
			}
		}
		return "case", 1
	case *tree.ArrayLit:
		return "array", 2
	case *tree.Row:
		return "row", 2
	case *tree.BoolLit:
		return "bool", 1
	case *tree.Subquery:
		switch e.Kind {
		case tree.ExistsSubquery:
			return "exists", 2
		case tree.ArraySubquery:
			return "array", 2
		}
		return subqueryName(e.Query)
	}
	return "", 0
}

// subqueryName is the name of a query's only column.
func subqueryName(s *tree.Select) (string, int) {
	switch c := s.Body.(type) {
	case *tree.SelectCore:
		if len(c.Items) != 1 {
			return "", 0
		}
		if c.Items[0].As != "" {
			return c.Items[0].As, 2
		}
		return naming(c.Items[0].X)
	case *tree.Select:
		return subqueryName(c)
	case *tree.SetOp:
		return subqueryName(c.Left)
	case *tree.Values:
		return "column1", 2
	}
	return "", 0
}
