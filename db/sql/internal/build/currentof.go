package build

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// CursorRow identifies the row on which a cursor is positioned.
type CursorRow struct {
	// Keys has the row's primary key when it was fetched, and any that it was given since. It is
	// empty if the statement is only being described.
	Keys [][]types.Datum
	// NewRowID, unless nil, is the value that an UPDATE gives to the table's hidden key.
	NewRowID types.Datum
}

// currentOf builds the condition of WHERE CURRENT OF, which compares the primary key with that of the
// cursor's row.
func (m *mutator) currentOf(e *tree.CurrentOf) {
	b := m.b
	if m.t.Kind == catalog.ViewKind {
		b.failf(e.Position(), sqlstate.FeatureNotSupported, "WHERE CURRENT OF on a view is not supported")
		return
	}
	if m.tree != nil {
		b.fail(sqlstate.New(sqlstate.FeatureNotSupported, "WHERE CURRENT OF is not supported on a table with partitions or children").
			WithHint("Select the row by its key.").At(e.Position()))
		return
	}
	if b.cfg.CursorRow == nil {
		b.failf(e.Position(), sqlstate.InvalidCursorName, "cursor %q does not exist", e.Cursor)
		return
	}
	row, err := b.cfg.CursorRow(e.Cursor, m.t)
	if err != nil {
		b.fail(err)
		return
	}
	columns := m.t.Primary().Columns
	var matches []scalar.Expr
	for _, key := range row.Keys {
		if len(key) != len(columns) {
			b.failf(e.Position(), sqlstate.InvalidCursorState, "the primary key of table %q has changed since cursor %q was declared", m.t.Name, e.Cursor)
			return
		}
		var equal []scalar.Expr
		for i, c := range columns {
			col := b.m.Var(m.oldCol(c.Column))
			equal = append(equal, &scalar.Compare{Op: scalar.EQ, Left: col, Right: &scalar.Const{Value: key[i], Typ: col.Type()}})
		}
		if len(equal) > 1 {
			equal = []scalar.Expr{&scalar.And{Args: equal}}
		}
		matches = append(matches, equal[0])
	}
	var condition scalar.Expr = &scalar.Const{Value: types.Bool(false), Typ: types.BoolType}
	if len(matches) == 1 {
		condition = matches[0]
	} else if len(matches) > 1 {
		condition = &scalar.Or{Args: matches}
	}
	m.rel, m.newRowID = b.f.Select(m.rel, b.f.Conds(condition)), row.NewRowID
}

// assignRowID replaces the hidden key among the columns of the new row by CursorRow.NewRowID.
func (m *mutator) assignRowID(now []scalar.Col) {
	if m.newRowID == nil {
		return
	}
	c := m.t.Column(m.t.Primary().Columns[0].Column)
	if i := slices.Index(m.cols, c); now[i] == m.oldCol(c.ID) {
		now[i] = m.b.m.NewCol(c.Name, c.Type)
		m.project([]memo.Item{{Col: now[i], X: &scalar.Const{Value: m.newRowID, Typ: c.Type}}})
	}
}
