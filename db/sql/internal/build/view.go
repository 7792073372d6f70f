package build

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// view builds the query of a view.
func (b *Builder) view(t *catalog.Table, e *tree.TableRef, clauses []*tree.Locking) *query {
	if len(b.views) > 100 {
		b.failf(e.Position(), sqlstate.InvalidObjectDefinition, "infinite recursion detected in the query of view %q", t.Name)
		return b.nothing()
	}
	stmts, err := parser.Parse(t.View.Query)
	if err != nil || len(stmts) != 1 {
		b.failf(e.Position(), sqlstate.Internal, "the query of view %q cannot be read: %v", t.Name, err)
		return b.nothing()
	}
	s, ok := stmts[0].Tree.(*tree.Select)
	if !ok {
		b.failf(e.Position(), sqlstate.Internal, "view %q is no query", t.Name)
		return b.nothing()
	}
	b.addDatabase(s, t)
	leave := b.enterStored(t.View, roleOf(t))
	q := b.lockedItem(s, clauses, nil)
	leave()
	q = &query{rel: q.rel, cols: visible(q.cols), order: q.order}
	if t.View.Barrier {
		q.rel = b.f.Barrier(q.rel)
	}
	names := slices.DeleteFunc(slices.Clone(t.Columns), func(c catalog.Column) bool { return c.Hidden || c.State != catalog.Public })
	full := b.cat.FullName(t)
	if known := b.knownColumns(t); known != 0 { // CREATE OR REPLACE has added the others
		q.cols = q.cols[:min(len(q.cols), int(known)-1)]
	}
	for i := range q.cols {
		if i < len(names) {
			q.cols[i].name = names[i].Name
		}
		q.cols[i].table, q.cols[i].schema, q.cols[i].database = t.Name, full.Schema, full.Catalog
	}
	return q
}

// unpopulatedRef builds a materialized view without data. It fails only when it runs, because other
// views may be defined on it.
func (b *Builder) unpopulatedRef(t *catalog.Table, _ *tree.TableRef, _ []*tree.Locking) *query {
	_, q := b.scan(t)
	rows := plan.SetFunc{Func: &scalar.SetFunc{Name: "unpopulated", Volatile: true,
		Start: func(*scalar.Context, []types.Datum) (func() ([]types.Datum, error), error) {
			return nil, sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "materialized view %q has not been populated", t.Name).
				WithHint("Use the REFRESH MATERIALIZED VIEW command.")
		}}}
	for _, c := range q.cols {
		rows.Cols = append(rows.Cols, c.id)
	}
	q.rel = b.f.Add(&memo.ProjectSet{Input: b.f.Add(&memo.Values{Rows: [][]scalar.Expr{{}}}), Funcs: []plan.SetFunc{rows}})
	return q
}

// knownColumns is the first ID of a table's columns that the view being built does not know of; 0 if all columns count.
func (b *Builder) knownColumns(t *catalog.Table) catalog.ColumnID {
	if len(b.views) == 0 {
		return 0
	}
	return b.views[len(b.views)-1].Known[t.ID]
}

// byNumbers keeps the columns that [53(1, 2) AS t] lists.
func (b *Builder) byNumbers(q *query, e *tree.TableRef) *query {
	if e.ColumnIDs == nil {
		return q
	}
	out := &query{rel: q.rel}
	for _, id := range e.ColumnIDs {
		at := slices.IndexFunc(q.cols, func(c column) bool { return int64(b.m.Col(c.id).Column) == id })
		if at < 0 {
			b.failf(e.Position(), sqlstate.UndefinedColumn, "column [%d] does not exist", id)
			return b.nothing()
		}
		out.cols = append(out.cols, q.cols[at])
	}
	return out
}
