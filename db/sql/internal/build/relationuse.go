package build

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/norm"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/tree"
)

// RelationUse describes what a stored query reads from one table or view in a FROM clause.
type RelationUse struct {
	Ref   *tree.TableRef
	Table *catalog.Table
	// Readers has the nodes that read each column: a *tree.ColumnRef, a *tree.Star or a
	// *tree.JoinExpr. A nil node stands for a reference to the whole row.
	Readers map[catalog.ColumnID][]tree.Node
}

// builderFor returns a builder that resolves the names of a stored query outside of any statement.
func builderFor(cat catalog.Reader, v *catalog.View) *Builder {
	settings := *scalar.DefaultSettings()
	settings.Postgres, settings.IntegerDivision = v.Postgres, v.Postgres
	b := New(norm.New(memo.New(nil), norm.Config{}), cat, &Config{Settings: &settings})
	b.views, b.uses = []*catalog.View{v}, []RelationUse{}
	for _, id := range v.DependsOn { // the search path may have changed
		if u, err := cat.TypeByID(id); err == nil {
			b.noteEnums(u.Type())
		}
	}
	return b
}

// RelationUses resolves the names in q, which is the parsed query of v.
func RelationUses(cat catalog.Reader, v *catalog.View, q *tree.Select) ([]RelationUse, error) {
	b := builderFor(cat, v)
	if b.query(q, nil); b.err != nil {
		return nil, b.err
	}
	return b.uses, nil
}

// DirectDependencies returns the descriptors that q uses itself, and not through views or policies.
func DirectDependencies(cat catalog.Reader, v *catalog.View, q *tree.Select) (ids []catalog.ID, err error) {
	b := builderFor(cat, v)
	if b.query(q, nil); b.err != nil {
		return nil, b.err
	}
	for _, used := range b.versions {
		ids = append(ids, used.ID)
	}
	return ids, nil
}

// trackedRef returns an empty relation with the columns of t, which record their readers in b.uses.
func (b *Builder) trackedRef(t *catalog.Table, e *tree.TableRef) *query {
	at := slices.IndexFunc(b.uses, func(u RelationUse) bool { return u.Ref == e }) // arguments can be built twice
	if at < 0 {
		at, b.uses = len(b.uses), append(b.uses, RelationUse{e, t, map[catalog.ColumnID][]tree.Node{}})
	}
	q, rows, readers := &query{}, &memo.Values{}, b.uses[at].Readers
	for i := range t.Columns {
		c := &t.Columns[i]
		if known := b.knownColumns(t); c.State != catalog.Public || known != 0 && c.ID >= known {
			continue
		}
		col := column{id: b.m.NewTableCol(t, c), name: c.Name, hidden: c.Hidden, onRead: func(by tree.Node) { readers[c.ID] = append(readers[c.ID], by) }}
		q.cols, rows.Cols = append(q.cols, col), append(rows.Cols, col.id)
	}
	q.rel = b.m.Add(rows)
	q.cols = append(q.cols, b.tableOID(&q.rel, t, t.Name)...)
	return b.byNumbers(q, e)
}

// noteRead calls the onRead hooks of columns, and returns them.
func noteRead(by tree.Node, cols ...column) []column {
	for _, c := range cols {
		if c.onRead != nil {
			c.onRead(by)
		}
	}
	return cols
}
