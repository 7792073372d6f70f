package portal

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/db/sql/virtual"
)

// deliver passes rows to emit without their key columns, and saves the key of the last one.
func (p *Portal) deliver(b *types.Batch, emit Emit) error {
	if len(p.KeyTables) == 0 || b.N == 0 {
		return emit(b)
	}
	visible := len(b.Cols) - len(p.KeyTables)
	p.key = p.key[:0]
	for _, v := range b.Cols[visible:] {
		p.key = append(p.key, v.Get(b.N-1))
	}
	return emit(&types.Batch{N: b.N, Cols: b.Cols[:visible]})
}

// CurrentKey returns the primary key of the row of a table on which a cursor is positioned.
func (p *Portal) CurrentKey(table *catalog.Table) (key []types.Datum, err error) {
	if p.Status != Open || !slices.Contains(p.KeyTables, table.ID) {
		return nil, sqlstate.New(sqlstate.InvalidCursorState, "cursor %q is not a simply updatable scan of table %q", p.Name, table.Name)
	}
	if p.pos == 0 || p.atEnd {
		return nil, sqlstate.New(sqlstate.InvalidCursorState, "cursor %q is not positioned on a row", p.Name)
	}
	for i, id := range p.KeyTables {
		if id == table.ID {
			key = append(key, p.key[i])
		}
	}
	return key, nil
}

// AddRowID records that a statement may give a new ID to the row that was fetched with the ID original.
// It returns the earlier such IDs. The row can have any of them, because statements can be rolled back.
func (p *Portal) AddRowID(original, next types.Int) (earlier []types.Int) {
	if p.rowIDs == nil {
		p.rowIDs = map[types.Int][]types.Int{}
	}
	earlier = p.rowIDs[original]
	p.rowIDs[original] = append(earlier, next)
	return earlier
}

// Cursors lists the portals that have a name, for pg_cursors.
func (s *Set) Cursors() (all []virtual.Cursor) {
	for _, p := range s.Portals() {
		if p.Name == "" {
			continue
		}
		c := virtual.Cursor{Name: p.Name, Statement: p.Definition, Holdable: p.Hold, Scrollable: p.Scroll, Created: types.TimestampTZ(p.Created)}
		if c.Statement == "" {
			c.Statement = p.Statement.Text
		}
		all = append(all, c)
	}
	return all
}
