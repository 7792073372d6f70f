package ddl

import (
	"fmt"
	"regexp"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/sqltext"
	"simulacrum/db/sql/tree"
)

var numberedParameter = regexp.MustCompile(`\$(\d+)`)

// isImmutable reports whether an index or a computed column may call a function. PostgreSQL first
// replaces a SQL function that consists of one expression by that expression, so schemas often omit
// IMMUTABLE on those.
func isImmutable(c *lookup.Catalog, r *catalog.Routine) bool {
	if r.Volatility == scalar.Immutable {
		return true
	}
	x := inlinedBody(r)
	if x == nil {
		return false
	}
	params := &catalog.Table{Header: catalog.Header{Name: r.Name}, Kind: catalog.VirtualKind, Database: r.Database}
	for i, p := range r.Inputs() {
		for _, name := range []string{p.Name, fmt.Sprint("crdb_internal_parameter_", i+1)} {
			params.Columns = append(params.Columns, catalog.Column{ID: catalog.ColumnID(len(params.Columns) + 1), Name: name, Type: p.Type, State: catalog.Public})
		}
	}
	x, err := parser.ParseExpr(numberedParameter.ReplaceAllString(tree.String(x), "crdb_internal_parameter_$1"))
	return err == nil && build.IsImmutable(c, params, x)
}

// inlinedBody returns x if the body of a plain SQL function is SELECT x or RETURN x, and otherwise nil.
func inlinedBody(r *catalog.Routine) tree.Expr {
	if r.Language != "sql" || r.Set || r.Definer || r.Config != nil || r.IsPolymorphic() {
		return nil
	}
	if r.Standard {
		if body, ok := sqltext.ParseStored(r.Body).(*tree.Return); ok {
			return body.X
		}
		return nil
	}
	q, err := sqltext.ParseSelect(r.Body)
	if err != nil {
		return nil
	}
	core, ok := q.Body.(*tree.SelectCore)
	if !ok || len(core.Items) != 1 || tree.String(q) != tree.String(&tree.Select{Body: &tree.SelectCore{Items: core.Items}}) {
		return nil
	}
	return core.Items[0].X
}
