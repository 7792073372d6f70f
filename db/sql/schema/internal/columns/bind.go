package columns

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/sqltext"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/tree"
)

// bindValue returns the stored text of a column's default, or of its ON UPDATE.
func bindValue(e *ddl.Statement, t *catalog.Table, c *catalog.Column, x tree.Expr, isDefault bool) string {
	return e.Bind(build.Site{Table: t, Want: c.Type, RecordsSequences: isDefault}, x)
}

// BindComputed binds the expression of a new column, if that is computed.
func BindComputed(e *ddl.Statement, t *catalog.Table, c *catalog.Column) error {
	if c.IsShard() {
		return nil
	}
	return rebind(&c.Computed, func(x tree.Expr) (string, error) {
		return e.BindImmutable(build.Site{Table: t, Want: c.Type}, x, "generation expression")
	})
}

// rebind replaces a stored text, unless it is empty.
func rebind(text *string, bind func(tree.Expr) (string, error)) error {
	if *text == "" {
		return nil
	}
	x, err := parser.ParseExpr(*text)
	if err == nil {
		*text, err = bind(x)
	}
	return err
}

// storesResultsOf reports whether an index or a stored column keeps the results of an expression over a column.
func storesResultsOf(t *catalog.Table, c *catalog.Column) bool {
	return slices.ContainsFunc(tabledesc.ComputedFrom(t, c.Name), func(o *catalog.Column) bool { return !o.IsShard() }) ||
		slices.ContainsFunc(t.Indexes, func(x catalog.Index) bool { return slices.Contains(sqltext.ColumnsOf(x.Predicate), c.Name) })
}

// rebindUsers binds the expressions that use a column again, after its type has changed. They now call
// other functions, which may be neither immutable nor the same in both dialects.
func rebindUsers(e *ddl.Statement, t *catalog.Table, c *catalog.Column) error {
	var first error
	apply := func(text *string, bind func(tree.Expr) (string, error)) {
		if first == nil && slices.Contains(sqltext.ColumnsOf(*text), c.Name) {
			first = rebind(text, bind)
		}
	}
	site := build.Site{Table: t}
	predicate := func(x tree.Expr) (string, error) { return e.BindImmutable(site, x, "index predicate") }
	for i := range t.Checks {
		apply(&t.Checks[i].Expr, func(x tree.Expr) (string, error) { return e.Bind(site, x), nil })
	}
	for i := range t.Indexes {
		apply(&t.Indexes[i].Predicate, predicate)
	}
	for i := range t.Uniques {
		apply(&t.Uniques[i].Predicate, predicate)
	}
	for i := range t.Columns {
		switch o := &t.Columns[i]; {
		case o.IsShard():
		case o.Hidden && o.Virtual:
			apply(&o.Computed, func(x tree.Expr) (string, error) {
				if typ := (build.Site{Catalog: e.Catalog, Table: t}).TypeOf(x, e.Session.Postgres); typ != nil {
					o.Type = typ
				}
				return e.BindImmutable(site, x, "index expression")
			})
		default:
			apply(&o.Computed, func(x tree.Expr) (string, error) {
				return e.BindImmutable(build.Site{Table: t, Want: o.Type}, x, "generation expression")
			})
		}
	}
	return first
}
