package tables

import (
	"cmp"
	"fmt"
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/constraints"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/indexes"
	"simulacrum/db/sql/schema/internal/sqltext"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/schema/internal/views"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// CreateView runs CREATE VIEW and CREATE MATERIALIZED VIEW. OR REPLACE replaces only a view in the
// schema where it would create one, and not one that the search path finds elsewhere.
func CreateView(e *ddl.Statement, s *tree.CreateView) error {
	if s.Temporary {
		n, err := e.TemporaryName(s.Name)
		if err != nil {
			return err
		}
		own := *s
		own.Name = n
		s = &own
	}
	var replaced *catalog.Table
	if s.Replace {
		if t, err := e.Catalog.Table(e.Catalog.InCreationSchema(s.Name)); err == nil && t.Kind != catalog.VirtualKind {
			if t.Kind != catalog.ViewKind {
				return sqlstate.New(sqlstate.WrongObjectType, "%q is not a view", s.Name.Table)
			}
			if err := e.Catalog.CheckAlter(t); err != nil {
				return err
			}
			if replaced, err = e.ModifyTable(t); err != nil {
				return err
			}
		}
	}
	kind := catalog.ViewKind
	if s.Materialized {
		kind = catalog.MaterializedViewKind
	}
	t := replaced
	if t == nil {
		var err error
		t, err = e.NewTable(s.Name, s.IfNotExists, kind)
		if err != nil || t == nil {
			return err
		}
		t.Temporary = s.Temporary
	}
	names, cols, uses, err := e.Runner.Describe(s.Query)
	if err != nil {
		return err
	}
	if len(s.Columns) > len(names) {
		return sqlstate.New(sqlstate.SyntaxError, "CREATE VIEW specifies %d column names, but data source has %d columns", len(s.Columns), len(names))
	}
	copy(names, s.Columns)
	if err := cmp.Or(e.Catalog.CheckTypeUsage(cols...), setViewColumns(t, names, cols)); err != nil {
		return err
	}
	if t.View, err = views.NewQuery(e, s.Query, uses); err != nil {
		return err
	}
	t.View.NamesColumns = len(s.Columns) > 0
	if !s.Materialized {
		if err := views.SetOptions(e, t, s.Options, false); err != nil {
			return err
		}
		return e.SaveTable(t)
	}
	if err := constraints.CreatePrimaryKey(e, t, nil); err != nil {
		return err
	}
	if err := e.SaveTable(t); err != nil {
		return err
	}
	return fillView(e, t, s.NoData)
}

// setViewColumns replaces the columns of a view. Existing ones keep their defaults and comments.
func setViewColumns(t *catalog.Table, names []string, cols []*types.Type) error {
	old := t.Columns
	t.Columns = nil
	t.NextColumn = 1
	for i, n := range names {
		if t.ColumnNamed(n) != nil {
			return sqlstate.New(sqlstate.DuplicateColumn, "column %q specified more than once", n)
		}
		t.Columns = append(t.Columns, catalog.Column{ID: t.NextColumn, Name: n, Type: cols[i], State: catalog.Public})
		t.NextColumn++
	}
	// OR REPLACE may only append columns, because other views may read the existing ones.
	for i, c := range old {
		if i >= len(t.Columns) || t.Columns[i].Name != c.Name || !types.Equivalent(t.Columns[i].Type, c.Type) {
			return sqlstate.New(sqlstate.InvalidTableDefinition, "cannot drop columns from view")
		}
		t.Columns[i].Default = c.Default
		t.Columns[i].Comment = c.Comment
	}
	return nil
}

// RefreshView computes a materialized view again, into new indexes.
func RefreshView(e *ddl.Statement, s *tree.Refresh) error {
	old, err := e.Catalog.Table(s.Name)
	if err != nil {
		return err
	}
	if old.Kind != catalog.MaterializedViewKind {
		return sqlstate.New(sqlstate.FeatureNotSupported, "%q is not a materialized view", old.Name)
	}
	if err := e.Catalog.CheckOwner(&old.Header, "materialized view"); err != nil {
		return err
	}
	if s.Concurrently && e.Session.Postgres {
		if err := checkConcurrentRefresh(e, old, s); err != nil {
			return err
		}
	}
	t, err := e.ModifyTable(old)
	if err != nil {
		return err
	}
	indexes.Truncate(e, t)
	return fillView(e, t, s.NoData)
}

// checkConcurrentRefresh refuses what PostgreSQL refuses, which matches old and new rows by a unique
// index. A migration that forgets the index would otherwise fail only in production.
func checkConcurrentRefresh(e *ddl.Statement, t *catalog.Table, s *tree.Refresh) error {
	identifiesRows := func(x *catalog.Index) bool {
		isExpression := func(c catalog.IndexColumn) bool { return t.Column(c.Column).Hidden }
		return x.Unique && x.State == catalog.Public && x.Predicate == "" && !slices.ContainsFunc(x.Named(), isExpression)
	}
	switch {
	case t.View.Unpopulated:
		return sqlstate.New(sqlstate.FeatureNotSupported, "CONCURRENTLY cannot be used when the materialized view is not populated")
	case s.NoData:
		return sqlstate.New(sqlstate.SyntaxError, "CONCURRENTLY and WITH NO DATA options cannot be used together")
	case !slices.ContainsFunc(tabledesc.DeclaredIndexes(t), identifiesRows):
		return sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "cannot refresh materialized view %q concurrently", e.Catalog.FullName(t).Schema+"."+t.Name).
			WithHint("Create a unique index with no WHERE clause on one or more columns of the materialized view.")
	}
	return nil
}

// fillView computes a materialized view, or with noData marks it as unpopulated.
func fillView(e *ddl.Statement, t *catalog.Table, noData bool) error {
	t.View.Unpopulated = noData
	if noData {
		return e.SaveTable(t)
	}
	var names []string
	for _, c := range t.Columns {
		if !c.Hidden {
			names = append(names, c.Name)
		}
	}
	view := *t
	view.Kind = catalog.TableKind // so that it can be written
	view.Grants = nil             // also by an owner who has given up INSERT
	if err := e.Preview(&view); err != nil {
		return err
	}
	if err := insertAsOwner(e, t, sqltext.QuoteNames(names), t.View.Query); err != nil {
		return err
	}
	return e.SaveTable(t)
}

// insertAsOwner fills a table from a query that its owner wrote. Policies and functions see the owner
// as the current user, even if another user runs the statement.
func insertAsOwner(e *ddl.Statement, t *catalog.Table, columns, query string) error {
	if columns != "" { // a table may have none
		columns = "(" + columns + ")"
	}
	insert := fmt.Sprintf("INSERT INTO [%d AS t] %s %s", t.ID, columns, query)
	return ddl.RunnerAs(e.Runner, t.Owner).Run(insert, nil)
}
